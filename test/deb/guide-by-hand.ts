/** Lets a person type into the guide's machines, through a script that talks to this process. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parsePhrase } from '../docs/tutorial-steps.js';
import type { GuideSite } from './guide-site.js';

async function answer(guide: GuideSite, where: string, line: string): Promise<string> {
  if (where === 'hand') {
    await guide.doByHand(parsePhrase(line)[0] ?? assert.fail('expected an action that the guide prints in bold'));
    return 'done';
  }
  const outcome = await guide.run(where, line);
  return outcome.ok ? outcome.text : `${outcome.text}\n[the command failed]`;
}

/** Writes the script to `script`, and serves it until the process is interrupted. */
export async function serveByHand(guide: GuideSite, folder: string, script: string): Promise<void> {
  const socket = join(folder, 'by-hand.sock');
  const server = createServer((request, response) => {
    void text(request)
      .then((line) => answer(guide, request.url!.slice(1), line))
      .catch(String)
      .then((reply) => response.end(`${reply}\n`));
  }).listen(socket);
  const line = `exec curl -sS --noproxy '*' --unix-socket ${socket} --data-raw "$2" "http://localhost/$1"`;
  writeFileSync(script, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  console.log(`The machines are ready. To remove them, press Ctrl+C or run: kill ${process.pid}
  ${script} alpha|beta|gamma|client 'COMMAND'
  ${script} hand 'cut the power to beta', or another action that the guide prints in bold
Mail is stored in ${folder}/smtp, and webhooks in ${folder}/http.`);
  await once(server, 'close');
}

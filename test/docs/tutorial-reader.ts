/** Types a page's commands and edits into the servers, and compares the output with the page. BATON_DEB_VERBOSE=1 prints all output. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import type { CommandOutcome, DebianMachine } from '../deb/machine.js';
import type { Namespace } from '../drivers/linux/inside.js';
import { waitUntil } from '../kit/wait.js';
import { applyDiff, missingSampleLines, type TypedStep } from './tutorial-steps.js';

/** A reader repeats these commands until they show the expected state. All others must succeed at once. */
const READ_ONLY = /^(?:baton (?:status|why)|curl)\b/;

export class TutorialReader {
  readonly #client: Namespace;
  readonly #servers: readonly DebianMachine[];

  constructor(client: Namespace, servers: readonly DebianMachine[]) {
    this.#client = client;
    this.#servers = servers;
  }

  server(name: string | undefined): DebianMachine {
    return this.#servers.find((server) => server.name === name) ?? assert.fail(`there is no server named ${name}`);
  }

  /** The client's time limit ends a connection attempt that would otherwise wait for several TCP retransmissions. */
  async run(host: string, line: string): Promise<CommandOutcome> {
    if (host !== 'client') return this.server(host).tryAsync(line);
    const args = ['netns', 'exec', this.#client.name, 'timeout', '2', 'sh', '-c', line];
    const { status, stdout } = spawnSync('ip', args, { encoding: 'utf8', env: { PATH: process.env['PATH'] } });
    return { ok: status === 0, text: stdout };
  }

  async type(step: TypedStep): Promise<void> {
    if (step.kind === 'command') {
      await Promise.all(step.hosts.map((host) => this.#expectOutput(host, step.line, step.sample ?? '')));
      return;
    }
    for (const server of step.hosts.map((host) => this.server(host))) {
      const text = step.verb === 'edit' ? applyDiff(server.run(`cat ${step.path}`), step.text) : step.text;
      server.run(`cat ${step.verb === 'append to' ? '>>' : '>'} ${step.path} <<'END'\n${text}\nEND`);
    }
  }

  async #expectOutput(host: string, line: string, sample: string): Promise<void> {
    let transcript = '';
    const matches = async (): Promise<boolean> => {
      const { ok, text } = await this.run(host, line);
      const missing = missingSampleLines(sample, text).map((it) => `MISSING: ${it}`);
      transcript = [`${host}# ${line}`, text, ...missing].join('\n');
      return ok && missing.length === 0;
    };
    if (READ_ONLY.test(line)) await waitUntil(line, matches).catch(() => assert.fail(transcript));
    else assert(await matches(), transcript);
    if (process.env['BATON_DEB_VERBOSE'] === '1') console.log(transcript);
  }
}

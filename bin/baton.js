#!/usr/bin/env node
/** The `baton` command. What is asked most often, and the daemon, do without oclif, which runs all other commands. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

if (!existsSync(fileURLToPath(new URL('../dist/src/cli/commands', import.meta.url)))) {
  console.error('baton is not built yet; do: npm run setup');
  process.exit(1);
}

// After a plain `su` root has neither, where ip, nft and the fence agents are.
process.env.PATH = `${process.env.PATH ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`;

const { load } = createRequire(import.meta.url)('./load.cjs');
const words = process.argv.slice(2);
// Returns at once where the words are for the command, as `--help`.
if (words[0] === 'daemon') await load('daemon').startDaemon(words.slice(1));

const isOften = [undefined, '--help', 'status'].includes(words[0]);
const isAnswered = isOften && (await load('at-once').answerAtOnce(words));
if (!isAnswered) await (await import('../dist/src/cli/main.js')).runCommand(words);

#!/usr/bin/env node
/**
 * The `baton` command. What is asked most often, and the daemon, do without oclif, which runs all other commands. The package.json beside
 * this file makes it CommonJS, since Node's loader of ES modules would add a third to each start.
 */
'use strict';
const { existsSync } = require('node:fs');
const { join } = require('node:path');
const { load } = require('./load.cjs');

async function main(words) {
  // Returns at once where the words are for the command, as `--help`.
  if (words[0] === 'daemon') await load('daemon').startDaemon(words.slice(1));
  const isOften = [undefined, '--help', 'status'].includes(words[0]);
  const isAnswered = isOften && (await load('at-once').answerAtOnce(words));
  if (!isAnswered) await (await import('../dist/src/cli/main.js')).runCommand(words);
}

if (!existsSync(join(__dirname, '../dist/src/cli/commands'))) {
  console.error('baton is not built yet; do: npm run setup');
  process.exit(1);
}

// After a plain `su` root has neither, where ip, nft and the fence agents are.
process.env.PATH = `${process.env.PATH ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`;

// A command that waits for what can never come must not end as if all were well. Node does the same for a top-level await.
const unfinished = () => (process.exitCode = 13);
process.once('beforeExit', unfinished);
main(process.argv.slice(2)).then(() => process.off('beforeExit', unfinished));

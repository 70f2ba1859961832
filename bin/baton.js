#!/usr/bin/env node
/**
 * The `baton` command. The daemon, the tie-breaker and the most frequent commands run without oclif, which runs all other
 * commands. The package.json next to this file makes it CommonJS, because Node's ES module loader would add a third to
 * each startup time.
 */
'use strict';
require('./node-version.cjs').exitIfNodeIsTooOld();
const { existsSync } = require('node:fs');
const { join } = require('node:path');
const { load } = require('./load.cjs');

/** Without these variables, oclif reads the user's passwd entry as it loads, and fails if there is none. */
function provideUserVariables() {
  if (process.env.SHELL && process.env.HOME) return;
  try {
    require('node:os').userInfo();
  } catch {
    process.env.SHELL ||= '/bin/sh';
    process.env.HOME ||= '/';
  }
}

async function main(args) {
  // `startDaemon` returns immediately if the arguments are meant for the CLI command, such as `--help`.
  if (args[0] === 'daemon') await load('daemon').startDaemon(args.slice(1));
  if (args[0] === 'arbiter' && args[1] === 'serve') await load('tie-breaker').tryServing(args.slice(2));
  const isFrequentCommand = [undefined, 'help', 'status'].includes(args[0]) || args[0].startsWith('-');
  const isAnswered = isFrequentCommand && (await load('at-once').tryFastPath(args));
  if (isAnswered) return;
  provideUserVariables();
  await (await import('../dist/src/cli/main.js')).runCommand(args);
}

if (!existsSync(join(__dirname, '../dist/src/cli/commands'))) {
  console.error('baton is not built yet. Run: npm run setup');
  process.exit(1);
}

// After a plain `su`, root's PATH lacks /usr/sbin and /sbin, which contain ip, nft and the fence agents.
process.env.PATH = `${process.env.PATH ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`;

// A command that awaits a promise that can never settle must not exit with success. Node uses the same exit code for an
// unsettled top-level await.
const unfinished = () => (process.exitCode = 13);
process.once('beforeExit', unfinished);
main(process.argv.slice(2)).then(() => process.off('beforeExit', unfinished));

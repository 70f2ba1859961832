/** Tests when a command asks before it does harm, with a real terminal. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { shellQuote } from '../../src/config/shell-quote.js';

const MODULE = pathToFileURL('dist/src/cli/confirmation.js').href;

interface Case {
  why: string;
  flags?: object;
  warnings?: string[];
  /** The shell command around the program, for which `RUN` stands. */
  shell?: string;
  /** What the user types at the question. Without it, the input ends. */
  types?: string;
  asks: boolean;
  continues: boolean;
  reportsConsumedLine?: true;
  /** Whether the cluster changes while the question is open. */
  isOutdated?: true;
}

const CASES: Case[] = [
  { why: 'Enter cancels', types: '\n', asks: true, continues: false },
  { why: 'no cancels', types: 'No\n', asks: true, continues: false },
  {
    why: 'the next line of a script is no consent',
    types: 'yes | apt upgrade\n',
    asks: true,
    continues: false,
    reportsConsumedLine: true,
  },
  { why: 'y continues', types: 'y\n', asks: true, continues: true },
  { why: 'y is no consent to something else', types: 'y\n', isOutdated: true, asks: true, continues: false },
  { why: 'neither is silence', isOutdated: true, asks: true, continues: false },
  { why: 'a script with a terminal gives no answer', asks: true, continues: true },
  { why: 'nothing is lost', warnings: [], asks: false, continues: true },
  { why: '--yes', flags: { yes: true }, asks: false, continues: true },
  { why: '--force', flags: { force: true }, asks: false, continues: true },
  { why: '--json', flags: { json: true }, asks: false, continues: true },
  { why: 'the input is no terminal', shell: 'RUN < /dev/null', asks: false, continues: true },
  { why: 'the output is no terminal', shell: 'RUN | cat', asks: false, continues: true },
  { why: 'a background process must not read', shell: 'timeout 60 RUN; true', asks: false, continues: true },
];

test.concurrent.each(CASES)(
  'the question: $why',
  async (testCase) => {
    const { flags = {}, warnings = ['web is lost'], shell = 'RUN', types, asks, continues } = testCase;
    // If nobody answers, the time limit expires at once.
    const program = `const { confirmHarm } = await import('${MODULE}');
    ${types === undefined ? 'const real = setTimeout; globalThis.setTimeout = (run, _, value) => real(run, 100, value);' : ''}
    await confirmHarm(${JSON.stringify(warnings)}, ${JSON.stringify(flags)}, async () => ${!testCase.isOutdated}).then(() => console.log('went on'), (error) => console.log(error.message));`;
    const run = [process.execPath, '--input-type=module', '-e', program].map(shellQuote).join(' ');
    const child = spawn('script', ['-qec', shell.replace('RUN', run), '/dev/null']);
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => {
      output += String(chunk);
      if (types !== undefined && output.endsWith('[y/N] ')) child.stdin.write(types);
    });
    if (types === undefined) child.stdin.end();
    await once(child, 'close');
    const seen = ['warning: web is lost', '[y/N]', 'went on'].map((text) => output.includes(text));
    expect(seen, output).toEqual([warnings.length > 0, asks, continues]);
    expect(/consumed a line[^]*--yes/.test(output), output).toBe(testCase.reportsConsumedLine ?? false);
  },
  60_000,
);

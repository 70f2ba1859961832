/**
 * What is asked most often, answered without oclif: to load that takes more CPU than the answer. Whatever is not plain, a mistake
 * or a daemon that does not answer, is left to the command itself.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { Control } from '../client/control.js';
import { allVisible, jsonOf } from '../config/characters.js';
import { placeOf } from '../daemon/places.js';
import { packageVersion } from '../version.js';
import { endWithReader } from './interruption.js';
import { harmless, paintFor } from './output/paint.js';
import { statusDocument } from './output/status-document.js';
import { statusText } from './output/status-text.js';

/** What `baton --help` says at some widths of the terminal, as oclif drew it when baton was compiled. */
const HELP = new URL('../../help.json', import.meta.url);

/** False: nothing was said, and the command is to be run. */
export async function answerAtOnce(words: readonly string[]): Promise<boolean> {
  const [command, ...rest] = words;
  if (command === undefined || (command === '--help' && rest.length === 0)) return tellHelp();
  return command === 'status' && tellStatus(rest);
}

async function tellStatus(words: readonly string[]): Promise<boolean> {
  const options = { json: { type: 'boolean' }, 'run-dir': { type: 'string' } } as const;
  let text: string;
  try {
    const { values } = parseArgs({ args: [...words], options, strict: true });
    const control = await Control.connect(
      placeOf('run-dir', values['run-dir']),
      values.json === true ? undefined : allVisible,
    );
    try {
      const daemon = await control.status();
      const lines = (): string[] => statusText(daemon, paintFor(process.stdout), process.stdout.columns);
      text = values.json === true ? jsonOf(statusDocument(daemon, Date.now()), 2) : harmless(lines().join('\n'));
    } finally {
      control.close();
    }
  } catch {
    return false;
  }
  say(text);
  return true;
}

function tellHelp(): boolean {
  const { columns = 80, isTTY } = process.stdout;
  if (process.env['FORCE_COLOR'] !== undefined || process.env['OCLIF_COLUMNS'] !== undefined) return false;
  let drawn: Record<string, string>;
  try {
    drawn = JSON.parse(readFileSync(HELP, 'utf8')) as Record<string, string>;
  } catch {
    return false;
  }
  const widest = Object.keys(drawn)
    .map(Number)
    .filter((width) => width <= (isTTY ? columns : 80))
    .sort((a, b) => b - a)[0];
  if (widest === undefined) return false;
  const { bold } = paintFor(process.stdout);
  const machine = `baton/${packageVersion()} ${process.platform}-${process.arch} node-${process.version}`;
  const heading = /^[A-Z]+$/gm;
  say(drawn[widest]!.replace(/^ {2}baton\/\S+ \S+ node-\S+$/m, `  ${machine}`).replace(heading, bold));
  return true;
}

function say(text: string): void {
  endWithReader();
  process.stdout.write(`${text}\n`);
}

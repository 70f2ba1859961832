/**
 * Runs the most common commands without oclif, because loading oclif takes more CPU time than the commands do. Any
 * unusual case, such as a usage error or a daemon that does not answer, is left to the regular oclif command.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { Control } from '../client/control.js';
import { escapeControlCharactersDeep, toTerminalSafeJson } from '../config/reading/characters.js';
import { resolvePathOption } from '../host/default-paths.js';
import { versionLine } from '../config/version.js';
import { exitWhenStdoutCloses } from './interruption.js';
import { colorizerFor } from '../render/text/colors.js';
import { buildStatusDocument } from './output/status-document.js';
import { statusText } from './output/status-text.js';
import { printLines } from './terminal.js';

/** The output of `baton --help` for several terminal widths, as oclif rendered it at build time. */
const HELP = new URL('../../help.json', import.meta.url);

/** Tries to run the command without oclif. Returns false if nothing was printed and the regular command must be run. */
export async function tryFastPath(args: readonly string[]): Promise<boolean> {
  const [command, ...rest] = args;
  if (command === undefined || (command === '--help' && rest.length === 0)) return printHelp();
  if (command === '--version') {
    print([versionLine()]);
    return true;
  }
  return command === 'status' && printStatus(rest);
}

async function printStatus(args: readonly string[]): Promise<boolean> {
  const options = { json: { type: 'boolean' }, 'run-dir': { type: 'string' } } as const;
  let lines: string[];
  try {
    const { values } = parseArgs({ args: [...args], options, strict: true });
    const control = await Control.connect(
      resolvePathOption('run-dir', values['run-dir']),
      values.json === true ? undefined : escapeControlCharactersDeep,
    );
    try {
      const daemon = await control.status();
      lines =
        values.json === true
          ? toTerminalSafeJson(buildStatusDocument(daemon, Date.now()), 2).split('\n')
          : statusText(daemon, colorizerFor(process.stdout), process.stdout.columns);
    } finally {
      control.close();
    }
  } catch {
    return false;
  }
  print(lines);
  return true;
}

function printHelp(): boolean {
  const { columns = 80, isTTY } = process.stdout;
  if (process.env['FORCE_COLOR'] !== undefined || process.env['OCLIF_COLUMNS'] !== undefined) return false;
  let helpByWidth: Record<string, string>;
  try {
    helpByWidth = JSON.parse(readFileSync(HELP, 'utf8')) as Record<string, string>;
  } catch {
    return false;
  }
  const widest = Object.keys(helpByWidth)
    .map(Number)
    .filter((width) => width <= (isTTY ? columns : 80))
    .sort((a, b) => b - a)[0];
  if (widest === undefined) return false;
  const { bold } = colorizerFor(process.stdout);
  const heading = /^[A-Z]+$/gm;
  print(
    helpByWidth[widest]!.replace(/^ {2}baton\/\S+ \S+ node-\S+$/m, `  ${versionLine()}`)
      .replace(heading, bold)
      .split('\n'),
  );
  return true;
}

function print(lines: readonly string[]): void {
  exitWhenStdoutCloses();
  printLines('stdout', lines);
}

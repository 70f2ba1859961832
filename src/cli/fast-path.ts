/**
 * Runs the most common commands without oclif, because loading oclif takes more CPU time than the commands do. Any
 * unusual case, such as a usage error or a daemon that does not answer, is left to the regular oclif command.
 */

import { parseArgs } from 'node:util';
import { Control } from '../client/control.js';
import { escapeControlCharactersDeep, toTerminalSafeJson } from '../config/reading/characters.js';
import { versionLine } from '../config/version.js';
import { resolvePathOption } from '../host/default-paths.js';
import { buildStatusDocument } from '../render/status-document.js';
import { colorizerFor } from '../render/text/colors.js';
import { exitWhenStdoutCloses } from './interruption.js';
import { checkAsPlugin, failedCheck, formatPluginResult, type PluginResult } from './monitoring-plugin.js';
import { helpText } from './output/help-text.js';
import { repeatPathFlags } from './output/path-flags.js';
import { statusText } from './output/status-text.js';
import { printLines, terminalSize } from './terminal.js';

/** Tries to run the command without oclif. Returns false if nothing was printed and the regular command must be run. */
export async function tryFastPath(args: readonly string[]): Promise<boolean> {
  const [command, ...rest] = args;
  if (asksForGeneralHelp(args)) {
    print(helpText(colorizerFor(process.stdout), args.includes('--all')));
    return true;
  }
  if (command === '--version') {
    print([versionLine()]);
    return true;
  }
  if (command !== 'status') return false;
  if (!rest.some((arg) => /^--nagios\b/.test(arg)) || rest.includes('--help')) return printStatus(rest);
  const { lines, exitCode } = formatPluginResult(await runPlugin(rest), repeatPathFlags(rest));
  print(lines);
  process.exitCode = exitCode;
  return true;
}

/** A plugin's usage errors cannot be left to oclif, whose exit code 2 would mean CRITICAL. */
async function runPlugin(args: readonly string[]): Promise<PluginResult> {
  const path = { type: 'string' } as const;
  const options = { nagios: { type: 'boolean' }, 'run-dir': path, 'state-dir': path, config: path } as const;
  try {
    const { values } = parseArgs({ args: [...args], options, strict: true });
    return await checkAsPlugin(resolvePathOption('run-dir', values['run-dir']));
  } catch {
    return failedCheck('UNKNOWN', 'usage: baton status --nagios [--run-dir DIRECTORY]');
  }
}

/** Returns whether the arguments ask for help without naming a command. oclif would list the commands alphabetically. */
function asksForGeneralHelp([first = 'help', ...rest]: readonly string[]): boolean {
  if (first === '-h') return true;
  if (first === 'help') return rest.every((arg) => arg === '--help' || arg === '--all');
  if (first === '--help') return rest[0]?.startsWith('-') ?? true;
  return first.startsWith('-') && rest.includes('--help');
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
          : statusText(daemon, colorizerFor(process.stdout), terminalSize()).map(repeatPathFlags(args));
    } finally {
      control.close();
    }
  } catch {
    return false;
  }
  print(lines);
  return true;
}

function print(lines: readonly string[]): void {
  exitWhenStdoutCloses();
  printLines('stdout', lines);
}

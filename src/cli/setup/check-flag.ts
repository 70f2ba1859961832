/** Parses the value of `baton init --check` into a health check of the configuration file. */
import { shellQuote } from '../../config/shell-quote.js';
import { findProgram, splitCommandLine } from '../../config/values/command-line.js';
import { CommandFailure, EXIT } from '../command.js';

export type CheckSetting = Record<string, string | string[]>;

export const CHECK_FORMS = 'dns:NAME, tcp:PORT, http://127.0.0.1/PATH, process:NAME or command:LINE';
const VERBATIM_KINDS = ['dns', 'tcp', 'process', 'file', 'noFile', 'interface'];

/** Throws `CommandFailure` for an unknown kind of check. The schema validates the value later. */
export function parseCheckFlag(text: string): CheckSetting {
  if (/^https?:\/\//.test(text)) return { http: text };
  const [, kind = '', value = ''] = /^(\w+)[:=]\s*(\S.*)$/s.exec(text.trim()) ?? [];
  if (kind === 'http' || kind === 'https') return { http: completeUrl(kind, value) };
  if (kind === 'command') return { command: resolveCommand(value) };
  if (VERBATIM_KINDS.includes(kind)) return { [kind]: value };
  const isCommand = text.startsWith('/') || findProgram(text.split(' ')[0]!) !== null;
  const correction = isCommand ? `\nTo run it as a command, write: --check ${shellQuote(`command:${text}`)}` : '';
  throw new CommandFailure(`--check: found "${text}"; expected ${CHECK_FORMS}${correction}`, EXIT.usage);
}

/** Accepts a URL without its scheme, and also a port or a path of this host. */
function completeUrl(scheme: string, value: string): string {
  if (/^https?:\/\//.test(value)) return value;
  if (/^\d+(?:\/|$)/.test(value)) return `${scheme}://127.0.0.1:${value}`;
  return `${scheme}://${value.startsWith('/') ? '127.0.0.1' : ''}${value}`;
}

function resolveCommand(line: string): string[] {
  const [program = '', ...args] = splitCommandLine(line);
  if (program.startsWith('/')) return [program, ...args];
  const path = findProgram(program);
  if (path !== null) return [path, ...args];
  throw new CommandFailure(
    `--check: the program ${program} was not found; install it, or give its absolute path`,
    EXIT.usage,
  );
}

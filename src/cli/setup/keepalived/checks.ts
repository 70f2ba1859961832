/** Translates tracked scripts, processes, files and interfaces into health checks. */

import type { NodeFile } from './node-file.js';
import { translateScript } from './scripts.js';
import type { Tracked } from './tracking.js';

/** A health check as the configuration file spells it. */
export interface ImportedCheck {
  command?: string[];
  process?: string;
  interface?: string;
  user?: string;
  every: string;
  timeout?: string;
  fall: string;
  rise: string;
  weight?: string;
  preference?: 'true';
  required?: 'true';
}

/** keepalived is notified of changes to processes, files and interfaces, whereas baton polls them. */
const POLL_S = 0.5;
const POLLED = { every: `${POLL_S * 1000}ms`, fall: '1', rise: '1' };
const DAY_S = 86_400;

export function translateTracked(file: NodeFile, tracked: Tracked): ImportedCheck | null {
  const { kind, entry, weight, isReversed } = tracked;
  if (kind === 'file') return fileCheck(file, tracked);
  const check =
    kind === 'script'
      ? scriptCheck(file, tracked)
      : kind === 'process'
        ? processCheck(file, tracked)
        : isReversed
          ? { command: ['/bin/grep', '-qsx', '1', `/sys/class/net/${entry.keyword}/carrier`], ...POLLED }
          : interfaceCheck(entry.keyword);
  if (check === null) return null;
  if (!isReversed) return withWeight(check, weight);
  // A reversed weight has the same effect as the opposite weight on the opposite check.
  const command = ['/bin/sh', '-c', '! "$@"', 'reverse', ...check.command!];
  if (kind === 'script') {
    file.note(entry, `${entry.keyword} became a negated command, so a timeout now counts like a success of the script`);
  }
  return withWeight({ ...check, command, fall: check.rise, rise: check.fall }, -weight);
}

export function interfaceCheck(nic: string): ImportedCheck {
  return { interface: nic, ...POLLED };
}

/** Without a weight, keepalived gives up the address even if no other node can take it. */
export function withWeight(check: ImportedCheck, weight: number): ImportedCheck {
  return weight === 0 ? { ...check, required: 'true' } : { ...check, weight: String(weight) };
}

function scriptCheck(file: NodeFile, { definition }: Tracked): ImportedCheck | null {
  const statement = file.last(definition, 'script');
  const script = statement && translateScript(file, statement, file.last(definition, 'user', 2)?.words ?? []);
  if (!script) {
    file.skip(definition, 'it has no script');
    return null;
  }
  const every = file.number(definition, 'interval', 0.1, DAY_S) ?? 1;
  return {
    ...script,
    every: `${every}s`,
    timeout: `${file.number(definition, 'timeout', 0.1, DAY_S) ?? every}s`,
    fall: String(file.integer(definition, 'fall', 1, 1000) ?? 1),
    rise: String(file.integer(definition, 'rise', 1, 1000) ?? 1),
  };
}

function processCheck(file: NodeFile, { definition, isReversed }: Tracked): ImportedCheck | null {
  const [name, ...parameters] = file.last(definition, 'process', Infinity)?.words ?? [];
  if (name === undefined) {
    file.skip(definition, 'it names no process');
    return null;
  }
  const delay = file.number(definition, 'delay', 0, 400) ?? 0;
  const attempts = (keyword: string): string =>
    String(1 + Math.ceil((file.number(definition, keyword, 0, 400) ?? delay) / POLL_S));
  const timing = { ...POLLED, fall: attempts('terminate_delay'), rise: attempts('fork_delay') };
  const max = file.integer(definition, 'quorum_max', 0, 65_535);
  const min = file.integer(definition, 'quorum', 1, 65_535) ?? (max === 0 ? 0 : 1);
  const match = file.last(definition, 'param_match');
  const isFull = file.flag(definition, 'full_command') === true || parameters.length > 0 || match !== undefined;
  if (!isFull && !isReversed && min === 1 && max === undefined) return { process: name, ...timing };
  const isExact = match === undefined ? parameters.length > 0 : match.words.length === 0;
  const end = !isFull || isExact ? '$' : match?.words[0] === 'initial' ? '' : '( |$)';
  const pattern = `^${[name, ...parameters].join(' ').replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}${end}`;
  const test = `n=$(pgrep -c${isFull ? 'f' : ''} "$1"); [ "$n" -ge ${min} ]${max === undefined ? '' : ` && [ "$n" -le ${max} ]`}`;
  return { command: ['/bin/sh', '-c', test, 'track_process', pattern], ...timing };
}

/** keepalived multiplies the number in the file by the weight. With weight 0, any number but 0 is a fault. */
function fileCheck(file: NodeFile, { definition, entry, weight, isReversed }: Tracked): ImportedCheck | null {
  const path = file.value(definition, 'file');
  if (path === undefined) {
    file.skip(definition, 'it names no file');
    return null;
  }
  const isSet = `grep -Eqs '^[[:space:]]*[-+]?0*[1-9]' "$1"`;
  const check = (test: string): ImportedCheck => ({ command: ['/bin/sh', '-c', test, 'track_file', path], ...POLLED });
  if (weight === 0) return withWeight(check(isReversed ? isSet : `! ${isSet}`), 0);
  const change = isReversed ? -weight : weight;
  file.note(
    entry,
    `the check for ${path} treats every number other than 0 as 1, whereas keepalived multiplies the number by the weight; if the file holds other numbers, write one weighted check for each`,
  );
  if (change === -254) return withWeight(check(`! ${isSet}`), 0);
  // An operator writes such a file to steer the addresses, so neither of its values is a fault.
  return { ...withWeight(check(change > 0 ? isSet : `! ${isSet}`), Math.min(change, 253)), preference: 'true' };
}

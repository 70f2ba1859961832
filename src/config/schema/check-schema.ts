/** The form of a package's `checks`. */
import type { z } from 'zod';
import type { Check, CheckTarget } from './cluster.js';
import { oneOf } from './problem.js';
import * as word from './words.js';
import { interval, mapping, program, read, whole } from './words.js';

const LOOPBACK = '127.0.0.1';

const port = read('a port, or an address and port such as 10.77.0.9:80 or "[::1]:80"', (text) => {
  const [, inBrackets, plain, digits] = /^(?:(?:\[([^\]]+)\]|([^:\s]+)):)?(\d{1,5})$/.exec(text.trim()) ?? [];
  const number = Number(digits);
  return number >= 1 && number <= 65_535 ? { host: inBrackets ?? plain ?? LOOPBACK, port: number } : null;
});

const page = read('a URL that begins with http:// or https://, without user and password', (text) => {
  if (!/^https?:\/\//.test(text) || !URL.canParse(text)) return null;
  const { username, password } = new URL(text);
  return username === '' && password === '' ? text : null;
});

const kinds = ['tcp', 'http', 'command', 'process', 'file', 'noFile'] as const;

export const check = mapping(
  {
    tcp: port.optional(),
    http: page.optional(),
    command: program.optional(),
    process: word.someText.optional(),
    file: word.absolutePath.optional(),
    noFile: word.absolutePath.optional(),
    every: interval.default(2000),
    timeout: interval.default(1000),
    fall: whole(1, 1000).default(3),
    rise: whole(1, 1000).default(2),
  },
  `a check: a mapping with ${oneOf(kinds)}`,
).refine((it) => kinds.filter((kind) => it[kind] !== undefined).length === 1, `exactly one of ${kinds.join(', ')}`);

export type CheckOfFile = z.output<typeof check>;

function targetOf({ tcp, http, command, process, file, noFile }: CheckOfFile): CheckTarget {
  if (tcp) return { kind: 'tcp', ...tcp };
  if (http !== undefined) return { kind: 'http', url: http };
  if (command) return { kind: 'command', command };
  if (process !== undefined) return { kind: 'process', name: process };
  return { kind: 'file', path: file ?? noFile ?? '', isThere: file !== undefined };
}

export function composeCheck(check: CheckOfFile): Check {
  const { every, timeout, fall, rise } = check;
  return { target: targetOf(check), everyMs: every, timeoutMs: timeout, fall, rise };
}

/**
 * Defines the schemas of single values in the configuration file. Each message describes what would be valid, and is
 * shown after "expected".
 */

import * as z from 'zod';
import { joinWithOr } from '../problem.js';
import { parseAddress, parsePrefix } from '../values/address.js';
import { parseDuration } from '../values/duration.js';

// Disable Zod's compilation of a validator per mapping, which takes longer than validating one file without it.
z.config({ jitless: true });

/** Records the alternatives behind each schema that `unionSchemaByValueType` has created, because Zod cannot see them. */
export const ALTERNATIVES_BY_UNION_SCHEMA = new WeakMap<object, z.ZodType[]>();

/**
 * Returns a schema for a string that `parse` must accept; a result of null means that it is invalid. Numbers also
 * arrive as strings, exactly as written.
 */
export function parsedString<T>(expected: string, parse: (text: string) => T | null) {
  return z.string(expected).transform((text, context) => {
    const value = parse(text);
    if (value !== null) return value;
    context.addIssue({ code: 'custom', message: expected, input: text });
    return z.NEVER;
  });
}

export const duration = parsedString('a duration such as 200ms, 1s or 5m', parseDuration);
/** The schema for intervals and timeouts that must be at least one second. */
export const durationOfAtLeastOneSecond = parsedString('a duration of 1s or more, such as 30s or 5m', (text) => {
  const ms = parseDuration(text);
  return ms !== null && ms >= 1000 ? ms : null;
});
export const interval = parsedString('a duration of 100ms or more, such as 500ms or 2s', (text) => {
  const ms = parseDuration(text);
  return ms !== null && ms >= 100 ? ms : null;
});
/** The schema for a percentage of lost frames, whose value is a fraction. A test is too short to measure less than 0.5%. */
export const lossThreshold = parsedString('a percentage from 0.5% to 50%', (text) => {
  const percent = Number(/^(\d+(?:\.\d+)?)%$/.exec(text)?.[1]);
  return percent >= 0.5 && percent <= 50 ? percent / 100 : null;
});
export const plainAddress = parsedString(
  'an IPv4 or IPv6 address without prefix length, such as 10.77.0.254',
  parseAddress,
);
export const hostPrefix = parsedString(
  'an address with its prefix length, such as 10.77.0.1/24 or "fd77::1/64"',
  (text) => parsePrefix(text, false),
);
export const floatingAddress = parsedString('an address such as 10.77.0.100 or "fd77::100"', (text) =>
  parsePrefix(text, true),
);

/**
 * Returns a schema for a string that matches the pattern. `constructor` and similar names are rejected, because names
 * become object keys.
 */
function matchingPattern(expected: string, pattern: RegExp, expectedFor?: (text: string) => string | undefined) {
  return z.string(expected).refine((text) => pattern.test(text) && !(text in {}), {
    error: ({ input }) => expectedFor?.(String(input)) ?? expected,
  });
}

/**
 * The schema for names. Only letters, digits and dashes are allowed, because names appear in frames, file names and
 * `node/nic` keys.
 */
export const name = matchingPattern(
  'a name of at most 63 letters, digits and dashes that starts and ends with a letter or digit',
  /^[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/,
  (text) => {
    const short = /^([A-Za-z][A-Za-z0-9-]{0,62})\.[A-Za-z]/.exec(text)?.[1];
    return short && `a name without dots, such as "${short}" (a node has its host name without the domain)`;
  },
);
/**
 * The schema for interface names. It follows the kernel's dev_valid_name, and also excludes the comma and the at sign
 * that is used in `eth0@if3`.
 */
export const nicName = matchingPattern(
  'an interface name such as eth0 (at most 15 characters)',
  /^(?!\.{1,2}$)[^\s/:@,]{1,15}$/,
);
export const mac = matchingPattern(
  'a unicast MAC address such as 02:00:5e:00:01:01',
  /^[0-9A-Fa-f][02468ACEace](?::[0-9A-Fa-f]{2}){5}$/,
).transform((text) => text.toLowerCase());
export const nodeDotNicSchema = matchingPattern(
  'an interface written as NODE.INTERFACE, such as alpha.eth0',
  /^[^.\s]+\.\S+$/,
);
export const absolutePath = matchingPattern('an absolute path', /^\/[^\0]+$/);
export const url = parsedString('a URL that begins with http:// or https://', (text) =>
  /^https?:\/\//.test(text) && URL.canParse(text) ? text : null,
);
export const hostName = matchingPattern('a host name', /^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,252})$/);
export const listen = matchingPattern(
  'an address and port such as 127.0.0.1:7780 or "[::1]:7780"',
  /^(?:\[[0-9A-Fa-f:]+\]|[^:\s]+):\d{1,5}$/,
);
export const unit = matchingPattern('a systemd unit such as nginx.service', /^[A-Za-z0-9@:_.\\-]{1,255}$/);
export const ocfAgent = matchingPattern('an OCF agent such as ocf:heartbeat:Filesystem', /^ocf:\w[\w.-]*:\w[\w.-]*$/);
export const fenceAgentName = matchingPattern(
  'an agent of the fence-agents package, such as fence_ipmilan',
  /^fence_[\w-]+$/,
);
const parameterName = matchingPattern('the name of a parameter', /^[\w.-]{1,64}$/);
export const userName = matchingPattern('a user name such as postgres', /^[A-Za-z_][\w.@-]{0,63}\$?$/);
export const nonEmptyString = matchingPattern('a string', /^[^\0]+$/);
/** The schema for a command line that is run without a shell. */
export const command = z
  .array(nonEmptyString, 'a list with the absolute path of a program, followed by its arguments')
  .refine((line) => /^\//.test(line[0] ?? ''), 'a list that begins with an absolute path');
export const program = unionSchemaByValueType('an absolute path, or a list that begins with one', {
  text: absolutePath.transform((path) => [path]),
  list: command,
});
export const booleanValue = parsedString('true or false', (text) =>
  /^(?:true|yes|on)$/i.test(text) ? true : /^(?:false|no|off)$/i.test(text) ? false : null,
);

export function integerInRange(from: number, to: number = Number.MAX_SAFE_INTEGER) {
  const expected =
    to === Number.MAX_SAFE_INTEGER ? `a whole number, at least ${from}` : `a whole number from ${from} to ${to}`;
  return parsedString(expected, (text) => {
    const value = text.trim() === '' ? NaN : Number(text);
    return Number.isSafeInteger(value) && value >= from && value <= to ? value : null;
  });
}

export function choice<const Words extends readonly [string, ...string[]]>(...words: Words) {
  return z.enum(words, joinWithOr(words));
}

/**
 * Returns the options for a rule that spans several keys. Its message is a whole sentence, and is shown without "found"
 * and "expected".
 */
export function multiKeyValidationOptions(message: string): { message: string; params: { isRule: true } } {
  return { message, params: { isRule: true } };
}

type Kind = 'text' | 'list' | 'mapping';

/**
 * Returns a schema for a value that may be a string, a list or a mapping. Each shape is validated by its own schema and
 * gets its own errors.
 */
export function unionSchemaByValueType<Forms extends Partial<Record<Kind, z.ZodType>>>(expected: string, forms: Forms) {
  type Output = z.output<NonNullable<Forms[keyof Forms]> & z.ZodType>;
  const schema = z.unknown().transform((value, context): Output => {
    const kind: Kind = Array.isArray(value) ? 'list' : value !== null && typeof value === 'object' ? 'mapping' : 'text';
    const form = forms[kind];
    if (!form) {
      context.addIssue({ code: 'custom', message: expected, input: value });
      return z.NEVER;
    }
    const result = form.safeParse(value, { reportInput: true });
    if (result.success) return result.data as Output;
    for (const issue of result.error.issues) context.issues.push({ ...issue } as z.core.$ZodRawIssue);
    return z.NEVER;
  });
  ALTERNATIVES_BY_UNION_SCHEMA.set(schema, Object.values(forms));
  return schema;
}

/** Returns a schema for a list that also accepts a single item, so that `eth1` means the same as `[eth1]`. */
export function oneOrMore<Item extends z.ZodType>(item: Item) {
  return unionSchemaByValueType('a list', {
    text: item.transform((only) => [only]),
    mapping: item.transform((only) => [only]),
    list: z.array(item),
  });
}

/**
 * Returns a schema for a mapping with only these keys. The message for an unknown key lists the known keys, separated
 * by line feeds, from which `parse.ts` builds a suggestion.
 */
export function mapping<Shape extends z.ZodRawShape>(shape: Shape, what = 'a mapping') {
  return z.strictObject(shape, {
    error: (issue) => (issue.code === 'unrecognized_keys' ? Object.keys(shape).join('\n') : what),
  });
}

/** Returns a schema for a mapping from names to values. */
export function recordByName<Value extends z.ZodType>(key: typeof name, value: Value, what: string) {
  return z.record(key, value, what);
}

export const agentParametersSchema = recordByName(
  parameterName,
  z.string('a string'),
  'a mapping from parameter names to values',
).default({});

/**
 * Validates control socket requests field by field, so that only valid ones reach the state machine. It uses no
 * library, because one would need more memory than everything else in this thread.
 */

import type { ControlRequest } from '../../client/protocol.js';
import { FIELD_TYPES, OPERATOR_REQUEST_FIELDS, type FieldType } from '../../core/io/request-fields.js';
import { COMPANION_SERVICES } from '../../core/reporting/cause.js';
import { LISTENER_TIMEOUT_MAX_MS } from '../../core/request.js';

type Kind = FieldType | 'bound' | 'count' | 'content' | 'action' | 'service' | 'evidence' | 'object';
/** Maps each field name to its type. A name that ends in `?` is optional. */
type Shape = Readonly<Record<string, Kind>>;

const FILE_ACTIONS = ['plan', 'apply', 'keep', 'rewrite', 'restart'];

/**
 * The maximum JSON length of an event's details (`evidence`). It is limited because the event log keeps thousands of
 * entries in memory.
 */
const EVIDENCE_MAX = 8192;

/** The maximum length of a name, a reason or any other text field. */
export const TEXT_FIELD_MAX = 4096;
/** The maximum length of a request without its strings. Parsing is slow for many values, but not for a long string. */
const STRUCTURE_MAX = 16_384;
/** The nesting is limited because `JSON.stringify` and other consumers are recursive. */
const DEPTH_MAX = 32;

const VALIDATORS: Readonly<Record<Kind, { what: string; fits: (value: unknown) => boolean }>> = {
  ...FIELD_TYPES,
  // Only the length of the line limits the content of a file.
  content: FIELD_TYPES.text,
  bound: {
    what: `a number above 0 and up to ${LISTENER_TIMEOUT_MAX_MS}`,
    fits: (value) => typeof value === 'number' && value > 0 && value <= LISTENER_TIMEOUT_MAX_MS,
  },
  action: { what: `one of ${FILE_ACTIONS.join(', ')}`, fits: (value) => FILE_ACTIONS.some((one) => one === value) },
  service: {
    what: `one of ${COMPANION_SERVICES.join(', ')}`,
    fits: (value) => COMPANION_SERVICES.some((one) => one === value),
  },
  object: { what: 'an object', fits: isObject },
  evidence: {
    what: `an object of at most ${EVIDENCE_MAX} characters`,
    fits: (value) => isObject(value) && JSON.stringify(value).length <= EVIDENCE_MAX,
  },
  count: { what: 'a non-negative integer', fits: (value) => Number.isSafeInteger(value) && (value as number) >= 0 },
};

const OPERATOR_REQUEST_SHAPES: Readonly<Record<string, Shape>> = Object.fromEntries(
  Object.entries(OPERATOR_REQUEST_FIELDS).map(([ask, { fields }]) => [ask, fields]),
);

const CONTROL_REQUEST_SHAPES: Readonly<Record<ControlRequest['ask'], Shape>> = {
  status: {},
  'cluster-file': {},
  events: { follow: 'switch', 'last?': 'count', 'after?': 'object' },
  moves: { package: 'text', readyWithinMs: 'bound' },
  ready: { warning: 'count' },
  operator: { 'onBehalfOf?': 'text' },
  note: { note: 'object' },
  file: {
    pass: 'text',
    does: 'action',
    'text?': 'content',
    'triesCommands?': 'switch',
    'cold?': 'switch',
    'confirmMs?': 'duration',
  },
  'link-history': { 'from?': 'text', 'to?': 'text', 'spanMs?': 'duration', 'stepMs?': 'duration' },
};

const NOTE: Shape = {
  event: 'service',
  cause: 'text',
  'package?': 'text',
  'peer?': 'text',
  'from?': 'text',
  'to?': 'text',
  'evidence?': 'evidence',
};

/** Returns the validated request in a line of JSON, or the response that refuses it. It never throws. */
export function parseControlLine(line: string): ControlRequest | { id: number; error: string } {
  const excess = structureProblem(line);
  if (excess !== null) return { id: requestIdAtStart(line), error: excess };
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    return { id: 0, error: 'not JSON' };
  }
  const { id, request: order } = isObject(parsed) ? parsed : ({} as Record<string, unknown>);
  // The text of a health report is shortened instead of refused, because a program fails if its report is missing.
  if (isObject(order) && order['ask'] === 'agent-report' && typeof order['text'] === 'string') {
    order['text'] = order['text'].slice(0, TEXT_FIELD_MAX);
  }
  const request = parseControlRequest(parsed);
  return typeof request === 'string' ? { id: typeof id === 'number' ? id : 0, error: request } : request;
}

/** Returns the ID of a request that is too large to parse if the ID is its first field, and otherwise 0. */
export function requestIdAtStart(line: string): number {
  return Number(/^\s*\{\s*"id"\s*:\s*(\d+)\s*,/.exec(line.slice(0, 64))?.[1] ?? 0);
}

function structureProblem(line: string): string | null {
  let depth = 0;
  for (let at = 0, length = 1; at < line.length; at++, length++) {
    const character = line[at];
    if (character === '"') at = endOfString(line, at + 1);
    else if (character === '{' || character === '[') depth++;
    else if (character === '}' || character === ']') depth--;
    if (depth > DEPTH_MAX) return `the request is nested deeper than the limit of ${DEPTH_MAX} levels`;
    if (length > STRUCTURE_MAX) return `the request exceeds the limit of ${STRUCTURE_MAX} characters outside strings`;
  }
  return null;
}

/** Returns the index of the quote that closes a JSON string. It matches in pieces to keep the matcher's stack small. */
function endOfString(line: string, start: number): number {
  const piece = /(?:[^"\\]+|\\.){1,1000}/sy;
  let end = (piece.lastIndex = start);
  while (piece.test(line)) end = piece.lastIndex;
  return end;
}

/** Returns the validated request, or an error message. */
export function parseControlRequest(line: unknown): ControlRequest | string {
  if (!isObject(line)) return 'a request must be a JSON object';
  if (typeof line['id'] !== 'number') return 'id must be a number';
  const { request, ...asked } = line;
  delete asked['id'];
  const isOperatorRequest = asked['ask'] === 'operator';
  const wrong = validateRequest(
    isOperatorRequest || request === undefined ? asked : { ...asked, request },
    CONTROL_REQUEST_SHAPES,
  );
  if (wrong !== null) return wrong;
  const needsText = asked['ask'] === 'file' && (asked['does'] === 'plan' || asked['does'] === 'apply');
  if (needsText && asked['text'] === undefined) return 'text must be a string';
  const inNote = isObject(asked['note']) ? validateFields('a note', asked['note'], NOTE) : null;
  if (inNote !== null) return `note: ${inNote}`;
  if (!isOperatorRequest) return line as unknown as ControlRequest;
  if (!isObject(request)) return 'request must be an object';
  const fault = validateRequest(request, OPERATOR_REQUEST_SHAPES);
  return fault === null ? (line as unknown as ControlRequest) : `request: ${fault}`;
}

function validateRequest(given: Record<string, unknown>, known: Readonly<Record<string, Shape>>): string | null {
  const { ask, ...fields } = given;
  if (typeof ask !== 'string' || !Object.hasOwn(known, ask)) {
    return `ask must be one of ${Object.keys(known).join(', ')}`;
  }
  return validateFields(ask, fields, known[ask]!);
}

function validateFields(whose: string, fields: Record<string, unknown>, shape: Shape): string | null {
  const left = new Set(Object.keys(fields));
  for (const [written, kind] of Object.entries(shape)) {
    const name = written.replace('?', '');
    left.delete(name);
    if (fields[name] === undefined && written !== name) continue;
    if (!VALIDATORS[kind].fits(fields[name])) return `${name} must be ${VALIDATORS[kind].what}`;
    if (kind === 'text' && (fields[name] as string).length > TEXT_FIELD_MAX) {
      return `${name} is longer than the limit of ${TEXT_FIELD_MAX} characters`;
    }
  }
  return left.size === 0 ? null : `${whose} does not accept these fields: ${[...left].join(', ').slice(0, 200)}`;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

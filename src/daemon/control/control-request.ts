/**
 * Checks the requests of clients of the control socket field by field; nothing else reaches the machine. Written without a
 * library, which would take more memory than everything else in this thread.
 */
import { DUTIES } from '../cause.js';
import type { ControlRequest } from '../client/protocol.js';
import { READY_WITHIN_MAX_MS, REPORTED_STATES, type FileRequest, type OperatorRequest } from '../request.js';

type Kind = 'text' | 'switch' | 'duration' | 'bound' | 'count' | 'state' | 'deed' | 'duty' | 'evidence' | 'object';
/** Field → its kind; one that ends with `?` may be left out. */
type Shape = Readonly<Record<string, Kind>>;

const DEEDS = ['plan', 'apply', 'keep', 'rewrite'];

/** Characters of JSON. The journal keeps thousands of lines in memory. */
const EVIDENCE_MAX = 8192;

const IS: Readonly<Record<Kind, { what: string; fits: (value: unknown) => boolean }>> = {
  text: { what: 'a text', fits: (value) => typeof value === 'string' },
  switch: { what: 'true or false', fits: (value) => typeof value === 'boolean' },
  duration: { what: 'a number above 0', fits: (value) => typeof value === 'number' && value > 0 && value < Infinity },
  bound: {
    what: `a number above 0 and up to ${READY_WITHIN_MAX_MS}`,
    fits: (value) => typeof value === 'number' && value > 0 && value <= READY_WITHIN_MAX_MS,
  },
  state: { what: REPORTED_STATES.join(' or '), fits: (value) => REPORTED_STATES.some((one) => one === value) },
  deed: { what: DEEDS.join(', '), fits: (value) => DEEDS.some((one) => one === value) },
  duty: { what: DUTIES.join(', '), fits: (value) => DUTIES.some((one) => one === value) },
  object: { what: 'an object', fits: isObject },
  evidence: {
    what: `an object of at most ${EVIDENCE_MAX} characters`,
    fits: (value) => isObject(value) && JSON.stringify(value).length <= EVIDENCE_MAX,
  },
  count: { what: 'a whole number from 0', fits: (value) => Number.isSafeInteger(value) && (value as number) >= 0 },
};

const NODE: Shape = { node: 'text' };
const LOCK: Shape = { owner: 'text', reason: 'text', 'forMs?': 'duration' };
const PACKAGE: Shape = { package: 'text' };

/** Each may be a dry run, too; `poll-now` changes nothing. */
const ORDERS: Readonly<Record<Exclude<OperatorRequest, FileRequest>['ask'], Shape>> = {
  'link-switch': { net: 'text', 'to?': 'text' },
  'link-lock': { nic: 'text', ...LOCK },
  'link-unlock': { nic: 'text' },
  'poll-now': { 'net?': 'text' },
  'cluster-run': { 'force?': 'switch' },
  'cluster-halt': {},
  'cluster-keep': {},
  'node-lock': { ...NODE, ...LOCK },
  'node-unlock': NODE,
  'node-run': NODE,
  'node-halt': NODE,
  'node-remove': NODE,
  'node-fenced': NODE,
  'node-unfence': NODE,
  takeover: NODE,
  surrender: { 'to?': 'text' },
  'package-start': { ...PACKAGE, 'to?': 'text' },
  'package-move': { ...PACKAGE, 'to?': 'text' },
  'package-halt': PACKAGE,
  'package-enable': PACKAGE,
  'package-disable': PACKAGE,
  'package-lock': { ...PACKAGE, ...LOCK },
  'package-unlock': PACKAGE,
  'package-clear': { ...PACKAGE, 'force?': 'switch' },
  'agent-report': { ...PACKAGE, state: 'state', 'program?': 'text', 'text?': 'text' },
};

const QUESTIONS: Readonly<Record<ControlRequest['ask'], Shape>> = {
  status: {},
  'cluster-file': {},
  events: { follow: 'switch', 'last?': 'count', 'after?': 'object' },
  moves: { ...PACKAGE, readyWithinMs: 'bound' },
  ready: { warning: 'count' },
  operator: {},
  note: { note: 'object' },
  file: { pass: 'text', does: 'deed', 'text?': 'text', 'cold?': 'switch', 'confirmMs?': 'duration' },
};

const NOTE: Shape = {
  event: 'duty',
  cause: 'text',
  'package?': 'text',
  'peer?': 'text',
  'from?': 'text',
  'to?': 'text',
  'evidence?': 'evidence',
};

/** The request, or what is wrong with it. */
export function readRequest(line: unknown): ControlRequest | string {
  if (!isObject(line)) return 'a request is an object';
  if (typeof line['id'] !== 'number') return 'id: a number is wanted';
  const { request, ...asked } = line;
  delete asked['id'];
  const isOrder = asked['ask'] === 'operator';
  const wrong = faultIn(isOrder || request === undefined ? asked : { ...asked, request }, QUESTIONS);
  if (wrong !== null) return wrong;
  const needsText = asked['ask'] === 'file' && (asked['does'] === 'plan' || asked['does'] === 'apply');
  if (needsText && asked['text'] === undefined) return 'text: a text is wanted';
  const inNote = isObject(asked['note']) ? faultInFields('a note', asked['note'], NOTE) : null;
  if (inNote !== null) return `note: ${inNote}`;
  if (!isOrder) return line as unknown as ControlRequest;
  if (!isObject(request)) return 'request: an object is wanted';
  const fault = faultIn(request, ORDERS, request['ask'] === 'poll-now' ? {} : { 'dryRun?': 'switch' });
  return fault === null ? (line as unknown as ControlRequest) : `request: ${fault}`;
}

function faultIn(
  given: Record<string, unknown>,
  known: Readonly<Record<string, Shape>>,
  more: Shape = {},
): string | null {
  const { ask, ...fields } = given;
  if (typeof ask !== 'string' || !Object.hasOwn(known, ask))
    return `ask: one of ${Object.keys(known).join(', ')} is wanted`;
  return faultInFields(ask, fields, { ...known[ask], ...more });
}

function faultInFields(whose: string, fields: Record<string, unknown>, shape: Shape): string | null {
  const left = new Set(Object.keys(fields));
  for (const [written, kind] of Object.entries(shape)) {
    const name = written.replace('?', '');
    left.delete(name);
    if (fields[name] === undefined && written !== name) continue;
    if (!IS[kind].fits(fields[name])) return `${name}: ${IS[kind].what} is wanted`;
  }
  return left.size === 0 ? null : `${whose} knows no ${[...left].join(', ')}`;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

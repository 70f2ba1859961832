/**
 * Validates control socket requests field by field, so that only valid ones reach the state machine. It uses no
 * library, because one would need more memory than everything else in this thread.
 */
import { COMPANION_SERVICES } from '../../core/cause.js';
import type { ControlRequest } from '../../client/protocol.js';
import { FIELD_TYPES, OPERATOR_REQUEST_FIELDS, type FieldType } from '../../core/request-fields.js';
import { LISTENER_TIMEOUT_MAX_MS } from '../../core/request.js';

type Kind = FieldType | 'bound' | 'count' | 'deed' | 'duty' | 'evidence' | 'object';
/** Maps each field name to its type. A name that ends in `?` is optional. */
type Shape = Readonly<Record<string, Kind>>;

const FILE_ACTIONS = ['plan', 'apply', 'keep', 'rewrite'];

/**
 * The maximum JSON length of an event's details (`evidence`). It is limited because the event log keeps thousands of
 * entries in memory.
 */
const EVIDENCE_MAX = 8192;

const VALIDATORS: Readonly<Record<Kind, { what: string; fits: (value: unknown) => boolean }>> = {
  ...FIELD_TYPES,
  bound: {
    what: `a number above 0 and up to ${LISTENER_TIMEOUT_MAX_MS}`,
    fits: (value) => typeof value === 'number' && value > 0 && value <= LISTENER_TIMEOUT_MAX_MS,
  },
  deed: { what: `one of ${FILE_ACTIONS.join(', ')}`, fits: (value) => FILE_ACTIONS.some((one) => one === value) },
  duty: {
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
  if (typeof ask !== 'string' || !Object.hasOwn(known, ask))
    return `ask must be one of ${Object.keys(known).join(', ')}`;
  return validateFields(ask, fields, known[ask]!);
}

function validateFields(whose: string, fields: Record<string, unknown>, shape: Shape): string | null {
  const left = new Set(Object.keys(fields));
  for (const [written, kind] of Object.entries(shape)) {
    const name = written.replace('?', '');
    left.delete(name);
    if (fields[name] === undefined && written !== name) continue;
    if (!VALIDATORS[kind].fits(fields[name])) return `${name} must be ${VALIDATORS[kind].what}`;
  }
  return left.size === 0 ? null : `${whose} does not accept these fields: ${[...left].join(', ')}`;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

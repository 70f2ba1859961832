/**
 * The table of operator requests and their fields. The control socket, the decoder of forwarded requests and the simulator's
 * command parser all read it. The compiler checks it against the types in `request.ts`.
 */

import { REPORTED_STATES, type ClusterRequest, type ConfigFileRequest, type OperatorRequest } from '../request.js';

export type FieldType = 'text' | 'names' | 'switch' | 'duration' | 'state';

/** The table omits requests about the configuration file, because the daemon creates those itself. */
export type NonConfigOperatorRequest = Exclude<OperatorRequest, ConfigFileRequest>;

/** This type maps each field of a request to its type. The name of an optional field ends with `?`. */
type Fields<Request> = {
  [Name in Exclude<keyof Request, 'ask'> & string as object extends Pick<Request, Name> ? `${Name}?` : Name]: FieldType;
};

type RequestTable = {
  readonly [Request in NonConfigOperatorRequest as Request['ask']]: {
    handler: Request extends ClusterRequest ? 'coordinator' : 'local';
    fields: Fields<Request>;
  };
};

const DRY_RUN = { 'dryRun?': 'switch' } as const;
const FORCE = { 'force?': 'switch' } as const;
const END_DRAIN = { 'endDrain?': 'switch' } as const;
const LOCK = { owner: 'text', reason: 'text', 'forMs?': 'duration', ...DRY_RUN } as const;
const NODE = { node: 'text', ...DRY_RUN } as const;
const PACKAGE = { package: 'text', ...DRY_RUN } as const;

/** Error messages list the requests, and parsers check the fields, in the order of this table. */
export const OPERATOR_REQUEST_FIELDS: RequestTable = {
  'link-switch': { handler: 'local', fields: { net: 'text', 'to?': 'text', ...DRY_RUN } },
  'link-lock': { handler: 'local', fields: { nic: 'text', ...LOCK } },
  'link-unlock': { handler: 'local', fields: { nic: 'text', ...DRY_RUN } },
  'poll-now': { handler: 'local', fields: { 'net?': 'text' } },
  'cluster-run': { handler: 'coordinator', fields: { 'force?': 'switch', ...DRY_RUN } },
  'cluster-halt': { handler: 'coordinator', fields: DRY_RUN },
  'cluster-keep': { handler: 'coordinator', fields: DRY_RUN },
  'node-lock': { handler: 'coordinator', fields: { node: 'text', ...LOCK, 'adopts?': 'names' } },
  'node-unlock': { handler: 'coordinator', fields: NODE },
  'node-run': { handler: 'coordinator', fields: NODE },
  'node-halt': { handler: 'coordinator', fields: { ...NODE, ...FORCE, ...END_DRAIN, 'safe?': 'switch' } },
  'node-remove': { handler: 'coordinator', fields: NODE },
  'node-fenced': { handler: 'coordinator', fields: NODE },
  'node-unfence': { handler: 'coordinator', fields: NODE },
  takeover: { handler: 'coordinator', fields: { ...NODE, ...FORCE } },
  surrender: { handler: 'coordinator', fields: { 'to?': 'text', ...DRY_RUN, ...FORCE } },
  'package-start': { handler: 'coordinator', fields: { package: 'text', 'to?': 'text', ...DRY_RUN } },
  'package-move': {
    handler: 'coordinator',
    fields: { package: 'text', 'to?': 'text', ...DRY_RUN, ...FORCE, ...END_DRAIN },
  },
  'package-halt': { handler: 'coordinator', fields: PACKAGE },
  'package-enable': { handler: 'coordinator', fields: PACKAGE },
  'package-disable': { handler: 'coordinator', fields: PACKAGE },
  'package-reset-failed': { handler: 'coordinator', fields: PACKAGE },
  'package-lock': { handler: 'coordinator', fields: { package: 'text', ...LOCK } },
  'package-unlock': { handler: 'coordinator', fields: PACKAGE },
  'package-clear': { handler: 'local', fields: { package: 'text', 'force?': 'switch', ...DRY_RUN } },
  'agent-report': {
    handler: 'local',
    fields: { package: 'text', state: 'state', 'program?': 'text', 'text?': 'text', ...DRY_RUN },
  },
};

/** Each field type has a test for its values, and a description for error messages. */
export const FIELD_TYPES: Readonly<Record<FieldType, { what: string; fits: (value: unknown) => boolean }>> = {
  text: { what: 'a string', fits: (value) => typeof value === 'string' },
  names: { what: 'a list of strings', fits: (value) => Array.isArray(value) && value.every(FIELD_TYPES.text.fits) },
  switch: { what: 'true or false', fits: (value) => typeof value === 'boolean' },
  duration: { what: 'a number above 0', fits: (value) => typeof value === 'number' && value > 0 && value < Infinity },
  state: { what: REPORTED_STATES.join(' or '), fits: (value) => REPORTED_STATES.some((one) => one === value) },
};

type KeysOfUnion<Union> = Union extends unknown ? keyof Union : never;

export interface RequestField<RequestName extends NonConfigOperatorRequest['ask']> {
  name: Exclude<KeysOfUnion<Extract<NonConfigOperatorRequest, { ask: RequestName }>>, 'ask'>;
  type: FieldType;
  isOptional: boolean;
}

export function listRequestFields<RequestName extends NonConfigOperatorRequest['ask']>(
  ask: RequestName,
): RequestField<RequestName>[] {
  return Object.entries<FieldType>(OPERATOR_REQUEST_FIELDS[ask].fields).map(([key, type]) => ({
    name: key.replace('?', '') as RequestField<RequestName>['name'],
    type,
    isOptional: key.endsWith('?'),
  }));
}

export function isRequestName(name: unknown): name is NonConfigOperatorRequest['ask'] {
  return typeof name === 'string' && Object.hasOwn(OPERATOR_REQUEST_FIELDS, name);
}

export function isClusterRequestName(name: unknown): name is ClusterRequest['ask'] {
  return isRequestName(name) && OPERATOR_REQUEST_FIELDS[name].handler === 'coordinator';
}

export function isClusterRequest(request: OperatorRequest): request is ClusterRequest {
  return isClusterRequestName(request.ask);
}

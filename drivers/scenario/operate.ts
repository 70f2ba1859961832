/** Parses the operator commands in a scenario's `do` steps, with the CLI's syntax, for a lab that has no CLI. */

import { parseArgs } from 'node:util';
import type { ConfigTextId } from '../../src/base/configured/revision.js';
import {
  isRequestName,
  listRequestFields,
  type NonConfigOperatorRequest,
  type RequestField,
} from '../../src/core/io/request-fields.js';
import { REPORTED_STATES, type OperatorRequest } from '../../src/core/request.js';
import { duration } from './scenario.js';

const OPTIONS = {
  net: { type: 'string' },
  to: { type: 'string' },
  owner: { type: 'string' },
  reason: { type: 'string' },
  for: { type: 'string' },
  program: { type: 'string' },
  text: { type: 'string' },
  confirm: { type: 'string' },
  cold: { type: 'boolean' },
  keep: { type: 'boolean' },
  force: { type: 'boolean' },
  'end-drain': { type: 'boolean' },
  safe: { type: 'boolean' },
  'keep-packages': { type: 'boolean' },
  'dry-run': { type: 'boolean' },
} as const;

/** Maps a daemon request to its CLI command, where the two names differ. */
const COMMANDS: Partial<Record<OperatorRequest['ask'], string>> = {
  'poll-now': 'test',
  'cluster-keep': 'cluster halt --keep-packages',
  'file-plan': 'plan',
  'file-apply': 'apply',
  'file-keep': 'apply --keep',
};

/** Returns the command line that sends the given request. */
export function formatOperatorCommand(request: OperatorRequest): string {
  const words = (COMMANDS[request.ask] ?? request.ask.replace('-', ' ')).split(' ');
  for (const key of ['node', 'package', 'nic', 'state'] as const) {
    if (key in request) words.push((request as unknown as Record<typeof key, string>)[key]);
  }
  for (const key of ['net', 'to', 'owner', 'reason', 'program', 'text'] as const) {
    const value = (request as { [option in typeof key]?: string })[key];
    if (value !== undefined && value !== '') words.push(`--${key}`, value);
  }
  if ('forMs' in request && request.forMs !== undefined) words.push('--for', `${request.forMs}ms`);
  if ('force' in request && request.force) words.push('--force');
  if ('endDrain' in request && request.endDrain) words.push('--end-drain');
  if ('dryRun' in request && request.dryRun) words.push('--dry-run');
  return words.join(' ');
}

type Values = ReturnType<typeof parsed>['values'];

function parsed(command: readonly string[]) {
  return parseArgs({ args: [...command], options: OPTIONS, allowPositionals: true });
}

/** Passes the scenario's configuration file of the given name to the daemon, and returns its ID. */
type ConfigUploader = (name: string) => ConfigTextId;

/** Converts a command to a request for the daemon. Returns an error message if the command is invalid. */
export function parseOperatorCommand(
  command: readonly string[],
  upload: ConfigUploader = (name) => name,
): OperatorRequest | string {
  try {
    return parse(command, upload);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

function parse(command: readonly string[], upload: ConfigUploader): OperatorRequest {
  const { values, positionals } = parsed(command);
  const [topic, verb, ...names] = positionals;
  switch (topic) {
    case 'test':
      return buildRequest('poll-now', [], values);
    case 'link':
      return linkRequest(verb, names, values);
    case 'agent':
      return agentReportRequest(names, values);
    case 'cluster':
    case 'node':
    case 'package':
      return clusterRequest(topic, verb ?? '', names, values);
    case 'plan':
      return { ask: 'file-plan', id: upload(requireArg(verb, 'plan needs a file')) };
    case 'apply':
      if (values.keep) return { ask: 'file-keep' };
      return {
        ask: 'file-apply',
        id: upload(requireArg(verb, 'apply needs a file')),
        ...(values.cold && { cold: true }),
        ...(values.confirm !== undefined && { confirmMs: duration.parse(values.confirm) }),
      };
    case 'takeover':
    case 'surrender':
      return buildRequest(topic, positionals.slice(1), values);
    default:
      throw new Error(
        `the command "${command.join(' ')}" is not available in the simulator. Use one of: cluster, node, package, takeover, surrender, link, test, agent, plan, apply`,
      );
  }
}

function clusterRequest(topic: string, verb: string, names: string[], values: Values): OperatorRequest {
  const ask = findRequestName(topic, verb);
  if (ask === null) {
    throw new Error(
      `unknown command "${topic} ${verb}". The supported commands are: cluster run, halt; node run, halt, remove, fenced, unfence, lock, unlock; package start, move, halt, enable, disable, lock, unlock, clear`,
    );
  }
  const [, destination] = names;
  if (ask === 'package-move' && destination !== undefined) {
    if ((values.to ?? destination) !== destination) throw new Error('package move takes one destination');
    return buildRequest(ask, names, { ...values, to: destination });
  }
  return buildRequest(ask === 'cluster-halt' && values['keep-packages'] ? 'cluster-keep' : ask, names, values);
}

function linkRequest(verb: string | undefined, names: string[], values: Values): OperatorRequest {
  const ask = findRequestName('link', verb ?? '');
  if (ask === null) {
    throw new Error(`unknown command "link ${verb ?? ''}". The link commands are: switch, lock, unlock`);
  }
  return buildRequest(ask, names, values);
}

/** The command `agent report` has a syntax of its own, which `reportOf` parses. */
type RegularRequestName = Exclude<NonConfigOperatorRequest['ask'], 'agent-report'>;

function findRequestName(topic: string, verb: string): RegularRequestName | null {
  const ask = `${topic}-${verb}`;
  return isRequestName(ask) && ask !== 'agent-report' && COMMANDS[ask] === undefined ? ask : null;
}

function buildRequest(ask: RegularRequestName, names: string[], values: Values): OperatorRequest {
  const request: Record<string, unknown> = { ask };
  for (const field of listRequestFields(ask)) {
    const value = readField(field, ask.replace('-', ' '), names, values);
    if (value !== undefined) request[field.name] = value;
  }
  return request as OperatorRequest;
}

/** Returns the value that the command line gives for a field, or undefined if it omits an optional field. */
function readField(
  { name, isOptional }: RequestField<RegularRequestName>,
  command: string,
  names: string[],
  values: Values,
): string | number | boolean | undefined {
  switch (name) {
    case 'node':
    case 'package':
      return requireArg(names[0], `${command} needs a ${name}`);
    case 'nic':
      return requireArg(names.at(-1), `${command} needs an interface`);
    case 'net':
    case 'to':
      return isOptional ? values[name] : requireArg(values[name], `${command} needs --${name}`);
    case 'owner':
      return values.owner ?? 'drill';
    case 'reason':
      return values.reason ?? '';
    case 'forMs':
      return values.for === undefined ? undefined : duration.parse(values.for);
    case 'force':
      return values.force;
    case 'safe':
      return values.safe;
    case 'endDrain':
      return values['end-drain'];
    case 'dryRun':
      return values['dry-run'];
    case 'adopts':
      return undefined;
  }
}

function agentReportRequest([name, stateArg]: string[], { program, text }: Values): OperatorRequest {
  const state = REPORTED_STATES.find((one) => one === stateArg);
  if (state === undefined) throw new Error(`agent report needs a package, and one of ${REPORTED_STATES.join(', ')}`);
  return { ask: 'agent-report', package: name!, state, ...(program && { program }), ...(text && { text }) };
}

function requireArg(value: string | undefined, text: string): string {
  if (value === undefined) throw new Error(text);
  return value;
}

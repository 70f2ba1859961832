/** Operator commands of a scenario's `do`, as the command line takes them, for a lab that has no command line. */
import { parseArgs } from 'node:util';
import { REPORTED_STATES, type LockWords, type OperatorRequest } from '../request.js';
import type { TextId } from '../revision.js';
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
  'keep-packages': { type: 'boolean' },
  'dry-run': { type: 'boolean' },
} as const;

/** Where the request is called otherwise than its command. */
const COMMANDS: Partial<Record<OperatorRequest['ask'], string>> = {
  'poll-now': 'test',
  'cluster-keep': 'cluster halt --keep-packages',
  'file-plan': 'plan',
  'file-apply': 'apply',
  'file-keep': 'apply --keep',
};

/** The command that asks for it. */
export function commandOf(request: OperatorRequest): string {
  const words = (COMMANDS[request.ask] ?? request.ask.replace('-', ' ')).split(' ');
  for (const key of ['node', 'package', 'nic', 'state'] as const)
    if (key in request) words.push((request as unknown as Record<typeof key, string>)[key]);
  for (const key of ['net', 'to', 'owner', 'reason', 'program', 'text'] as const) {
    const value = (request as { [option in typeof key]?: string })[key];
    if (value !== undefined && value !== '') words.push(`--${key}`, value);
  }
  if ('forMs' in request && request.forMs !== undefined) words.push('--for', `${request.forMs}ms`);
  if ('force' in request && request.force) words.push('--force');
  if ('dryRun' in request && request.dryRun) words.push('--dry-run');
  return words.join(' ');
}

type Values = ReturnType<typeof parsed>['values'];

function parsed(command: readonly string[]) {
  return parseArgs({ args: [...command], options: OPTIONS, allowPositionals: true });
}

/** Gives the daemon the scenario's cluster file of that name, and returns its id. */
type Handing = (name: string) => TextId;

/** What to ask the daemon; a text says what is wrong with the command. */
export function operatorRequestOf(
  command: readonly string[],
  hand: Handing = (name) => name,
): OperatorRequest | string {
  try {
    return parse(command, hand);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

function parse(command: readonly string[], hand: Handing): OperatorRequest {
  const { values, positionals } = parsed(command);
  const [topic, verb, ...names] = positionals;
  switch (topic) {
    case 'test':
      return { ask: 'poll-now', ...(values.net === undefined ? {} : { net: values.net }) };
    case 'link':
      return linkRequest(verb, names, values);
    case 'agent':
      return reportOf(names, values);
    case 'cluster':
    case 'node':
    case 'package':
      return clusterRequest(`${topic} ${verb ?? ''}`, names, values);
    case 'plan':
      return { ask: 'file-plan', id: hand(needed(verb, 'plan needs a file')) };
    case 'apply':
      if (values.keep) return { ask: 'file-keep' };
      return {
        ask: 'file-apply',
        id: hand(needed(verb, 'apply needs a file')),
        ...(values.cold && { cold: true }),
        ...(values.confirm !== undefined && { confirmMs: duration.parse(values.confirm) }),
      };
    case 'takeover':
      return { ask: 'takeover', node: needed(verb, 'takeover needs a node'), ...dryRunOf(values) };
    case 'surrender':
      return { ask: 'surrender', ...toOf(values), ...dryRunOf(values) };
    default:
      throw new Error(
        `"${command.join(' ')}" is no command of this lab; known: cluster, node, package, takeover, surrender, link, test, agent, plan, apply`,
      );
  }
}

function dryRunOf(values: Values): { dryRun?: true } {
  return values['dry-run'] === true ? { dryRun: true } : {};
}

function toOf({ to }: Values): { to?: string } {
  return to === undefined ? {} : { to };
}

function clusterRequest(words: string, [name]: string[], values: Values): OperatorRequest {
  const dryRun = dryRunOf(values);
  const node = (): string => needed(name, `${words} needs a node`);
  const one = (): string => needed(name, `${words} needs a package`);
  switch (words) {
    case 'cluster run':
      return { ask: 'cluster-run', ...(values.force === true ? { force: true } : {}), ...dryRun };
    case 'cluster halt':
      return { ask: values['keep-packages'] ? 'cluster-keep' : 'cluster-halt', ...dryRun };
    case 'node lock':
      return { ask: 'node-lock', node: node(), ...lockOf(values) };
    case 'node unlock':
      return { ask: 'node-unlock', node: node(), ...dryRun };
    case 'package lock':
      return { ask: 'package-lock', package: one(), ...lockOf(values) };
    case 'package unlock':
      return { ask: 'package-unlock', package: one(), ...dryRun };
    case 'package clear':
      return { ask: 'package-clear', package: one(), ...(values.force && { force: true }), ...dryRun };
    case 'node run':
      return { ask: 'node-run', node: node(), ...dryRun };
    case 'node halt':
      return { ask: 'node-halt', node: node(), ...dryRun };
    case 'node remove':
      return { ask: 'node-remove', node: node(), ...dryRun };
    case 'node fenced':
      return { ask: 'node-fenced', node: node(), ...dryRun };
    case 'node unfence':
      return { ask: 'node-unfence', node: node(), ...dryRun };
    case 'package halt':
      return { ask: 'package-halt', package: one(), ...dryRun };
    case 'package enable':
      return { ask: 'package-enable', package: one(), ...dryRun };
    case 'package disable':
      return { ask: 'package-disable', package: one(), ...dryRun };
    case 'package start':
      return { ask: 'package-start', package: one(), ...toOf(values), ...dryRun };
    case 'package move':
      return { ask: 'package-move', package: one(), ...toOf(values), ...dryRun };
    default:
      throw new Error(
        `"${words}" is no command; known: cluster run, halt; node run, halt, remove, fenced, unfence, lock, unlock; package start, move, halt, enable, disable, lock, unlock, clear`,
      );
  }
}

function linkRequest(verb: string | undefined, names: string[], values: Values): OperatorRequest {
  const dryRun = dryRunOf(values);
  switch (verb) {
    case 'switch': {
      const net = needed(values.net, 'link switch needs --net');
      return { ask: 'link-switch', net, ...toOf(values), ...dryRun };
    }
    case 'lock':
      return { ask: 'link-lock', nic: needed(names.at(-1), 'link lock needs a NIC'), ...lockOf(values) };
    case 'unlock':
      return { ask: 'link-unlock', nic: needed(names.at(-1), 'link unlock needs a NIC'), ...dryRun };
    default:
      throw new Error(`"link ${verb ?? ''}" is no command; known: switch, lock, unlock`);
  }
}

function lockOf(values: Values): LockWords {
  const forMs = values.for === undefined ? {} : { forMs: duration.parse(values.for) };
  return { owner: values.owner ?? 'drill', reason: values.reason ?? '', ...forMs, ...dryRunOf(values) };
}

function reportOf([name, said]: string[], { program, text }: Values): OperatorRequest {
  const state = REPORTED_STATES.find((one) => one === said);
  if (state === undefined) throw new Error(`agent report needs a package, and one of ${REPORTED_STATES.join(', ')}`);
  return { ask: 'agent-report', package: name!, state, ...(program && { program }), ...(text && { text }) };
}

function needed(value: string | undefined, text: string): string {
  if (value === undefined) throw new Error(text);
  return value;
}

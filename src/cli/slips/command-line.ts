/** Splits a mistyped command line into words and flags, and composes the line that the user probably meant. */

import type { Command } from '@oclif/core';
import type { Cluster } from '../../base/cluster.js';
import { shellWord } from '../../config/shell-quote.js';
import { splitNodeAndNic } from '../../render/text/subject.js';

export type CommandDefinition = Pick<Command.Cached, 'id' | 'aliases' | 'args' | 'flags' | 'hidden'>;

export interface SlipContext {
  /** All commands. As in oclif, each alias has an entry of its own. */
  commands: readonly CommandDefinition[];
  /** It is null if this user can get no configuration. */
  cluster: Cluster | null;
  configPath: string;
}

export interface TypedLine {
  words: string[];
  /** Each flag, followed by its value if that is a separate word. */
  flags: string[][];
}

type NameKind = 'package' | 'node' | 'network' | 'interface' | 'daemon' | 'file' | 'number' | 'unknown';

/** A place for a name on a command line. Without `flag`, it is an argument. */
interface Slot {
  kinds: readonly NameKind[];
  flag?: string;
  /** The word that stands for a required name which the user has not given. */
  placeholder?: string;
}

const PACKAGE: Slot = { kinds: ['package', 'unknown'], placeholder: 'PACKAGE' };
const NODE: Slot = { kinds: ['node', 'unknown'], placeholder: 'NODE' };
const INTERFACE: Slot = { kinds: ['interface', 'unknown'], placeholder: 'INTERFACE' };
const DESTINATION: Slot = { kinds: ['node', 'unknown'], flag: '--to' };
const CONFIG: Slot = { kinds: ['file'], flag: '--config' };
const FILE: Slot = { kinds: ['file'] };

/** The places for names, by command, or else by topic. */
const SLOTS: Readonly<Record<string, readonly Slot[]>> = {
  package: [PACKAGE],
  'package move': [PACKAGE, DESTINATION],
  'package start': [PACKAGE, DESTINATION],
  'copy run': [PACKAGE, DESTINATION],
  'copy drift': [PACKAGE, DESTINATION],
  drill: [PACKAGE, DESTINATION],
  report: [{ kinds: ['package', 'unknown'] }],
  node: [NODE],
  takeover: [NODE],
  surrender: [DESTINATION],
  link: [{ kinds: ['node'] }, INTERFACE],
  'link switch': [
    { kinds: ['node'] },
    { kinds: ['network', 'unknown'], flag: '--net', placeholder: 'NETWORK' },
    { kinds: ['interface', 'unknown'], flag: '--to' },
  ],
  why: [{ kinds: ['package', 'node', 'network', 'interface', 'unknown'], placeholder: 'NAME' }],
  events: [
    { kinds: ['package', 'unknown'], flag: '--package' },
    { kinds: ['number'], flag: '--last' },
  ],
  test: [{ kinds: ['network', 'unknown'], flag: '--net' }, { kinds: ['interface'], flag: '--nic' }, CONFIG],
  discover: [{ kinds: ['interface', 'unknown'], flag: '--interface' }],
  audit: [{ kinds: ['file', 'unknown'], flag: '--config' }],
  doctor: [CONFIG],
  daemon: [CONFIG],
  check: [FILE],
  plan: [FILE],
  apply: [FILE],
  keygen: [{ kinds: ['file'], flag: '--out' }],
  support: [{ kinds: ['file'], flag: '--out' }],
};

/** The name that `baton init` gives to the first package. */
const DEFAULT_PACKAGE = 'vip';

export const commandName = ({ id }: Pick<CommandDefinition, 'id'>): string => id.replaceAll(':', ' ');

export function findCommand(name: string, { commands }: SlipContext): CommandDefinition | undefined {
  return commands.find((command) => commandName(command) === name);
}

function findFlag({ flags }: CommandDefinition, typed: string): CommandDefinition['flags'][string] | undefined {
  const [spelled] = typed.split('=');
  return Object.values(flags).find(({ name, char }) => spelled === `--${name}` || (char && spelled === `-${char}`));
}

/** A flag takes the next word as its value if it does so in one of the commands. */
export function splitTypedLine(args: readonly string[], commands: readonly CommandDefinition[]): TypedLine {
  const line: TypedLine = { words: [], flags: [] };
  for (let i = 0; i < args.length; i++) {
    const arg = args[i]!;
    const takesValue = !arg.includes('=') && commands.some((command) => findFlag(command, arg)?.type === 'option');
    if (!arg.startsWith('-')) line.words.push(arg);
    else line.flags.push(takesValue && i + 1 < args.length ? [arg, args[++i]!] : [arg]);
  }
  return line;
}

function networksWithInterface(word: string, { nodes }: Cluster): string[] {
  const nets = nodes.flatMap((node) => node.nets);
  const nics = nets.flatMap(({ primary, standby }) => [primary, ...standby]);
  const nodeNames = nodes.map(({ name }) => name);
  const { nic } = splitNodeAndNic(word, nodeNames, nics);
  return [...new Set(nets.filter(({ primary, standby }) => [primary, ...standby].includes(nic)).map(({ net }) => net))];
}

export function kindOfName(word: string, cluster: Cluster | null): NameKind {
  const isAmong = (all: readonly { name: string }[] = []): boolean => all.some(({ name }) => name === word);
  if (cluster === null ? word === DEFAULT_PACKAGE : isAmong(cluster.packages)) return 'package';
  if (isAmong(cluster?.nodes)) return 'node';
  if (isAmong(cluster?.nets)) return 'network';
  if (cluster === null ? /^(?:eth|bond|en[ops])\d/.test(word) : networksWithInterface(word, cluster).length > 0) {
    return 'interface';
  }
  if (/^batond?(?:\.service)?$/.test(word)) return 'daemon';
  if (/^[./~]|\.(?:ya?ml|key|gz)$/.test(word)) return 'file';
  return /^\d+$/.test(word) ? 'number' : 'unknown';
}

/** Returns the only name that a required slot can have, if there is just one. */
function impliedName(slot: Slot, names: readonly string[], cluster: Cluster | null): string | undefined {
  if (cluster === null || slot.placeholder === undefined || names.length === 0) return undefined;
  let possible: string[] = [];
  if (slot === PACKAGE) possible = cluster.packages.map(({ name }) => name);
  if (slot.flag === '--net') possible = names.flatMap((name) => networksWithInterface(name, cluster));
  return possible.length === 1 ? possible[0] : undefined;
}

function slotsOf(command: CommandDefinition, { commands }: SlipContext): readonly Slot[] {
  const original = commands.find(({ id, aliases }) => aliases.includes(command.id) && !aliases.includes(id));
  const name = commandName(original ?? command);
  return SLOTS[name] ?? SLOTS[name.split(' ')[0]!] ?? [];
}

/**
 * Returns the command with the typed names in their places, and without the leading `baton`. It keeps the typed flags that
 * the command has, so that a dry run stays one. Returns null if a name has no place.
 */
export function composeLine(command: CommandDefinition, typed: TypedLine, context: SlipContext): string | null {
  const { cluster } = context;
  const isSwitch = (word: string): boolean =>
    kindOfName(word, cluster) === 'unknown' && findFlag(command, `--${word}`)?.type === 'boolean';
  const names = typed.words.filter((word) => !isSwitch(word) && word !== 'to' && word !== 'on');
  const flags = [...typed.words.filter(isSwitch).map((word) => [`--${word}`]), ...typed.flags].filter(([flag]) =>
    findFlag(command, flag!),
  );
  const slots = slotsOf(command, context).filter((slot) => !flags.some(([flag]) => flag!.split('=')[0] === slot.flag));
  const placed = new Map<Slot, string>();
  // An unknown name fits most slots, so the known ones choose first.
  const isUnknown = (name: string): number => Number(kindOfName(name, cluster) === 'unknown');
  for (const name of [...names].sort((a, b) => isUnknown(a) - isUnknown(b))) {
    const slot = slots.find((it) => !placed.has(it) && it.kinds.includes(kindOfName(name, cluster)));
    if (slot === undefined) return null;
    placed.set(slot, name);
  }
  const words = slots.flatMap((slot) => {
    const name = placed.get(slot) ?? impliedName(slot, names, cluster) ?? slot.placeholder;
    if (name === undefined) return [];
    return slot.flag === undefined ? [name] : [slot.flag, name];
  });
  return [commandName(command), ...[...words, ...flags.flat()].map(shellWord)].join(' ');
}

/** Words the errors in the arguments of a command that exists. */

import type { Command } from '@oclif/core';
import { joinWithAnd } from '../../render/text/words.js';
import {
  commandName,
  composeLine,
  findCommand,
  kindOfName,
  splitTypedLine,
  type CommandDefinition,
  type SlipContext,
  type TypedLine,
} from './command-line.js';

/** The commands that do for one name what these do for the whole node or cluster. */
const COMMANDS_FOR_ONE_NAME: Readonly<Record<string, readonly string[]>> = {
  status: ['why'],
  links: ['why'],
  events: ['why'],
  log: ['why'],
  doctor: ['why'],
  'cluster halt': ['node halt', 'package halt'],
  'cluster stop': ['node halt', 'package halt'],
  'cluster run': ['node run', 'package start'],
  'cluster start': ['node run', 'package start'],
};

const SERVICE_VERBS = ['start', 'stop', 'restart', 'status'];

export const usageAdvice = (name: string): string => `For usage, run: baton ${name} --help`;

export function describeMissingArguments(
  command: Pick<Command.Cached, 'id' | 'args' | 'usage' | 'examples'>,
): string[] {
  const name = commandName(command);
  const required = Object.entries(command.args).flatMap(([key, arg]) => (arg.required ? key.toUpperCase() : []));
  // A command has its own usage line if the names of its arguments would mislead, as in `link lock [NODE] NIC`.
  const [usage = ''] = [command.usage ?? []].flat();
  const needed = usage.replace(/\[.*?\]/g, '').match(/\b[A-Z]+\b/g) ?? required;
  const [first] = command.examples ?? [];
  const example = (typeof first === 'object' ? first.command : first)
    ?.replace('<%= config.bin %>', 'baton')
    .replace('<%= command.id %>', name);
  return [`${name} needs ${joinWithAnd(needed)}`, example ? `For example: ${example}` : usageAdvice(name)];
}

/** `args` are the words after the command's name. It has too many arguments, or lacks a required flag. */
export function describeMisplacedArguments(
  command: CommandDefinition,
  args: readonly string[],
  context: SlipContext,
): string[] {
  const name = commandName(command);
  const typed = splitTypedLine(args, [command]);
  return [`${name} ${whatIsWrong(command, typed)}`, ...adviseOnArguments(command, typed, context)];
}

function whatIsWrong({ args, flags }: CommandDefinition, { words }: TypedLine): string {
  const allowed = Object.keys(args).length;
  const stray = words[allowed];
  if (stray !== undefined) return `takes no ${allowed === 0 ? '' : 'further '}argument, but found "${stray}"`;
  return `needs ${joinWithAnd(Object.values(flags).flatMap(({ name, required }) => (required ? `--${name}` : [])))}`;
}

function adviseOnArguments(command: CommandDefinition, typed: TypedLine, context: SlipContext): string[] {
  const name = commandName(command);
  const [first = ''] = typed.words;
  if (name === 'daemon' && SERVICE_VERBS.includes(first)) return [`Run: systemctl ${first} batond`];
  if (name === 'status' && kindOfName(first, context.cluster) === 'daemon') {
    return ['Run: baton status', 'For the state of the service, run: systemctl status batond'];
  }
  if (first === 'help') return [usageAdvice(name)];
  const lines = [name, ...(COMMANDS_FOR_ONE_NAME[name] ?? [])].flatMap(
    (candidate) => composeLine(findCommand(candidate, context) ?? command, typed, context) ?? [],
  );
  // A word that names a flag, as in `links history`, is not also the name of something to explain.
  const meant = Object.hasOwn(command.flags, first) ? lines.slice(0, 1) : lines;
  if (meant.length === 0) return [usageAdvice(name)];
  return meant.map((line, i) => `${i === 0 ? 'Run' : 'Or run'}: baton ${line}`);
}

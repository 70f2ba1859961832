/** Answers a command line for which oclif has found no command. */

import { repeatPathFlags } from '../output/path-flags.js';
import { commandName, findCommand, splitTypedLine, type SlipContext } from './command-line.js';
import { adviseOnTask, suggestCommands } from './command-suggestions.js';
import { describeMisplacedArguments } from './usage-errors.js';

/** Returns the lines to print. It never offers to run a guess, because the nearest spelling can be a command that stops a service. */
export function describeUnknownCommand([head = '', ...tail]: readonly string[], context: SlipContext): string[] {
  const args = [...(head.startsWith('-') ? [head] : head.split(':')), ...tail];
  const withPathFlags = repeatPathFlags(args);
  const say = (line: string): string => `baton: ${withPathFlags(line)}`;

  // oclif takes the words after a command without arguments as part of its name.
  for (const length of [2, 1]) {
    const command = findCommand(args.slice(0, length).join(' '), context);
    if (command) return describeMisplacedArguments(command, args.slice(length), context).map(say);
  }

  const typed = splitTypedLine(args, context.commands);
  const isTopic = context.commands.some((command) => commandName(command).startsWith(`${args[0]} `));
  const unknown = `${args.slice(0, isTopic ? 2 : 1).join(' ')} is not a baton command.`;
  const advice = adviseOnTask(typed, context);
  if (advice !== null) return [unknown, advice].map(say);
  const isVersionFlag = typed.words.length === 0 && /^-(?:v|-?version)$/i.test(head);
  const suggestions = isVersionFlag ? ['--version'] : suggestCommands(typed, context);
  return [
    say(suggestions.length > 0 ? `${unknown} You may have meant:` : unknown),
    ...suggestions.map((line) => `  baton ${line}`),
    say(`To list the commands, run: baton ${isTopic ? `${args[0]} --help` : '--help --all'}`),
  ];
}

/**
 * Repeats the user's path flags in the commands that the output suggests, so that a pasted command reaches the same
 * files and the same daemon. Many suggestions are worded by batond, which does not know the flags.
 */

import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { shellWord } from '../../config/shell-quote.js';
import { DEFAULT_PATHS, resolvePathOption } from '../../host/default-paths.js';

type PathFlag = keyof typeof DEFAULT_PATHS;

const PATH_FLAGS = Object.keys(DEFAULT_PATHS) as PathFlag[];

/** A shell word. It ends before the punctuation of the sentence. */
const WORD = String.raw`(?:'[^']*'|\\'|(?<= )"[^"]*"|[\w/~@%+=-]|[.,:](?=[\w/.:]))+`;
const COMMAND = `baton(?: ${WORD})+`;
const COMMANDS = `${COMMAND}(?:(?:;| &&) ${COMMAND})*`;
/** A suggestion is in quotes or backquotes, or follows words such as "run on beta:". */
const SUGGESTION = new RegExp(
  `(?<=["\`])${COMMANDS}(?=["\`])|(?<=\\b(?:[Rr]un(?:ning| there| on [\\w.@ -]+)?|requires): )${COMMANDS}`,
  'g',
);
const IGNORES_PATHS = /^baton (?:scenario|demo|schema)\b| --help\b/;

function parsePathFlags(args: readonly string[]): Partial<Record<string, string | boolean>> {
  const options = Object.fromEntries(PATH_FLAGS.map((name) => [name, { type: 'string' } as const]));
  return parseArgs({ args: [...args], options, strict: false }).values;
}

/** Returns the paths that a command line selects, even if the rest of it is invalid. */
export function resolvePathFlags(args: readonly string[]): Record<PathFlag, string> {
  const values = parsePathFlags(args);
  const path = (name: PathFlag): string =>
    resolvePathOption(name, typeof values[name] === 'string' ? values[name] : undefined);
  return { config: path('config'), 'run-dir': path('run-dir'), 'state-dir': path('state-dir') };
}

/** Returns a function that adds the path flags of the command line `args` to the suggestions in a line of text. */
export function repeatPathFlags(args: readonly string[]): (line: string) => string {
  const values = parsePathFlags(args);
  const given = PATH_FLAGS.flatMap((name) => {
    const path = values[name];
    return typeof path === 'string' && path !== resolvePathOption(name, undefined) ? { name, path } : [];
  });
  if (given.length === 0) return (line) => line;
  const complete = (command: string): string => {
    if (IGNORES_PATHS.test(command)) return command;
    const has = (word: string): boolean => `${command} `.includes(` ${shellWord(word)} `);
    // A command that takes the configuration file as its argument must not get it as a flag too.
    const missing = given.filter(({ name, path }) => !has(`--${name}`) && !(name === 'config' && has(path)));
    return [command, ...missing.map(({ name, path }) => `--${name} ${shellWord(resolve(path))}`)].join(' ');
  };
  return (line) => line.replace(SUGGESTION, (commands) => commands.replace(new RegExp(COMMAND, 'g'), complete));
}

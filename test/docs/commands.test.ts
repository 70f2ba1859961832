/** Every `baton ...` command line in the manual names a real command and real flags. */

import { expect, test } from 'vitest';
import { exampleLines, type CommandManifestEntry } from '../../packaging/man-pages.js';
import {
  codeSpans,
  manualPages,
  parsePage,
  readRepositoryFile,
  type PageExcerpt,
  type MarkdownPage,
} from './markdown.js';

interface FlagDefinition {
  char?: string;
  allowNo?: boolean;
  aliases?: string[];
}

interface CommandDefinition {
  id: string;
  aliases: string[];
  hiddenAliases: string[];
  flags: Record<string, FlagDefinition>;
}

/** The build generates the manifest from the command classes. */
const manifest = JSON.parse(readRepositoryFile('oclif.manifest.json')) as {
  commands: Record<string, CommandDefinition & CommandManifestEntry>;
};

function spellings([name, { char, allowNo, aliases = [] }]: [string, FlagDefinition]): string[] {
  const names = [name, ...aliases, ...(allowNo ? [`no-${name}`] : [])];
  return [...names.map((it) => `--${it}`), ...(char ? [`-${char}`] : [])];
}

/** Maps each command, such as `package move`, to its flags. The first three come from oclif. */
const FLAGS = new Map<string, string[]>([
  ['', ['--version']],
  ['help', []],
  ['autocomplete', []],
  ...Object.values(manifest.commands).flatMap(({ id, aliases, hiddenAliases, flags }) =>
    [id, ...aliases, ...hiddenAliases].map((name): [string, string[]] => [
      name.replaceAll(':', ' '),
      Object.entries(flags).flatMap(spellings),
    ]),
  ),
]);

const isTopic = (word: string): boolean => [...FLAGS.keys()].some((name) => name.startsWith(`${word} `));

/** Matches `baton` where a shell would run it, and captures its arguments up to the end of the command. */
const INVOCATION = /(?:^\s*(?:\w*[$#] +)?(?:\w+=\S* +)*|\$\(|(?:[;|]|&&|sudo) +)baton +((?:(?! [|#>]| &&)[^;)])+)/g;

/** Returns the arguments of each invocation. In a block of output, only lines that begin with a prompt are commands. */
function invocations(page: MarkdownPage): PageExcerpt[] {
  const lines = page.blocks.flatMap(({ line, info, text }) =>
    text
      .split('\n')
      .map((content, index) => ({ line: line + index, text: content }))
      .filter(({ text }) => (/^(?:sh|bash|shell|indented)$/.test(info) ? !/^\s*#/.test(text) : /^\w*\$ /.test(text))),
  );
  return [...codeSpans(page), ...lines].flatMap(({ line, text }) =>
    [...text.replace(/"[^"$]*"|'[^']*'/g, 'TEXT').matchAll(INVOCATION)].map((match) => ({ line, text: match[1]! })),
  );
}

/** Accepts synopses too: placeholders in capitals, `[--optional]` flags, and alternatives such as `lock|unlock`. */
function problemsWith(args: string): string[] {
  const words = args.replace(/[[\]\\]/g, '').split(/\s+/);
  const names = (word = ''): string[] => (/^[a-z]/.test(word) ? word.split('|') : []);
  if (!/^[a-z-]/.test(words[0]!)) return [];
  const commands = names(words[0]).flatMap((first) => {
    if (!isTopic(first)) return [first];
    return names(words[1]).map((second) => `${first} ${second}`);
  });
  if (words[0]!.startsWith('-')) commands.push('');
  const unknown = commands.filter((command) => !FLAGS.has(command));
  if (unknown.length > 0 || commands.length === 0) return unknown.map((name) => `no such command: baton ${name}`);
  const known = ['--help', ...commands.flatMap((command) => FLAGS.get(command)!)];
  return words
    .flatMap((word) => word.split('|'))
    .flatMap((word) => /^--?[a-z][\w-]*/.exec(word)?.[0] ?? [])
    .filter((flag) => !known.includes(flag))
    .map((flag) => `no such flag: baton ${commands.join('|')} ${flag}`);
}

function wrongCommands(page: MarkdownPage): string[] {
  return invocations(page).flatMap(({ line, text }) =>
    problemsWith(text).map((problem) => `${page.path}:${line}: ${problem}`),
  );
}

test('every command line in the manual names a real command and real flags', () => {
  const pages = manualPages();
  expect(pages.flatMap(invocations).length).toBeGreaterThan(100);
  expect(pages.flatMap(wrongCommands).join('\n')).toBe('');
});

test('every example in the help names a real command and real flags', () => {
  const page = parsePage(
    'help',
    ['```sh', ...Object.values(manifest.commands).flatMap(exampleLines), '```'].join('\n'),
  );
  expect(invocations(page).length).toBeGreaterThan(50);
  expect(wrongCommands(page)).toEqual([]);
});

test('an unknown command or flag is found in prose and in code, but not in output or comments', () => {
  const markdown = [
    'Run `baton stauts`, `baton package lock|open NAME [--for 2h]` or `baton apply --no-rehearsal`.',
    '```sh',
    '# baton is running',
    'baton keygen && baton status --chek | grep --color web # or --other',
    '```',
    '```console',
    '$ baton package mv web',
    'baton has moved web',
    '```',
  ];
  expect(wrongCommands(parsePage('page.md', markdown.join('\n')))).toEqual([
    'page.md:1: no such command: baton stauts',
    'page.md:1: no such command: baton package open',
    'page.md:4: no such flag: baton status --chek',
    'page.md:7: no such command: baton package mv',
  ]);
});

/** Generates the list of commands in docs/reference/commands.md from oclif's manifest, so that it says what `--help` says. */

import type { Command } from '@oclif/core';
import { groupCommands } from '../src/cli/command-groups.js';
import {
  synopsisArguments,
  expandHelpTemplate,
  describeParameter,
  commandSummary,
  commandName,
  type CommandManifestEntry,
} from './man-pages.js';

/** The page is written by hand above this line, and generated below it. */
export const GENERATED_MARK =
  '<!-- The rest of this page is generated from src/cli/commands. To update it, run: npm run docs:commands -->';

/** The page's conventions explain the flags with these descriptions, so a command only names them in its synopsis. */
const COMMON_FLAGS = new Set([
  'Show what would be done, without doing it',
  'Do not ask for confirmation if the command has a harmful side effect',
]);

/** Returns `page` with everything after the mark replaced. */
export function withCommandReference(page: string, commands: readonly CommandManifestEntry[]): string {
  const written = page.indexOf(GENERATED_MARK);
  if (written < 0) throw new Error(`the page lacks the line ${GENERATED_MARK}`);
  const groups = groupCommands(commands.filter(({ hidden }) => !hidden));
  const index = groups.map((group) => [
    group.title,
    group.commands.map((it) => `[\`${commandName(it)}\`](#baton-${it.id.replaceAll(':', '-')})`).join(', '),
  ]);
  const withoutJson = groups.flatMap((group) => group.commands).filter(({ flags }) => !('json' in flags));
  const blocks = [
    '## All commands',
    table(['Task', 'Commands'], index),
    `Every command accepts \`--json\`, except ${new Intl.ListFormat('en-GB').format(withoutJson.map((it) => `\`baton ${commandName(it)}\``))}. Use it in scripts, because the text output is meant for people and may change between releases.`,
    ...groups.flatMap((group) => [`## ${group.title}`, ...group.commands.flatMap(commandBlocks)]),
  ].filter((block) => block !== '');
  return `${page.slice(0, written)}${GENERATED_MARK}\n\n${blocks.join('\n\n')}\n`;
}

function aliasesOf({ aliases = [] }: CommandManifestEntry): string[] {
  return aliases.map((alias) => `\`baton ${alias.replaceAll(':', ' ')}\``);
}

function commandBlocks(command: CommandManifestEntry): string[] {
  const text = (template: string): string => markdown(expandHelpTemplate(template, command));
  const args = Object.values(command.args).filter(({ hidden }) => !hidden);
  // Only `--json` and the path flags have a help group. They are described once for all commands.
  const listed = Object.values(command.flags).filter(({ hidden, helpGroup }) => !hidden && !helpGroup);
  const common = listed.filter(({ description = '' }) => command.usage === undefined && COMMON_FLAGS.has(description));
  const flags = listed.filter((flag) => !common.includes(flag));
  const optional = [...common.map((flag) => `[${flagHead(flag)}]`), '[FLAGS]'];
  const required = flags.filter((flag) => flag.required).map(flagHead);
  const usage = ['baton', commandName(command), ...synopsisArguments(command), ...required, ...optional].join(' ');
  const aliases = aliasesOf(command);
  return [
    `### baton ${commandName(command)}`,
    `${text(commandSummary(command).replace(/\.$/, ''))}.`,
    fenced('text', [
      command.usage === undefined ? usage : `baton ${expandHelpTemplate([command.usage].flat()[0]!, command)}`,
    ]),
    ...(command.description ?? '').split(/\n\s*\n/).map((paragraph) =>
      // A paragraph with line breaks of its own is a list that was laid out for the terminal.
      paragraph.includes('\n') ? fenced('text', [expandHelpTemplate(paragraph, command)]) : text(paragraph),
    ),
    aliases.length === 0 ? '' : `${aliases.length === 1 ? 'Alias' : 'Aliases'}: ${aliases.join(', ')}.`,
    table(
      ['Argument or flag', 'Description'],
      [
        ...args.map((arg) => [`\`${arg.name.toUpperCase()}\``, text(describeParameter(arg))]),
        ...flags.map((flag) => [`\`${flagHead(flag)}\``, text(describeParameter(flag))]),
      ],
    ),
  ];
}

function flagHead(flag: Command.Flag.Cached): string {
  const names = [...(flag.char ? [`-${flag.char}`] : []), `--${flag.name}`];
  if (flag.type === 'boolean') return [...names, ...(flag.allowNo ? [`--no-${flag.name}`] : [])].join(', ');
  return `${names.join(', ')} ${[flag.helpValue ?? '<value>'].flat().join(' ')}`;
}

/** Sets quoted commands as code, and escapes the characters that Markdown would interpret in the remaining text. */
function markdown(text: string): string {
  return text
    .replace(/"(baton [^"`]*)"/g, '`$1`')
    .split(/(`[^`]*`)/)
    .map((part, i) => (i % 2 === 1 ? part : part.replace(/[\\<*]/g, '\\$&')))
    .join('');
}

function fenced(language: string, lines: readonly string[]): string {
  return ['```' + language, ...lines, '```'].join('\n');
}

function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`;
  return [titles, titles.map(() => '---'), ...rows].map(line).join('\n');
}

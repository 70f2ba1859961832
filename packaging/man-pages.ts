/** Man pages of the commands, made from oclif's manifest, so that they say what `--help` says. Pure. */
import type { Command } from '@oclif/core';
import { EXIT } from '../src/cli/exit.js';
import { PLACES } from '../src/daemon/places.js';

export type Described = Pick<Command.Cached, 'id' | 'args' | 'flags'> &
  Partial<Pick<Command.Cached, 'summary' | 'description' | 'examples' | 'hidden' | 'strict'>>;

export interface Product {
  version: string;
  description: string;
  date: Date;
}

const EXIT_MEANS: Record<keyof typeof EXIT, string> = {
  done: 'done',
  refused: 'refused or failed',
  usage: 'wrong usage, or a bad file',
  noDaemon: 'no daemon',
  noQuorum: 'no quorum',
  degraded: 'degraded (baton status --check)',
};

/** File name → roff: `baton.1`, and a page for each command, such as `baton-package-move.1`. */
export function manPages(commands: readonly Described[], product: Product): Map<string, string> {
  const shown = commands.filter(({ hidden }) => !hidden).sort((a, b) => (a.id < b.id ? -1 : 1));
  const page = (name: string, lines: string[]): [string, string] => {
    const day = product.date.toISOString().slice(0, 10);
    const title = `.TH ${name.toUpperCase()} 1 ${day} "baton ${product.version}" "baton manual"`;
    // Flags and paths must not be hyphenated, and lines with long ones cannot be justified.
    return [`${name}.1`, `${[title, '.nh', '.ad l', ...lines].join('\n')}\n`];
  };
  return new Map([page('baton', overview(shown, product)), ...shown.map((it) => page(pageName(it), commandPage(it)))]);
}

const pageName = ({ id }: Described): string => `baton-${id.replaceAll(':', '-')}`;
const wordsOf = ({ id }: Described): string => id.replaceAll(':', ' ');
const summaryOf = ({ summary, description = '' }: Described): string => summary ?? description.split('\n')[0]!;

function overview(commands: readonly Described[], { description }: Product): string[] {
  const places = Object.entries(PLACES);
  return [
    ...section('NAME', [`baton \\- ${roff(description)}`]),
    ...section('SYNOPSIS', [`${bold('baton')} COMMAND [FLAGS]`]),
    ...section(
      'COMMANDS',
      commands.flatMap((it) => item(`${bold(pageName(it))}(1)`, summaryOf(it))),
    ),
    ...section(
      'EXIT STATUS',
      Object.entries(EXIT).flatMap(([name, code]) => item(String(code), EXIT_MEANS[name as keyof typeof EXIT])),
    ),
    ...section(
      'ENVIRONMENT',
      places.flatMap(([flag, { env, preset }]) => item(bold(env), `stands for --${flag}; by default ${preset}`)),
    ),
    ...section('FILES', [
      ...item(bold('/usr/share/doc/baton/README.md'), 'the first steps; all other pages are in docs beside it'),
      ...item(bold('/usr/share/doc/baton/examples'), 'cluster files; reference.yaml has every key with its default'),
    ]),
  ];
}

function commandPage(command: Described): string[] {
  const filled = (text: string): string =>
    text.replaceAll('<%= config.bin %>', 'baton').replaceAll('<%= command.id %>', wordsOf(command));
  const args = Object.values(command.args).filter(({ hidden }) => !hidden);
  const flags = Object.values(command.flags).filter(({ hidden }) => !hidden);
  const usage = [
    ...args.map(({ name, required }) => {
      const word = `${name.toUpperCase()}${command.strict === false ? '...' : ''}`;
      return roff(required ? word : `[${word}]`);
    }),
    ...flags.filter(({ required }) => required).map(flagHead),
  ];
  const paragraphs = filled(command.description ?? '')
    .split(/\n\s*\n/)
    .filter(Boolean);
  const examples = (command.examples ?? []).flatMap((it) =>
    typeof it === 'string' ? [it] : [`# ${it.description}`, it.command],
  );
  // Those of this command come before those that all commands have.
  const ordered = [...flags.filter((it) => !it.helpGroup), ...flags.filter((it) => it.helpGroup)];
  return [
    ...section('NAME', [`${roff(pageName(command))} \\- ${roff(summaryOf(command))}`]),
    ...section('SYNOPSIS', [[bold(`baton ${wordsOf(command)}`), ...usage, '[FLAGS]'].join(' ')]),
    ...section('DESCRIPTION', paragraphs.flatMap((it) => ['.PP', roff(it)]).slice(1)),
    ...section(
      'ARGUMENTS',
      args.flatMap((it) => item(roff(it.name.toUpperCase()), meaningOf(it))),
    ),
    ...section(
      'FLAGS',
      ordered.flatMap((it) => item(flagHead(it), filled(meaningOf(it)))),
    ),
    ...section('EXAMPLES', examples.flatMap((it) => ['.br', roff(filled(it))]).slice(1)),
    ...section('SEE ALSO', [`${bold('baton')}(1)`]),
  ];
}

function flagHead(flag: Command.Flag.Cached): string {
  const long = `--${flag.type === 'boolean' && flag.allowNo ? '[no-]' : ''}${flag.name}`;
  const names = [...(flag.char ? [`-${flag.char}`] : []), long].map(bold).join(', ');
  return flag.type === 'boolean' ? names : `${names} ${roff([flag.helpValue ?? '<value>'].flat().join(' '))}`;
}

/** What arguments and flags have in common. */
interface Parameter {
  summary?: string | undefined;
  description?: string | undefined;
  options?: readonly string[] | undefined;
  default?: unknown;
  env?: string | undefined;
}

function meaningOf({ summary, description, options, default: preset, env }: Parameter): string {
  const facts = [
    ...(options ? [`one of: ${options.join(', ')}`] : []),
    ...(typeof preset === 'string' || typeof preset === 'number' ? [`default: ${preset}`] : []),
    ...(env ? [`environment: ${env}`] : []),
  ];
  return [summary, description, facts.length > 0 && `(${facts.join('; ')})`].filter(Boolean).join(' ');
}

const section = (title: string, lines: string[]): string[] => (lines.length === 0 ? [] : [`.SH ${title}`, ...lines]);
const item = (head: string, text: string): string[] => ['.TP', head, roff(text)];
const bold = (text: string): string => `\\fB${roff(text)}\\fR`;

/** Unescaped, roff would set hyphens and quotes as typography that no shell takes, and read a leading dot as a request. */
const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\e', '-': '\\-', "'": '\\(aq', '`': '\\(ga', '~': '\\(ti' };

function roff(text: string): string {
  return text
    .replace(/[\\'`~-]/g, (character) => ESCAPES[character]!)
    .replace(/[^\n -~]/gu, (it) => `\\[u${it.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}]`)
    .replace(/^\./gm, '\\&.');
}

/** Pure functions that generate the commands' man pages from oclif's manifest, so that they match `--help`. */

import type { Command } from '@oclif/core';
import { FIRST_COMMANDS, groupCommands } from '../src/cli/command-groups.js';
import { EXIT } from '../src/cli/exit.js';
import { DEFAULT_PATHS } from '../src/host/default-paths.js';

export type CommandManifestEntry = Pick<Command.Cached, 'id' | 'args' | 'flags'> &
  Partial<Pick<Command.Cached, 'summary' | 'description' | 'examples' | 'hidden' | 'strict' | 'aliases' | 'usage'>>;

export interface ManPageProductInfo {
  version: string;
  description: string;
  date: Date;
}

const CONFIG_PAGE = '\\fBbaton\\-config\\fR(5)';

const EXIT_DESCRIPTIONS: Record<keyof typeof EXIT, string> = {
  done: 'The command succeeded.',
  refused: 'The command was refused or failed.',
  usage: 'The command line or a file, such as the configuration file, is invalid.',
  noDaemon: 'batond is not running or does not answer.',
  noQuorum: 'The node has no quorum.',
  degraded: 'A check, such as baton status --check, found a problem.',
};

/** Returns the roff source by file name: `baton.1`, and one page per command, such as `baton-package-move.1`. */
export function manPages(commands: readonly CommandManifestEntry[], product: ManPageProductInfo): Map<string, string> {
  const shown = commands.filter(({ hidden }) => !hidden);
  const page = (name: string, lines: string[]): [string, string] => renderPage(name, 1, lines, product);
  return new Map([page('baton', overview(shown, product)), ...shown.map((it) => page(pageName(it), commandPage(it)))]);
}

function renderPage(
  name: string,
  part: number,
  lines: string[],
  { version, date }: ManPageProductInfo,
): [string, string] {
  const title = `.TH ${name.toUpperCase()} ${part} ${date.toISOString().slice(0, 10)} "baton ${version}" "baton manual"`;
  // Flags and paths must not be hyphenated, and lines with long ones cannot be justified.
  return [`${name}.${part}`, `${[title, '.nh', '.ad l', ...lines].join('\n')}\n`];
}

const pageName = ({ id }: CommandManifestEntry): string => `baton-${id.replaceAll(':', '-')}`;
export const commandName = ({ id }: CommandManifestEntry): string => id.replaceAll(':', ' ');
export const commandSummary = ({ summary, description = '' }: CommandManifestEntry): string =>
  summary ?? description.split('\n')[0]!;

function overview(commands: readonly CommandManifestEntry[], { description }: ManPageProductInfo): string[] {
  const places = Object.entries(DEFAULT_PATHS);
  return [
    ...section('NAME', [`baton \\- ${roff(description)}`]),
    ...section('SYNOPSIS', [`${bold('baton')} COMMAND [FLAGS]`]),
    ...section(
      'COMMON COMMANDS',
      FIRST_COMMANDS.flatMap(({ entries }) => Object.entries(entries)).flatMap(([name, text]) =>
        item(bold(`baton ${name}`), text),
      ),
    ),
    ...section(
      'COMMANDS',
      groupCommands(commands).flatMap((group) => [
        `.SS ${roff(group.title)}`,
        ...group.commands.flatMap((it) => item(`${bold(pageName(it))}(1)`, commandSummary(it))),
      ]),
    ),
    ...section(
      'EXIT STATUS',
      Object.entries(EXIT).flatMap(([name, code]) => item(String(code), EXIT_DESCRIPTIONS[name as keyof typeof EXIT])),
    ),
    ...section(
      'ENVIRONMENT',
      places.flatMap(([flag, { env, preset }]) =>
        item(bold(env), `Sets the default for --${flag}, which is otherwise ${preset}.`),
      ),
    ),
    ...section('FILES', [
      ...item(
        bold('/usr/share/doc/baton/README.md'),
        'The quick start. The full manual is in the docs directory next to this file.',
      ),
      ...item(
        bold('/usr/share/doc/baton/examples'),
        'Example configuration files. reference.yaml lists every key with its default.',
      ),
    ]),
    ...section('SEE ALSO', [`${bold('batond')}(8), ${CONFIG_PAGE}`]),
  ];
}

/** Returns the file name and the roff source of batond(8). `daemon` is the command that runs it, which supplies the flags. */
export function daemonManPage(daemon: CommandManifestEntry, product: ManPageProductInfo): [string, string] {
  const runDir = DEFAULT_PATHS['run-dir'].preset;
  const lines = [
    ...section('NAME', ['batond \\- the baton high\\-availability daemon']),
    ...section('SYNOPSIS', [bold('systemctl enable --now batond'), '.br', `${bold('baton daemon')} [FLAGS]`]),
    ...section('DESCRIPTION', [
      roff(
        'batond runs on every node of a baton cluster. It monitors network interfaces, services and the other nodes, and moves virtual IPs and programs when one of them fails. There is no separate executable: the systemd unit batond.service runs "baton daemon".',
      ),
      '.PP',
      roff(
        'systemd restarts batond immediately after a crash. If startup fails for a temporary reason, such as a missing interface, it retries every 5 seconds. "systemctl reload batond" applies the configuration file of this node to the whole cluster.',
      ),
    ]),
    ...section(
      'FLAGS',
      Object.values(daemon.flags)
        .filter(({ hidden }) => !hidden)
        .flatMap((flag) => item(flagHead(flag), describeParameter(flag))),
    ),
    ...section('SIGNALS', [
      ...item(
        `${bold('SIGTERM')}, ${bold('SIGINT')}`,
        'Hand the packages over to other nodes, return the addresses of this node to a healthy primary interface, restore the kernel settings, and exit. "systemctl stop" sends SIGTERM.',
      ),
      ...item(
        bold('SIGHUP'),
        'Exit and leave addresses and programs in place for the next start. "systemctl restart" sends SIGHUP. This signal does not reload the configuration.',
      ),
    ]),
    ...section('EXIT STATUS', [
      ...item('0', 'batond was stopped by a signal.'),
      ...item('1', 'batond could not start, or failed. systemd starts it again.'),
      ...item(
        '2',
        'The configuration file, the cluster key or the command line is invalid. systemd does not retry. Fix the problem, then run "systemctl restart batond".',
      ),
    ]),
    ...section('FILES', [
      ...item(bold(DEFAULT_PATHS.config.preset), 'The configuration file.'),
      ...item(bold('/etc/baton/cluster.key'), 'The usual location of the cluster key.'),
      ...item(
        bold(runDir),
        'The runtime directory, which holds the control socket and the record of the changes that batond has made to this host.',
      ),
      ...item(
        bold(DEFAULT_PATHS['state-dir'].preset),
        'The state directory, which holds the cluster state, the event log and the configuration revisions.',
      ),
    ]),
    ...section('SEE ALSO', [
      `${bold('baton')}(1), ${bold('baton-status')}(1), ${bold('baton-doctor')}(1), ${CONFIG_PAGE}`,
    ]),
  ];
  return renderPage('batond', 8, lines, product);
}

/** Replaces oclif's placeholders in a help text. */
export function expandHelpTemplate(text: string, command: CommandManifestEntry): string {
  return text.replaceAll('<%= config.bin %>', 'baton').replaceAll('<%= command.id %>', commandName(command));
}

/** Returns the arguments as a synopsis shows them, such as `NAME` and `[OTHER]`. */
export function synopsisArguments({ args, strict }: CommandManifestEntry): string[] {
  return Object.values(args)
    .filter(({ hidden }) => !hidden)
    .map(({ name, required }) => {
      const placeholder = `${name.toUpperCase()}${strict === false ? '...' : ''}`;
      return required ? placeholder : `[${placeholder}]`;
    });
}

export function exampleLines(command: CommandManifestEntry): string[] {
  return (command.examples ?? [])
    .flatMap((it) => (typeof it === 'string' ? [it] : [`# ${it.description}`, it.command]))
    .map((line) => expandHelpTemplate(line, command));
}

function commandPage(command: CommandManifestEntry): string[] {
  const filled = (text: string): string => expandHelpTemplate(text, command);
  const args = Object.values(command.args).filter(({ hidden }) => !hidden);
  const flags = Object.values(command.flags).filter(({ hidden }) => !hidden);
  const usage = [...synopsisArguments(command).map(roff), ...flags.filter(({ required }) => required).map(flagHead)];
  const paragraphs = filled(command.description ?? '')
    .split(/\n\s*\n/)
    .filter(Boolean);
  const aliases = (command.aliases ?? []).map((alias) => bold(`baton ${alias.replaceAll(':', ' ')}`));
  // The command's own flags come before the flags that all commands share.
  const ordered = [...flags.filter((it) => !it.helpGroup), ...flags.filter((it) => it.helpGroup)];
  return [
    ...section('NAME', [`${roff(pageName(command))} \\- ${roff(commandSummary(command))}`]),
    ...section('SYNOPSIS', [[bold(`baton ${commandName(command)}`), ...usage, '[FLAGS]'].join(' ')]),
    ...section('DESCRIPTION', paragraphs.flatMap((it) => ['.PP', roff(it)]).slice(1)),
    ...section(
      'ARGUMENTS',
      args.flatMap((it) => item(roff(it.name.toUpperCase()), describeParameter(it))),
    ),
    ...section(
      'FLAGS',
      ordered.flatMap((it) => item(flagHead(it), filled(describeParameter(it)))),
    ),
    ...section('ALIASES', aliases.length === 0 ? [] : [aliases.join(', ')]),
    ...section(
      'EXAMPLES',
      exampleLines(command)
        .flatMap((it) => ['.br', roff(it)])
        .slice(1),
    ),
    ...section('SEE ALSO', [`${bold('baton')}(1)`]),
  ];
}

function flagHead(flag: Command.Flag.Cached): string {
  const long = `--${flag.type === 'boolean' && flag.allowNo ? '[no-]' : ''}${flag.name}`;
  const names = [...(flag.char ? [`-${flag.char}`] : []), long].map(bold).join(', ');
  return flag.type === 'boolean' ? names : `${names} ${roff([flag.helpValue ?? '<value>'].flat().join(' '))}`;
}

/** The fields that arguments and flags have in common. */
interface Parameter {
  summary?: string | undefined;
  description?: string | undefined;
  options?: readonly string[] | undefined;
  default?: unknown;
  env?: string | undefined;
}

export function describeParameter({ summary, description, options, default: preset, env }: Parameter): string {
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

/**
 * Without these escapes, roff would render hyphens and quotes as typographic characters that a shell rejects. `roff`
 * also escapes a leading dot, which would start a request.
 */
const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\e', '-': '\\-', "'": '\\(aq', '`': '\\(ga', '~': '\\(ti' };

function roff(text: string): string {
  return text
    .replace(/[\\'`~-]/g, (character) => ESCAPES[character]!)
    .replace(/[^\n -~]/gu, (it) => `\\[u${it.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}]`)
    .replace(/^\./gm, '\\&.');
}

/** Formats `baton --help`. oclif formats the help of each command and topic. */
import type { Colorizer } from '../../render/text/colors.js';
import { COMMAND_GROUPS, FIRST_COMMANDS } from '../command-groups.js';

const NAME_WIDTH = 14;

export function helpText({ bold }: Colorizer): string[] {
  return [
    'baton is a high-availability daemon and network link monitor for Linux.',
    '',
    bold('USAGE'),
    '  baton COMMAND [FLAGS]',
    ...[FIRST_COMMANDS, ...COMMAND_GROUPS].flatMap(({ title, entries }) => [
      '',
      bold(title.toUpperCase()),
      ...Object.entries(entries).map(([name, text]) => `  ${name.padEnd(NAME_WIDTH)}  ${text}`),
    ]),
    '',
    'For flags, examples and subcommands (...), run: baton COMMAND --help',
    'To set up shell completion, run: baton autocomplete',
    'To see the version, run: baton --version',
  ];
}

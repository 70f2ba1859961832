/** Formats `baton --help`. oclif formats the help of each command and topic. */

import type { Colorizer } from '../../render/text/colors.js';
import { COMMAND_GROUPS, FIRST_COMMANDS } from '../command-groups.js';

const NAME_WIDTH = 14;

export function helpText({ bold }: Colorizer, showsAll: boolean): string[] {
  return [
    'baton is a high-availability daemon and network link monitor for Linux.',
    '',
    bold('USAGE'),
    '  baton COMMAND [FLAGS]',
    ...(showsAll ? COMMAND_GROUPS : FIRST_COMMANDS).flatMap(({ title, entries }) => [
      '',
      bold(title.toUpperCase()),
      ...Object.entries(entries).map(([name, text]) => `  ${name.padEnd(NAME_WIDTH)}  ${text}`),
    ]),
    '',
    ...(showsAll
      ? [
          'For flags, examples and subcommands (...), run: baton COMMAND --help',
          'To set up shell completion, run: baton autocomplete',
          'To see the version, run: baton --version',
        ]
      : [
          'For the flags and examples of a command, run: baton COMMAND --help',
          'For all commands, such as the keepalived import, run: baton --help --all',
        ]),
  ];
}

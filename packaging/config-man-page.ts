/** Renders the man page baton-config(5) from the same source as docs/reference/configuration.md. */

import {
  EXAMPLE_CONFIG,
  keyFactsLine,
  CONFIG_INTRODUCTION,
  timingProfileRows,
  configSections,
} from './config-reference.js';

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\e', '-': '\\-', "'": '\\(aq', '~': '\\(ti' };

/** Escapes text for roff, and sets code spans in bold. */
function roff(text: string): string {
  return text
    .replace(/[\\'~-]/g, (character) => ESCAPES[character]!)
    .replace(/`([^`]*)`/g, '\\fB$1\\fR')
    .replace(/^\./gm, '\\&.');
}

const verbatim = (text: string): string[] => ['.PP', '.nf', roff(text), '.fi'];

/** Returns the file name and the roff source. `reference` is the text of src/config/reference.yaml. */
export function configManPage(reference: string, { version, date }: { version: string; date: Date }): [string, string] {
  const profiles = timingProfileRows().map((cells) =>
    cells
      .map((cell) => cell.padEnd(14))
      .join('')
      .trimEnd(),
  );
  const lines = [
    `.TH BATON-CONFIG 5 ${date.toISOString().slice(0, 10)} "baton ${version}" "baton manual"`,
    // Key paths must not be hyphenated, and lines with long ones cannot be justified.
    '.nh',
    '.ad l',
    '.SH NAME',
    'baton\\-config \\- configuration file of the baton high\\-availability daemon',
    '.SH SYNOPSIS',
    '/etc/baton/cluster.yaml',
    '.SH DESCRIPTION',
    ...CONFIG_INTRODUCTION.flatMap((paragraph) => [roff(paragraph), '.PP']),
    'Paths that start with docs/ refer to the manual in /usr/share/doc/baton.',
    ...configSections(reference).flatMap(({ title, keys }) => [
      `.SH ${title.toUpperCase()}`,
      ...keys.flatMap((key) => ['.TP', roff(`\`${key.path}\``), roff(key.description), '.br', roff(keyFactsLine(key))]),
    ]),
    '.SS Timing profiles',
    ...verbatim(profiles.join('\n')).slice(1),
    '.SH EXAMPLE',
    'This is a complete file for two nodes, an arbiter and one virtual IP:',
    ...verbatim(EXAMPLE_CONFIG),
    '.SH SEE ALSO',
    roff('`baton`(1), `baton-check`(1), `baton-apply`(1), /usr/share/doc/baton/examples/reference.yaml'),
  ];
  return ['baton-config.5', `${lines.join('\n')}\n`];
}

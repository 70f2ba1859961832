import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { GENERATED_MARK, withCommandReference } from '../../packaging/command-reference.js';
import type { CommandManifestEntry } from '../../packaging/man-pages.js';

const PAGE = resolve('docs/reference/commands.md');
const manifest = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as {
  commands: Record<string, CommandManifestEntry>;
};
const commands = Object.values(manifest.commands);

test('the command reference is up to date (to update it, run: npm run docs:commands)', async () => {
  await expect(withCommandReference(readFileSync(PAGE, 'utf8'), commands)).toMatchFileSnapshot(PAGE);
});

test('the command reference names every command, alias, argument and flag', () => {
  const [written = '', ...sections] = withCommandReference(readFileSync(PAGE, 'utf8'), commands).split('\n### baton ');
  for (const { id, aliases = [], args, flags } of commands) {
    const section = sections.find((text) => text.startsWith(`${id.replaceAll(':', ' ')}\n`));
    for (const alias of aliases) expect(section).toContain(`\`baton ${alias.replaceAll(':', ' ')}\``);
    for (const name of Object.keys(args)) expect(section).toContain(`| \`${name.toUpperCase()}\``);
    for (const { name, helpGroup } of Object.values(flags)) {
      expect(helpGroup ? written : section).toContain(`--${name}`);
    }
  }
});

test('help text is escaped so that it cannot break a Markdown table or be read as HTML', () => {
  const args = { name: { name: 'name', description: 'Either a|b or <c>' } };
  const page = withCommandReference(GENERATED_MARK, [{ id: 'test', summary: 'Try', args, flags: {} }]);
  expect(page).toContain('| `NAME` | Either a\\|b or \\<c> |');
});

test('the flags that the commands share are described once', () => {
  const page = withCommandReference(readFileSync(PAGE, 'utf8'), commands);
  const rows = page.match(/^\| `--(?:json|config|run-dir|state-dir)[ `]/gm);
  // `scenario explore` has a row for `--json`, because it prints another format.
  expect(rows).toEqual(['| `--config`', '| `--run-dir`', '| `--state-dir`', '| `--json`']);
});

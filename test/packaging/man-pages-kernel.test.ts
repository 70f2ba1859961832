import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { daemonManPage, manPages, type CommandManifestEntry } from '../../packaging/man-pages.js';

const PRODUCT = { version: '1.2.3', description: 'failover', date: new Date(0) };
const pageOf = (more: Partial<CommandManifestEntry>): string | undefined =>
  manPages([{ id: 'file:log', summary: 'list them', args: {}, flags: {}, ...more }], PRODUCT).get('baton-file-log.1');

describe('man pages', () => {
  test('a man page shows the name, arguments, flags and examples of its command', () => {
    const page = pageOf({
      args: { name: { name: 'name', required: true }, other: { name: 'other' } },
      flags: { on: { name: 'on', char: 'o', type: 'option', options: ['a', 'b'], default: 'a', description: 'lab' } },
      examples: ['<%= config.bin %> <%= command.id %> --on b'],
    });
    expect(page).toContain('\\fBbaton file log\\fR NAME [OTHER] [FLAGS]');
    expect(page).toContain('\\fB\\-o\\fR, \\fB\\-\\-on\\fR <value>\nlab (one of: a, b; default: a)');
    expect(page).toContain('.SH EXAMPLES\nbaton file log \\-\\-on b\n');
  });

  test.each([
    ['.so /etc/passwd', '\\&.so /etc/passwd'],
    ["'a' \\n", '\\(aqa\\(aq \\en'],
    ['a → b', 'a \\[u2192] b'],
    ['one\n\ntwo', 'one\n.PP\ntwo'],
  ])('the text %j is escaped so that roff does not interpret it', (description, roff) => {
    expect(pageOf({ description })).toContain(`.SH DESCRIPTION\n${roff}\n`);
  });

  test('hidden commands and flags are left out of the man pages', () => {
    expect(pageOf({ hidden: true })).toBeUndefined();
    expect(
      pageOf({ flags: { secret: { name: 'secret', type: 'boolean', allowNo: false, hidden: true } } }),
    ).not.toContain('secret');
  });

  const { commands } = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as {
    commands: Record<string, CommandManifestEntry>;
  };
  const pages = manPages(Object.values(commands), PRODUCT);

  test('every baton command has a man page, which baton(1) lists', () => {
    expect(pages.size).toBe(Object.values(commands).filter(({ hidden }) => !hidden).length + 1);
    expect(pages.get('baton.1')).toContain('\\fBbaton\\-package\\-move\\fR(1)');
    expect(pages.get('baton.1')).toMatch(/^\.SS Inspect\n\.TP\n\\fBbaton\\-status/m);
    expect([...pages.values()].join('')).not.toMatch(/<%|undefined/);
  });

  const [daemonName, daemonPage] = daemonManPage(commands['daemon']!, PRODUCT);

  test('batond has a man page in section 8 with its flags and signals', () => {
    expect(daemonName).toBe('batond.8');
    expect(daemonPage).toMatch(/^\.TH BATOND 8 [^]*\\-\\-shadow[^]*SIGHUP/);
  });

  test('a man page lists the aliases of its command', () => {
    expect(pages.get('baton-package-halt.1')).toContain('.SH ALIASES\n\\fBbaton package stop\\fR\n');
  });

  test.skipIf(!existsSync('/usr/bin/groff'))('groff renders all man pages without warnings', () => {
    const { status, stderr } = spawnSync('groff', ['-man', '-Tutf8', '-ww', '-z'], {
      input: [...pages.values(), daemonPage].join(''),
    });
    expect([status, String(stderr)]).toEqual([0, '']);
  });
});

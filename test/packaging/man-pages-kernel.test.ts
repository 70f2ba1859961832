import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { manPages, type Described } from '../../packaging/man-pages.js';

const PRODUCT = { version: '1.2.3', description: 'failover', date: new Date(0) };
const pageOf = (more: Partial<Described>): string | undefined =>
  manPages([{ id: 'file:log', summary: 'list them', args: {}, flags: {}, ...more }], PRODUCT).get('baton-file-log.1');

describe('man pages', () => {
  test('a page has the words of its command, its arguments, flags and examples', () => {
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
  ])('the text %j is no request to roff', (description, roff) => {
    expect(pageOf({ description })).toContain(`.SH DESCRIPTION\n${roff}\n`);
  });

  test('what is hidden has no page and no line', () => {
    expect(pageOf({ hidden: true })).toBeUndefined();
    expect(
      pageOf({ flags: { secret: { name: 'secret', type: 'boolean', allowNo: false, hidden: true } } }),
    ).not.toContain('secret');
  });

  const { commands } = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as {
    commands: Record<string, Described>;
  };
  const pages = manPages(Object.values(commands), PRODUCT);

  test('every command of baton has a page, which the first one lists', () => {
    expect(pages.size).toBe(Object.values(commands).filter(({ hidden }) => !hidden).length + 1);
    expect(pages.get('baton.1')).toContain('\\fBbaton\\-package\\-move\\fR(1)');
    expect([...pages.values()].join('')).not.toMatch(/<%|undefined/);
  });

  test.skipIf(!existsSync('/usr/bin/groff'))('groff has no warning for any of them', () => {
    const { status, stderr } = spawnSync('groff', ['-man', '-Tutf8', '-ww', '-z'], {
      input: [...pages.values()].join(''),
    });
    expect([status, String(stderr)]).toEqual([0, '']);
  });
});

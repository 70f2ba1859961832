import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { escapeControlCharacters } from '../../src/config/reading/characters.js';
import type { OperatorOverrides } from '../../src/core/membership/replication/cluster-state.js';
import { findLock, withLock } from '../../src/core/placement/candidates/locks.js';
import { lockedByText } from '../../src/core/takeover/switch/nic-selection.js';
import { ansiColors, sanitizeForTerminal } from '../../src/render/text/colors.js';
import { describeReason } from '../../src/render/wording/reasons.js';

const baton = fileURLToPath(new URL('../../bin/baton.js', import.meta.url));

test("terminal output keeps baton's own colors, and escapes other colors, control sequences and line feeds", async () => {
  const unit = fc.constantFrom('\u001b[32m', '\u001b[39m', '\u001b[2J', '\u001b[', '\u009b', '\n', '\r', '1', 'm');
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => {
      const shown = escapeControlCharacters(text);
      expect(sanitizeForTerminal(text + ansiColors.bad(text) + text)).toBe(
        `${shown}\u001b[31m${shown}\u001b[39m${shown}`,
      );
    }),
    { seed: 1 },
  );
});

test('the owner and reason of a lock do not add lines to an answer', () => {
  const overrides = withLock({} as OperatorOverrides, 'package web', { owner: 'a\nb', reason: 'c\nd' });
  expect(describeReason(findLock(overrides, 'package web')!)).toBe('web is locked by a\\nb (c\\nd)');
  expect(lockedByText('a\nb', 'c\nd')).toBe('is locked by a\\nb (c\\nd)');
});

test.each([
  ['an unknown command', []],
  ['a file name', ['check']],
])(
  'control characters in %s are escaped',
  (_, words) => {
    const { stderr } = spawnSync(process.execPath, [baton, ...words, 'a\n\u001b[32mb'], { encoding: 'utf8' });
    expect(stderr).toContain('a\\n\\x1b[32mb');
  },
  60_000,
);

test('commands write to the standard streams only through terminal.ts', () => {
  const folder = new URL('../../src/cli/', import.meta.url);
  const writers = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .filter((name) =>
      /std(?:out|err)\.write\(|console\.(?:log|error|warn)\(/.test(readFileSync(new URL(name, folder), 'utf8')),
    );
  expect(writers).toEqual(['terminal.ts']);
});

import { expect, test } from 'vitest';
import {
  escapeControlCharactersDeep,
  findInvisibleCharacter,
  toTerminalSafeJson,
  escapeControlCharacters,
} from '../../../src/config/reading/characters.js';

test.each([
  ['clears the screen', 'cable \u001b[2J', 'cable \\x1b[2J'],
  ['uses the single-character CSI', '\u009b2J', '\\x9b2J'],
  ['forges another output line', 'work\nbeta  lost', 'work\\nbeta  lost'],
  ['reverses the text direction', 'web\u202egnp', 'web\\u202egnp'],
  ['has a zero-width character', 'we\u200bb', 'we\\u200bb'],
  ['has only legitimate non-ASCII letters and emoji', 'Büro, می‌خواهم, 👩‍💻', 'Büro, می‌خواهم, 👩‍💻'],
])('untrusted text is made safe for a terminal when it %s', (_what, text, shown) => {
  expect(escapeControlCharacters(text)).toBe(shown);
});

test("control characters are escaped in every string of a daemon's response", () => {
  const told = { nics: [{ name: 'eth0', locked: { reason: 'a\nb' }, since: 5, carrier: null }] };
  expect(escapeControlCharactersDeep(told)).toEqual({
    nics: [{ name: 'eth0', locked: { reason: 'a\\nb' }, since: 5, carrier: null }],
  });
});

test('JSON output escapes terminal control characters without changing the value', () => {
  const value = { 'a\u009b2J': ['b\u001b\n', 'c\u202e', 'd\u{e0001}', 'Büro 👩‍💻'] };
  const text = toTerminalSafeJson(value, 2);
  expect(JSON.parse(text)).toEqual(value);
  expect(text).toBe(
    '{\n  "a\\u009b2J": [\n    "b\\u001b\\n",\n    "c\\u202e",\n    "d\\udb40\\udc01",\n    "Büro 👩‍💻"\n  ]\n}',
  );
});

test.each([
  ['10.77.0.1', null],
  ['two\n\twords', null],
  ['10.77.0.1\u00a0', { index: 9, name: 'a no-break space (U+00A0)' }],
  ['we\u200bb', { index: 2, name: 'a zero-width space (U+200B)' }],
  ['\u2003web', { index: 0, name: 'an unusual space (U+2003)' }],
  ['\u001b', { index: 0, name: 'an invisible character (U+001B)' }],
])('the first invisible character, if any, is located in %j', (text, found) => {
  expect(findInvisibleCharacter(text)).toEqual(found);
});

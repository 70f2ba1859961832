import { expect, test } from 'vitest';
import { allVisible, firstUnseen, jsonOf, visible } from '../../src/config/characters.js';

test.each([
  ['clears the screen', 'cable \u001b[2J', 'cable \\x1b[2J'],
  ['the same in one character', '\u009b2J', '\\x9b2J'],
  ['a line that somebody else seems to have said', 'work\nbeta  lost', 'work\\nbeta  lost'],
  ['turns the text round', 'web\u202egnp', 'web\\u202egnp'],
  ['shows nothing', 'we\u200bb', 'we\\u200bb'],
  ['words and pictures of all languages', 'Büro, می‌خواهم, 👩‍💻', 'Büro, می‌خواهم, 👩‍💻'],
])('%s', (_what, text, shown) => {
  expect(visible(text)).toBe(shown);
});

test('in whatever a daemon tells', () => {
  const told = { nics: [{ name: 'eth0', locked: { reason: 'a\nb' }, since: 5, carrier: null }] };
  expect(allVisible(told)).toEqual({ nics: [{ name: 'eth0', locked: { reason: 'a\\nb' }, since: 5, carrier: null }] });
});

test('JSON says the same without a character that steers a terminal', () => {
  const value = { 'a\u009b2J': ['b\u001b\n', 'c\u202e', 'd\u{e0001}', 'Büro 👩‍💻'] };
  const text = jsonOf(value, 2);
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
])('finds what nobody sees in %j', (text, found) => {
  expect(firstUnseen(text)).toEqual(found);
});

import { describe, expect, test } from 'vitest';
import { DocumentError, readDocument, writeDocument } from '../../src/config/document.js';

const valueOf = (text: string): unknown => readDocument(text, { asWritten: true }).value;

function refusal(text: string): string {
  try {
    valueOf(text);
  } catch (error) {
    if (error instanceof DocumentError) return error.message;
    throw error;
  }
  return 'taken';
}

describe('read as meant', () => {
  test.each([
    ['a line --- at both ends', '---\na: x\n---\n', { a: 'x' }],
    ['an end ... and a comment', 'a: x\n...\n# that is all\n', { a: 'x' }],
    [
      'names that look like numbers',
      '{ 0800: x, 1e3: x, 0x10: x, 1: x }',
      { '0800': 'x', '1e3': 'x', '0x10': 'x', 1: 'x' },
    ],
    ['names that look like truth values', '{ no: x, on: x, true: x }', { no: 'x', on: 'x', true: 'x' }],
    [
      'texts that look like numbers',
      '[0123, 1.10, 1e3, 0x10, yes, True]',
      ['0123', '1.10', '1e3', '0x10', 'yes', 'True'],
    ],
    [
      'a mapping that takes another one over',
      'a: &a { x: 1 }\nb: { <<: *a, y: 2 }',
      { a: { x: '1' }, b: { x: '1', y: '2' } },
    ],
    ['invisible characters in a comment', 'a: x # no\u00a0break, B\ufffdro\n', { a: 'x' }],
    ['nothing', '# nothing\n', null],
  ])('%s', (_what, text, value) => {
    expect(valueOf(text)).toEqual(value);
  });

  test('written again it reads the same', () => {
    const value = { a: ['0123', 'true', '', '7789', ' x ', '#', 'null', '!x'], 1: { '0800': '*a' } };
    expect(valueOf(writeDocument(value))).toEqual(value);
    expect(writeDocument({ port: '7789' })).toBe('port: 7789\n');
  });

  test('a scenario keeps its numbers', () => {
    expect(readDocument('{ exit: 1, still: true }').value).toEqual({ exit: 1, still: true });
  });
});

describe('refused, with the place and the cure', () => {
  test.each([
    [
      'a tag',
      'p: !Geheim1\n',
      '1:4: YAML takes a word that begins with ! for a tag, not for text; put quotes round it',
    ],
    ['a tag before text', 'p: !Geheim 1\n', /^1:4: .* for a tag/],
    ['an anchor of nothing', 'x: 1\np: &Geheim1\n', /^2:4: YAML takes a word that begins with & for an anchor/],
    [
      'an alias of nothing',
      'x: 1\np: *Geheim1\n',
      '2:4: this alias (*) has no anchor (&) of its name before it; a text that begins with * needs quotes',
    ],
    ['an alias of itself', 'p: &p [*p]\n', /^1:8: this alias \(\*\) stands within/],
    ['text that is no UTF-8', 'x: 1\np: K\ufffdse\n', /^2:5: no UTF-8 text .* iconv -f WINDOWS-1252 -t UTF-8/],
    ['a no-break space', 'a: 10.77.0.1\u00a0\n', '1:13: a no-break space (U+00A0) stands here; remove it'],
    ['a second document', 'a: 1\n---\nb: 2\n', /^3:1: another document begins here/],
    ['a colon without quotes', 'p: a: b\n', /^1:4: not valid YAML: .*; a text with a colon in it needs quotes$/],
  ])('%s', (_what, text, message) => {
    expect(refusal(text)).not.toContain('Geheim');
    if (typeof message === 'string') expect(refusal(text)).toBe(message);
    else expect(refusal(text)).toMatch(message);
  });

  test('an invisible character in quotes may be meant: it is taken, and told', () => {
    const { value, doubts } = readDocument("p: 'a\u200bb'\n");
    expect(value).toEqual({ p: 'a\u200bb' });
    expect(doubts).toEqual([
      {
        line: 1,
        column: 6,
        at: '',
        text: 'a zero-width space (U+200B) stands in this text; remove it if it is not meant',
      },
    ]);
    expect(readDocument('p: "a\\u200bb"\n').doubts).toEqual([]);
  });

  test('a password that ends before a # is told, a comment with a space is none of it', () => {
    const told = (text: string): string[] => readDocument(text).doubts.map(({ line, column }) => `${line}:${column}`);
    expect(told('password: one #two\n')).toEqual(['1:14']);
    expect(told("password: 'one #two'\nport: 1 #two\npasswd: one # of the BMC\n")).toEqual([]);
  });

  test('texts for people may have any character', () => {
    expect(readDocument('title: coupure\u00a0!\n', { prose: ['title'] }).value).toEqual({ title: 'coupure\u00a0!' });
  });
});

import { describe, expect, test } from 'vitest';
import { YamlDocumentError, parseYamlDocument, stringifyYaml } from '../../../src/config/reading/yaml-reader.js';

const valueOf = (text: string): unknown => parseYamlDocument(text, { asWritten: true }).value;

function refusal(text: string): string {
  try {
    valueOf(text);
  } catch (error) {
    if (error instanceof YamlDocumentError) return error.message;
    throw error;
  }
  return 'taken';
}

describe('accepted YAML', () => {
  test.each([
    ['a line --- at both ends', '---\na: x\n---\n', { a: 'x' }],
    ['an end ... and a comment', 'a: x\n...\n# that is all\n', { a: 'x' }],
    [
      'names that look like numbers',
      '{ 0800: x, 1e3: x, 0x10: x, 1: x }',
      { '0800': 'x', '1e3': 'x', '0x10': 'x', 1: 'x' },
    ],
    ['keys that look like booleans', '{ no: x, on: x, true: x }', { no: 'x', on: 'x', true: 'x' }],
    [
      'strings that look like numbers',
      '[0123, 1.10, 1e3, 0x10, yes, True]',
      ['0123', '1.10', '1e3', '0x10', 'yes', 'True'],
    ],
    ['a mapping with a merge key', 'a: &a { x: 1 }\nb: { <<: *a, y: 2 }', { a: { x: '1' }, b: { x: '1', y: '2' } }],
    ['invisible characters in a comment', 'a: x # no\u00a0break, B\ufffdro\n', { a: 'x' }],
    ['a file with only a comment', '# nothing\n', null],
  ])('the YAML reader returns the intended value for %s', (_what, text, value) => {
    expect(valueOf(text)).toEqual(value);
  });

  test('a written YAML document reads back as the same value', () => {
    const value = { a: ['0123', 'true', '', '7789', ' x ', '#', 'null', '!x'], 1: { '0800': '*a' } };
    expect(valueOf(stringifyYaml(value))).toEqual(value);
    expect(stringifyYaml({ port: '7789' })).toBe('port: 7789\n');
  });

  test('numbers and booleans in a scenario file keep their types', () => {
    expect(parseYamlDocument('{ exit: 1, still: true }').value).toEqual({ exit: 1, still: true });
  });
});

describe('rejected YAML', () => {
  test.each([
    ['a tag', 'p: !Geheim1\n', '1:4: YAML reads a value that starts with ! as a tag; put the value in quotes'],
    ['a tag before text', 'p: !Geheim 1\n', /^1:4: .* as a tag/],
    ['an anchor without a value', 'x: 1\np: &Geheim1\n', /^2:4: YAML reads a value that starts with & as an anchor/],
    [
      'an alias without an anchor',
      'x: 1\np: *Geheim1\n',
      '2:4: this YAML alias (*) has no matching anchor (&) earlier in the file; if you meant a value that starts with *, put it in quotes',
    ],
    ['a self-referencing alias', 'p: &p [*p]\n', /^1:8: this YAML alias \(\*\) is inside/],
    [
      'invalid UTF-8',
      'x: 1\np: K\ufffdse\n',
      /^2:5: the text here is not valid UTF-8;.* iconv -f WINDOWS-1252 -t UTF-8/,
    ],
    ['a no-break space', 'a: 10.77.0.1\u00a0\n', '1:13: the file contains a no-break space (U+00A0) here; remove it'],
    ['a second document', 'a: 1\n---\nb: 2\n', /^3:1: a second YAML document starts here/],
    ['a colon without quotes', 'p: a: b\n', /^1:4: not valid YAML: .* a value that contains a colon needs quotes$/],
  ])('the YAML reader rejects %s with its position and a fix', (_what, text, message) => {
    expect(refusal(text)).not.toContain('Geheim');
    if (typeof message === 'string') expect(refusal(text)).toBe(message);
    else expect(refusal(text)).toMatch(message);
  });

  test('an invisible character inside quotes is accepted with a warning', () => {
    const { value, doubts } = parseYamlDocument("p: 'a\u200bb'\n");
    expect(value).toEqual({ p: 'a\u200bb' });
    expect(doubts).toEqual([
      {
        line: 1,
        column: 6,
        at: '',
        text: 'this value contains a zero-width space (U+200B); remove it unless it is intended',
      },
    ]);
    expect(parseYamlDocument('p: "a\\u200bb"\n').doubts).toEqual([]);
  });

  test('a password that a # cuts short causes a warning, but an ordinary comment does not', () => {
    const warningPositions = (text: string): string[] =>
      parseYamlDocument(text).doubts.map(({ line, column }) => `${line}:${column}`);
    expect(warningPositions('password: one #two\n')).toEqual(['1:14']);
    expect(warningPositions("password: 'one #two'\nport: 1 #two\npasswd: one # of the BMC\n")).toEqual([]);
  });

  test('free-text fields may contain any character', () => {
    expect(parseYamlDocument('title: coupure\u00a0!\n', { prose: ['title'] }).value).toEqual({
      title: 'coupure\u00a0!',
    });
  });
});

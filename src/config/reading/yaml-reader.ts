/** Reads YAML and returns its value, or all places where the text means something else than its author probably meant. */
import {
  isAlias,
  isPair,
  isScalar,
  LineCounter,
  parseAllDocuments,
  stringify,
  visit,
  type Document,
  type Scalar,
  type SchemaOptions,
  type YAMLError,
} from 'yaml';
import { firstUnseen } from './characters.js';
import type { Problem } from './problem.js';

export interface Reading {
  document: Document;
  lines: LineCounter;
  value: unknown;
  /** Taken as it stands, but hardly meant. */
  doubts: Problem[];
}

export interface ReadingOptions {
  /**
   * Values stay texts as they are written: 0123 is not 123, 1.10 not 1.1. Else YAML's numbers and truth values are made of
   * them.
   */
  asWritten?: boolean;
  /** Keys whose texts are for people, with whatever characters. */
  prose?: readonly string[];
}

/** In the order of the file. */
export class DocumentError extends Error {
  override readonly name = 'DocumentError';
  constructor(readonly problems: Problem[]) {
    super(problems.map(({ line, column, text }) => `${line}:${column}: ${text}`).join('\n'));
  }
}

/** Values that aliases may stand for, each written out. */
const VALUES_MAX = 1_000_000;

const NUMBERS = ['int', 'float', 'bool'].map((name) => `tag:yaml.org,2002:${name}`);
const TEXTS: SchemaOptions = {
  customTags: (tags) => tags.filter((tag) => typeof tag === 'string' || !NUMBERS.includes(tag.tag)),
};

/** The text of a value that was read `asWritten`. */
export function writeDocument(value: unknown): string {
  return stringify(value, TEXTS);
}

/** Throws DocumentError. The value of an empty text is null. */
export function readDocument(written: string, { asWritten = false, prose = [] }: ReadingOptions = {}): Reading {
  const text = withoutFence(written);
  const lines = new LineCounter();
  const all = parseAllDocuments(text, {
    lineCounter: lines,
    prettyErrors: false,
    merge: true,
    ...(asWritten && TEXTS),
  });
  const at = (offset: number, text: string): Problem => {
    const { line, col } = lines.linePos(offset);
    return { line: Math.max(1, line), column: Math.max(1, col), at: '', text };
  };
  // A line --- at the beginning or the end parts the text from nothing.
  const [document, second] = all.filter(({ contents, errors }) => !isNothing(contents) || errors.length > 0);
  if (!document) return { document: parseAllDocuments('{}')[0]!, lines, value: null, doubts: [] };
  const unseen = unseenCharacters(document, text, prose, at);
  // Invisible characters also cause errors further on in the text, so they are reported first, alone.
  if (unseen.refused.length > 0) throw new DocumentError(unseen.refused);
  const found = [...document.errors, ...(second?.errors ?? [])].map((error) => at(error.pos[0], errorText(error)));
  found.push(...misreadTags(document, text, at), ...(text.includes('*') ? misreadAliases(document, at) : []));
  if (second)
    found.push(
      at(second.contents?.range?.[0] ?? 0, 'another document begins here, after ---; put it into a file of its own'),
    );
  if (found.length > 0) throw new DocumentError(found.sort((a, b) => a.line - b.line || a.column - b.column));
  keepNames(document);
  const value: unknown = document.toJS({ maxAliasCount: -1 });
  if (valuesIn(value, new Map()) > VALUES_MAX) {
    const text = `aliases such as this one stand for more than ${VALUES_MAX} values; expected fewer`;
    throw new DocumentError([at(firstAlias(document), text)]);
  }
  const cut = text.includes('#') ? cutPasswords(document, at) : [];
  return { document, lines, value, doubts: [...unseen.doubted, ...cut] };
}

/** Copied out of a web page with the line ``` before it and after it. Places stay as they are. */
function withoutFence(text: string): string {
  return /^\s*```/.test(text) ? text.replace(/^```/gm, '#``') : text;
}

type At = (offset: number, text: string) => Problem;

function isNothing(contents: unknown): boolean {
  return contents === null || (isScalar(contents) && contents.value === null && (contents.source ?? '') === '');
}

const CURES: Partial<Record<YAMLError['code'], string>> = {
  BAD_SCALAR_START: 'put quotes round the text',
  BLOCK_AS_IMPLICIT_KEY: 'a text with a colon in it needs quotes',
  TAB_AS_INDENT: 'write spaces',
};

function errorText({ code, message }: YAMLError): string {
  const cure = CURES[code];
  return `not valid YAML: ${message.split('\n')[0]!}${cure === undefined ? '' : `; ${cure}`}`;
}

/** `password: !word` is an empty text with a tag, `password: &word` a name for nothing. */
function misreadTags(document: Document, text: string, at: At): Problem[] {
  const found = document.warnings
    .filter(({ code, pos }) => code === 'TAG_RESOLVE_FAILED' && !text.startsWith('!!', pos[0]))
    .map(({ pos }) => at(pos[0], quoted('!', 'a tag')));
  if (!text.includes('&')) return found;
  visit(document, {
    Scalar: (_, { anchor, range, value }) => {
      if (anchor === undefined || value !== null || !range) return;
      const start = text.lastIndexOf(`&${anchor}`, range[0]);
      found.push(at(start, quoted('&', 'an anchor')));
    },
  });
  return found;
}

/** The word itself may be a password: the place tells which it is. */
const quoted = (sign: string, what: string): string =>
  `YAML takes a word that begins with ${sign} for ${what}, not for text; put quotes round it`;

function misreadAliases(document: Document, at: At): Problem[] {
  const found: Problem[] = [];
  const known = new Set<string>();
  visit(document, (_, node, path) => {
    if (isAlias(node)) {
      const { source, range } = node;
      const isInside = path.some((above) => (above as Partial<Scalar>).anchor === source);
      if (known.has(source) && !isInside) return;
      const why = isInside ? 'stands within what it is to repeat' : 'has no anchor (&) of its name before it';
      found.push(at(range?.[0] ?? 0, `this alias (*) ${why}; a text that begins with * needs quotes`));
    } else if ((node as Partial<Scalar> | null)?.anchor !== undefined) known.add((node as Scalar).anchor!);
  });
  return found;
}

function firstAlias(document: Document): number {
  let offset = 0;
  visit(document, {
    Alias: (_, { range }) => {
      offset = range?.[0] ?? 0;
      return visit.BREAK;
    },
  });
  return offset;
}

const LOST =
  'no UTF-8 text from here on; save the file as UTF-8, or do: iconv -f WINDOWS-1252 -t UTF-8 FILE > NEW (-f names what it was saved as)';

/** Finds invisible characters. Comments may have any; within quotes they may be meant, and are only doubted. */
function unseenCharacters(document: Document, text: string, prose: readonly string[], at: At) {
  const refused: Problem[] = [];
  const doubted: Problem[] = [];
  // To walk through the document takes longer than to make it, and hardly any text has one.
  if (!text.includes('\ufffd') && firstUnseen(text) === null) return { refused, doubted };
  visit(document, {
    Scalar: (_, node, path) => {
      if (!node.range) return;
      const [start, end] = node.range;
      const source = text.slice(start, end);
      const lost = source.indexOf('\ufffd');
      if (lost >= 0) refused.push(at(start + lost, LOST));
      const pair = path.at(-1);
      const isProse =
        isPair(pair) && pair.value === node && isScalar(pair.key) && prose.includes(String(pair.key.value));
      const unseen = isProse ? null : firstUnseen(source);
      if (unseen === null) return;
      const { index, name } = unseen;
      const isPlain = node.type === 'PLAIN';
      const said = isPlain
        ? `${name} stands here; remove it`
        : `${name} stands in this text; remove it if it is not meant`;
      (isPlain ? refused : doubted).push(at(start + index, said));
    },
  });
  return { refused, doubted };
}

/** `password: one #two` is `one` and a comment. */
function cutPasswords(document: Document, at: At): Problem[] {
  const found: Problem[] = [];
  visit(document, {
    Pair: (_, { key, value }) => {
      if (!isScalar(key) || !/pass/i.test(String(key.value)) || !isScalar(value)) return;
      if (value.type !== 'PLAIN' || !/^\S/.test(value.comment ?? '') || !value.range) return;
      found.push(
        at(value.range[1], 'the text ends here, before a #; put quotes round it if what follows is part of it'),
      );
    },
  });
  return found;
}

/** A package 0800 is not called 800, nor 1e3 1000. */
function keepNames(document: Document): void {
  visit(document, {
    Pair: (_, { key }) => {
      if (isScalar(key) && typeof key.value !== 'string' && key.source) key.value = key.source;
    },
  });
}

/** Counts the values as if every alias were written out. Counts are kept, so that the time grows with the file only. */
function valuesIn(value: unknown, known: Map<unknown, number>): number {
  if (typeof value !== 'object' || value === null) return 1;
  const before = known.get(value);
  if (before !== undefined) return before;
  const count = Object.values(value).reduce<number>((sum, inner) => sum + valuesIn(inner, known), 1);
  known.set(value, count);
  return count;
}

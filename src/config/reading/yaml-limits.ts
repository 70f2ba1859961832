/** Limits the size and nesting of YAML, each before the step of parsing whose cost depends on it. */

import {
  CST,
  isAlias,
  isCollection,
  isNode,
  isPair,
  isScalar,
  Lexer,
  Parser,
  type Document,
  type LineCounter,
} from 'yaml';
import { MIB } from './bounded-file.js';
import { TEXT_FILE_MAX_BYTES } from './text-file.js';

const TOKENS_MAX = 250_000;
const DEPTH_MAX = 100;
const ENTRIES_MAX = 10_000;
const STRING_LENGTH_MAX = 65_536;
/** The YAML library searches all anchors and aliases whenever it resolves an alias. */
const REFERENCES_MAX = 10_000;
const EXPANDED_VALUES_MAX = 200_000;
const EXPANDED_LENGTH_MAX = 4 * MIB;

const TOO_DEEP = `lists, mappings and merges are nested more than ${DEPTH_MAX} levels deep`;

/** Thrown if the YAML exceeds a limit. `offset` is the position in the text. */
export class YamlLimitError extends Error {
  override readonly name = 'YamlLimitError';
  constructor(
    readonly offset: number,
    message: string,
  ) {
    super(message);
  }
}

/** Parses the text into syntax trees, and records its line starts in `lines`. Throws `YamlLimitError`. */
export function parseSyntaxWithinLimits(text: string, lines: LineCounter): CST.Token[] {
  lines.addNewLine(0);
  if (text.length > TEXT_FILE_MAX_BYTES) {
    throw new YamlLimitError(0, `the file is larger than the limit of ${TEXT_FILE_MAX_BYTES / MIB} MiB`);
  }
  const parser = new Parser(lines.addNewLine);
  const trees: CST.Token[] = [];
  let tokens = 0;
  for (const token of new Lexer().lex(text)) {
    if (token !== CST.SCALAR && ++tokens > TOKENS_MAX) {
      throw new YamlLimitError(
        parser.offset,
        `the file has more than ${TOKENS_MAX} YAML tokens (values, punctuation, spaces and line breaks)`,
      );
    }
    trees.push(...parser.next(token));
    // The stack also holds the document and the current value.
    if (parser.stack.length > DEPTH_MAX + 2) throw new YamlLimitError(parser.offset, TOO_DEEP);
    const current = parser.stack.at(-1);
    // The last item may be an empty one that the parser has only begun.
    if (CST.isCollection(current) && current.items.length > ENTRIES_MAX + 1) throw tooManyEntries(current.offset);
    // The file is invalid, and reading on would only collect more errors.
    if (trees.at(-1)?.type === 'error' && trees.length > ENTRIES_MAX) break;
  }
  return [...trees, ...parser.end()];
}

function tooManyEntries(offset: number): YamlLimitError {
  return new YamlLimitError(offset, `this list or mapping has more than ${ENTRIES_MAX} entries`);
}

/** The size that a value would have if its aliases were written out. */
interface ExpandedSize {
  values: number;
  length: number;
  aliases: number;
  depth: number;
}

const NOTHING: ExpandedSize = { values: 0, length: 0, aliases: 0, depth: 0 };

/** Measures the document as if its aliases and merges were expanded, in one pass. Throws `YamlLimitError`. */
export function assertExpansionWithinLimits(document: Document): void {
  const anchored = new Map<string, ExpandedSize>();
  let anchors = 0;
  let firstAlias: number | undefined;
  const measure = (node: unknown): ExpandedSize => {
    if (isPair(node)) {
      const key = measure(node.key);
      // The YAML library converts such a key to text again at every level.
      if (key.depth > 0 && isNode(node.key)) {
        throw new YamlLimitError(
          node.key.range?.[0] ?? 0,
          'a list or mapping cannot be a key; if this is meant as text, put it in quotes',
        );
      }
      return sum(key, measure(node.value));
    }
    if (!isNode(node)) return NOTHING;
    const offset = node.range?.[0] ?? 0;
    if (isAlias(node)) {
      firstAlias ??= offset;
      return sum(anchored.get(node.source) ?? NOTHING, { ...NOTHING, aliases: 1 });
    }
    const size = { ...NOTHING, values: 1, length: isScalar(node) ? (node.source?.length ?? 0) : 0 };
    if (size.length > STRING_LENGTH_MAX) {
      throw new YamlLimitError(offset, `this value is longer than ${STRING_LENGTH_MAX} characters`);
    }
    // The anchor is stored before the contents are measured, because they may define the same name again.
    if (node.anchor !== undefined) {
      anchored.set(node.anchor, size);
      anchors++;
    }
    if (!isCollection(node)) return size;
    if (node.items.length > ENTRIES_MAX) throw tooManyEntries(offset);
    Object.assign(size, node.items.map(measure).reduce(sum, size));
    if (++size.depth > DEPTH_MAX) throw new YamlLimitError(offset, TOO_DEEP);
    return size;
  };
  const { values, length, aliases } = measure(document.contents);
  const refuse = (limit: string): never => {
    throw new YamlLimitError(
      firstAlias ?? 0,
      `the YAML aliases in this file expand to more than ${limit}; use fewer nested aliases`,
    );
  };
  if (values > EXPANDED_VALUES_MAX) refuse(`${EXPANDED_VALUES_MAX} values`);
  if (length > EXPANDED_LENGTH_MAX) refuse(`${EXPANDED_LENGTH_MAX / MIB} MiB of text`);
  if (anchors + aliases > REFERENCES_MAX) refuse(`${REFERENCES_MAX} anchors and aliases`);
}

function sum(a: ExpandedSize, b: ExpandedSize): ExpandedSize {
  return {
    values: a.values + b.values,
    length: a.length + b.length,
    aliases: a.aliases + b.aliases,
    depth: Math.max(a.depth, b.depth),
  };
}

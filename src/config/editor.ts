/** Edits the text of a configuration file while preserving its comments and the spelling of its values. */

import { isMap, isNode, isScalar, isSeq, visit, type Document } from 'yaml';
import { portableYamlText } from './portable-yaml.js';
import { parseConfigYaml } from './reading/yaml-reader.js';

interface Layout {
  /**
   * Whether to write the whole value on one line. Otherwise only lists of scalars, and the entries of other lists, are
   * written inline.
   */
  isLine?: boolean;
  comment?: string;
}

export class ConfigEditor {
  readonly #document: Document;

  constructor(text: string) {
    this.#document = parseConfigYaml(text).document;
  }

  /** Sets the value at a key path. Numbers and booleans must be passed as strings, which is how baton reads them. */
  set(path: readonly string[], value: unknown, { isLine = false, comment }: Layout = {}): void {
    const node = this.#document.createNode(value, { flow: isLine, aliasDuplicateObjects: false });
    visit(node, {
      Seq: (_, list) => void (list.flow = list.items.every(isScalar)),
      Map: (_, map, above) => void (map.flow ||= above.some(isSeq)),
    });
    if (comment !== undefined) node.comment = ` ${comment}`;
    this.#document.setIn(path, node);
  }

  /** Adds an item to the list at a key path, and keeps its comments. `present` replaces a list that is written elsewhere. */
  append(path: readonly string[], present: readonly string[], item: string): void {
    const list: unknown = this.#document.getIn(path);
    if (isSeq(list)) list.add(this.#document.createNode(item));
    else this.set(path, [...present, item]);
  }

  has(path: readonly string[]): boolean {
    return this.#document.hasIn(path);
  }

  /** Returns the value at a key path as plain data, or undefined if there is none. */
  value(path: readonly string[]): unknown {
    const value: unknown = this.#document.getIn(path);
    return isNode(value) ? value.toJSON() : value;
  }

  hasMapping(path: readonly string[]): boolean {
    return isMap(this.#document.getIn(path));
  }

  /** Returns the text of the scalar at a key path, or undefined if there is none. */
  scalar(path: readonly string[]): string | undefined {
    const value: unknown = this.#document.getIn(path);
    return typeof value === 'string' ? value : undefined;
  }

  remove(path: readonly string[]): void {
    this.#document.deleteIn(path);
  }

  text(): string {
    return portableYamlText(this.#document, { lineWidth: 0, singleQuote: true, flowCollectionPadding: true });
  }
}

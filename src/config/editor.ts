/** Puts values into the text of a cluster file. Its comments stay, and so does the spelling of its values. */
import { isScalar, isSeq, visit, type Document } from 'yaml';
import { readDocument } from '../config/document.js';

interface Layout {
  /** All of it on one line. Else only lists of plain values, and the entries of other lists, are. */
  isLine?: boolean;
  comment?: string;
}

export class Editor {
  readonly #document: Document;

  constructor(text: string) {
    this.#document = readDocument(text, { asWritten: true }).document;
  }

  /** Numbers and truth values are given as texts, as baton reads them. */
  set(path: readonly string[], value: unknown, { isLine = false, comment }: Layout = {}): void {
    const node = this.#document.createNode(value, { flow: isLine, aliasDuplicateObjects: false });
    visit(node, {
      Seq: (_, list) => void (list.flow = list.items.every(isScalar)),
      Map: (_, map, above) => void (map.flow ||= above.some(isSeq)),
    });
    if (comment !== undefined) node.comment = ` ${comment}`;
    this.#document.setIn(path, node);
  }

  remove(path: readonly string[]): void {
    this.#document.deleteIn(path);
  }

  text(): string {
    return this.#document.toString({ lineWidth: 0, singleQuote: true, flowCollectionPadding: true });
  }
}

/** The parsed form of keepalived.conf(5), and the errors and notes that refer to it. */

/** A keyword and its arguments on one line, optionally followed by a block in braces. */
export interface KeepalivedStatement {
  keyword: string;
  words: string[];
  block: KeepalivedStatement[];
  /** The position of the statement, such as `keepalived.conf:12`. */
  at: string;
}

/** Thrown if a keepalived configuration cannot be imported. The message includes the file and line. */
export class KeepalivedError extends Error {
  override readonly name = 'KeepalivedError';
}

/** Collects what the operator must know about an import. A note that applies to several lines is listed once. */
export class ImportNotes {
  readonly #positions = new Map<string, Set<string>>();
  readonly #mustFix = new Set<string>();

  add(at: string, text: string): void {
    this.#positions.getOrInsert(text, new Set()).add(at);
  }

  /** Adds a note about something that worked with keepalived, and that fails with baton until the operator acts. */
  mustFix(at: string, text: string): void {
    this.add(at, text);
    this.#mustFix.add(text);
  }

  /** Returns the notes in the order of their files and lines. `mustFix` repeats those that need action. */
  list(): { notes: string[]; mustFix: string[] } {
    const { compare } = new Intl.Collator('en', { numeric: true });
    const linesOf = (texts: Iterable<string>): string[] =>
      [...texts]
        .map((text) => {
          const [first, ...others] = [...this.#positions.get(text)!].sort(compare);
          return `${first}: ${text}${others.length > 0 ? ` (also at ${others.join(', ')})` : ''}`;
        })
        .sort(compare);
    return { notes: linesOf(this.#positions.keys()), mustFix: linesOf(this.#mustFix) };
  }
}

export function statementText({ keyword, words }: KeepalivedStatement): string {
  return [keyword, ...words].join(' ');
}

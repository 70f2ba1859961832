/** Splits text that arrives in chunks into lines. */
export class LineSplitter {
  /** The text after the last newline. */
  #rest = '';

  get rest(): string {
    return this.#rest;
  }

  /**
   * Returns the lines that this chunk completes. Only a line feed ends a line, whereas readline would also split at
   * U+2028, which JSON may contain.
   */
  add(chunk: string): string[] {
    // Only the new chunk is searched, so that a long line takes linear time.
    const lines = chunk.split('\n');
    lines[0] = this.#rest + lines[0]!;
    this.#rest = lines.pop()!;
    return lines;
  }
}

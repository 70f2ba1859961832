/** Writes flight recordings of simulated daemons in batond's format, one file per daemon run. */

import { closeSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { formatRecordingLine, type RecordedInput, type RecordingStart } from '../../../src/core/io/recording.js';

/** The number of characters that are buffered before they are written. */
const CHUNK_CHARS = 1 << 20;

interface OpenRecording {
  file: number;
  text: string;
}

export class SimulatedFlightRecordings {
  readonly #folder: string;
  readonly #open = new Map<string, OpenRecording>();
  readonly #runs = new Map<string, number>();

  /** Creates the folder if it does not exist. Throws a `NodeJS.ErrnoException` if that fails. */
  constructor(folder: string) {
    mkdirSync(folder, { recursive: true });
    this.#folder = folder;
  }

  writerFor(node: string): (line: RecordingStart | RecordedInput) => void {
    return (line) => {
      if ('recording' in line) this.#begin(node);
      const open = this.#open.get(node);
      if (open === undefined) return;
      open.text += formatRecordingLine(line);
      if (open.text.length >= CHUNK_CHARS) this.#write(open);
    };
  }

  close(): void {
    for (const node of [...this.#open.keys()]) this.#end(node);
  }

  #begin(node: string): void {
    this.#end(node);
    const run = (this.#runs.get(node) ?? 0) + 1;
    this.#runs.set(node, run);
    const path = join(this.#folder, `${node}-${String(run).padStart(6, '0')}.jsonl`);
    this.#open.set(node, { file: openSync(path, 'w'), text: '' });
  }

  #end(node: string): void {
    const open = this.#open.get(node);
    if (open === undefined) return;
    this.#open.delete(node);
    this.#write(open);
    closeSync(open.file);
  }

  #write(open: OpenRecording): void {
    writeSync(open.file, open.text);
    open.text = '';
  }
}

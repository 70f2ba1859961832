/** Shows the progress of a simulation on standard error, even if that is a log file or a pipe. */

import { ProgressLine } from './progress-line.js';
import { printLines } from './terminal.js';

/** The interval between lines if standard error is not a terminal. A command that ends sooner prints none. */
const LINE_EVERY_MS = 3000;

export class SimulationProgress extends ProgressLine {
  #text = '';
  #nextLineAt: number;

  /** With `isJson`, progress appears only on a terminal, because a program may read both streams as one JSON document. */
  constructor(isJson: boolean) {
    super();
    this.#nextLineAt = isJson ? Infinity : performance.now() + LINE_EVERY_MS;
  }

  override show(text: string): void {
    if (text !== this.#text) super.show(text);
    this.#text = text;
    if (process.stderr.isTTY || performance.now() < this.#nextLineAt) return;
    printLines('stderr', [text]);
    this.#nextLineAt = performance.now() + LINE_EVERY_MS;
  }
}

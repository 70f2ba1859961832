/** Shows a one-line progress message, but only on a terminal. `end` erases the line. */

import { redrawLine } from './terminal.js';

export class ProgressLine {
  #shown = false;

  show(text: string): void {
    if (!process.stderr.isTTY) return;
    redrawLine(text);
    this.#shown = true;
  }

  end(): void {
    if (this.#shown) redrawLine('');
    this.#shown = false;
  }
}

/** Vitest runs this once before the slow suite, so that no test downloads the second Node binary while another needs it. */
import { downloadOtherNode } from './other-node.js';

export function setup(): void {
  const failure = downloadOtherNode();
  if (failure !== null) console.warn(`The determinism test will be skipped: ${failure}.`);
}

/** Collects check results and program reports, so that the state machine evaluates them together (src/base/batching.ts). */

import type { Ms } from '../../src/base/time.js';
import type { AgentChannelInput } from './agent-port.js';

interface ResultBatcherOptions {
  /** Returns how long to collect inputs. With 0, each input is delivered immediately. */
  intervalMs: () => Ms;
  after: (ms: Ms, run: () => void) => void;
  deliver: (inputs: AgentChannelInput[]) => void;
}

export class ResultBatcher {
  readonly #options: ResultBatcherOptions;
  readonly #waiting: AgentChannelInput[] = [];

  constructor(options: ResultBatcherOptions) {
    this.#options = options;
  }

  /** Queues an input. Inputs keep their order, so one that must not wait delivers all earlier ones too. */
  add(input: AgentChannelInput): void {
    this.#waiting.push(input);
    const intervalMs = isBatchable(input) ? this.#options.intervalMs() : 0;
    if (intervalMs === 0) this.#flush();
    else if (this.#waiting.length === 1) this.#options.after(intervalMs, () => this.#flush());
  }

  #flush(): void {
    const inputs = this.#waiting.splice(0);
    if (inputs.length === 0) return;
    this.#options.deliver(inputs.map((input, i) => (i < inputs.length - 1 ? { ...input, hasMore: true } : input)));
  }
}

function isBatchable({ kind }: AgentChannelInput): boolean {
  return kind === 'check-answered' || kind === 'program-changed' || kind === 'program-unsent';
}

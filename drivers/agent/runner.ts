/**
 * Runs fence agents for the machine. Only programs that root alone can change are run, without a shell and without the
 * environment of this process. Each gets a process group of its own, which is killed when its time is over, and its output is
 * cut to a limit. Whatever happens, each run ends with exactly one `agent-exited`.
 */
import type { Ms } from '../../src/input.js';
import type { AgentOutcome } from '../../src/input.js';
import type { AgentInput, RunAgent } from './agent-port.js';
import { Child } from './child.js';
import { distrust } from './trust.js';
import { withoutValues } from '../../src/secret.js';

/** What every program finds in its environment. */
const CLEAN_ENVIRONMENT = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  LC_ALL: 'C.UTF-8',
} as const;

interface Run {
  child: Child | null;
  /** Why the runner killed the program; null: it did not. */
  cut: AgentOutcome | null;
}

export class AgentRunner {
  readonly #runs = new Map<string, Run>();
  readonly #exited: (input: AgentInput) => void;

  constructor(exited: (input: AgentInput) => void) {
    this.#exited = exited;
  }

  run(action: RunAgent): void {
    const run: Run = { child: null, cut: null };
    this.#runs.set(action.id, run);
    void this.#perform(action, run).then(({ outcome, output, tookMs }) => {
      if (this.#runs.get(action.id) === run) this.#runs.delete(action.id);
      this.#exited({ kind: 'agent-exited', id: action.id, outcome, output, tookMs });
    });
  }

  /** Unknown ones are over. */
  end(id: string): void {
    const run = this.#runs.get(id);
    if (run) cut(run, { how: 'ended' });
  }

  /** Kills all programs that still run. */
  close(): void {
    for (const run of this.#runs.values()) cut(run, { how: 'ended' });
  }

  async #perform(action: RunAgent, run: Run): Promise<Omit<AgentInput, 'kind' | 'id'>> {
    const begunAt = performance.now();
    const took = (): Ms => Math.round((performance.now() - begunAt) * 1000) / 1000;
    const reason = distrust(action.command[0] ?? '');
    if (reason !== null) return { outcome: { how: 'refused', text: reason }, output: '', tookMs: took() };
    // One that is ended in the same breath is not started.
    await Promise.resolve();
    if (run.cut !== null) return { outcome: run.cut, output: '', tookMs: took() };
    const { outcome, output } = await execute(action, run);
    return { outcome: run.cut ?? outcome, output: withoutValues(output, action.secrets), tookMs: took() };
  }
}

function cut(run: Run, why: AgentOutcome): void {
  run.cut ??= why;
  run.child?.killGroup();
}

async function execute(action: RunAgent, run: Run): Promise<{ outcome: AgentOutcome; output: string }> {
  const { command, stdin, environment, withinMs, outputMax } = action;
  const tail = new Tail(outputMax);
  try {
    run.child = new Child(command, cleanEnvironment(environment), stdin, (bytes) => tail.add(bytes));
  } catch (error) {
    return { outcome: { how: 'refused', text: (error as Error).message }, output: '' };
  }
  // It repeats, so that this process stays until the end of a killed program is heard.
  const timer = setInterval(() => cut(run, { how: 'timed-out' }), withinMs);
  const outcome = await run.child.ended;
  clearInterval(timer);
  return { outcome, output: tail.text() };
}

/** As `NAME=value`, with these on top. */
export function cleanEnvironment(more: Record<string, string>): string[] {
  return Object.entries({ ...CLEAN_ENVIRONMENT, ...more }).map((pair) => pair.join('='));
}

/** The last bytes of an output: the end says what went wrong. */
class Tail {
  readonly #max: number;
  #chunks: Buffer[] = [];
  #length = 0;
  #cut = false;

  constructor(max: number) {
    this.#max = max;
  }

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length <= 2 * this.#max) return;
    const all = Buffer.concat(this.#chunks);
    this.#chunks = [Buffer.from(all.subarray(all.length - this.#max))];
    this.#length = this.#max;
    this.#cut = true;
  }

  text(): string {
    const all = Buffer.concat(this.#chunks);
    const isCut = this.#cut || all.length > this.#max;
    const kept = all.subarray(Math.max(0, all.length - this.#max)).toString('utf8');
    return `${isCut ? '…' : ''}${kept}`.trim();
  }
}

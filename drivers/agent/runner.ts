/**
 * Runs fence agents for the state machine. It runs only programs that nobody but root can modify, without a shell and
 * without this process's environment. Each program gets its own process group, which is killed on timeout, and its
 * output is truncated to a limit. Every run ends with exactly one `agent-exited` input.
 */

import { redactSecrets } from '../../src/base/configured/secret.js';
import type { Ms } from '../../src/base/time.js';
import type { AgentOutcome } from '../../src/core/input.js';
import { monotonicMs } from '../linux/runtime/wake-timer.js';
import type { AgentExitedInput, RunFenceAgentAction } from './agent-port.js';
import { DIRECT_SPAWN_RESERVATION, type RunningCommand, type CommandSpawnReservation } from './child.js';
import { wrapCommandForUser, refusalOfCommand, whyRunAsUserWasRefused } from './user.js';

/** The environment variables that every program gets. */
export const CLEAN_ENVIRONMENT = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  LC_ALL: 'C.UTF-8',
} as const;

interface Run {
  child: RunningCommand | null;
  /** The reason why the runner killed the program, or null if it did not. */
  cut: AgentOutcome | null;
}

export class AgentRunner {
  readonly #runs = new Map<string, Run>();
  readonly #exited: (input: AgentExitedInput) => void;
  readonly #reserve: () => Promise<CommandSpawnReservation> | CommandSpawnReservation;

  /** `reserve` chooses whether each program runs as a child of this process or in the separate launcher process. */
  constructor(
    exited: (input: AgentExitedInput) => void,
    reserve: () => Promise<CommandSpawnReservation> | CommandSpawnReservation = () => DIRECT_SPAWN_RESERVATION,
  ) {
    this.#exited = exited;
    this.#reserve = reserve;
  }

  /** Without `user`, the program runs as root. */
  run(action: RunFenceAgentAction, user?: string): void {
    const run: Run = { child: null, cut: null };
    this.#runs.set(action.id, run);
    void this.#perform(action, run, user).then(({ outcome, output, tookMs }) => {
      if (this.#runs.get(action.id) === run) this.#runs.delete(action.id);
      this.#exited({ kind: 'agent-exited', id: action.id, outcome, output, tookMs });
    });
  }

  /** Kills the run with this ID. An unknown ID is ignored, because that run has already ended. */
  end(id: string): void {
    const run = this.#runs.get(id);
    if (run) abortRun(run, { how: 'ended' });
  }

  /** Kills all programs that still run. */
  close(): void {
    for (const run of this.#runs.values()) abortRun(run, { how: 'ended' });
  }

  async #perform(
    action: RunFenceAgentAction,
    run: Run,
    user: string | undefined,
  ): Promise<Omit<AgentExitedInput, 'kind' | 'id'>> {
    const startedAt = performance.now();
    const took = (): Ms => Math.round((performance.now() - startedAt) * 1000) / 1000;
    const reason = refusalOfCommand(action.command, user);
    if (reason !== null) return { outcome: reason, output: '', tookMs: took() };
    const slot = await this.#reserve();
    if (monotonicMs() >= (action.until ?? Infinity)) run.cut ??= { how: 'ended' };
    // Do not start a program that was canceled while it waited for its turn to run.
    if (run.cut !== null) {
      slot.release();
      return { outcome: run.cut, output: '', tookMs: took() };
    }
    const { outcome, output } = await execute(
      { ...action, command: wrapCommandForUser(action.command, user) },
      run,
      slot,
    );
    const refusal = whyRunAsUserWasRefused(outcome, output);
    if (refusal !== null) return { outcome: refusal, output: '', tookMs: took() };
    return { outcome: run.cut ?? outcome, output: redactOutput(output, action), tookMs: took() };
  }
}

function redactOutput(output: string, { secrets, answers }: RunFenceAgentAction): string {
  const parts = answers === undefined ? [output] : output.split(new RegExp(`^([ \\t]*(?:${answers})[ \\t]*)$`, 'm'));
  return parts.map((part, i) => (i % 2 === 1 ? part : redactSecrets(part, secrets))).join('');
}

function abortRun(run: Run, why: AgentOutcome): void {
  run.cut ??= why;
  run.child?.killGroup();
}

async function execute(
  action: RunFenceAgentAction,
  run: Run,
  slot: CommandSpawnReservation,
): Promise<{ outcome: AgentOutcome; output: string }> {
  const { command, stdin, environment, withinMs, outputMax } = action;
  const tail = new OutputTail(outputMax);
  try {
    run.child = slot.spawn(command, cleanEnvironment(environment), stdin, (bytes) => tail.add(bytes));
  } catch (error) {
    return { outcome: { how: 'refused', text: (error as Error).message }, output: '' };
  }
  // The timer repeats so that it keeps this process alive until the exit of a killed program is reported.
  const timer = setInterval(() => abortRun(run, { how: 'timed-out' }), withinMs);
  const outcome = await run.child.ended;
  clearInterval(timer);
  return { outcome, output: tail.text() };
}

/** Returns the clean environment plus the variables in `more`, as `NAME=value` strings. */
export function cleanEnvironment(more: Record<string, string>): string[] {
  return Object.entries({ ...CLEAN_ENVIRONMENT, ...more }).map((pair) => pair.join('='));
}

/** Keeps the last bytes of a program's output, because the end usually explains what went wrong. */
class OutputTail {
  readonly #max: number;
  #chunks: Buffer[] = [];
  #length = 0;
  #isTruncated = false;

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
    this.#isTruncated = true;
  }

  text(): string {
    const all = Buffer.concat(this.#chunks);
    const isTruncated = this.#isTruncated || all.length > this.#max;
    const kept = all.subarray(Math.max(0, all.length - this.#max)).toString('utf8');
    return `${isTruncated ? '…' : ''}${kept}`.trim();
  }
}

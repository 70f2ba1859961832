/**
 * Runs one program to completion, with the safeguards of runner.ts: only root may be able to modify it, and it gets a
 * clean environment and a timeout.
 */

import type { AgentExitedInput } from './agent-port.js';
import { DIRECT_SPAWN_RESERVATION, type CommandSpawnReservation } from './child.js';
import { reserveLauncherOrDirectSpawn } from './launcher.js';
import { AgentRunner } from './runner.js';

const OUTPUT_MAX = 1 << 20;

export interface RunOptions {
  stdin?: string;
  withinMs: number;
  /** These values are masked in the output. */
  secrets?: string[];
  /** See `RunAgentOptions`. */
  answers?: string;
  /** Aborting it kills the program. */
  signal?: AbortSignal | undefined;
  environment?: Record<string, string>;
  /** If absent, the program runs as root. */
  user?: string | undefined;
}

/**
 * Runs a command from the configuration file as its configured user, or with root's normal rights. Both batond and the
 * test commands use this.
 */
export function runConfiguredCommand(
  command: string[],
  { stdin = '', withinMs, secrets = [], answers, signal, environment = {}, user }: RunOptions,
  reserve: () => Promise<CommandSpawnReservation> | CommandSpawnReservation = reserveLauncherOrDirectSpawn,
): Promise<AgentExitedInput> {
  return new Promise((resolve) => {
    const runner = new AgentRunner(resolve, reserve);
    signal?.addEventListener('abort', () => runner.close(), { once: true });
    const limits = { withinMs, outputMax: OUTPUT_MAX, ...(answers && { answers }) };
    runner.run({ kind: 'run-agent', id: 'once', command, stdin, environment, secrets, ...limits }, user);
  });
}

/** Runs a program as a child of this process, and therefore inside its sandbox. Aborting `signal` kills the program. */
export function runCommandInSandbox(
  command: string[],
  stdin: string,
  withinMs: number,
  secrets: string[] = [],
  signal?: AbortSignal,
  environment: Record<string, string> = {},
): Promise<AgentExitedInput> {
  return runConfiguredCommand(
    command,
    { stdin, withinMs, secrets, signal, environment },
    () => DIRECT_SPAWN_RESERVATION,
  );
}

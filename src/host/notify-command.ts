/** Runs a notification command in the same way as checks and fence agents: from a trusted path, and in a clean environment. */

import { runConfiguredCommand } from '../../drivers/agent/run-once.js';
import { lastOutputLineAsErrorSuffix } from '../core/reporting/journal.js';
import { describeAgentOutcome } from '../render/wording/checks.js';

/** This timeout is only a backstop, because the caller's abort signal normally fires first. */
const TIMEOUT_MAX_MS = 60_000;

export class NotifyCommandError extends Error {
  override readonly name = 'NotifyCommandError';
  /** `code` is the command's exit code, or null if it has none. */
  constructor(
    message: string,
    readonly code: number | null,
  ) {
    super(message);
  }
}

/**
 * Runs a notification command to completion. On failure it throws `NotifyCommandError` with the command's last output
 * line.
 */
export async function runNotifyCommand(
  command: string[],
  stdin: string,
  environment: Record<string, string>,
  signal: AbortSignal,
  user?: string,
): Promise<void> {
  signal.throwIfAborted();
  const { outcome, output } = await runConfiguredCommand(command, {
    stdin,
    withinMs: TIMEOUT_MAX_MS,
    signal,
    environment,
    user,
  });
  const code = outcome.how === 'exited' ? outcome.code : null;
  if (code !== 0) {
    throw new NotifyCommandError(
      `${command[0]} ${describeAgentOutcome(outcome)}${lastOutputLineAsErrorSuffix(output)}`,
      code,
    );
  }
}

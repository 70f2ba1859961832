/**
 * Checks the programs that a file copy job uses. They run as root, so they must meet the same permission rules as
 * health checks and fence agents.
 */

import { runCommandInSandbox } from '../../../drivers/agent/run-once.js';
import { whyProgramIsUnsafeToRun } from '../../../drivers/agent/trust.js';
import type { CopyJob } from '../../base/model/copy-job.js';
import { secretArguments } from '../../config/redaction/secrets.js';

const PRECONDITION_TIMEOUT_MS = 60_000;

/**
 * Returns null if the copy job may run. Otherwise it returns the reason, and whether that is a failure rather than just
 * a negative result of the `when` command.
 */
export async function checkCopyPreconditions(
  { ssh, when }: Pick<CopyJob, 'ssh' | 'when'>,
  variables: Record<string, string>,
  signal: AbortSignal,
): Promise<{ text: string; isFault: boolean } | null> {
  const permissionError = whyProgramIsUnsafeToRun(ssh[0]!);
  if (permissionError !== null) {
    return { text: `baton refuses to run the ssh command: ${permissionError}`, isFault: true };
  }
  if (when === undefined) return null;
  const { outcome, output } = await runCommandInSandbox(
    when,
    '',
    PRECONDITION_TIMEOUT_MS,
    secretArguments(when),
    signal,
    variables,
  );
  const subject = `the precondition ${when[0]}`;
  if (outcome.how === 'refused') return { text: `${subject} could not be run: ${outcome.text}`, isFault: true };
  if (outcome.how !== 'exited') return { text: `${subject} did not finish (${outcome.how})`, isFault: true };
  if (outcome.code === 0) return null;
  const lastLine = output.trim().split('\n').at(-1)!.slice(0, 200);
  return { text: `${subject} exited with code ${outcome.code}${lastLine && `: ${lastLine}`}`, isFault: false };
}

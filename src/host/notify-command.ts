/** Runs a command of `notify` as checks and fence agents are run: only if root alone can change it, and in a clean environment. */
import { runOnce } from '../../drivers/agent/run-once.js';
import { lastLine, outcomeText } from '../journal.js';

/** The caller's signal comes sooner. */
const LONGEST_MS = 60_000;

export class CommandFailed extends Error {
  override readonly name = 'CommandFailed';
  /** `code`: its exit code, if it has one. */
  constructor(
    message: string,
    readonly code: number | null,
  ) {
    super(message);
  }
}

/** Throws CommandFailed, with the last line that it wrote. */
export async function runToEnd(
  command: string[],
  stdin: string,
  environment: Record<string, string>,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  const { outcome, output } = await runOnce(command, stdin, LONGEST_MS, [], signal, environment);
  const code = outcome.how === 'exited' ? outcome.code : null;
  if (code !== 0) throw new CommandFailed(`${command[0]} ${outcomeText(outcome)}${lastLine(output)}`, code);
}

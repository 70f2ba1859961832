/** The programs that a copy job names. They run as root, so they are held to the rules of checks and fence agents. */
import { runOnce } from '../../drivers/agent/run-once.js';
import { distrust } from '../../drivers/agent/trust.js';
import type { CopyJob } from '../config/copy-job.js';
import { secretArguments } from './secrets.js';

const WHEN_WITHIN_MS = 60_000;

/** Null: the job may go on. Else why not, and whether that is a fault and not just the answer of its `when`. */
export async function objectionTo(
  { ssh, when }: Pick<CopyJob, 'ssh' | 'when'>,
  variables: Record<string, string>,
  signal: AbortSignal,
): Promise<{ text: string; isFault: boolean } | null> {
  const doubt = distrust(ssh[0]!);
  if (doubt !== null) return { text: `its ssh is not run: ${doubt}`, isFault: true };
  if (when === undefined) return null;
  const { outcome, output } = await runOnce(when, '', WHEN_WITHIN_MS, secretArguments(when), signal, variables);
  const whose = `its precondition ${when[0]}`;
  if (outcome.how === 'refused') return { text: `${whose} is not run: ${outcome.text}`, isFault: true };
  if (outcome.how !== 'exited') return { text: `${whose} gave no answer: ${outcome.how}`, isFault: true };
  if (outcome.code === 0) return null;
  const said = output.trim().split('\n').at(-1)!.slice(0, 200);
  return { text: `${whose} ends with ${outcome.code}${said && `: ${said}`}`, isFault: false };
}

/**
 * Waits until a configuration revision has passed its probation period or has been rolled back. The daemon may restart
 * in the meantime.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { Control, NoDaemon } from '../client/control.js';
import { escapeControlCharactersDeep } from '../config/reading/characters.js';
import type { NodeStatus } from '../core/status.js';
import { CommandFailure } from './command.js';

const POLL_INTERVAL_MS = 50;
const RESTART_TIMEOUT_MS = 30_000;
/** How long to wait for an outcome while no probation period is running out. */
const STALL_TIMEOUT_MINUTES = 15;

/**
 * How the wait for a configuration revision ended: it is final (`settled`), it awaits the operator's confirmation
 * (`unconfirmed`), or it removed this node from the cluster, so that the node gets no further updates (`left`).
 */
export type ConfigProbationOutcome = 'settled' | 'unconfirmed' | 'left';

/**
 * Polls the daemon until the revision's probation (the period in which it may be rolled back) ends. Throws
 * `CommandFailure` if the cluster rolled back or makes no progress, and `NoDaemon` if the daemon does not return.
 */
export async function waitForConfigProbationEnd(
  runDir: string,
  number: number,
  show: (text: string) => void,
): Promise<ConfigProbationOutcome> {
  let control: Control | null = null;
  let lastProgressAt = performance.now();
  try {
    for (let lastResponseAt = performance.now(); ; await sleep(POLL_INTERVAL_MS)) {
      try {
        control ??= await Control.connect(runDir, escapeControlCharactersDeep);
        const { status } = await control.status();
        lastResponseAt = performance.now();
        const end = outcomeFromStatus(status, number);
        if (end !== null) return end;
        if ((status.file?.backAt ?? -Infinity) > status.now) lastProgressAt = lastResponseAt;
        if (lastResponseAt - lastProgressAt > STALL_TIMEOUT_MINUTES * 60_000) {
          throw new CommandFailure(
            `revision ${number} is committed, but has made no progress for ${STALL_TIMEOUT_MINUTES} minutes\nTo see what it is waiting for, run: baton status`,
          );
        }
        show(waitingText(status, number));
      } catch (error) {
        if (!(error instanceof NoDaemon) || performance.now() - lastResponseAt > RESTART_TIMEOUT_MS) throw error;
        control?.close();
        control = null;
        show('Waiting for batond to restart');
      }
    }
  } finally {
    control?.close();
  }
}

function outcomeFromStatus({ file, alarms }: NodeStatus, number: number): ConfigProbationOutcome | null {
  const alarm = (what: string): string | undefined => alarms.find((it) => it.what === what)?.text;
  if (alarm('node-removed') !== undefined) return 'left';
  const problem = alarm('file-not-taken') ?? alarm('file-stays');
  if (problem !== undefined) throw new CommandFailure(problem);
  if (file === undefined || file.number < number) return null;
  if (file.number > number && file.cause === 'went-back') {
    throw new CommandFailure(
      `revision ${number} was rolled back: ${file.why}\nThe previous configuration is active again, as revision ${file.number}.`,
    );
  }
  if (file.number > number) return 'settled';
  if (file.departs === 'went-back') {
    throw new CommandFailure(
      `this node rolled back to the previous configuration because it could not reach a coordinator after loading revision ${number}`,
    );
  }
  return file.departs === undefined && (file.state === 'settled' || file.state === 'unconfirmed') ? file.state : null;
}

function waitingText({ file, now }: NodeStatus, number: number): string {
  if (file?.backAt === undefined) return `Activating revision ${number}`;
  return `Revision ${number} is on probation, and rolls back in ${Math.max(0, Math.ceil((file.backAt - now) / 1000))} s unless the cluster is healthy`;
}

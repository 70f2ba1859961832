/** Waits until a revision of the cluster file has passed its trial, or was given up. The daemon may restart meanwhile. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Control, NoDaemon } from '../client/control.js';
import type { NodeStatus } from '../status.js';
import { Failure } from './command.js';

const LOOK_EACH_MS = 50;
const RESTART_WITHIN_MS = 30_000;

/** `left`: the revision has taken this node out of the cluster, which tells it nothing any more. */
export type TrialEnd = 'settled' | 'unconfirmed' | 'left';

/** Throws Failure if the cluster went back, NoDaemon if the daemon stays away. */
export async function trialEnd(runDir: string, number: number, show: (text: string) => void): Promise<TrialEnd> {
  let control: Control | null = null;
  try {
    for (let heardAt = performance.now(); ; await sleep(LOOK_EACH_MS)) {
      try {
        control ??= await Control.connect(runDir);
        const { status } = await control.status();
        heardAt = performance.now();
        const end = endIn(status, number);
        if (end !== null) return end;
        show(waitingText(status, number));
      } catch (error) {
        if (!(error instanceof NoDaemon) || performance.now() - heardAt > RESTART_WITHIN_MS) throw error;
        control = null;
        show('batond restarts');
      }
    }
  } finally {
    control?.close();
  }
}

function endIn({ file, alarms }: NodeStatus, number: number): TrialEnd | null {
  const alarm = (what: string): string | undefined => alarms.find((it) => it.what === what)?.text;
  if (alarm('node-removed') !== undefined) return 'left';
  const trouble = alarm('file-not-taken') ?? alarm('file-stays');
  if (trouble !== undefined) throw new Failure(trouble);
  if (file === undefined || file.number < number) return null;
  if (file.number > number && file.cause === 'went-back')
    throw new Failure(
      `revision ${number} was given up, for ${file.why}; the file before is in force again, as revision ${file.number}`,
    );
  if (file.number > number) return 'settled';
  if (file.departs === 'went-back')
    throw new Failure(`this node has gone back to the file before: it had no coordinator under revision ${number}`);
  return file.departs === undefined && (file.state === 'settled' || file.state === 'unconfirmed') ? file.state : null;
}

function waitingText({ file, now }: NodeStatus, number: number): string {
  if (file?.backAt === undefined) return `revision ${number} is being taken`;
  return `revision ${number} is on trial; it goes back in ${Math.max(0, Math.ceil((file.backAt - now) / 1000))} s unless the cluster is well`;
}

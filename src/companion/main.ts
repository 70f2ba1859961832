/**
 * The companion: the process beside batond that serves the live page and the metrics, sends notifications, and runs drills and copies.
 * It is apart so that no browser, mail server or library can hold up the daemon, and so that it costs nothing where none of this is
 * asked for.
 */
import { readdirSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DutyName } from '../cause.js';
import { Control } from '../client/control.js';
import { dutiesOf, MAKES_WAY_WITHIN_MS, type Assignment, type Trouble } from './assignment.js';
import type { Charge, Duty } from './duty.js';

const AGAIN_MS = 5000;

/** Each is loaded only where it is asked for. */
const LOAD: Readonly<Record<DutyName, () => Promise<{ duty: Duty }>>> = {
  console: () => import('../console/duty.js'),
  notify: () => import('../notify/duty.js'),
  drill: () => import('../practice/duty.js'),
  copy: () => import('../copy/duty.js'),
};

async function keepAt(name: DutyName, charge: Charge): Promise<void> {
  const { signal, alarm } = charge;
  while (!signal.aborted) {
    try {
      const { duty } = await LOAD[name]();
      await duty(charge);
    } catch (error) {
      if (!signal.aborted) alarm(error instanceof Error ? error.message : String(error));
    }
    await sleep(AGAIN_MS, undefined, { signal }).catch(() => undefined);
  }
}

async function serve(assignment: Assignment, signal: AbortSignal): Promise<void> {
  const control = await Control.connect(assignment.runDir);
  const tell = (trouble: Trouble): void => void (process.connected && process.send!(trouble));
  await Promise.all(
    dutiesOf(assignment).map((duty) =>
      keepAt(duty, { ...assignment, control, signal, alarm: (text) => tell({ duty, text }) }),
    ),
  );
}

/** It has inherited batond's greater share of the processor, and its shelter when memory runs out. The programs of packages come first. */
function becomeOrdinary(): void {
  try {
    writeFileSync('/proc/self/oom_score_adj', '0');
    for (const task of readdirSync('/proc/self/task')) setPriority(Number(task), 0);
  } catch {
    // batond was started with less than that, and may not give more.
  }
}

becomeOrdinary();
const ending = new AbortController();
process.title = 'baton-companion';
// Ctrl+C reaches the whole group of processes. The companion goes on until batond has ended, to tell of that, too.
process.on('SIGINT', () => undefined).on('SIGHUP', () => undefined);
process.once('disconnect', () => {
  ending.abort();
  // Without batond nobody else ends a duty that hangs.
  setTimeout(() => process.exit(1), MAKES_WAY_WITHIN_MS).unref();
});
process.once('message', (assignment: Assignment) => void serve(assignment, ending.signal).then(() => process.exit()));

/**
 * The entry point of the companion process, which runs next to batond. It serves the web console and the metrics, sends
 * notifications, and runs drills and file replication. It is a separate process so that no browser, mail server or
 * library can block the daemon, and so that it costs nothing if these features are unused.
 */

import { readdirSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { Control } from '../client/control.js';
import type { CompanionServiceName } from '../core/reporting/cause.js';
import { returnFreedMemory } from '../host/freed-memory.js';
import {
  enabledCompanionServices,
  COMPANION_SHUTDOWN_TIMEOUT_MS,
  type CompanionConfig,
  type CompanionAlarmMessage,
} from './protocol.js';
import type { CompanionContext, CompanionService } from './service.js';

const RESTART_DELAY_MS = 5000;

/** Each companion service is imported only if it is enabled. */
const SERVICE_LOADERS: Readonly<
  Record<CompanionServiceName, () => Promise<{ runCompanionService: CompanionService }>>
> = {
  console: () => import('./console/service.js'),
  notify: () => import('./notify/service.js'),
  drill: () => import('./drill/service.js'),
  copy: () => import('./copy/service.js'),
};

async function runWithRestarts(name: CompanionServiceName, context: CompanionContext): Promise<void> {
  const { signal, alarm } = context;
  while (!signal.aborted) {
    try {
      const { runCompanionService } = await SERVICE_LOADERS[name]();
      await runCompanionService(context);
    } catch (error) {
      if (!signal.aborted) alarm(error instanceof Error ? error.message : String(error));
    }
    await sleep(RESTART_DELAY_MS, undefined, { signal }).catch(() => undefined);
  }
}

async function serve(assignment: CompanionConfig, signal: AbortSignal): Promise<void> {
  const control = await Control.connect(assignment.runDir);
  const sendAlarm = (message: CompanionAlarmMessage): void => void (process.connected && process.send!(message));
  await Promise.all(
    enabledCompanionServices(assignment).map((name) =>
      runWithRestarts(name, {
        ...assignment,
        control,
        signal,
        alarm: (text, details) => sendAlarm({ duty: name, text, ...details }),
      }),
    ),
  );
}

/**
 * Drops the raised CPU priority and the OOM protection that this process inherited from batond, because the programs of
 * packages matter more.
 */
function resetPriority(): void {
  try {
    writeFileSync('/proc/self/oom_score_adj', '0');
    for (const task of readdirSync('/proc/self/task')) setPriority(Number(task), 0);
  } catch {
    // This fails if batond was started with a lower priority than normal and may not raise it.
  }
}

resetPriority();
returnFreedMemory();
const shutdown = new AbortController();
process.title = 'baton-companion';
// Ctrl+C reaches the whole process group. Keep running until batond has exited, so that its shutdown can still be
// reported.
process.on('SIGINT', () => undefined).on('SIGHUP', () => undefined);
process.once('disconnect', () => {
  shutdown.abort();
  // Once batond is gone, nothing else would kill a companion service that hangs.
  setTimeout(() => process.exit(1), COMPANION_SHUTDOWN_TIMEOUT_MS).unref();
});
process.once(
  'message',
  (assignment: CompanionConfig) => void serve(assignment, shutdown.signal).then(() => process.exit()),
);

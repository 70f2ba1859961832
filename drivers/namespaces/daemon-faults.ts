/** Injects faults into the processes of a scenario run: a node's daemon and the arbiter. */

import { setTimeout as sleep } from 'node:timers/promises';
import { isDiskOnlyFault, type ArbiterFault, type Fault } from '../scenario/scenario.js';
import type { LabEtcdCluster } from './arbiter.js';
import type { DaemonProcess } from './daemon-process.js';
import type { UndoFault } from './wire-faults.js';

export type DaemonFault = Extract<
  Fault,
  { fault: 'kill' | 'kill-at' | 'restart' | 'slow-restart' | 'stop' | 'freeze' | 'freeze-for' }
>;

/** Injects a fault into the etcd arbiter. Resolves to a function that undoes it, or to null if there is nothing to undo. */
export async function injectArbiterFault(arbiter: LabEtcdCluster, fault: ArbiterFault): Promise<UndoFault | null> {
  if (isDiskOnlyFault(fault)) {
    throw new Error(`the fault ${fault.fault} needs a disk arbiter, but this cluster uses etcd`);
  }
  switch (fault.fault) {
    case 'arbiter-off':
      return undoForMembers(await arbiter.stop(fault.member), (name) => arbiter.start(name));
    case 'arbiter-freeze':
      return undoForMembers(await arbiter.signal('SIGSTOP', fault.member), (name) => arbiter.signal('SIGCONT', name));
    case 'arbiter-slow':
      return arbiter.slowSyncs(fault.byMs);
    case 'arbiter-forget':
      await arbiter.forget();
      return null;
    case 'arbiter-backup':
      await arbiter.backUp();
      return null;
    case 'arbiter-restore':
      await arbiter.restore();
      return null;
  }
}

/**
 * Returns a function that undoes the fault on the etcd members that it affected, including the one that was the leader
 * at the time.
 */
function undoForMembers(affected: readonly string[], heal: (name: string) => Promise<unknown>): UndoFault {
  return async () => {
    for (const name of affected) await heal(name);
  };
}

/**
 * Injects a fault into a daemon. Resolves to a function that undoes it, or to null if there is nothing to undo.
 * `ending` signals the end of the scenario run, and cancels pending actions.
 */
export async function injectDaemonFault(
  daemon: DaemonProcess,
  fault: DaemonFault,
  ending: AbortSignal,
): Promise<UndoFault | null> {
  switch (fault.fault) {
    case 'kill':
      await daemon.end('SIGKILL');
      return () => daemon.start();
    case 'stop':
      await daemon.end('SIGTERM');
      return () => daemon.start();
    case 'restart':
      await daemon.restart();
      return null;
    case 'slow-restart':
      await daemon.end('SIGHUP');
      // A failed start is ignored here, because the scenario's expectations reveal it.
      later(fault.forMs, ending, () => void daemon.start().catch(() => undefined));
      return null;
    case 'freeze':
      daemon.signal('SIGSTOP');
      return () => Promise.resolve(daemon.signal('SIGCONT'));
    case 'freeze-for':
      daemon.signal('SIGSTOP');
      later(fault.forMs, ending, () => daemon.signal('SIGCONT'));
      return null;
    case 'kill-at': {
      const disarm = await daemon.killAt(fault.step);
      const cancel = (): void => void disarm();
      ending.addEventListener('abort', cancel);
      return async () => {
        ending.removeEventListener('abort', cancel);
        if (!(await disarm())) {
          throw new Error(
            `batond on ${fault.node} was not killed, because it sent fewer than ${fault.step} netlink messages`,
          );
        }
        await daemon.start();
      };
    }
  }
}

/** Calls `run` after a delay, unless the scenario run ends first. */
function later(afterMs: number, ending: AbortSignal, run: () => void): void {
  void sleep(afterMs, undefined, { signal: ending }).then(run, () => undefined);
}

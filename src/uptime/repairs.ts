/** Tracks faults that this node repairs without moving the package, by an interface failover or a program restart. */
import type { Ms } from '../core/input.js';
import type { JournalEntry } from '../core/status.js';

export interface RecoveryWithoutFailover {
  cause: 'local-switch' | 'restart';
  /** The time at which the fault was first noticed. */
  since: Ms;
  text: string;
  /** The package whose program was restarted. */
  package?: string;
  /** The network whose interface failed over. */
  net?: string | undefined;
}

export class RecoveryWithoutFailoverTracker {
  /** The failure time of each failed NIC. */
  readonly #failedSince = new Map<string, Ms>();
  /** The failure time of each failed program, by package and program name. */
  readonly #failedPrograms = new Map<string, Map<string, Ms>>();

  /** Returns when that interface of this node last stopped being up, if it is still not up. */
  nicFailedAt(nic: string): Ms | undefined {
    return this.#failedSince.get(nic);
  }

  /** Returns when each program of the package failed on this node, if it has not run since. */
  programsFailedAt(name: string): Ms[] {
    return [...(this.#failedPrograms.get(name)?.values() ?? [])];
  }

  /** Processes one event log entry. Returns the repair that the entry completes, or null. */
  read({ at, event, nic, net, package: name, from, to, evidence }: JournalEntry): RecoveryWithoutFailover | null {
    if (event === 'nic-health' && nic !== undefined) {
      if (to?.startsWith('up')) this.#failedSince.delete(nic);
      else if (!this.#failedSince.has(nic)) this.#failedSince.set(nic, at);
    } else if (event === 'switch-done') {
      const since = this.#failedSince.get(from ?? '');
      if (since !== undefined)
        return { cause: 'local-switch', since, text: `interface failover from ${from} to ${to}`, net };
    } else if (event === 'program' && name !== undefined) {
      const program = String(evidence?.['program']);
      const failed = this.#failedPrograms.get(name) ?? new Map<string, Ms>();
      const since = failed.get(program);
      if (to === 'failed' && since === undefined) this.#failedPrograms.set(name, failed.set(program, at));
      if (to !== 'running' || since === undefined) return null;
      failed.delete(program);
      return { cause: 'restart', since, text: `${program} was restarted`, package: name };
    }
    return null;
  }
}

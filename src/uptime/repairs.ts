/** Tracks faults that this node repairs without moving the package, by an interface failover or a program restart. */
import type { Package } from '../config/cluster.js';
import type { Ms } from '../core/input.js';
import type { JournalEntry } from '../core/status.js';

export interface RecoveryWithoutFailover {
  cause: 'local-switch' | 'restart';
  /** The time at which the fault was first noticed. */
  since: Ms;
  text: string;
  concerns: (one: Package) => boolean;
}

export class RecoveryWithoutFailoverTracker {
  /** The failure time of each failed NIC or program. A program's key consists of its package and its name. */
  readonly #failedSince = new Map<string, Ms>();

  /** Returns when that interface of this node last stopped being up, if it is still not up. */
  nicFailedAt(nic: string): Ms | undefined {
    return this.#failedSince.get(nic);
  }

  /** Returns when each program of the package failed on this node, if it has not run since. */
  programsFailedAt(name: string): Ms[] {
    return [...this.#failedSince].flatMap(([key, since]) => (key.startsWith(`${name} `) ? [since] : []));
  }

  /** Processes one event log entry. Returns the repair that the entry completes, or null. */
  read({ at, event, nic, net, package: name, from, to, evidence }: JournalEntry): RecoveryWithoutFailover | null {
    if (event === 'nic-health' && nic !== undefined) {
      if (to?.startsWith('up')) this.#failedSince.delete(nic);
      else if (!this.#failedSince.has(nic)) this.#failedSince.set(nic, at);
    } else if (event === 'switch-done') {
      const since = this.#failedSince.get(from ?? '');
      const concerns = ({ resources }: Package): boolean =>
        resources.some((it) => it.kind === 'address' && it.net === net);
      if (since !== undefined)
        return { cause: 'local-switch', since, text: `interface failover from ${from} to ${to}`, concerns };
    } else if (event === 'program') {
      const program = String(evidence?.['program']);
      const key = `${name} ${program}`;
      const since = this.#failedSince.get(key);
      if (to === 'failed' && since === undefined) this.#failedSince.set(key, at);
      if (to !== 'running' || since === undefined) return null;
      this.#failedSince.delete(key);
      return { cause: 'restart', since, text: `${program} was restarted`, concerns: (one) => one.name === name };
    }
    return null;
  }
}

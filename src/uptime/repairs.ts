/** Faults that this node mends where the package is, so that it need not move: by a local switch, or by starting a program again. */
import type { Package } from '../config/cluster.js';
import type { Ms } from '../input.js';
import type { JournalEntry } from '../status.js';

export const MENDING_CAUSES: readonly string[] = ['local-switch', 'restart'];

export interface Mended {
  cause: 'local-switch' | 'restart';
  /** When the fault was first noticed. */
  since: Ms;
  text: string;
  concerns: (one: Package) => boolean;
}

export class Mendings {
  /** NIC, or package and program → since when it is not well. */
  readonly #illSince = new Map<string, Ms>();

  /** Null unless that entry ends a mending. */
  read({ at, event, nic, net, package: name, from, to, evidence }: JournalEntry): Mended | null {
    if (event === 'nic-health' && nic !== undefined) {
      if (to?.startsWith('up')) this.#illSince.delete(nic);
      else if (!this.#illSince.has(nic)) this.#illSince.set(nic, at);
    } else if (event === 'switch-done') {
      const since = this.#illSince.get(from ?? '');
      const concerns = ({ resources }: Package): boolean =>
        resources.some((it) => it.kind === 'address' && it.net === net);
      if (since !== undefined) return { cause: 'local-switch', since, text: `${to} took over from ${from}`, concerns };
    } else if (event === 'program') {
      const program = String(evidence?.['program']);
      const key = `${name} ${program}`;
      const since = this.#illSince.get(key);
      if (to === 'failed' && since === undefined) this.#illSince.set(key, at);
      if (to !== 'running' || since === undefined) return null;
      this.#illSince.delete(key);
      return { cause: 'restart', since, text: `${program} was started again`, concerns: (one) => one.name === name };
    }
    return null;
  }
}

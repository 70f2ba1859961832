/** What becomes of packages in time, if all that is decided is carried out: each start and each halt takes a moment. */
import type { Package } from '../../src/config/cluster.js';
import { decide } from '../../src/package/placement.js';
import type { Picture } from '../../src/package/state.js';
import { ORDERS, picture, shown, type Told } from './pictures.js';

const MOMENT_MS = 100;

export class Course {
  /** All changes of the document, as `shown`. */
  readonly changes: string[] = [];
  readonly #picture: Picture;
  #since: Record<string, number> = {};

  constructor(packages: Package[], told: Told = {}) {
    this.#picture = picture({ ...told, packages });
  }

  /** `web@alpha`, `web@alpha halt`, of each that was ever placed. */
  get placements(): string[] {
    return shown({ verdicts: {}, change: this.#picture.document.placements });
  }

  /** Where it runs, or is to run; null: nowhere. */
  nodeOf(name: string): string | null {
    const { node = null, state = 'halt' } = this.#picture.document.placements[name] ?? {};
    return state === 'run' ? node : null;
  }

  /** From now on. A lost node has lost its packages, and one that is back runs what is still placed there. */
  set(node: string, is: Partial<Picture['nodes'][string]>): void {
    const there = this.#picture.nodes[node]!;
    Object.assign(there, is);
    if (is.health === undefined) return;
    there.jobs = {};
    for (const [name, { node: at, state, epoch }] of Object.entries(this.#picture.document.placements)) {
      if (at !== node) continue;
      this.#picture.released[name] = is.health === 'lost' || state === 'halt';
      if (is.health === 'alive' && state === 'run') there.jobs[name] = { state: 'running', epoch, held: true };
    }
  }

  /** Until nothing is due any more; false: after so many changes something still was. */
  settle(changesMax: number): boolean {
    const seen = this.#picture;
    for (const last = this.changes.length + changesMax; this.changes.length <= last;) {
      const since: Record<string, number> = {};
      let dueAt = Infinity;
      seen.lasts = (condition, forMs) => {
        const at = (since[condition] ??= this.#since[condition] ?? seen.now) + forMs;
        if (seen.now < at) dueAt = Math.min(dueAt, at);
        return seen.now >= at;
      };
      const decided = decide(seen, ORDERS);
      this.#since = since;
      this.changes.push(...shown(decided));
      if (Object.keys(decided.change).length === 0 && dueAt === Infinity) return true;
      seen.now = Object.keys(decided.change).length === 0 ? dueAt : seen.now + MOMENT_MS;
      this.#carryOut(decided.change);
    }
    return false;
  }

  #carryOut(change: ReturnType<typeof decide>['change']): void {
    const { document, nodes, released } = this.#picture;
    for (const [name, next] of Object.entries(change)) {
      const epoch = { term: 4, revision: this.changes.length };
      document.placements[name] = { node: next.node, state: next.state, epoch };
      for (const { jobs } of Object.values(nodes)) delete jobs[name];
      released[name] = next.state === 'halt';
      const there = nodes[next.node!]!;
      if (next.state === 'run' && there.health === 'alive') there.jobs[name] = { state: 'running', epoch, held: true };
    }
  }
}

import { packagesWithPrograms, programsInStartOrder } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { programTimeoutMs } from '../../core/placement/programs.js';
import { MONITOR_QUEUE_WAIT_MAX_MS } from '../../core/takeover/program/monitoring.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { ConditionTimeLimitTracker } from './overdue.js';

const SLACK_MS: Ms = 2000;

/**
 * Rule L8: while a package runs and is not locked, the monitor of each of its programs runs at its interval, however
 * long the monitors of the other programs take. The failure of a program is therefore noticed in time.
 */
export class MonitorsRunInvariant implements Invariant {
  readonly name = 'L8';
  readonly #facts: ClusterFacts;
  readonly #monitored: { owner: string; id: string; name: string; unmonitored: ConditionTimeLimitTracker }[];

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
    this.#monitored = packagesWithPrograms(facts.cluster).flatMap((pkg) => {
      const programs = programsInStartOrder(pkg).filter(({ commands }) => commands.monitor !== undefined);
      return programs.map((program) => {
        const waitsMs = programs.length * MONITOR_QUEUE_WAIT_MAX_MS + SLACK_MS;
        const withinMs = Math.max(program.everyMs, programTimeoutMs(program, 'monitor')) + waitsMs;
        return {
          owner: pkg.name,
          id: program.id,
          name: program.name,
          unmonitored: new ConditionTimeLimitTracker(facts, withinMs),
        };
      });
    });
  }

  isWaiting(begunBy: Ms): boolean {
    return this.#monitored.some(({ unmonitored }) => unmonitored.isWaiting(begunBy));
  }

  stepped(node: string, input: Input, actions: readonly Action[], { cluster, state }: Node): void {
    const started = actions.flatMap((action) => (action.kind === 'run-program' ? action.run : []));
    const { locks, kept } = state.membership.record.document?.orders ?? {};
    const isWatched = cluster.digest === this.#facts.cluster.digest && locks === undefined && kept === undefined;
    for (const { owner, id, name, unmonitored } of this.#monitored) {
      const job = state.jobs[owner];
      const isRunning = isWatched && job?.state === 'running' && !job.isBusy && input.kind !== 'started';
      const isNow = started.some((run) => run.package === owner && run.program === id);
      unmonitored.note(node, `${node} ${owner}`, isRunning && !isNow, () =>
        this.#facts.violated('L8', `${node} is not running the monitor command of program ${name} in package ${owner}`),
      );
    }
  }
}

import type { SimulatedKeeper } from '../../../drivers/simulator/host/keeper.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input, ProgramRun } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { programTimeoutMs } from '../../core/placement/programs.js';
import { STANDBY_PROGRAM_PROBE_INTERVAL_MS } from '../../core/takeover/program/probing.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { ConditionTimeLimitTracker } from './overdue.js';

const SLACK_MS: Ms = 2000;
/** The number of node timeouts without a fault after which the coordinator knows what each node reports. */
const KNOWN_AFTER_TIMEOUTS = 3;

/**
 * Rule S18: if a program of an exclusive package (one that must never run on two nodes) is started outside baton on a
 * standby, baton stops or reports it within the probe interval plus the monitor timeouts. While it is reported, the
 * package starts on no other node. baton never unmounts a file system that was mounted that way. Rule S14 (no disk is
 * mounted on two nodes) covers only baton's own mounts, because nothing can prevent the others.
 */
export class StrayProgramHandledInvariant implements Invariant {
  readonly name = 'S18';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #packages: { pkg: Package; unreported: ConditionTimeLimitTracker }[];
  /** The time at which a node raised the alarm for a program that was started outside baton, keyed by `node package`. */
  readonly #reportedAt = new Map<string, Ms>();
  /** The last time at which any fault was active, other than a program that was started outside baton. */
  #disturbedAt: Ms = -Infinity;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    const withinMs = (pkg: Package): Ms =>
      programsInStartOrder(pkg).reduce(
        (sum, program) => sum + programTimeoutMs(program, 'look'),
        STANDBY_PROGRAM_PROBE_INTERVAL_MS + SLACK_MS,
      );
    this.#packages = facts.cluster.packages
      .filter(({ exclusive }) => exclusive)
      .map((pkg) => ({ pkg, unreported: new ConditionTimeLimitTracker(facts, withinMs(pkg)) }));
  }

  isWaiting(begunBy: Ms): boolean {
    return this.#packages.some(({ unreported }) => unreported.isWaiting(begunBy));
  }

  stepped(node: string, input: Input, actions: readonly Action[], { state }: Node): void {
    if (this.#lab.activeFaults.some(({ fault }) => fault !== 'program-stray')) this.#disturbedAt = this.#facts.now();
    const keeper = this.#keeper(node);
    if (!keeper.hadStrays) return this.#checkCommands(node, actions);
    // If baton's probe for the running program got no answer, it proves nothing, so the time limit for finding the
    // program starts over.
    const isUnanswered =
      input.kind === 'program-changed' &&
      input.run.does === 'look' &&
      input.run.isGone &&
      input.run.outcome?.how !== 'exited';
    for (const { pkg, unreported } of this.#packages) {
      const key = `${node} ${pkg.name}`;
      const [stray] = keeper.strays(pkg.name);
      const isReported = stray !== undefined && `unclean ${pkg.name}` in state.takeover.alarms;
      if (!isReported) this.#reportedAt.delete(key);
      else if (!this.#reportedAt.has(key)) this.#reportedAt.set(key, this.#facts.now());
      const isStandby = state.jobs[pkg.name]?.state === 'halted' && state.takeover.stopping === null;
      const isDue =
        stray !== undefined && !isReported && isStandby && !isUnanswered && !keeper.hasMonitorFault(pkg.name);
      unreported.note(node, key, isDue, () => {
        if (keeper.strays(pkg.name).length > 0) {
          this.#facts.violated(
            'S18',
            `program ${stray!.name} of package ${pkg.name} is running on the standby node ${node}, and no alarm was raised`,
          );
        }
      });
    }
    this.#checkCommands(node, actions);
  }

  #checkCommands(node: string, actions: readonly Action[]): void {
    for (const action of actions) {
      if (action.kind !== 'run-program') continue;
      const { run, mount, environment } = action;
      const isPlaced = !['restart', 'lease-back'].includes(environment['BATON_REASON']!);
      if (run.does === 'start' && run.exclusive && run.rank === 0 && isPlaced) this.#checkStart(node, run);
      // Stopping a program that baton started may unmount a file system that someone else has mounted again since,
      // which is allowed.
      const isOwn = this.#keeper(node).runs.some(({ does, program }) => does === 'start' && program === run.program);
      if (mount && run.does !== 'start' && run.does !== 'look' && run.does !== 'monitor' && !isOwn) {
        this.#facts.violated(
          'S18',
          `${node} unmounted ${mount.point} of package ${run.package}, which baton had not mounted`,
        );
      }
    }
  }

  #checkStart(node: string, run: ProgramRun): void {
    const facts = this.#facts;
    const since = facts.now() - KNOWN_AFTER_TIMEOUTS * facts.cluster.timing.nodeTimeoutMs;
    // Skip the check after a recent fault. An unreachable node cannot report, and a start that was ordered before the
    // report cannot be held back.
    if (this.#disturbedAt > since || !facts.nodes.every((name) => facts.host(name).awakeSince <= since)) return;
    for (const other of facts.nodes) {
      const reportedAt = this.#reportedAt.get(`${other} ${run.package}`) ?? Infinity;
      if (other !== node && reportedAt <= since && this.#keeper(other).strays(run.package).length > 0) {
        facts.violated(
          'S18',
          `${node} started package ${run.package} while ${other} was reporting an instance of it that baton had not started`,
        );
      }
    }
  }

  #keeper(node: string): SimulatedKeeper {
    return this.#lab.network.hosts.get(node)!.keeper;
  }
}

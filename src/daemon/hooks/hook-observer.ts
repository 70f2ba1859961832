/** Observes the state machine in the engine thread, and reports each state that a package with hooks enters. */

import type { Cluster, Package } from '../../base/cluster.js';
import { findPackage } from '../../base/lookup.js';
import { hooksOnNode, type Hook, type HookState } from '../../base/model/hook.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import { isJobServing } from '../../core/takeover/floating/job.js';
import { currentHookState, isPresentOnHost, type CausedState, type ObservedNode } from './hook-state.js';

/** A state to deliver. It may repeat the last one, after a restart of the daemon or a change of the configuration. */
export interface HookTransition extends CausedState {
  package: string;
  hooks: Hook[];
  /** The node's effective priority, or null if the package has no `nodePriorities`. */
  priority: number | null;
  /** The environment variables that describe the cluster, the node and the package. */
  environment: Record<string, string>;
  /** Set if the state has only passed between keepalived and batond. It is recorded, and runs no hook. */
  isAdopted?: true;
}

/** An active package that loses its lease has this many node timeouts to resume before its hooks run. */
const GRACE_TIMEOUTS = 2;
/** A step that logs no event is reviewed only if the last review is this old. */
const REVIEW_INTERVAL_MS: Ms = 50;

interface Watched {
  pkg: Package;
  /** The last state, or undefined until the host has been examined. A package that was not on the host begins in `stop`. */
  state: HookState | undefined;
  /** Whether the state has been reported since the daemon started or the configuration changed. */
  isReported: boolean;
  outOfServiceSince: Ms | null;
  /** Until the first report, the state in which keepalived's notify scripts have left the service. */
  underKeepalived?: 'master' | 'unknown';
}

export class HookObserver {
  readonly #node: ObservedNode;
  readonly #report: (transition: HookTransition) => void;
  readonly #watched = new Map<string, Watched>();
  #earlierStates: ReadonlyMap<string, HookState>;
  #keepalivedPackages: readonly string[];
  #cluster: Cluster | null = null;
  #reviewAt: Ms = 0;

  /**
   * `earlierStates` are the states that the previous daemon delivered last, by package. `keepalivedPackages` are the
   * packages that keepalived was running on this host when the daemon started.
   */
  constructor(
    node: ObservedNode,
    earlierStates: ReadonlyMap<string, HookState>,
    report: (transition: HookTransition) => void,
    keepalivedPackages: readonly string[] = [],
  ) {
    this.#node = node;
    this.#earlierStates = earlierStates;
    this.#report = report;
    this.#keepalivedPackages = keepalivedPackages;
  }

  /** Must be called after each step of the state machine. */
  observeStep(now: Ms, actions: readonly Action[]): void {
    if (this.#cluster !== this.#node.cluster) this.#applyConfig();
    if (this.#watched.size === 0) return;
    const isDue = now >= this.#reviewAt;
    if (isDue) this.#reviewAt = now + REVIEW_INTERVAL_MS;
    const named = isDue ? this.#watched.keys() : packagesInEvents(actions);
    for (const name of named) this.#review(now, this.#watched.get(name));
  }

  /** Reports `stop` if the daemon stops rather than restarts, except for packages that maintenance mode keeps running. */
  finish(): void {
    const { health, jobs, membership, takeover } = this.#node.state;
    if (!health.stopping) return;
    const isKept = membership.record.document?.orders.kept !== undefined;
    for (const [name, watched] of this.#watched) {
      if (jobs[name]!.servedByOther === 'here') continue;
      if (!isKept || !(isJobServing(jobs[name]!) || takeover.floating.adopting.includes(name))) {
        this.#enter(watched, { state: 'stop', cause: 'stop' });
      }
    }
  }

  #applyConfig(): void {
    const { cluster, options } = this.#node;
    this.#cluster = cluster;
    for (const [name, watched] of this.#watched) {
      const pkg = findPackage(cluster, name);
      if (pkg !== undefined && hooksOnNode(pkg, options.node).length > 0) continue;
      this.#watched.delete(name);
      // If only the hooks were removed, the report has none, and merely makes the runner forget the package.
      const isHere = pkg?.nodes.includes(options.node) ?? false;
      this.#enter({ ...watched, pkg: isHere ? pkg! : watched.pkg }, { state: 'stop', cause: 'removed' });
    }
    for (const pkg of cluster.packages) {
      if (hooksOnNode(pkg, options.node).length === 0) continue;
      const known = this.#watched.get(pkg.name) ?? {
        state: this.#earlierStates.get(pkg.name),
        outOfServiceSince: null,
        ...(this.#keepalivedPackages.includes(pkg.name) && { underKeepalived: 'unknown' as const }),
      };
      this.#watched.set(pkg.name, { ...known, pkg, isReported: false });
    }
    this.#earlierStates = new Map();
    this.#keepalivedPackages = [];
    this.#reviewAt = 0;
  }

  #review(now: Ms, watched: Watched | undefined): void {
    const { state, cluster } = this.#node;
    if (watched === undefined || !state.takeover.ready) return;
    const { pkg } = watched;
    // The service is live under keepalived, so a standby hook must not demote it.
    if (state.jobs[pkg.name]?.servedByOther === 'here') {
      watched.state = 'active';
      watched.underKeepalived = 'master';
      return;
    }
    // keepalived has removed the addresses and demoted the service, so a start of the package must promote it.
    if (watched.underKeepalived === 'master' && !isPresentOnHost(this.#node, pkg)) {
      watched.state = 'stop';
      watched.underKeepalived = 'unknown';
    }
    watched.state ??= isPresentOnHost(this.#node, pkg) ? 'active' : 'stop';
    const since = state.jobs[pkg.name]?.state === 'running' ? null : (watched.outOfServiceSince ?? now);
    watched.outOfServiceSince = since;
    const isGraceOver = since !== null && now - since >= GRACE_TIMEOUTS * cluster.timing.nodeTimeoutMs;
    const next = currentHookState(this.#node, pkg, watched.state === 'active', isGraceOver);
    if (next === null || (next.state === watched.state && watched.isReported)) return;
    // As in VRRP, a node becomes active only from standby, so that a script can prepare there what it then promotes.
    if (next.state === 'active' && (watched.state === 'fault' || watched.state === 'stop')) {
      this.#enter(watched, { state: 'standby', cause: 'not-serving' });
    }
    this.#enter(watched, next);
  }

  #enter(watched: Watched, next: CausedState): void {
    const { cluster, options } = this.#node;
    const { pkg } = watched;
    const staysInRole = (next.state === 'active') === (watched.state === 'active');
    const isAdopted = watched.underKeepalived !== undefined && (staysInRole || next.cause === 'removed');
    delete watched.underKeepalived;
    watched.state = next.state;
    watched.isReported = true;
    const addresses = pkg.resources.flatMap((it) => (it.kind === 'address' ? it.address.address : []));
    this.#report({
      ...next,
      ...(isAdopted && { isAdopted }),
      package: pkg.name,
      hooks: hooksOnNode(pkg, options.node),
      priority: this.#node.healthFor(pkg).priority,
      environment: {
        BATON_CLUSTER: cluster.name,
        BATON_NODE: options.node,
        BATON_PACKAGE: pkg.name,
        BATON_ADDRESSES: addresses.join(' '),
      },
    });
  }
}

function packagesInEvents(actions: readonly Action[]): string[] {
  return actions.flatMap((action) => (action.kind === 'journal' ? (action.entry.package ?? []) : []));
}

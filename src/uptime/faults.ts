/**
 * Finds out whether a running package is failing on its node, and since when. A health check needs several attempts to change its
 * verdict, and clients are affected from the first failed attempt, not from the verdict.
 */
import type { Action } from '../core/action.js';
import type { Package } from '../config/cluster.js';
import { reportedCheckOnset } from '../core/health/check-onset.js';
import { describeCheck } from '../core/health/check-text.js';
import { nicKey } from '../core/health/state.js';
import { isPeerNetUp } from '../core/health/heartbeat-schedule.js';
import type { Input, Ms } from '../core/input.js';
import type { Node } from '../core/node.js';

/** Why clients cannot use a package on the node that runs it. `check` is the index of the failing health check. */
export type ServiceFault =
  { cause: 'check-failed'; check: number } | { cause: 'net-down'; net: string } | { cause: 'provider-unconfirmed' };

/** Returns null if the networks, health checks and provider addresses of the package are not known to fail on that node. */
export function serviceFaultOn(node: Node, one: Package, where: string): ServiceFault | null {
  for (const resource of one.resources)
    if (resource.kind === 'address' && isNetDown(node, where, resource.net))
      return { cause: 'net-down', net: resource.net };
  const check = failingCheck(node, one, where);
  if (check >= 0) return { cause: 'check-failed', check };
  const { jobs, membership } = node.state;
  const job = where === node.options.node ? jobs[one.name] : membership.peers[where]?.standing?.jobs[one.name];
  return job?.provider === 'waiting' ? { cause: 'provider-unconfirmed' } : null;
}

export function describeServiceFault(fault: ServiceFault, { checks = [] }: Package, where: string): string {
  if (fault.cause === 'net-down') return `network ${fault.net} is down on ${where}`;
  if (fault.cause === 'provider-unconfirmed') return `${where} is waiting for the provider`;
  const check = checks[fault.check];
  return `health check ${check === undefined ? '' : `${describeCheck(check.target)} `}fails on ${where}`;
}

/** Returns the interfaces that this node has on the network. */
export function ownNics({ cluster, options }: Node, net: string): string[] {
  const own = cluster.nodes.find(({ name }) => name === options.node)?.nets.find((part) => part.net === net);
  return own === undefined ? [] : [own.primary, ...own.standby];
}

function isNetDown(node: Node, where: string, net: string): boolean {
  const { health } = node.state;
  if (where !== node.options.node) return isPeerNetUp(health, where, net) === false;
  const nics = ownNics(node, net);
  return nics.length > 0 && nics.every((nic) => health.nics[nic]?.verdict.health === 'down');
}

/** Returns the index of the package's health check that fails on that node, or -1 if no check is known to fail. */
function failingCheck({ state, options }: Node, { name, checks }: Package, where: string): number {
  if (checks === undefined) return -1;
  const { own, told } = state.health.checks;
  if (where === options.node)
    return own[name]?.findIndex(({ passes }, i) => passes === false && checks[i]?.weight === undefined) ?? -1;
  return told[nicKey(where, name)]?.failing ?? -1;
}

/** The time at which a fault first appeared. If `isKnown` is false, `at` is only the latest possible time. */
export interface FaultOnset {
  at: Ms;
  isKnown: boolean;
}

interface Attempts {
  /** The ID and start time of the newest attempt. */
  id: number;
  startedAt: Ms;
  /** The result that the most recent consecutive attempts share, and the start time of the first of those attempts. */
  passes: boolean | null;
  since: Ms;
}

/** Remembers the attempts of this node's health checks, of which the state machine keeps only a count. */
export class HealthCheckAttemptHistory {
  readonly #node: Node;
  /** The key is the package's name and the check's index. */
  readonly #attempts = new Map<string, Attempts>();
  /** The same records, by the ID of their newest attempt. */
  readonly #byId = new Map<number, Attempts>();

  constructor(node: Node) {
    this.#node = node;
  }

  /** Records the health check attempts in one step. It must be called after each step of the state machine. */
  read(now: Ms, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'check-answered' && input.result !== 'unknown') {
      const passes = input.result === 'passes';
      const one = this.#byId.get(input.id);
      if (one !== undefined && one.passes !== passes) Object.assign(one, { passes, since: one.startedAt });
    }
    for (const action of actions) {
      if (action.kind !== 'run-check') continue;
      const index = this.#node.state.health.checks.own[action.package]?.findIndex(({ asked }) => asked === action.id);
      const key = `${action.package} ${index}`;
      const before = this.#attempts.get(key);
      const attempts = { passes: null, since: now, ...before, id: action.id, startedAt: now };
      if (before !== undefined) this.#byId.delete(before.id);
      this.#attempts.set(key, attempts);
      this.#byId.set(action.id, attempts);
    }
  }

  /**
   * Returns the time of the first attempt with the result `passes`, after the check's verdict on that node has changed
   * to that result. If another node has not reported the time, it is estimated: a verdict changes after `fall`
   * failed or `rise` passed attempts, at intervals of `every`.
   */
  firstAttempt(one: Package, index: number, where: string, passes: boolean, now: Ms): FaultOnset {
    const node = this.#node;
    if (where === node.options.node) {
      const own = this.#attempts.get(`${one.name} ${index}`);
      return own?.passes === passes ? { at: own.since, isKnown: true } : { at: now, isKnown: false };
    }
    const reported = reportedCheckOnset(node.state.health, where, one.name, index);
    if (reported?.passes === passes && now - reported.heardAt <= node.cluster.timing.nodeTimeoutMs)
      return { at: reported.at, isKnown: true };
    const check = one.checks?.[index];
    if (check === undefined) return { at: now, isKnown: false };
    if (passes) return { at: now - (check.rise - 1) * check.everyMs, isKnown: true };
    // A node may run a check early when another node reports that it fails. Each such node may therefore have shortened
    // the detection by one interval.
    const early = one.nodes.filter((other) => other !== where && failingCheck(node, one, other) >= 0).length;
    return { at: now - Math.max(0, check.fall - 1 - early) * check.everyMs, isKnown: early === 0 };
  }
}

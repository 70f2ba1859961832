/** Tracks, from the injected faults, which voters certainly answer a coordinator, which may, and which cannot. */

import { cableFaultDurationMs, isProviderFault, type Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { hasVotingArbiter } from '../../base/configured/arbiter-location.js';
import type { Ms } from '../../base/time.js';
import type { ClusterFacts } from './invariant.js';

/** The name of the arbiter among the voters, as in the scenario language. */
export const ARBITER = 'arbiter';

/** The time, beyond twice `nodeTimeout`, in which a repaired link comes up and its neighbors are resolved. */
const RECONNECT_MS: Ms = 1500;
/** The faults whose whole effect is that a process does not run, or that a clock drifts. */
const PROCESS_FAULTS: readonly Fault['fault'][] = ['power-off', 'kill', 'stop', 'freeze', 'arbiter-off', 'drift'];
/** The faults that touch neither heartbeats nor votes. */
const SERVICE_FAULTS =
  /^(?:program-|fence-|claim|service-off|add-address|client-off|block-service|block-port|unbind-service|bgp-off)/;

interface Condition {
  /** Whether the voter is dead, hung or without any link. */
  isDown: boolean;
  /** The last time at which the voter was not down. */
  upAt: Ms;
  /** The last time at which its daemon ran without being frozen. */
  awakeAt: Ms;
  /** The latest period in which the voter may have failed to answer. */
  troubledFrom: Ms;
  troubledUntil: Ms;
  /** The time until which the voter may fail to hear healthy voters. */
  deafUntil: Ms;
}

export class VoterConditions {
  /** The configured nodes, followed by the arbiter if there is one. */
  readonly voters: readonly string[];
  readonly nodes: readonly string[];
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #conditions = new Map<string, Condition>();
  /** The end of the last flapping link or burst of loss. */
  #burstUntil: Ms = -Infinity;
  #disturbances = 0;
  #changedAt: Ms;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    this.nodes = facts.cluster.nodes.map(({ name }) => name);
    this.voters = hasVotingArbiter(facts.cluster) ? [...this.nodes, ARBITER] : this.nodes;
    this.#changedAt = facts.now();
    const never = { upAt: -Infinity, troubledFrom: -Infinity, troubledUntil: -Infinity, deafUntil: -Infinity };
    for (const name of this.voters) this.#conditions.set(name, { isDown: false, awakeAt: facts.now(), ...never });
  }

  /** The time since which every voter has been either healthy or down, without a change. */
  get stableSince(): Ms {
    return this.#changedAt;
  }

  /** The voters that are not down. */
  get up(): string[] {
    return this.voters.filter((name) => !this.#of(name).isDown);
  }

  /** Returns whether a coordinator may still count the voter as answering. */
  mayAnswer(name: string): boolean {
    return this.#facts.now() - this.#of(name).upAt <= this.#timeoutMs;
  }

  /** Returns whether the voter may have failed to answer for the last `forMs`. */
  mayBeSilent(name: string, forMs: Ms): boolean {
    const { troubledFrom, troubledUntil } = this.#of(name);
    return this.#facts.now() <= troubledUntil && this.#facts.now() - troubledFrom >= forMs;
  }

  /** Returns whether the voter may have failed to hear healthy voters for the last `forMs`. */
  mayBeDeaf(name: string, forMs: Ms): boolean {
    return this.#facts.now() <= this.#of(name).deafUntil && this.mayBeSilent(name, forMs);
  }

  faulted(fault: Fault): void {
    const forMs = cableFaultDurationMs(fault);
    if (forMs > 0) this.#burstUntil = Math.max(this.#burstUntil, this.#facts.now() + forMs);
  }

  update(): void {
    const now = this.#facts.now();
    const faults = this.#lab.activeFaults.filter((it) => !PROCESS_FAULTS.includes(it.fault) && !isProviderFault(it));
    const isDivided = now <= this.#burstUntil || this.#hasMismatch();
    if (faults.length > 0 || isDivided || this.#lab.disturbances !== this.#disturbances) this.#changedAt = now;
    this.#disturbances = this.#lab.disturbances;
    const until = now + 2 * this.#timeoutMs + RECONNECT_MS;
    for (const [name, condition] of this.#conditions) {
      const effects = faults.map((fault) => effectOn(name, fault));
      const isDeaf = isDivided || effects.includes('deaf') || this.#isFencedOff(name);
      const isDown = this.#isDown(name, condition);
      if (isDeaf || isDown !== condition.isDown) this.#changedAt = now;
      condition.isDown = isDown;
      if (!isDown) condition.upAt = now;
      if (isDeaf) condition.deafUntil = until;
      // The wait for a daemon's first start is no fault, because the cluster cannot form without it.
      if (condition.upAt === -Infinity || (!isDown && !isDeaf && !effects.includes('silent'))) continue;
      if (now > condition.troubledUntil) condition.troubledFrom = now;
      condition.troubledUntil = until;
    }
  }

  get #timeoutMs(): Ms {
    return this.#facts.cluster.timing.nodeTimeoutMs;
  }

  #of(name: string): Condition {
    return this.#conditions.get(name)!;
  }

  #isDown(name: string, condition: Condition): boolean {
    const { daemons, serial } = this.#lab.network;
    if (name === ARBITER) return this.#lab.activeFaults.some(({ fault }) => fault === 'arbiter-off');
    const daemon = daemons.get(name);
    if (daemon?.runs !== true) return true;
    if (daemon.awake) condition.awakeAt = this.#facts.now();
    const hasLink = serial !== null || [...daemon.host.nics.values()].some(({ carrier }) => carrier);
    return !hasLink || this.#facts.now() - condition.awakeAt > this.#timeoutMs / 2;
  }

  #isFencedOff(name: string): boolean {
    const { fences, hosts } = this.#lab.network;
    return fences.size > 0 && [...(hosts.get(name)?.nics.values() ?? [])].some(({ cable }) => cable?.closed);
  }

  /** Returns whether running daemons may reject each other, because their files or keys differ. */
  #hasMismatch(): boolean {
    const running = [...this.#lab.network.daemons.values()].filter(({ runs }) => runs);
    return new Set(running.map(({ cluster, keys }) => `${cluster.digest} ${keys.keys.join()}`)).size > 1;
  }
}

/** Returns the worst that the fault can do to the voter. A fault that is not known here may cut any link. */
function effectOn(voter: string, fault: Fault): 'none' | 'silent' | 'deaf' {
  if (SERVICE_FAULTS.test(fault.fault)) return 'none';
  if (fault.fault.startsWith('arbiter-')) return voter === ARBITER ? 'silent' : 'none';
  if (fault.fault.startsWith('disk-') && 'node' in fault) return fault.node === voter ? 'silent' : 'none';
  if ('at' in fault && fault.at !== undefined) return fault.at.node === voter ? 'deaf' : 'none';
  return 'deaf';
}

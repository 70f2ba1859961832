/**
 * Collects the evidence that a package's clients were not served. It comes from the clients, the injected faults and the
 * processes of the programs, and never from a daemon's own status.
 */

import { isDeepStrictEqual } from 'node:util';
import {
  PORT_ATTEMPT_EVERY_MS,
  type ClientProbeReport,
  type FaultInterval,
  type OwnershipInterval,
  type PortAttemptReport,
  type ProgramInterval,
  type ScenarioTestEnvironment,
} from '../../../drivers/lab.js';
import { packageAddresses } from '../../../drivers/scenario/floating.js';
import { allParsedClusters } from '../../../drivers/scenario/parsed-cluster.js';
import type { Fault, Scenario } from '../../../drivers/scenario/scenario.js';
import { withoutZone } from '../../base/ip.js';
import { findPackage } from '../../base/lookup.js';
import type { Ms } from '../../base/time.js';
import { clip, uncovered, unite, type Period } from './periods.js';
import { blockedPeriods, deadServicePeriods, expectedProgramCount, missingProgramPeriods } from './service-failures.js';

/** The reasons for which the node that has an address does not serve it. */
export type NodeFailureCause = 'service' | 'blocked' | 'program';

export type Interruption = Period & { address: string } & (
    | { cause: 'address' }
    | { cause: 'port'; client: string; port: number }
    | { cause: NodeFailureCause; node: string }
  );

export type DowntimeCause = Interruption['cause'];

/** On the kernel, the owner of an address and the programs are sampled every 20 ms, so two observations can be this far apart. */
export const RESOLUTION_MS = { simulator: 0, kernel: 45 };

/** An address without a probing client counts as down if no node has answered for longer than a gap between pings may be. */
const GAP_MIN_MS: Ms = 5;

function groupByAddress<T extends { address: string }>(items: readonly T[]): Map<string, T[]> {
  return Map.groupBy(items, ({ address }) => address);
}

/** What a lab has observed up to now. An interruption that is still in progress ends at Infinity. */
export class ServiceObservations {
  readonly #lab: ScenarioTestEnvironment;
  readonly #scenario: Scenario;
  readonly #now: Ms;
  readonly #addresses: ReturnType<typeof packageAddresses>;
  readonly #probes: Map<string, ClientProbeReport[]>;
  readonly #attempts: Map<string, PortAttemptReport[]>;
  readonly #ownerships: Map<string, OwnershipInterval[]>;
  readonly #faults: FaultInterval[];
  readonly #programs: ProgramInterval[];

  /** `harmless` lists injected faults that stand for a failing check of a service that works. */
  constructor(lab: ScenarioTestEnvironment, scenario: Scenario, harmless: readonly Fault[] = []) {
    this.#lab = lab;
    this.#scenario = scenario;
    // Read the time before the ping results, so that a gap that is still in progress ends no earlier than now.
    this.#now = lab.now();
    this.#addresses = packageAddresses(scenario);
    this.#probes = groupByAddress(lab.probes().filter(({ client }) => client in scenario.topology.clients));
    this.#attempts = groupByAddress(lab.portAttempts());
    this.#ownerships = groupByAddress(lab.ownershipIntervals());
    this.#faults = lab.faultIntervals().filter(({ fault }) => !harmless.some((it) => isDeepStrictEqual(it, fault)));
    this.#programs = lab.programIntervals();
  }

  /** The packages that have an address. No client uses the others. */
  get packages(): string[] {
    return [...new Set(this.#addresses.map((it) => it.package))];
  }

  interruptionsOf(name: string): Interruption[] {
    return this.#addressesOf(name).flatMap((address) => {
      const exact = [...this.#addressInterruptions(address), ...this.#nodeInterruptions(name, address)];
      const attempts = this.#attempts.get(address) ?? [];
      return [...exact, ...attempts.flatMap((report) => this.#portInterruptions(report, exact))];
    });
  }

  /** Returns the ports of the package on which a client's latest attempt has failed. */
  failingPortsOf(name: string): PortAttemptReport[] {
    return this.#addressesOf(name)
      .flatMap((address) => this.#attempts.get(address) ?? [])
      .filter(({ failedAt, lastAnsweredAt }) => (failedAt.at(-1) ?? -Infinity) > lastAnsweredAt);
  }

  #addressesOf(name: string): string[] {
    return this.#addresses.flatMap((it) => (it.package === name ? it.address : []));
  }

  #addressInterruptions(address: string): Interruption[] {
    const probes = this.#probes.get(withoutZone(address));
    const gaps = probes ? probes.flatMap((probe) => this.#pingGaps(probe)) : this.#periodsWithoutOwner(address);
    return gaps.map((gap) => ({ ...gap, address, cause: 'address' }));
  }

  #pingGaps({ answered, gaps }: ClientProbeReport): Period[] {
    if (answered === 0) return [{ fromMs: 0, toMs: Infinity }];
    return gaps.map(({ fromMs, toMs }) => ({ fromMs, toMs: toMs >= this.#now ? Infinity : toMs }));
  }

  #periodsWithoutOwner(address: string): Period[] {
    const gaps = uncovered({ fromMs: 0, toMs: Infinity }, this.#holdsOf(address));
    return gaps.filter(({ fromMs, toMs }) => toMs - fromMs > GAP_MIN_MS);
  }

  #holdsOf(address: string): OwnershipInterval[] {
    const ownerships = this.#ownerships.get(address) ?? [];
    const owner = this.#lab.currentOwner(address);
    const current = this.#lab.name === 'kernel' ? ownerships.findLast(({ node }) => node === owner) : undefined;
    return ownerships.map((hold) => (hold === current || hold.toMs >= this.#now ? { ...hold, toMs: Infinity } : hold));
  }

  /** If several nodes have the address, it is served as long as one of them works. */
  #nodeInterruptions(name: string, address: string): Interruption[] {
    const holds = this.#holdsOf(address).map((hold) => {
      const failures = clip(this.#failuresOn(hold.node, name, address), hold);
      return { failures, working: uncovered(hold, failures) };
    });
    const working = holds.flatMap((hold) => hold.working);
    return holds
      .flatMap(({ failures }) => failures)
      .flatMap((failure) => uncovered(failure, working).map((period) => ({ ...failure, ...period })));
  }

  #failuresOn(node: string, name: string, address: string): Interruption[] {
    const [pkg] = allParsedClusters(this.#scenario).flatMap((cluster) => findPackage(cluster, name) ?? []);
    if (pkg === undefined) return [];
    const programCount = expectedProgramCount(this.#lab.name, this.#scenario, name);
    const causedBy = (cause: NodeFailureCause, periods: readonly Period[]): Interruption[] =>
      unite(periods).map((period) => ({ ...period, address, cause, node }));
    return [
      ...causedBy('service', deadServicePeriods(this.#faults, pkg, node)),
      ...causedBy('blocked', blockedPeriods(this.#faults, pkg, node, address)),
      ...causedBy('program', missingProgramPeriods(this.#programs, name, node, programCount)),
    ];
  }

  /**
   * A failed attempt counts until the next attempt. If it falls into an interruption whose end is known exactly, it counts only until
   * that end, so that the clients' rate does not round a short outage up to half a second.
   */
  #portInterruptions(report: PortAttemptReport, exact: readonly Period[]): Interruption[] {
    const { client, address, port, failedAt, lastAnsweredAt } = report;
    const slackMs = RESOLUTION_MS[this.#lab.name];
    const known = unite(exact, slackMs);
    const attempts = failedAt.map((at) => ({ fromMs: at, toMs: at }));
    return unite(attempts, 1.5 * PORT_ATTEMPT_EVERY_MS).map(({ fromMs, toMs: lastAt }) => {
      const explaining = known.find((it) => it.fromMs - slackMs <= lastAt && lastAt <= it.toMs + slackMs);
      const isInProgress = lastAt === failedAt.at(-1) && lastAt > lastAnsweredAt;
      const nextAt = isInProgress ? Infinity : lastAt + PORT_ATTEMPT_EVERY_MS;
      const toMs = Math.max(lastAt, Math.min(nextAt, explaining?.toMs ?? Infinity));
      return { fromMs, toMs, address, cause: 'port', client, port };
    });
  }
}

/** Decides whether a soak run has passed. The judge sees only what the client and the host observed, never baton's own reports. */

export const SERVICES = ['haproxy', 'redis', 'postgresql'] as const;
export type Service = (typeof SERVICES)[number];
export const SERVICE_PACKAGES: Record<Service, string> = { haproxy: 'web', redis: 'cache', postgresql: 'db' };

/**
 * The class of a fault.
 * - `routine`: maintenance that must neither move a package nor get a node fenced.
 * - `handover`: a planned shutdown, which moves packages without detection, back-off or fencing.
 * - `service` and `node`: failures that baton has to detect.
 */
export type FaultClass = 'routine' | 'handover' | 'service' | 'node';

/** All times are milliseconds of the host's monotonic clock. */
export interface InjectedFault {
  at: number;
  name: string;
  class: FaultClass;
  node: string;
  /** The only service that the fault may disturb. If it is absent, the fault concerns the whole node. */
  service?: Service;
}

/** The interval between two successful probes that have a failed probe, or a change of node, between them. */
export interface Outage {
  service: Service;
  from: number;
  to: number;
  nodeBefore: string;
  /** The node that answered after the outage. It is null if the service was still down at the end of the run. */
  nodeAfter: string | null;
}

/** From `at` on, these nodes had the shared file system mounted or a PostgreSQL process running. */
export interface WriterSample {
  at: number;
  nodes: string[];
}

export interface SoakHistory {
  faults: InjectedFault[];
  outages: Outage[];
  fences: { at: number; node: string }[];
  writers: WriterSample[];
  /** The rows whose commit PostgreSQL acknowledged, and the node that did so. */
  acknowledged: { id: number; node: string }[];
  /** The rows in the table at the end, or null if the table could not be read. */
  stored: number[] | null;
}

export interface OutageBudget {
  detectionMs: number;
  backOffMs: number;
  startMs: number;
}

export interface JudgedOutage extends Outage {
  /** The last fault before the outage. It is undefined if no fault had been injected yet. */
  fault: InjectedFault | undefined;
  bound: OutageBudget;
}

export interface SoakVerdict {
  outages: JudgedOutage[];
  violations: string[];
}

export const PROBE_EVERY_MS = 200;
export const PROBE_TIMEOUT_MS = 1000;

/** HAProxy has a health check, which fails three times 2 s apart. The monitor of a managed unit runs every 10 s. */
export const SERVICE_DETECTION_MS: Record<Service, number> = { haproxy: 7000, redis: 10_000, postgresql: 10_000 };
/**
 * The time to detect a node failure: the default `nodeTimeout` of 1 s, an election through the arbiter, and the fence
 * agent.
 */
const NODE_DETECTION_MS = 4000;
/** The time to stop the service and start it again, including mounting and crash recovery, plus one probe timeout. */
const START_MS: Record<Service, number> = { haproxy: 3000, redis: 4000, postgresql: 10_000 };

/** The back-off as docs/configuring/failover.md describes it. */
const BACK_OFF = { firstMs: 1000, longestMs: 60_000, resetAfterMs: 60_000 };

export const outageLimitMs = ({ detectionMs, backOffMs, startMs }: OutageBudget): number =>
  detectionMs + backOffMs + startMs;
export const seconds = (ms: number): string => (ms / 1000).toFixed(1);

/** Returns the class of the fault as far as this service is concerned. */
function classFor(service: Service, fault: InjectedFault | undefined): FaultClass {
  return fault === undefined || (fault.service ?? service) !== service ? 'routine' : fault.class;
}

/** Tracks the longest back-off that the earlier failovers of a service can justify. */
class BackOff {
  #lengthMs = 0;
  #since = -Infinity;

  /** Returns how much of the back-off is left when the outage begins, and counts the outage as a failover. */
  charge({ from, to }: Outage): number {
    const elapsedMs = from - this.#since;
    const leftMs = Math.max(0, this.#lengthMs - elapsedMs);
    const isRepeated = elapsedMs < this.#lengthMs + BACK_OFF.resetAfterMs;
    this.#lengthMs = isRepeated ? Math.min(2 * this.#lengthMs, BACK_OFF.longestMs) : BACK_OFF.firstMs;
    this.#since = to;
    return leftMs;
  }
}

function judgeService(service: Service, { faults, outages }: SoakHistory): JudgedOutage[] {
  const backOff = new BackOff();
  return outages
    .filter((outage) => outage.service === service)
    .map((outage) => {
      // A fault is injected only while every service answers, so the outage ends before the next fault.
      const fault = faults.findLast(({ at }) => at < outage.to);
      const faultClass = classFor(service, fault);
      const bound = { detectionMs: 0, backOffMs: 0, startMs: START_MS[service] };
      if (faultClass === 'service') bound.detectionMs = SERVICE_DETECTION_MS[service];
      if (faultClass === 'node') bound.detectionMs = NODE_DETECTION_MS;
      // HAProxy's package has only an address, and therefore leaves a failed node without a back-off.
      const isDamped = faultClass === 'service' || (faultClass === 'node' && service !== 'haproxy');
      if (isDamped) bound.backOffMs = backOff.charge(outage);
      return { ...outage, fault, bound };
    });
}

const describe = (fault: InjectedFault | undefined): string =>
  fault === undefined ? 'before the first fault' : `after ${fault.name} on ${fault.node} at ${seconds(fault.at)} s`;

function outageViolations({ service, from, to, nodeBefore, nodeAfter, fault, bound }: JudgedOutage): string[] {
  if (nodeAfter === null) return [`${service} did not come back ${describe(fault)}`];
  const violations: string[] = [];
  if (to - from > outageLimitMs(bound)) {
    violations.push(
      `${service} was down for ${seconds(to - from)} s ${describe(fault)}; the limit is ${seconds(outageLimitMs(bound))} s`,
    );
  }
  if (nodeAfter !== nodeBefore && classFor(service, fault) === 'routine') {
    violations.push(`${service} moved to ${nodeAfter} ${describe(fault)}, although it had not failed`);
  }
  return violations;
}

function fenceViolations({ fences, faults }: SoakHistory): string[] {
  return fences.flatMap(({ at, node }) => {
    const fault = faults.findLast((candidate) => candidate.at <= at);
    const isJustified = fault?.class === 'node' && fault.node === node;
    return isJustified ? [] : [`${node} was fenced ${describe(fault)}, although it had not failed`];
  });
}

function writerViolations({ writers, acknowledged }: SoakHistory): string[] {
  const seen = new Set(writers.flatMap(({ nodes }) => nodes));
  const unseen = new Set(acknowledged.map(({ node }) => node).filter((node) => !seen.has(node)));
  return [
    ...writers
      .filter(({ nodes }) => nodes.length > 1)
      .map(({ at, nodes }) => `${nodes.join(' and ')} were both writers at ${seconds(at)} s`),
    ...[...unseen].map((node) => `the observer is broken: ${node} committed rows, but was never seen as a writer`),
  ];
}

function rowViolations({ acknowledged, stored }: SoakHistory): string[] {
  if (acknowledged.length === 0) return ['PostgreSQL never acknowledged a row'];
  if (stored === null) return ['the table could not be read at the end'];
  const found = new Set(stored);
  const lost = acknowledged.filter(({ id }) => !found.has(id));
  return lost.length === 0 ? [] : [`acknowledged rows are lost: ${lost.length}, beginning with row ${lost[0]!.id}`];
}

export function judgeSoakRun(history: SoakHistory): SoakVerdict {
  const outages = SERVICES.flatMap((service) => judgeService(service, history)).sort((a, b) => a.from - b.from);
  const violations = [
    ...writerViolations(history),
    ...rowViolations(history),
    ...outages.flatMap(outageViolations),
    ...fenceViolations(history),
  ];
  return { outages, violations };
}

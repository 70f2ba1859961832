/** Reads each package's record of availability from the status of one node, and maps it to the verdict that people see. */

import { memoizeByObject } from '../../base/computed-once.js';
import { formatPackageLabel, namesForLabel } from '../../core/placement/reporting/wording.js';
import {
  assessAvailability,
  findServiceFault,
  type AvailabilityFacts,
  type AvailabilityRecord,
  type PackageNotUpReason,
  type ServiceFault,
} from '../../core/reporting/availability.js';
import type { AlarmName } from '../../core/reporting/cause.js';
import type { Reason } from '../../core/reporting/reason.js';
import type { Doubt } from '../../core/reporting/status-details.js';
import type { Alarm, NodeStatus, PackageStatus } from '../../core/status.js';
import { describeReason } from '../wording/reasons.js';
import { describeServiceFault } from '../wording/service-fault.js';
import { describeProbableCutOff } from './cut-off.js';
import { isNodeOnline } from './heard.js';

/**
 * `critical` means that clients are affected or that split brain is possible. `warning` means a fault that does not
 * affect clients.
 */
export type Severity = 'critical' | 'warning';

/**
 * The state of a package as its clients see it. `degraded` means that it has a fault but is still served, `stopped`
 * that an operator stopped it, and `unknown` that this node cannot tell.
 */
export type Availability = 'up' | 'degraded' | 'down' | 'stopped' | 'unknown';

export interface ServiceState {
  name: string;
  state: Availability;
  /** The severity of the problem. It is null if the package is up, or if an operator ordered its state. */
  severity: Severity | null;
  /** The node on which the package runs, last ran or is to run. */
  node: string | null;
  doubt: Doubt | null;
  addresses: string[];
  programs: string[];
  /** The kind of reason why the package is not up. It is null if the package is up. */
  cause: PackageNotUpReason | null;
  /**
   * The reason as a clause without a capital or a period, such as "its health check tcp 80 fails on beta". It is empty
   * if the package is up.
   */
  reason: string;
  /** The reasons that `reason` states, if they come from the alarm `package-down` or concern a silent node. */
  blockers?: Reason[];
  /** What the state rests on, as one or more clauses without a capital or a period. It is never empty. */
  evidence: string;
}

type Finding = Pick<ServiceState, 'state' | 'severity' | 'cause' | 'reason' | 'blockers'>;

/** Above this number, a sentence counts packages instead of naming each one. */
const NAMED_MAX = 3;

/** Returns the state of every package, in the order of the configuration file. */
export function serviceStates(status: NodeStatus): ServiceState[] {
  return status.packages.map((pkg) => serviceState(status, pkg));
}

const alarmsByPackage = memoizeByObject(
  (alarms: readonly Alarm[]) => new Map(alarms.map((it) => [`${it.what} ${it.about.package}`, it])),
);

export function serviceState(status: NodeStatus, pkg: PackageStatus): ServiceState {
  const alarm: AlarmLookup = (what) => alarmsByPackage(status.alarms).get(`${what} ${pkg.name}`);
  const record = assessAvailability(factsOf(status, pkg, alarm));
  const finding: Finding =
    record.state === 'up'
      ? findImpairment(status, pkg, alarm)
      : { ...verdictOf(record), cause: record.cause, ...explain(status, pkg, record, alarm) };
  return {
    name: pkg.name,
    node: record.node,
    doubt: record.doubt,
    addresses: clientAddresses(pkg),
    programs: namesForLabel(pkg.programs ?? []),
    ...finding,
    evidence: finding.state === 'up' ? evidenceOfService(pkg) : finding.reason,
  };
}

const PARTLY_SERVED: readonly Doubt[] = ['clients-answered', 'other-network', 'some-clients'];

function verdictOf({ state, cause, isPlanned, doubt }: AvailabilityRecord): Pick<ServiceState, 'state' | 'severity'> {
  if (state !== 'down') return { state, severity: state === 'unknown' && cause !== 'maintenance' ? 'warning' : null };
  const severity = isPlanned ? null : 'critical';
  if (doubt === null) return { state, severity };
  return { state: PARTLY_SERVED.includes(doubt) ? 'degraded' : 'unknown', severity };
}

function evidenceOfService({ node, checks, provider, reachability }: PackageStatus): string {
  const clauses = [`it is running on ${node}`];
  if (checks?.[node ?? '']?.passes === true) clauses.push('its health checks pass there');
  if (provider?.state === 'confirmed') clauses.push('the provider has confirmed its address');
  if (reachability?.state === 'reachable') clauses.push(reachability.text);
  else clauses.push(`its reachability is not verified${reachability ? `: ${reachability.text}` : ''}`);
  return clauses.join('; ');
}

/** Returns the package's virtual IPs, followed by the provider addresses that are on no interface. */
export function clientAddresses({ addresses, provider }: PackageStatus): string[] {
  return provider ? [...new Set([...addresses, ...provider.addresses.map(({ address }) => address)])] : addresses;
}

/** Returns whether the package is down, or may be down because of a fault. */
export function isPackagePossiblyDown({ state, severity }: ServiceState): boolean {
  return state === 'down' || (state === 'unknown' && severity === 'critical');
}

/** What must be seen to work before an outage counts as over, because the reachability stage had found it failing. */
export type OutageProof = 'address' | 'clients' | 'check';

export function proofToEndOutage({ reachability }: PackageStatus): OutageProof | undefined {
  if (reachability?.state !== 'unreachable' && reachability?.state !== 'partial') return undefined;
  if (reachability.code === 'clients') return 'clients';
  return reachability.probes?.[0]?.kind === 'check' ? 'check' : 'address';
}

function hasProof({ reachability, ports = [] }: PackageStatus, proof: OutageProof): boolean {
  // A firewall that blocks the service usually lets pings pass.
  if (reachability?.code === 'address-only') return proof === 'address';
  if (reachability === undefined || reachability.code === 'no-probes') return true;
  if (reachability.state !== 'reachable' || (proof === 'check' && reachability.hasUnprovenCheck)) return false;
  if (proof !== 'clients' || ports.every(({ origin }) => origin === 'observed')) return true;
  // A package is reachable in spite of a failing port only if its clients are answered on another.
  const isJudged = ports.some(({ isDecisive, state }) => isDecisive && (state === 'serving' || state === 'failing'));
  return reachability.code === 'probed' || isJudged;
}

/**
 * Returns whether an outage of the package has ended, because it is served again or an operator has stopped it. An
 * unknown state does not end it, and neither does a restart of batond, which forgets the results of the health checks
 * and of the probes, and which ports have answered clients.
 */
export function isOutageOver(status: NodeStatus, pkg: PackageStatus, proof?: OutageProof): boolean {
  const { state, severity, cause } = serviceState(status, pkg);
  const { checks, priorities, node } = pkg;
  if (state === 'unknown') return cause === 'address';
  if (state !== 'stopped' && proof !== undefined && !hasProof(pkg, proof)) return false;
  const isUnverified = checks?.[node ?? '']?.passes === null || priorities?.[node ?? '']?.isServiceUnverified === true;
  return state === 'stopped' || (state !== 'down' && severity !== 'critical' && !isUnverified);
}

/** Returns the package's alarm with that code, if it is raised. */
type AlarmLookup = (what: AlarmName) => Alarm | undefined;

function factsOf(status: NodeStatus, pkg: PackageStatus, alarm: AlarmLookup): AvailabilityFacts {
  const { state, node, enabled } = pkg;
  const peer = status.peers.find((it) => it.node === node);
  const isRemoved = hasNodeAlarm(status, 'node-removed');
  const isFenced =
    state !== 'running' && status.membership?.fences?.some((it) => it.node === node && it.state === 'shut');
  return {
    state,
    node,
    enabled,
    forMs: status.now - pkg.since,
    nodeHealth: !isRemoved && isNodeOnline(status, node ?? '') ? 'online' : peer?.health === 'lost' ? 'lost' : 'absent',
    decision: pkg.reasons?.[0]?.cause,
    isStopped: pkg.isStopped === true,
    isInMaintenance: status.maintenance === true,
    isServedByOther: pkg.isServedByOther ?? alarm('address-in-use') !== undefined,
    isOverdue: alarm('package-down') !== undefined,
    mayServe: isFenced ? null : (pkg.mayServe ?? null),
    isolation: isRemoved ? 'not-member' : findIsolation(status),
    fault: state === 'running' ? faultOf(status, pkg, alarm) : null,
  };
}

function faultOf(status: NodeStatus, pkg: PackageStatus, alarm: AlarmLookup): ServiceFault | null {
  const { node, netsDown = [], checks, priorities, reachability, ports, programs } = pkg;
  const hasAddresses = pkg.addresses.length > 0;
  const isGateBlocked = hasAddresses && status.gate === 'closed' && hasNodeAlarm(status, 'gate-refused');
  const local = {
    isGateBlocked,
    cannotAnswer: hasAddresses && alarm('unsuitable') !== undefined,
    isContested: alarm('address-conflict') !== undefined,
    isProbablyCutOff: describeProbableCutOff(status) !== undefined,
    lacksDefaultRoute: lacksDefaultRoute(status, pkg),
    programs,
  };
  return findServiceFault({
    node: node!,
    netsDown,
    addressesUp: pkg.addressesUp,
    addressesRefused: pkg.addressesRefused,
    checks,
    priorities,
    reachability,
    ports,
    provider: pkg.provider?.state,
    hasAlarm: (what) => alarm(what) !== undefined,
    local: node === status.node ? local : null,
  });
}

const UNCHECKED_SERVICE: Partial<Record<Doubt, string>> = {
  'needs-no-lease': 'with "quorum: none"',
  unfenced: 'with "fence: none"',
  unleased: 'its gate stays open, so',
};

/** Words the record of a package that is not up. */
function explain(
  status: NodeStatus,
  pkg: PackageStatus,
  record: AvailabilityRecord,
  alarm: AlarmLookup,
): Pick<ServiceState, 'reason' | 'blockers'> {
  const { node, cause, doubt } = record;
  const isPlacement = (cause === 'node' || cause === 'other') && doubt !== 'heard-by-coordinator';
  let blockers = alarm('package-down')?.details['reasons'] as Reason[] | undefined;
  const why = doubt && UNCHECKED_SERVICE[doubt];
  if (why) {
    const text = `${cause === 'node' ? node : 'its former node'} is offline, but ${why} it may still be serving the package`;
    const others = (blockers ?? []).filter((it) => it.code !== 'node-health' || it.node !== node);
    blockers = [{ code: 'quoted', text, ...(node && { node }) }, ...others];
  }
  return isPlacement && blockers
    ? { reason: blockers.map(describeReason).join('; '), blockers }
    : { reason: reasonOf(status, pkg, record) };
}

function reasonOf(
  status: NodeStatus,
  { state, enabled }: PackageStatus,
  { node, cause, doubt, fault }: AvailabilityRecord,
): string {
  const { node: self, membership } = status;
  if (doubt === 'probably-cut-off') return describeProbableCutOff(status)!.why;
  if (fault !== null) return describeServiceFault(fault);
  if (cause === 'operator') return enabled ? 'an operator stopped it' : 'it is disabled';
  if (doubt === 'restarting') return `batond on ${node} is restarting, which normally does not interrupt the service`;
  if (cause === 'maintenance') return `the cluster is in maintenance mode, and batond on ${node} does not answer`;
  if (doubt === 'other-software') return 'other software is serving its virtual IP, so baton has not started it';
  if (doubt === 'heard-by-coordinator') {
    return `${self} cannot reach ${node}, but the coordinator ${membership?.coordinator} has not started a failover`;
  }
  if (cause === 'quorum') {
    if (doubt === null) return `the cluster ${lostQuorumPhrase(status)}`;
    if (hasNodeAlarm(status, 'node-removed')) return `${self} has been removed from the cluster`;
    const lack = doubt === 'not-member' ? 'has not joined the cluster yet,' : lostQuorumPhrase(status);
    return `${self} ${lack} and cannot reach ${unreachedNodes(status).join(', ')}`;
  }
  if (state === 'unclean') return `it could not be stopped completely on ${node}`;
  if (state === 'failed') return `one of its programs failed on ${node}`;
  if (cause === 'node') return `its node ${node} is not online`;
  if (node === null) return 'it has not been started on any node';
  return `it is ${state === 'starting' ? state : state === 'halting' ? 'stopping' : 'not running'} on ${node}`;
}

/** A peer whose heartbeats arrive acts without this node if it receives none in return. */
function isUnheardBy({ paths }: NodeStatus, name: string): boolean {
  const toPeer = paths.filter(({ peer }) => peer === name);
  return toPeer.length > 0 && toPeer.every(({ state }) => state === 'down');
}

function unreachedNodes(status: NodeStatus): string[] {
  const { node: self, peers, membership } = status;
  const silent = peers.filter(
    ({ node, health }) =>
      health === 'lost' || health === 'unheard' || (health === 'alive' && isUnheardBy(status, node)),
  );
  // A voter that this node's configuration no longer lists may still be running under the former one.
  const listed = [self, '@arbiter', ...peers.map(({ node }) => node)];
  return [...silent.map(({ node }) => node), ...(membership?.voters ?? []).filter((name) => !listed.includes(name))];
}

/** Completes a sentence about a node that has no coordinator. A pair with `quorum: none` has no quorum that it could lose. */
export function lostQuorumPhrase({ membership }: NodeStatus): string {
  return membership?.needsNoQuorum ? 'cannot serve' : 'has no quorum';
}

/** The nodes that a node without a quorum cannot reach may have a quorum of their own. */
function findIsolation(status: NodeStatus): AvailabilityFacts['isolation'] {
  const { quorum, coordinator, committed, voters = [], waitingFor = '', isLeftOut } = status.membership ?? {};
  if (quorum !== false) {
    return coordinator && committed === null && isUnheardBy(status, coordinator) ? 'not-member' : null;
  }
  const silent = unreachedNodes(status);
  const votes = voters.filter((name) => name === '@arbiter' || silent.includes(name)).length;
  // An operator may have forced the nodes for which this one waits to go on without it.
  const mayBeLeftOut = ['boot', 'voters', 'latest-state'].includes(waitingFor) || isLeftOut === true;
  // With at most two voters, the unreachable node may be serving alone, which the setting `quorum: none` allows.
  // Otherwise the unreachable nodes need a majority, or the support of nodes that this one does reach.
  if (silent.length === 0 || !(voters.length <= 2 || mayBeLeftOut || 2 * votes > voters.length)) return 'lost';
  return voters.length === 0 && !hasNodeAlarm(status, 'state-lost') ? 'not-member' : 'quorum-elsewhere';
}

/** Finds what is wrong with a package that is up. Whatever affects clients belongs in `findServiceFault`. */
function findImpairment(
  status: NodeStatus,
  pkg: PackageStatus,
  alarm: AlarmLookup,
): Finding & { severity: 'warning' | null } {
  const node = pkg.node!;
  const isHere = node === status.node;
  const { priorities, reachability } = pkg;
  // The status contains only this node's program states, so use them only if the package is on this node.
  const programs = isHere ? (pkg.programs ?? []) : [];
  if (reachability?.state === 'doubtful') {
    return { state: 'unknown', severity: 'warning', cause: 'unreachable', reason: reachability.text };
  }
  if (pkg.netsLossy !== undefined) {
    const reason = `${node} loses frames on network ${pkg.netsLossy.join(', ')}`;
    return { state: 'degraded', severity: 'warning', cause: 'network', reason };
  }
  const degraded = programs.find(({ state }) => state === 'degraded');
  if (degraded) {
    const reason = `its program ${degraded.name} is degraded`;
    return { state: 'degraded', severity: 'warning', cause: 'program', reason };
  }
  if (pkg.provider?.state === 'unverified') {
    const reason = "the provider's API fails, so baton cannot verify that the address still leads there";
    return { state: 'degraded', severity: 'warning', cause: 'provider', reason };
  }
  if (isHere && alarm('announce-unconfirmed')) {
    const reason = 'the other nodes have not confirmed that its virtual IP can be reached';
    return { state: 'degraded', severity: 'warning', cause: 'address', reason };
  }
  for (const where of [node, ...Object.keys(priorities ?? {})]) {
    const check = failingWeightedCheck(pkg, where);
    if (check === undefined) continue;
    const reason = `its weighted health check (${check}) fails on ${where}`;
    return { state: 'degraded', severity: 'warning', cause: 'check', reason };
  }
  return { state: 'up', severity: null, cause: null, reason: '' };
}

/** Describes the first weighted check that fails on that node and is more than a preference. */
export function failingWeightedCheck({ priorities }: PackageStatus, node: string): string | undefined {
  return priorities?.[node]?.failing.find(({ isPreference }) => !isPreference)?.check;
}

export function hasNodeAlarm({ alarms }: NodeStatus, code: AlarmName): boolean {
  return alarms.some(({ what }) => what === code);
}

/** Only the main table's default route of an address family that the package uses matters. */
function lacksDefaultRoute({ alarms }: NodeStatus, { addresses }: PackageStatus): boolean {
  const families = addresses.map((address) => (address.includes(':') ? 6 : 4));
  return alarms.some(
    ({ what, details }) =>
      what === 'no-way-out' && details['table'] === undefined && families.some((it) => it === details['family']),
  );
}

/** Returns the name with the virtual IPs and programs: "web (10.0.0.100, haproxy.service)". */
export function serviceLabel({
  name,
  addresses,
  programs,
}: Pick<ServiceState, 'name' | 'addresses' | 'programs'>): string {
  return formatPackageLabel(name, addresses, programs);
}

/** Returns one full sentence: "web (10.0.0.100, haproxy.service) is being served by beta." */
export function serviceSentence(service: ServiceState): string {
  const { state, node, reason } = service;
  const label = serviceLabel(service);
  switch (state) {
    case 'up':
      return `${label} is being served by ${node}.`;
    case 'degraded':
      return `${label} is being served by ${node}, but ${reason}.`;
    case 'down':
      return `${label} is DOWN: ${reason}.`;
    case 'stopped':
      return `${label} is not running, because ${reason}.`;
    case 'unknown':
      return `The state of ${label} is unknown: ${reason}.`;
  }
}

/** Returns a few sentences about any number of packages, the worst first. Returns '' if there are none. */
export function servicesSummary(services: readonly ServiceState[]): string {
  const states: Availability[] = ['down', 'unknown', 'degraded', 'up', 'stopped'];
  const sentences = states.flatMap((state): string[] => {
    const group = services.filter((one) => one.state === state);
    if (group.length <= NAMED_MAX) return group.map(serviceSentence);
    const nodes = [...new Set(group.map(({ node }) => node))].join(', ');
    if (state === 'up') return [`${group.length} packages are being served by ${nodes}.`];
    const named = group.slice(0, NAMED_MAX - 1).map(serviceSentence);
    return [
      ...named,
      `${group.length - named.length} more packages are ${state === 'unknown' ? 'in an unknown state' : state}.`,
    ];
  });
  return sentences.join(' ');
}

/** Returns the networks whose active interface on this node is down, which means that no standby interface has taken over. */
export function networksDown({ nets, nics }: NodeStatus): string[] {
  const isDown = (nic: string | undefined): boolean =>
    nics.some(({ name, health }) => name === nic && health === 'down');
  return nets.filter(({ carrier }) => isDown(carrier)).map(({ name }) => name);
}

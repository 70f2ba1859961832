/** Decides the state of each package as its clients see it, from the status of one node. */
import { causeTraits } from '../../core/placement-causes.js';
import type { AlarmName } from '../../core/cause.js';
import { isNodeOnline } from './heard.js';
import type { Alarm, NodeStatus, PackageStatus } from '../../core/status.js';
import type { Reason } from '../../core/reason.js';
import { describeReason } from '../wording/reasons.js';
import { findServiceFault } from '../../core/service-fault.js';
import { formatPackageLabel } from '../../core/placement/wording.js';
import { describeServiceFault } from '../wording/service-fault.js';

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

/** The kinds of reason why a package is not fully up. `changing` means that a start or stop is in progress. */
export type PackageNotUpReason =
  | 'quorum'
  | 'node'
  | 'network'
  | 'route'
  | 'address'
  | 'provider'
  | 'unreachable'
  | 'check'
  | 'program'
  | 'changing'
  | 'operator'
  | 'maintenance'
  | 'other';

export interface ServiceState {
  name: string;
  state: Availability;
  /** The severity of the problem. It is null if the package is up, or if an operator ordered its state. */
  severity: Severity | null;
  /** The node on which the package runs, last ran or is to run. */
  node: string | null;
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

const down = (cause: PackageNotUpReason, reason: string): Finding => ({
  state: 'down',
  severity: 'critical',
  cause,
  reason,
});

/** A node that is not a member knows nothing about the packages, and its lack of quorum does not affect them. */
const outsideCluster = (reason: string): Finding => ({
  state: 'unknown',
  severity: 'warning',
  cause: 'quorum',
  reason,
});

/** Above this number, a sentence counts packages instead of naming each one. */
const NAMED_MAX = 3;

/** Returns the state of every package, in the order of the configuration file. */
export function serviceStates(status: NodeStatus): ServiceState[] {
  const alarms = new Map<string | undefined, Alarm[]>();
  for (const alarm of status.alarms) {
    const name = alarm.about.package;
    alarms.set(name, [...(alarms.get(name) ?? []), alarm]);
  }
  return status.packages.map((pkg) => {
    const finding = assessPackage(status, pkg, (what) => alarms.get(pkg.name)?.find((alarm) => alarm.what === what));
    return {
      name: pkg.name,
      node: pkg.node,
      addresses: clientAddresses(pkg),
      programs: pkg.programs?.map(({ name }) => name) ?? [],
      ...finding,
      evidence: finding.state === 'up' ? evidenceOfService(pkg) : finding.reason,
    };
  });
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
  return severity === 'critical' && state !== 'degraded';
}

/** What must be seen to work before an outage counts as over, because the reachability stage had found it failing. */
export type OutageProof = 'address' | 'clients' | 'check';

export function proofToEndOutage({ reachability }: PackageStatus): OutageProof | undefined {
  if (reachability?.state !== 'unreachable' && reachability?.state !== 'partial') return undefined;
  if (reachability.code === 'clients') return 'clients';
  return reachability.probes?.[0]?.kind === 'check' ? 'check' : 'address';
}

function hasProof({ reachability, ports = [] }: PackageStatus, proof: OutageProof): boolean {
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
export function isOutageOver(
  { state, severity, cause }: ServiceState,
  pkg: PackageStatus,
  proof?: OutageProof,
): boolean {
  const { checks, priorities, node } = pkg;
  if (state === 'unknown') return cause === 'address';
  if (state !== 'stopped' && proof !== undefined && !hasProof(pkg, proof)) return false;
  const isUnverified = checks?.[node ?? '']?.passes === null || priorities?.[node ?? '']?.isServiceUnverified === true;
  return state === 'stopped' || (severity !== 'critical' && !isUnverified);
}

/** Returns the package's alarm with that code, if it is raised. */
type AlarmLookup = (what: AlarmName) => Alarm | undefined;

function assessPackage(status: NodeStatus, pkg: PackageStatus, alarm: AlarmLookup): Finding {
  const { state, node } = pkg;
  const isOnline = node !== null && isNodeOnline(status, node);
  if (hasNodeAlarm(status, 'node-removed')) return outsideCluster(`${status.node} has been removed from the cluster`);
  if (state === 'running' && isOnline) return assessRunningPackage(status, pkg, alarm);
  if (isStoppedByOperator(status, pkg, alarm)) {
    const reason = pkg.enabled ? 'an operator stopped it' : 'it is disabled';
    return { state: 'stopped', severity: null, cause: 'operator', reason };
  }
  if (node !== null && !isOnline && status.maintenance) {
    const reason = `the cluster is in maintenance mode, and batond on ${node} does not answer`;
    return { state: 'unknown', severity: null, cause: 'maintenance', reason };
  }
  if (status.peers.some((peer) => peer.node === node && peer.isRestarting)) {
    const reason = `batond on ${node} is restarting, which normally does not interrupt the service`;
    return { state: 'unknown', severity: null, cause: 'maintenance', reason };
  }
  if (pkg.isServedByOther || alarm('address-in-use')) {
    const reason = 'other software is serving its virtual IP, so baton has not started it';
    return { state: 'unknown', severity: 'warning', cause: 'address', reason };
  }
  if (status.membership?.quorum === false) return assessWithoutQuorum(status);
  const { coordinator = null, committed } = status.membership ?? {};
  if (coordinator !== null && committed === null && isUnheardBy(status, coordinator))
    return outsideCluster(`${status.node} has not joined the cluster yet, and cannot reach ${coordinator}`);
  if (state === 'unclean') return down('program', `it could not be stopped completely on ${node}`);
  if (state === 'failed') return down('program', `one of its programs failed on ${node}`);
  if (pkg.isOnUnheardNode) {
    const reason = `${status.node} cannot reach ${node}, but the coordinator ${coordinator} has not started a failover`;
    return { state: 'unknown', severity: 'critical', cause: 'node', reason };
  }
  const isNodeAway = node !== null && !isOnline;
  const blockers = alarm('package-down')?.details?.['reasons'] as Reason[] | undefined;
  const isFenced = status.membership?.fences.some((it) => it.node === node && it.state === 'shut');
  if (pkg.mayBeServedAlone && !isFenced) {
    const others = (blockers ?? []).filter((it) => it.code !== 'node-health' || it.node !== node);
    const text = `${node} is offline, but with "quorum: none" it may still be serving the package`;
    const reasons: Reason[] = [{ code: 'quoted', text, node: node! }, ...others];
    const reason = reasons.map(describeReason).join('; ');
    return { state: 'unknown', severity: 'critical', cause: 'node', reason, blockers: reasons };
  }
  if (blockers) return { ...down(isNodeAway ? 'node' : 'other', blockers.map(describeReason).join('; ')), blockers };
  if (isNodeAway) return down('node', `its node ${node} is not online`);
  if (state === 'starting') return down('changing', `it is starting on ${node}`);
  if (state === 'halting') return down('changing', `it is stopping on ${node}`);
  if (node !== null) return down('changing', `it is not running on ${node}`);
  return down('other', 'it has not been started on any node');
}

function isStoppedByOperator(status: NodeStatus, pkg: PackageStatus, alarm: AlarmLookup): boolean {
  const { state, node, enabled, isStopped, reasons } = pkg;
  if (state === 'failed' || state === 'unclean') return false;
  if (isStopped) return true;
  if (state === 'starting' || alarm('package-down')) return false;
  if (!enabled && node === null) return true;
  // A daemon of version 0.2.0 does not report `isStopped`.
  const isClusterStopped = [status.node, ...status.peers.map((peer) => peer.node)].every((name) =>
    status.halted.includes(name),
  );
  const { isCommand, isMove } = causeTraits(reasons?.[0]?.cause ?? '');
  if (isClusterStopped || (isCommand && !isMove)) return true;
  if (reasons?.[0]?.cause === 'check-failed') return false;
  return !enabled && state === 'halted' && isNodeOnline(status, node!) && status.membership?.quorum !== false;
}

/** A peer whose heartbeats arrive acts without this node if it receives none in return. */
function isUnheardBy({ paths }: NodeStatus, name: string): boolean {
  const toPeer = paths.filter(({ peer }) => peer === name);
  return toPeer.length > 0 && toPeer.every(({ state }) => state === 'down');
}

/**
 * Assesses a package while this node has no quorum. The nodes that it cannot reach may have a quorum of their own, and
 * may be serving the package.
 */
function assessWithoutQuorum(status: NodeStatus): Finding {
  const { node, peers, membership } = status;
  const silent = peers
    .filter(
      ({ node, health }) =>
        health === 'lost' || health === 'unheard' || (health === 'alive' && isUnheardBy(status, node)),
    )
    .map((peer) => peer.node);
  const voters = membership?.voters ?? [];
  // A voter that this node's configuration no longer lists may still be running under the former one.
  const listed = [node, '@arbiter', ...peers.map((peer) => peer.node)];
  silent.push(...voters.filter((name) => !listed.includes(name)));
  const votes = voters.filter((name) => name === '@arbiter' || silent.includes(name)).length;
  // An operator may have forced the nodes for which this one waits to go on without it.
  const isWaiting = ['boot', 'voters', 'latest-state'].includes(membership?.waitingFor ?? '');
  const mayBeLeftOut = isWaiting || membership?.isLeftOut === true;
  // With at most two voters, the unreachable node may be serving alone, which the setting `quorum: none` allows.
  // Otherwise the unreachable nodes need a majority, or the support of nodes that this one does reach.
  const mayServe = silent.length > 0 && (voters.length <= 2 || mayBeLeftOut || 2 * votes > voters.length);
  if (!mayServe) return down('quorum', 'the cluster has no quorum');
  if (membership?.voters?.length === 0 && !hasNodeAlarm(status, 'state-lost'))
    return outsideCluster(`${node} has not joined the cluster yet, and cannot reach ${silent.join(', ')}`);
  const reason = `${node} has no quorum and cannot reach ${silent.join(', ')}`;
  return { state: 'unknown', severity: 'critical', cause: 'quorum', reason };
}

function assessRunningPackage(status: NodeStatus, pkg: PackageStatus, alarm: AlarmLookup): Finding {
  const node = pkg.node!;
  const isHere = node === status.node;
  const { netsDown = [], checks, priorities, reachability } = pkg;
  // The status contains only this node's program states, so use them only if the package is on this node.
  const programs = isHere ? (pkg.programs ?? []) : [];
  const hasAddresses = pkg.addresses.length > 0;
  const isGateBlocked = hasAddresses && status.gate === 'closed' && hasNodeAlarm(status, 'gate-refused');
  const fault = findServiceFault({
    node,
    netsDown,
    checks,
    priorities,
    reachability,
    provider: pkg.provider?.state,
    hasAlarm: (what) => alarm(what) !== undefined,
    local: isHere ? { isGateBlocked, cannotAnswer: hasAddresses && alarm('unsuitable') !== undefined, programs } : null,
  });
  if (fault !== null) return down(fault.cause, describeServiceFault(fault));
  if (alarm('address-conflict')) {
    const reason = 'another host also uses its virtual IP, so some clients may reach that host instead';
    return { state: 'degraded', severity: 'critical', cause: 'address', reason };
  }
  if (isHere && lacksDefaultRoute(status, pkg)) {
    const reason = 'only clients in the same subnet can reach it, because the default route does not work';
    return { state: 'degraded', severity: 'critical', cause: 'route', reason };
  }
  if (reachability?.state === 'partial')
    return { state: 'degraded', severity: 'critical', cause: 'unreachable', reason: reachability.text };
  if (reachability?.state === 'doubtful')
    return { state: 'unknown', severity: 'warning', cause: 'unreachable', reason: reachability.text };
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

/** Only the default route of an address family that the package uses matters. */
function lacksDefaultRoute({ alarms }: NodeStatus, { addresses }: PackageStatus): boolean {
  const families = addresses.map((address) => (address.includes(':') ? 6 : 4));
  return alarms.some(({ what, details }) => what === 'no-way-out' && families.some((it) => it === details?.['family']));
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

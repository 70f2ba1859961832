/** Builds the stable JSON document of `baton status --json`, the client's `statusDocument` and `GET /status`. Fields may be added, but never renamed or removed. */

import type { Avoidance } from '../base/avoidance.js';
import type { DaemonStatus, DiskConfigStatus, WakeUpLatency } from '../core/reporting/daemon-status.js';
import type {
  ConfigRevisionStatus,
  ClusterKeysStatus,
  LockStatus,
  MembershipStatus,
  NicStatus,
  NodeStatus,
  PackageObstacle,
  PackageStatus,
  ReachabilityStatus,
  HeartbeatPathStatus,
  Alarm,
} from '../core/status.js';
import { describeAlarm, type AlarmDescription } from './alarm/describe.js';
import { serviceStates, type Availability, type ServiceState, type Severity } from './alarm/service-state.js';
import { adviceLines, diagnose, type Problem } from './diagnosis/diagnose.js';
import { keyRotationPhase, type KeyRotationPhase } from './key-rotation.js';
import { nodeStates } from './text/cluster-text.js';

export interface StatusDocument {
  cluster: string;
  node: string;
  /** The worst severity among the findings of `status --check`. */
  severity: Severity | 'ok';
  /** The problem with which `baton status` begins, or null if there is none. */
  diagnosis: DiagnosisJson | null;
  /** All problems, beginning with `diagnosis`. */
  problems: DiagnosisJson[];
  /** The name of the coordinator, or null if the cluster has none. */
  coordinator: string | null;
  term: number | null;
  quorum: boolean | null;
  /** The active alarms. For alarms and NICs, `since` is an ISO 8601 time according to this host's wall clock. */
  alarms: (Omit<Alarm, 'since'> & { since: string } & Pick<AlarmDescription, 'severity' | 'effect' | 'action'>)[];
  lease: { leftMs: number | null };
  gate: 'open' | 'closed' | 'off';
  lateness: WakeUpLatency;
  nodes: NodeJson[];
  packages: PackageJson[];
  /** The locks on packages and nodes. It is absent if there are none. */
  locks?: (Omit<LockStatus, 'until'> & { until: string | null })[];
  /** What baton avoids at present, as far as this node knows. */
  avoided: Avoidance[];
  maintenance?: true;
  /** The active configuration revision. It is absent if no configuration has ever been applied. */
  file?: Omit<ConfigRevisionStatus, 'backAt'> & { backAt?: string };
  /**
   * How the configuration file on this node's disk differs from the active configuration. It is absent if they are the
   * same.
   */
  diskFile?: DiskConfigStatus;
  daemon: { version: string; pid: number; uptimeMs: number; shadow: boolean; inputs: number };
  nets: { name: string; polling: 'light' | 'full'; carrier: string | null; switching: boolean; switches: number }[];
  dropped: Record<string, number>;
  keys: KeysJson;
  /** The membership status, or null if the configuration has no packages. */
  membership: MembershipJson | null;
}

export interface DiagnosisJson extends Pick<Problem, 'key' | 'kind' | 'about' | 'scope' | 'severity' | 'subject'> {
  cause: string;
  /** It is empty if there is nothing to say. */
  effect: string;
  /** What to do, including `fix`, as one or two lines of text. */
  action: string;
  /** It is null if no command helps. Only a person can tell whether `condition` holds. */
  fix: { command: string; node: string | null; condition: string | null } | null;
  related: string[];
}

export type KeysJson = ClusterKeysStatus & { rotation: KeyRotationPhase };

export type MembershipJson = Omit<MembershipStatus, 'coordinator' | 'term' | 'quorum' | 'leaseLeftMs' | 'waiting'> & {
  waiting: string | null;
};

export interface NodeJson {
  name: string;
  /** The version of baton that the node runs. It is absent if the node has not reported it. */
  version?: string;
  isRestarting?: true;
  state: 'alive' | 'suspect' | 'lost' | 'left' | 'halted';
  role: 'idle' | 'primary' | 'takeover' | 'dual';
  /** The time at which the node's state last changed. It is null for the local node. */
  since: string | null;
  /** The node's interfaces. The list is filled only for the local node, and is empty for the others. */
  nics: NicJson[];
  /**
   * The state of each interface as the node last reported it, such as `down carrier`. It is present only for other
   * nodes.
   */
  nicStates?: Record<string, string>;
  /** The heartbeat paths to the other nodes. The list is filled only for the local node, and is empty for the others. */
  paths: HeartbeatPathStatus[];
}

export interface NicJson extends Omit<NicStatus, 'since' | 'reason' | 'ready' | 'locked' | 'heldUntil'> {
  heldUntil?: string;
  reason: string | null;
  since: string;
  ready: NonNullable<NicStatus['ready']> | null;
  locked: { owner: string; reason: string; until: string | null } | null;
}

export interface PackageJson extends Omit<PackageStatus, 'since' | 'ready' | 'checks' | 'reachability' | 'obstacle'> {
  since: string;
  /** The state as clients see it. A running package is `down` if, for example, its health check fails. */
  availability: Availability;
  /** What `availability` rests on. */
  evidence: string;
  reachability?: Omit<ReachabilityStatus, 'since'> & { since: string };
  /**
   * Whether a standby node is ready to take over. It is null if the package is not running, or has no other node
   * configured.
   */
  ready: NonNullable<PackageStatus['ready']> | null;
  obstacle?: Pick<PackageObstacle, 'cause' | 'blockers' | 'requests' | 'unconfirmed'>;
  /** The result of the package's health checks on each node. It is null if the package has no health checks. */
  checks: PackageStatus['checks'] | null;
}

/** Rounds to a tenth of a millisecond, which is precise enough for the output. */
const roundToTenths = (ms: number): number => Math.round(ms * 10) / 10;

function roundAges(ages: Record<string, number>): Record<string, number> {
  return Object.fromEntries(Object.entries(ages).map(([name, ms]) => [name, roundToTenths(ms)]));
}

function roundTargetAges(targets: NicStatus['targets']): NicStatus['targets'] {
  const shown = Object.entries(targets).map(([address, target]) => {
    return [address, target.agoMs === undefined ? target : { ...target, agoMs: roundToTenths(target.agoMs) }] as const;
  });
  return Object.fromEntries(shown);
}

/**
 * Returns a function that converts a time on the daemon's own clock to ISO 8601. `wallMs` is the wall-clock time at
 * `status.now`, in milliseconds since 1970.
 */
export function isoTimeConverter({ status }: DaemonStatus, wallMs: number): (at: number) => string {
  return (at) => new Date(wallMs - (status.now - at)).toISOString();
}

/** Returns all NICs of this node, in the order of the configuration file. */
export function nicsToJson(daemon: DaemonStatus, wallMs: number): NicJson[] {
  const toIsoTime = isoTimeConverter(daemon, wallMs);
  const nic = ({ since, reason, ready, locked, hears, heardBy, targets, heldUntil, ...rest }: NicStatus): NicJson => ({
    ...rest,
    ...(heldUntil !== undefined && { heldUntil: toIsoTime(heldUntil) }),
    hears: roundAges(hears),
    heardBy: roundAges(heardBy),
    targets: roundTargetAges(targets),
    reason: reason ?? null,
    since: toIsoTime(since),
    ready: ready ?? null,
    locked: locked
      ? {
          owner: locked.owner,
          reason: locked.reason,
          until: locked.until === undefined ? null : toIsoTime(locked.until),
        }
      : null,
  });
  return daemon.status.nics.map(nic);
}

/** Builds the JSON status. `wallMs` is the wall-clock time at `status.now`, in milliseconds since 1970. */
export function buildStatusDocument(daemon: DaemonStatus, wallMs: number): StatusDocument {
  const { status } = daemon;
  const toIsoTime = isoTimeConverter(daemon, wallMs);
  const services = serviceStates(status);
  const problems = diagnose(status).map(diagnosisToJson);
  return {
    cluster: status.cluster,
    node: status.node,
    severity: problems[0]?.severity ?? 'ok',
    diagnosis: problems[0] ?? null,
    problems,
    coordinator: status.membership?.coordinator ?? null,
    term: status.membership?.term ?? null,
    quorum: status.membership?.quorum ?? null,
    alarms: status.alarms.map((alarm) => {
      const { severity, effect, action } = describeAlarm(alarm, status, services);
      return { ...alarm, since: toIsoTime(alarm.since), severity, effect, action };
    }),
    lease: { leftMs: leaseLeftMs(status) },
    gate: status.gate,
    lateness: { p99Ms: roundToTenths(daemon.lateness.p99Ms), maxMs: roundToTenths(daemon.lateness.maxMs) },
    nodes: nodesToJson(daemon, wallMs),
    packages: status.packages.map((pkg, i) => packageToJson(pkg, services[i]!, toIsoTime)),
    ...(status.locks && {
      locks: status.locks.map((it) => ({ ...it, until: it.until === undefined ? null : toIsoTime(it.until) })),
    }),
    avoided: status.avoided ?? [],
    ...(status.maintenance && { maintenance: true }),
    ...(status.file && { file: revisionToJson(status.file, toIsoTime) }),
    ...(daemon.diskFile && { diskFile: daemon.diskFile }),
    daemon: {
      version: daemon.version,
      pid: daemon.pid,
      uptimeMs: daemon.uptimeMs,
      shadow: daemon.shadow,
      inputs: daemon.inputs,
    },
    nets: status.nets.map(({ name, polling, carrier, switching, switches }) => ({
      name,
      polling,
      carrier: carrier ?? null,
      switching,
      switches,
    })),
    dropped: status.dropped,
    keys: { rotation: keyRotationPhase(status.keys), ...status.keys },
    membership: membershipToJson(status.membership),
  };
}

function diagnosisToJson(problem: Problem): DiagnosisJson {
  const { key, kind, about, scope, severity, subject, text, effect, fix, related } = problem;
  return {
    key,
    kind,
    about,
    scope,
    severity,
    subject,
    cause: text,
    effect,
    action: adviceLines(problem).join('\n'),
    fix: fix ? { command: fix.command, node: fix.node ?? null, condition: fix.condition ?? null } : null,
    related: related.map((it) => it.text),
  };
}

function packageToJson(
  { reachability, obstacle, ...pkg }: PackageStatus,
  { state, evidence }: ServiceState,
  toIsoTime: (at: number) => string,
): PackageJson {
  return {
    ...pkg,
    availability: state,
    evidence,
    since: toIsoTime(pkg.since),
    ready: pkg.ready ?? null,
    checks: pkg.checks ?? null,
    // Command lines are published only in `diagnosis`, where they have their conditions.
    ...(obstacle && {
      obstacle: {
        cause: obstacle.cause,
        blockers: obstacle.blockers,
        requests: obstacle.requests,
        unconfirmed: obstacle.unconfirmed,
      },
    }),
    ...(reachability && { reachability: { ...reachability, since: toIsoTime(reachability.since) } }),
  };
}

function revisionToJson(
  { backAt, ...file }: ConfigRevisionStatus,
  toIsoTime: (at: number) => string,
): NonNullable<StatusDocument['file']> {
  return { ...file, ...(backAt !== undefined && { backAt: toIsoTime(backAt) }) };
}

function leaseLeftMs({ membership }: NodeStatus): number | null {
  return membership?.leaseLeftMs == null ? null : roundToTenths(membership.leaseLeftMs);
}

function membershipToJson(membership: MembershipStatus | null): MembershipJson | null {
  if (membership === null) return null;
  const { coordinator: _coordinator, term: _term, quorum: _quorum, leaseLeftMs: _leaseLeftMs, ...rest } = membership;
  return { ...rest, waiting: rest.waiting ?? null };
}

function nodesToJson(daemon: DaemonStatus, wallMs: number): NodeJson[] {
  const { status } = daemon;
  const toIsoTime = isoTimeConverter(daemon, wallMs);
  return Object.entries(nodeStates(status)).map(([name, state]) => {
    const isSelf = name === status.node;
    const peer = status.peers.find((one) => one.node === name);
    const nics = isSelf ? nicsToJson(daemon, wallMs) : [];
    const since = peer === undefined ? null : toIsoTime(peer.since);
    const version = isSelf ? daemon.version : peer?.version;
    const reported = {
      ...(version !== undefined && { version }),
      ...(peer?.nics && { nicStates: peer.nics }),
      ...(peer?.isRestarting && { isRestarting: true as const }),
    };
    return {
      name,
      state,
      role: status.roles[name] ?? 'idle',
      since,
      ...reported,
      nics,
      paths: isSelf ? status.paths : [],
    };
  });
}

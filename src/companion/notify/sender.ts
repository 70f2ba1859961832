/** Decides which node reports what several nodes see. The nodes never exchange messages about it, so each applies the same rule. */
import type { JournalLine } from '../../client/document.js';
import { packageVersion } from '../../config/version.js';
import type { Ms } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import { onlineNodeNames } from '../../render/alarm/heard.js';
import { networksDown } from '../../render/alarm/service-state.js';
import { knownNics } from '../../render/diagnosis/interface-findings.js';
import { elapsedWallMs } from './retry.js';

/** A problem must last this long to be reported, because one failure at first shows up in many ways. */
export const PROBLEM_DEBOUNCE_MS = 2000;
/** A node that is alive has sent a due message within this time. */
export const SEND_DEADLINE_MS = 2000;
/** Nodes that see a problem begin within the same interval of this length give it the same ID. */
export const MESSAGE_ID_TIME_BUCKET_MS = 10_000;
/** For this many settling periods after its start, the daemon may not have detected all existing problems. */
export const STARTUP_SETTLE_PERIODS = 5;
/**
 * After this long, a node reports its own problem with the arbiter. The coordinator may not have the problem, and a node that
 * alone cannot reach the arbiter cannot take over.
 */
export const ARBITER_PROBLEM_SELF_REPORT_MS = 600_000;
/** A node whose own network is down waits this long, because the other nodes are probably reporting the incident. */
const CUT_OFF_DELAY_MS = 60_000;
/** When its network returns, a node needs this time to find the others. An election takes less. */
const RECONNECTS_MS = 5000;

/** Returns the coordinator or, if there is none, the first by name of the nodes that can reach each other. */
export function nodeThatSendsNotifications(status: NodeStatus): { name: string; isLed: boolean } {
  const { membership } = status;
  if (membership?.quorum && membership.coordinator !== null) return { name: membership.coordinator, isLed: true };
  return { name: onlineNodeNames(status).sort()[0]!, isLed: membership === null };
}

/**
 * Returns the node that reports an outage. The failure may also separate `usual` from the receiver, so a node with fewer dead
 * interfaces takes its place, unless some node has another version and may not follow this rule.
 */
export function outageSender(status: NodeStatus, usual: string): string {
  const online = onlineNodeNames(status);
  const dead = knownNics(status, []).filter(({ health }) => health === 'down');
  if (dead.length === 0 || status.peers.some((it) => online.includes(it.node) && it.version !== packageVersion()))
    return usual;
  const count = (name: string): number => dead.filter(({ node }) => node === name).length;
  return [usual, ...online.sort()].sort((a, b) => count(a) - count(b))[0]!;
}

/** Follows this node's place in the cluster, as far as incidents depend on it. Its times are wall clock times. */
export class ClusterView {
  readonly nodeTimeoutMs: Ms;
  readonly settlesMs: Ms;
  /** The node that reports for the cluster. */
  sender = '';
  /** Whether this node sees the cluster through a coordinator. */
  isLed = false;
  /** Whether a network of this node is down, and it reaches no other node. */
  isCutOff = false;
  /** If this node has just returned to the cluster, the coordinator that it found. That may be itself. */
  rejoined: string | undefined;
  /** Whether the other nodes have seen this one go offline. */
  wasAway = false;
  /** The first coordinator since this node had none. It may already have passed the role on. */
  #firstCoordinator: string | undefined;
  #startedAt: number | undefined;
  #changedAt = 0;
  #cutOffAt = -Infinity;

  constructor(nodeTimeoutMs: Ms) {
    this.nodeTimeoutMs = nodeTimeoutMs;
    this.settlesMs = Math.max(PROBLEM_DEBOUNCE_MS, nodeTimeoutMs);
  }

  update(lines: readonly JournalLine[], status: NodeStatus, now: number): void {
    const { name, isLed: hasCoordinator } = nodeThatSendsNotifications(status);
    const isAlone = status.peers.length > 0 && onlineNodeNames(status).length === 1;
    this.isCutOff = isAlone && !status.membership?.quorum && networksDown(status).length > 0;
    if (this.isCutOff) this.#cutOffAt = now;
    const isLed = hasCoordinator && !this.isCutOff && !(isAlone && !status.membership && this.isReconnecting(now));
    this.#startedAt ??= now;
    if (name !== this.sender || isLed !== this.isLed) this.#changedAt = now;
    this.wasAway ||= !isLed && isAlone && elapsedWallMs(this.#changedAt, now) >= this.settlesMs;
    for (const { event, to } of lines)
      if (event === 'coordinator' || event === 'node-started')
        this.#firstCoordinator = to && (this.#firstCoordinator ?? to);
    this.rejoined = isLed && this.wasAway ? (this.#firstCoordinator ?? name) : undefined;
    if (isLed) [this.wasAway, this.#firstCoordinator] = [false, undefined];
    this.sender = name;
    this.isLed = isLed;
  }

  isStartingUp(now: number): boolean {
    return elapsedWallMs(this.#startedAt ?? now, now) < STARTUP_SETTLE_PERIODS * this.settlesMs;
  }

  isReconnecting(now: number): boolean {
    return !this.isCutOff && elapsedWallMs(this.#cutOffAt, now) < RECONNECTS_MS;
  }

  /** Returns whether this node's view has been stable for long enough to decide about a problem of the cluster. */
  mayReport(now: number): boolean {
    if (!this.isLed && this.isReconnecting(now)) return false;
    return elapsedWallMs(this.#changedAt, now) >= (this.isCutOff ? CUT_OFF_DELAY_MS : this.settlesMs);
  }
}

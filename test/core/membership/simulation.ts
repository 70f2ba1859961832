/**
 * Simulates several membership stages under pauses, crashes, lost disks, drifting clocks and a bad network, and checks
 * these invariants: a package has at most one active node at any instant (S1), a term has one coordinator, no committed
 * cluster state is lost, epochs increase (S4), and everything runs again after the last fault (L1). One seed determines
 * the whole run.
 */

import type { Cluster, PackageResource } from '../../../src/base/cluster.js';
import { nextRandom } from '../../../src/base/random.js';
import type { Ms } from '../../../src/base/time.js';
import { TIMING_PROFILES } from '../../../src/config/timing.js';
import type {
  ArbiterAnswer,
  ArbiterRecord,
  ArbiterRequest,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import {
  ARBITER_VOTER_NAME,
  compareVersions,
  formatStateVersion,
  type ClusterState,
  type StateVersion,
  type Voter,
} from '../../../src/core/membership/replication/cluster-state.js';
import type { DurableRecord } from '../../../src/core/membership/state.js';
import { isQuorum } from '../../../src/core/membership/voters/quorum.js';
import type { JournalEntry } from '../../../src/core/status.js';
import {
  decodeMembershipMessage,
  type ClusterStateAttachment,
  type MembershipMessage,
} from '../../../src/core/wire/membership-message.js';
import type { HeartbeatPart } from '../../../src/core/wire/part.js';
import { CLUSTER_DEFAULTS, PACKAGE_DEFAULTS } from '../../bare-cluster.js';
import { claimNewestClusterState, plantedBugs } from './planted-bugs.js';
import { SimNode, type Datagram } from './sim-node.js';
import { SimulatedDiskArbiter } from './simulated-disk.js';

/**
 * The kind of cluster; the digit is the number of nodes. `s` has no quorum and `n` has no arbiter. With `a` (etcd) and
 * `d` (disk), a lone node needs the arbiter; with `k`, it can continue without it.
 */
export type ClusterMode = 's2' | 'n1' | 'n2' | 'n3' | 'n4' | 'n5' | 'a2' | 'a4' | 'k2' | 'k4' | 'd2' | 'd4';

export class InvariantViolation extends Error {}

/** The virtual IP that every package uses. */
const ADDRESS: PackageResource = {
  kind: 'address',
  address: { family: 4, address: '10.77.0.100', prefixLength: 32 },
  net: 'public',
  source: false,
};
const NAMES = ['alpha', 'beta', 'gamma', 'delta', 'epsilon', 'zeta'];

export interface SimulationOptions {
  mode?: ClusterMode;
  /** Whether the only faults are those that the test injects. */
  calm?: boolean;
  verbose?: boolean;
  packages?: string[];
  /** The initial disk contents by node. Nodes that are not listed start with an empty disk. */
  disks?: Record<string, DurableRecord>;
  /** The nodes that are not started. */
  off?: string[];
  /** Whether to write each message to `log` if it differs from the previous one of its kind. */
  tells?: boolean;
}

export function makeCluster(
  mode: ClusterMode,
  packages: string[],
  names: string[] = NAMES.slice(0, Number(mode[1])),
  digest = 'd',
): Cluster {
  const hasArbiter = /^[akd]/.test(mode);
  return {
    ...CLUSTER_DEFAULTS,
    nets: [],
    nodes: names.map((name) => ({ name, nets: [] })),
    timing: TIMING_PROFILES.default,
    ...(mode === 's2' && { quorum: 'none' }),
    ...(hasArbiter && {
      quorum: {
        arbiter: mode.startsWith('d')
          ? { kind: 'disk', paths: ['/dev/shared'] }
          : { kind: 'etcd', endpoints: ['http://10.79.0.9:2379'] },
        onArbiterLoss: mode.startsWith('k') ? 'keep' : 'surrender',
        startWaitMs: 10_000,
      },
    }),
    packages: packages.map((name) => ({
      name,
      nodes: names,
      ...PACKAGE_DEFAULTS,
      resources: [ADDRESS],
    })),
    digest,
  };
}

interface Event {
  t: number;
  order: number;
  run: () => void;
}

export class MembershipSimulation {
  t = 0;
  healed = false;
  microPauses = 0;
  slowDisks = 0;
  diskFull = '';
  diskFullTill = 0;
  arbiterDelayTill = 0;
  loss = 0;
  duplication = 0;
  slow = 0;
  readonly mode: ClusterMode;
  readonly packages: string[];
  /** The newest configuration. Nodes that have not received it yet run with an older one. */
  cluster: Cluster;
  readonly nodes: SimNode[];
  /** The nodes that an operator has declared removed. */
  removed: string[] = [];
  /** Called as soon as a coordinator has proposed a joint cluster state. */
  atJoint: ((coordinator: SimNode) => void) | null = null;
  /** Called as soon as a coordinator is elected. */
  atElection: ((coordinator: SimNode) => void) | null = null;
  readonly stat: Record<string, number> = {};
  readonly log: string[] = [];
  readonly cut = new Set<string>();
  /** The nodes that have announced that they are leaving. */
  readonly left = new Set<string>();
  /** With `quorum: none`, the last time at which two nodes were seen to hold the same package. */
  overlapAt = -1;
  readonly #disk: SimulatedDiskArbiter | null;
  arbiter: { up: boolean; created: number; modified: number; record: ArbiterRecord | null } = {
    up: true,
    created: 0,
    modified: 0,
    record: null,
  };
  #heap: Event[] = [];
  #order = 0;
  #random: { seed: number };
  #holders: Record<string, Set<string>> = {};
  #coordinators: Record<number, string> = {};
  #parents: Record<string, string | null> = {};
  #maxCommitted: StateVersion | null = null;
  #servedBy: Record<string, string> = {};
  #top: Record<string, StateVersion> = {};
  #committedSeen: Record<string, string> = {};
  #lastLogged: Record<string, string> = {};
  #lastLoggedVoters = '';

  constructor(
    readonly seed: number,
    readonly options: SimulationOptions = {},
  ) {
    this.#random = { seed: Math.imul(seed, 7919) + 17 };
    this.mode = options.mode ?? this.pick(['n3', 'n3', 'n4', 'n5', 'a2', 'a2', 'k2', 'k2', 'a4', 'k4']);
    this.#disk = this.mode.startsWith('d') ? new SimulatedDiskArbiter(this) : null;
    this.packages = options.packages ?? this.pick([['web'], ['web', 'db'], ['web', 'db']]);
    this.cluster = makeCluster(this.mode, this.packages);
    this.nodes = this.names.map((name) => new SimNode(this, name));
    for (const name of this.packages) {
      this.#holders[name] = new Set();
      this.#top[name] = { term: -1, revision: 0 };
    }
    for (const node of this.nodes) node.disk = options.disks?.[node.name] ?? null;
    const started = this.nodes.filter(({ name }) => options.off?.includes(name) !== true);
    for (const node of started) this.at(options.calm ? 0 : this.uniform(0, 50), () => node.start());
  }

  get hasArbiter(): boolean {
    return /^[akd]/.test(this.mode);
  }

  /** The node names in the newest configuration file. */
  get names(): string[] {
    return this.cluster.nodes.map(({ name }) => name);
  }

  /** Creates a new configuration file with these nodes. Each node gets it when it is next restarted with that file. */
  file(names: string[]): void {
    const digest = `d${Number(this.cluster.digest.slice(1) || 0) + 1}`;
    this.cluster = makeCluster(this.mode, this.packages, names, digest);
    for (const name of names) {
      if (!this.nodes.some((node) => node.name === name)) this.nodes.push(new SimNode(this, name));
    }
  }

  // --- Time and random numbers

  random(): number {
    return nextRandom(this.#random);
  }

  uniform(low: number, high: number): number {
    return low + (high - low) * this.random();
  }

  pick<T>(of: readonly T[]): T {
    return of[Math.floor(this.random() * of.length)]!;
  }

  at(t: number, run: () => void): void {
    const heap = this.#heap;
    let i = heap.length;
    const event = { t, order: ++this.#order, run };
    heap.push(event);
    while (i > 0) {
      const above = (i - 1) >> 1;
      if (!precedes(event, heap[above]!)) break;
      heap[i] = heap[above]!;
      i = above;
    }
    heap[i] = event;
  }

  after(ms: Ms, run: () => void): void {
    this.at(this.t + ms, run);
  }

  #pop(): Event | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || heap.length === 0) return first;
    let i = 0;
    for (;;) {
      let below = 2 * i + 1;
      if (below >= heap.length) break;
      if (below + 1 < heap.length && precedes(heap[below + 1]!, heap[below]!)) below++;
      if (!precedes(heap[below]!, last)) break;
      heap[i] = heap[below]!;
      i = below;
    }
    heap[i] = last;
    return first;
  }

  runUntil(t: number): void {
    for (let steps = 0; this.#heap.length > 0 && this.#heap[0]!.t <= t; steps++) {
      if (steps > 5e6) throw new InvariantViolation('endless');
      const event = this.#pop()!;
      this.t = event.t;
      event.run();
    }
    this.t = t;
  }

  node(name: string): SimNode {
    return this.nodes.find((node) => node.name === name)!;
  }

  coordinator(): SimNode | undefined {
    return this.nodes.find((node) => node.up && this.roleOf(node) === 'coordinator');
  }

  holder(name: string): string | null {
    return [...this.#holders[name]!][0] ?? null;
  }

  count(what: string): void {
    this.stat[what] = (this.stat[what] ?? 0) + 1;
  }

  logLine(...words: unknown[]): void {
    const line = `${this.t.toFixed(2).padStart(10)} ${words.map(String).join(' ')}`;
    this.log.push(line);
    if (this.options.verbose) console.log(line);
  }

  journal(node: SimNode, { event, from, to, cause, evidence }: JournalEntry): void {
    const change = from === undefined && to === undefined ? '' : ` ${from ?? '-'} → ${to ?? '-'}`;
    this.logLine(`${node.name} ${event}${change}: ${cause} ${JSON.stringify(evidence ?? {})}`);
    this.count(event);
    if (event === 'formed') this.forget();
  }

  /** Resets the history after all disks were lost and the cluster formed again, because terms and epochs start over. */
  forget(): void {
    this.#coordinators = {};
    this.#parents = {};
    this.#maxCommitted = null;
    this.#servedBy = {};
    this.#committedSeen = {};
    for (const name of this.packages) this.#top[name] = { term: -1, revision: 0 };
  }

  // --- Network

  isCut(a: string, b: string): boolean {
    return !this.healed && this.cut.has(`${a}>${b}`);
  }

  #delay(): number {
    if (!this.healed && this.slow > 0 && this.random() < this.slow) return this.uniform(5, 1500);
    return this.uniform(0.1, 3);
  }

  send(from: string, to: string, said: Datagram): void {
    const datagram = plantedBugs.has('up-to-date')
      ? { ...said, parts: claimNewestClusterState(said.parts, this.packages) }
      : said;
    if (this.options.tells) this.#logMessages(from, to, datagram.parts);
    if (this.isCut(from, to) || (!this.healed && this.random() < this.loss)) return;
    const arrive = (): void => {
      if (!this.isCut(from, to)) this.node(to).receive(from, datagram);
    };
    this.after(this.#delay(), arrive);
    if (!this.healed && this.random() < this.duplication) this.after(this.#delay() + this.pick([0, 3, 900]), arrive);
  }

  #logMessages(from: string, to: string, parts: readonly HeartbeatPart[]): void {
    for (const part of parts) {
      const message = decodeMembershipMessage(part, this.packages);
      if (message === null) continue;
      const text = describeMessage(message, (voters) => this.#describeVoterChange(voters));
      const key = `${from}>${to} ${message.kind}`;
      if (this.#lastLogged[key] === text) continue;
      this.#lastLogged[key] = text;
      this.logLine(`  ${from} → ${to}${this.isCut(from, to) ? ' (lost)' : ''}: ${text}`);
    }
  }

  /** Describes the voters if they differ from the ones last logged. Otherwise, returns an empty string. */
  #describeVoterChange({ next, previous }: ClusterState['voters']): string {
    const named = (voters: readonly Voter[]): string => voters.map(({ name }) => name).join(' ');
    const text = named(next) + (previous === undefined ? '' : ` with ${named(previous)}`);
    if (text === this.#lastLoggedVoters) return '';
    const isFirst = this.#lastLoggedVoters === '';
    this.#lastLoggedVoters = text;
    return isFirst ? '' : `; voters ${text}`;
  }

  askArbiter(node: SimNode, request: ArbiterRequest, withinMs: Ms, take: (answer: ArbiterAnswer) => void): void {
    let done = false;
    const once = (answer: ArbiterAnswer): void => {
      if (!done) take(answer);
      done = true;
    };
    this.after(withinMs, () => once({ outcome: 'unknown', text: 'no answer in time' }));
    if (request.ask === 'look' || request.ask === 'put') return this.#disk!.ask(node.name, request, once);
    if (this.isCut(node.name, ARBITER_VOTER_NAME) || (!this.healed && this.random() < this.loss)) return;
    const late = this.t < this.arbiterDelayTill ? this.uniform(0, 700) : 0;
    this.after(this.#delay() + late, () => {
      if (!this.arbiter.up) return;
      const answer = this.#register(request);
      if (this.isCut(ARBITER_VOTER_NAME, node.name) || (!this.healed && this.random() < this.loss)) return;
      this.after(this.#delay(), () => once(answer));
    });
  }

  #register(request: ArbiterRequest): ArbiterAnswer {
    const { arbiter } = this;
    const shown = (): ArbiterAnswer =>
      arbiter.record === null
        ? { outcome: 'missing' }
        : {
            outcome: 'done',
            stamp: { created: String(arbiter.created), modified: String(arbiter.modified) },
            record: JSON.parse(JSON.stringify(arbiter.record)) as ArbiterRecord,
          };
    const refused = (): ArbiterAnswer => {
      const found = shown();
      return found.outcome === 'done' ? { ...found, outcome: 'refused' } : found;
    };
    switch (request.ask) {
      case 'read':
        return shown();
      case 'create':
        if (arbiter.record !== null) return refused();
        // The answer may be lost, and with it the founder's event log entry, so the history is reset here.
        if (request.record.document.version.term === 0) this.forget();
        arbiter.created = ++arbiter.modified;
        arbiter.record = request.record;
        return shown();
      case 'write': {
        const { created, modified } = request.expect;
        if (arbiter.record === null || String(arbiter.created) !== created || String(arbiter.modified) !== modified) {
          return refused();
        }
        arbiter.modified++;
        arbiter.record = request.record;
        return shown();
      }
      case 'look':
      case 'put':
        return { outcome: 'unknown', text: 'a register has no blocks' };
    }
  }

  // --- Invariant checks

  failInvariant(what: string): never {
    throw new InvariantViolation(`${what} at ${this.t.toFixed(1)}, seed ${this.seed}, ${this.mode}`);
  }

  roleOf(node: SimNode): string {
    return node.state.election.role;
  }

  checkHolders(node: SimNode): void {
    for (const name of this.packages) {
      const holders = this.#holders[name]!;
      if (node.gateTill > this.t && node.addresses[name] !== undefined) {
        if (!holders.has(node.name)) this.logLine(`  ${node.name} holds ${name}`);
        holders.add(node.name);
      } else {
        if (holders.has(node.name)) this.logLine(`  ${node.name} holds ${name} no more`);
        holders.delete(node.name);
      }
      if (holders.size > 1 && this.mode === 's2') this.overlapAt = this.t;
      else if (holders.size > 1) this.failInvariant(`S1: two holders of ${name}: ${[...holders].join(', ')}`);
    }
  }

  /** Rule S12: all nodes that serve at the same time must use the same configuration file. */
  checkSingleConfig(): void {
    const serving = this.nodes.filter((node) => node.gateTill > this.t && Object.keys(node.addresses).length > 0);
    const digests = [...new Set(serving.map(({ gateDigest }) => gateDigest))];
    if (digests.length > 1) this.failInvariant(`S12: leases under ${digests.join(' and ')}`);
  }

  roleChanged(node: SimNode, _before: string): void {
    if (this.roleOf(node) !== 'coordinator') return;
    const { term } = node.state.record;
    const key = `${node.name}/${node.starts}`;
    const { election } = node.state;
    if (election.role === 'coordinator' && election.inheritedLeaseEnd !== undefined) {
      const other = this.nodes.find(
        (it) => it !== node && it.up && this.roleOf(it) === 'coordinator' && it.state.record.term === term,
      );
      if (other) this.failInvariant(`two coordinators in term ${term}: ${other.name} and ${key}`);
      return this.count('transfers');
    }
    const known = (this.#coordinators[term] ??= key);
    if (known !== key) this.failInvariant(`two coordinators in term ${term}: ${known} and ${key}`);
    this.count('elections');
    this.atElection?.(node);
  }

  /** Records which cluster state succeeded which, and which versions are committed. */
  trackClusterStates(node: SimNode): void {
    const { election, record } = node.state;
    if (record.document !== null) this.#parents[formatStateVersion(record.document.version)] ??= null;
    // Rule A10: a vote can carry a copy of the candidate's cluster state, which remains even if the answer is lost.
    const request = node.state.arbiter?.question?.request;
    if (election.role === 'candidate' && request?.ask === 'write' && record.document !== null) {
      const { version } = request.record.document;
      if (version.term === record.term && version.revision === record.document.version.revision + 1) {
        this.#parents[formatStateVersion(version)] ??= formatStateVersion(record.document.version);
      }
    }
    if (election.role !== 'coordinator' || record.document === null) return;
    if (record.document.voters.previous !== undefined && this.atJoint !== null) {
      this.atJoint(node);
      this.atJoint = null;
    }
    if (election.before !== null) {
      this.#parents[formatStateVersion(record.document.version)] ??= formatStateVersion(election.before.version);
    }
    const committed = formatStateVersion(election.committed);
    if (election.committed.term !== record.term || this.#committedSeen[node.name] === committed) return;
    this.#committedSeen[node.name] = committed;
    this.#checkCommitted(election.committed);
  }

  #checkCommitted(version: StateVersion): void {
    const max = this.#maxCommitted;
    if (max === null || compareVersions(version, max) === 0) {
      this.#maxCommitted = version;
      return;
    }
    const grows = this.#descends(version, max);
    if (!grows && !this.#descends(max, version)) {
      this.failInvariant(`committed documents fork: ${formatStateVersion(max)} and ${formatStateVersion(version)}`);
    }
    if (grows) this.#maxCommitted = version;
  }

  #descends(from: StateVersion, ancestor: StateVersion): boolean {
    const wanted = formatStateVersion(ancestor);
    for (let at: string | null = formatStateVersion(from); at !== null; at = this.#parents[at] ?? null) {
      if (at === wanted) return true;
    }
    return false;
  }

  served(node: SimNode, name: string, epoch: StateVersion): void {
    const key = `${name}/${formatStateVersion(epoch)}`;
    const by = (this.#servedBy[key] ??= node.name);
    if (by !== node.name) this.failInvariant(`S4: epoch ${key} on ${by} and ${node.name}`);
    const top = this.#top[name]!;
    if (compareVersions(epoch, top) < 0 && this.mode !== 's2') {
      this.failInvariant(`S4: epoch of ${name} went back to ${formatStateVersion(epoch)}`);
    }
    if (compareVersions(epoch, top) > 0) this.count('placements');
    this.#top[name] = epoch;
  }

  runsAll(): boolean {
    return this.packages.every((name) => this.#holders[name]!.size === 1);
  }

  /**
   * Returns whether only a forced recovery helps, because a majority of the voters in the newest cluster state have
   * lost their storage.
   */
  needsForce(): boolean {
    const nodes = this.nodes.filter(({ name }) => this.names.includes(name));
    const documents = nodes.map((node) => node.disk?.document ?? null);
    if (this.arbiter.record !== null) documents.push(this.arbiter.record.document);
    const present = documents.filter((clusterState): clusterState is ClusterState => clusterState !== null);
    const best = present.sort((a, b) => compareVersions(b.version, a.version))[0];
    if (best === undefined) return nodes.some((node) => node.disk?.document) || this.arbiter.record !== null;
    const have = new Set(nodes.map((node) => `${node.name}/${node.disk?.storageId ?? ''}`));
    if (this.arbiter.record !== null) have.add(`${ARBITER_VOTER_NAME}/${this.arbiter.record.storageId}`);
    return !isQuorum(best.voters, (voter) => have.has(voter));
  }

  /** Rule V1: checks that the voters are the expected ones once every node is online. */
  checkVoters(): void {
    const { document: clusterState } = this.coordinator()!.state.record;
    const keys = this.names.map((name) => `${name}/${this.node(name).state.record.storageId}`);
    if (this.hasArbiter && keys.length % 2 === 0) keys.push(`${ARBITER_VOTER_NAME}/${this.arbiter.record?.storageId}`);
    const { next, previous } = clusterState!.voters;
    const have = next.map(({ name, storageId }) => `${name}/${storageId}`);
    if (previous !== undefined || have.sort().join() !== keys.sort().join()) {
      this.failInvariant(`V1: the voters are ${have.join(' ')}${previous ? ', joint' : ''}, not ${keys.join(' ')}`);
    }
  }
}

/** Describes a message for the log, omitting the fields that always change: sequence numbers, lease durations and ages. */
function describeMessage(message: MembershipMessage, votersText: (voters: ClusterState['voters']) => string): string {
  const enclosed = (it: ClusterStateAttachment): string => {
    if (it.how !== 'whole') return it.how === 'none' ? '' : ', document in pieces';
    const { version, placements, voters } = JSON.parse(it.text) as ClusterState;
    const placed = Object.entries(placements).map(
      ([name, { node, state, epoch }]) => `${name} at ${node ?? 'no node'} ${state} ${formatStateVersion(epoch)}`,
    );
    return `, document ${formatStateVersion(version)} (${placed.join('; ')}${votersText(voters)})`;
  };
  switch (message.kind) {
    case 'append':
      return `append, term ${message.term}, committed ${formatStateVersion(message.committed)}${enclosed(message.document)}`;
    case 'answer':
      return `answer, term ${message.term}, has ${formatStateVersion(message.version)}, holds ${message.held.join(' ') || 'nothing'}`;
    case 'grant':
      return `grant, term ${message.term}, needs ${formatStateVersion(message.need)}, committed ${formatStateVersion(message.committed)}${enclosed(message.document)}`;
    case 'early-ack':
      return `early acknowledgment, term ${message.term}`;
    case 'transfer':
      return `transfer, term ${message.term}, committed ${formatStateVersion(message.version)}`;
    case 'double-run':
      return `double run of ${message.package} on ${message.nodes.join(' and ')}`;
    case 'ask':
      return `ask${message.pre ? ' before the vote' : ''}, term ${message.term}, has ${formatStateVersion(message.version)}, round ${message.round}`;
    case 'reply':
      return `reply${message.pre ? ' before the vote' : ''}, term ${message.term}: ${message.yes ? 'yes' : 'no'}, round ${message.round}`;
    case 'piece':
      return `piece ${message.index + 1} of ${message.count} of ${formatStateVersion(message.version)}${message.isFounding ? ', founding' : ''}`;
  }
}

function precedes(a: Event, b: Event): boolean {
  return a.t < b.t || (a.t === b.t && a.order < b.order);
}

import type { Fault } from '../../../drivers/scenario/fault.js';
import { isDeepEqual } from '../../base/equality.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { ClusterState } from '../../core/membership/replication/cluster-state.js';
import type { DurableRecord } from '../../core/membership/state.js';
import type { Node } from '../../core/node.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';
import { NodeContacts } from './node-contacts.js';

const SAMPLE_EVERY_MS: Ms = 100;
/** The time limit, in units of `nodeTimeout`. It allows for the wait of rule E12, and for an election. */
const REUNION_TIMEOUTS = 6;

/**
 * Rule L15: whatever was forced before, no two nodes begin the same term, and nodes that all hear each other soon have
 * one coordinator and the same cluster state on their disks.
 */
export class OneHistoryInvariant implements Invariant {
  readonly name = 'L15';
  readonly #facts: ClusterFacts;
  readonly #contacts: NodeContacts;
  readonly #stored = new Map<string, ClusterState | null>();
  /** The latest daemon of each node. */
  readonly #machines = new Map<string, Node>();
  /** Maps each term since the first force to the node that forced it or was elected in it. */
  readonly #founders = new Map<number, string>();
  /** Whether a voter has lost its state, so that the cluster may need an operator to get a coordinator. */
  #hasLostState = false;
  #dividedSince: Ms | null = null;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
    this.#contacts = new NodeContacts(facts);
  }

  faulted({ fault }: Fault): void {
    this.#hasLostState ||= fault === 'disk-lost';
  }

  stepping(node: string, input: Input): void {
    if (this.#founders.size > 0) this.#contacts.stepping(node, input);
  }

  stepped(node: string, _input: Input, actions: readonly Action[], machine: Node): void {
    for (const action of actions) {
      if (action.kind === 'store') this.#stored.set(node, (action.record as DurableRecord).document);
    }
    this.#machines.set(node, machine);
  }

  journalled({ event, node, cause }: NodeEvent): void {
    const isForce = event === 'formed' && cause === 'forced';
    if (!isForce && !(event === 'committed' && cause === 'elected' && this.#founders.size > 0)) return;
    if (this.#founders.size === 0) this.#sample();
    const { term } = this.#stored.get(node)!.version;
    const other = this.#founders.get(term) ?? node;
    if (other !== node) this.#facts.violated('L15', `${other} and ${node} both began the term ${term}`);
    this.#founders.set(term, node);
  }

  isWaiting(begunBy: Ms): boolean {
    return this.#dividedSince !== null && this.#dividedSince <= begunBy;
  }

  #sample(): void {
    const facts = this.#facts;
    facts.after(SAMPLE_EVERY_MS, () => this.#sample());
    const division = this.#areAllInContact() ? this.#describeDivision() : null;
    if (division === null) return void (this.#dividedSince = null);
    this.#dividedSince ??= facts.now();
    if (facts.now() - this.#dividedSince < REUNION_TIMEOUTS * facts.cluster.timing.nodeTimeoutMs) return;
    this.#dividedSince = null;
    facts.violated('L15', `all nodes hear each other, but ${division}`);
  }

  #areAllInContact(): boolean {
    const { nodes } = this.#facts;
    const hearsAll = (node: string): boolean =>
      nodes.every((it) => it <= node || this.#contacts.hearEachOther(node, it));
    // Nodes with different files or keys discard each other's heartbeats (rule S12).
    const settings = [...this.#machines.values()].map(({ cluster, options }) => [cluster.digest, options.keys].join());
    return this.#facts.calmSince() <= this.#facts.now() && new Set(settings).size === 1 && nodes.every(hearsAll);
  }

  #describeDivision(): string | null {
    const { nodes } = this.#facts;
    const leaders = nodes.filter((node) => this.#machines.get(node)!.state.membership.election.role === 'coordinator');
    const [leader] = leaders;
    if (leader === undefined) return this.#hasLostState ? null : 'none is the coordinator';
    if (leaders.length > 1) return `${leaders.join(' and ')} are coordinators`;
    const other = nodes.find((node) => !isDeepEqual(this.#stored.get(node), this.#stored.get(leader)));
    return other === undefined ? null : `${other} has another cluster state than the coordinator ${leader}`;
  }
}

import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import type { ClusterFacts, Invariant, InvariantName, NodeEvent } from './invariant.js';
import { NodeContacts } from './node-contacts.js';
import { ARBITER } from './voter-conditions.js';
import type { ForcedQuorum, VoterHistory } from './voter-history.js';
import { canElect } from './voter-sets.js';

const SAMPLE_EVERY_MS: Ms = 100;
/** The time, in units of `nodeTimeout`, in which two quorums become one after their links have settled. */
const REUNION_TIMEOUTS = 3;
/** The invariants that two quorums cannot keep, because each serves the packages, or reports on them, without the other. */
const SINGLE_QUORUM_INVARIANTS: readonly InvariantName[] = ['S1', 'S4', 'S9', 'S11', 'S14', 'S19', 'S24', 'S30'];

/**
 * Rule L14: if an exclusive package ran on two nodes at once after a forced quorum, every node raises the alarm
 * `ran-twice` once the nodes have met. A force causes no alarm unless the missing nodes could form a second quorum.
 *
 * That is the only case in which two nodes may serve: the missing nodes boot, are a majority of the voters that they
 * knew, and are cut off from the forced nodes, so that they cannot learn of the force.
 */
export class ForcedQuorumInvariant implements Invariant {
  readonly name = 'L14';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #history: VoterHistory;
  readonly #exclusive: readonly Package[];
  readonly #contacts: NodeContacts;
  /** The time by which the nodes must have ended what two running quorums began while they were apart. */
  #overlapEndsBy: Ms = -Infinity;
  #wasForced = false;
  /** The time by which two quorums must have become one. It is null if there never were two. */
  #reunitedBy: Ms | null = null;
  /** The packages that have run on two nodes at once, and whose alarm has not been checked or cleared. */
  readonly #ranTwice = new Set<string>();

  constructor(facts: ClusterFacts, lab: SimulatorLab, history: VoterHistory) {
    this.#facts = facts;
    this.#lab = lab;
    this.#contacts = new NodeContacts(facts);
    this.#history = history;
    this.#exclusive = facts.cluster.packages.filter(({ exclusive }) => exclusive);
    const sample = (): void => {
      facts.after(SAMPLE_EVERY_MS, sample);
      this.#wasForced ||= history.lastForce !== null;
      if (this.#wasForced) this.#sample(history.lastForce);
    };
    facts.after(SAMPLE_EVERY_MS, sample);
  }

  /** Returns whether a violation of the invariant is the known consequence of two quorums. */
  excuses(name: InvariantName): boolean {
    if (!SINGLE_QUORUM_INVARIANTS.includes(name) || !this.isWaiting()) return false;
    const force = this.#history.lastForce;
    return this.#facts.now() <= this.#overlapEndsBy || (force !== null && this.#areApart(force));
  }

  /** Returns whether a node that was missing at the force runs, and is out of contact with a forced node. */
  #areApart({ present, missing }: ForcedQuorum): boolean {
    const returned = missing.filter((name) => this.#lab.network.daemons.get(name)!.runs);
    return present.some((name) => name !== ARBITER && returned.some((it) => !this.#contacts.hearEachOther(name, it)));
  }

  /** Returns whether a forced node and a returned one both serve. */
  #doBothServe({ present, missing }: ForcedQuorum): boolean {
    const answering = this.#facts.floating.flatMap((address) => this.#facts.answering(address));
    const serves = (node: string): boolean =>
      answering.includes(node) || this.#exclusive.some(({ name }) => this.#runs(node, name));
    return present.some(serves) && missing.some(serves);
  }

  #runs(node: string, pkg: string): boolean {
    return (this.#lab.network.hosts.get(node)?.keeper.runningPrograms(pkg).length ?? 0) > 0;
  }

  isWaiting(): boolean {
    return this.#reunitedBy !== null && this.#facts.now() <= this.#reunitedBy + SAMPLE_EVERY_MS;
  }

  stepping(node: string, input: Input): void {
    if (this.#wasForced) this.#contacts.stepping(node, input);
    if (input.kind === 'operator-asked' && input.request.ask === 'package-reset-failed') this.#ranTwice.clear();
  }

  journalled({ event, node, cause }: NodeEvent): void {
    if (event === 'alarm-raised' && cause === 'ran-twice' && this.#wasForced && this.#reunitedBy === null) {
      this.#facts.violated('L14', `${node} raised the alarm ran-twice, although there never was a second quorum`);
    }
  }

  #sample(force: ForcedQuorum | null): void {
    const { cluster, nodes } = this.#facts;
    const now = this.#facts.now();
    if (force !== null && this.#mayHaveSecondQuorum(force)) {
      this.#reunitedBy = now + REUNION_TIMEOUTS * cluster.timing.nodeTimeoutMs;
    }
    if (this.#reunitedBy === null) return;
    if (force !== null && this.#areApart(force) && this.#doBothServe(force)) {
      this.#overlapEndsBy = now + SAMPLE_EVERY_MS + cluster.timing.nodeTimeoutMs;
    }
    const { daemons } = this.#lab.network;
    for (const { name } of this.#exclusive) {
      if (nodes.filter((node) => this.#runs(node, name)).length > 1) this.#ranTwice.add(name);
    }
    if (now < this.#reunitedBy) return;
    for (const name of this.#ranTwice) {
      for (const node of nodes) {
        const alarms = daemons.get(node)!.status()?.alarms;
        if (alarms?.some(({ what }) => what === 'ran-twice') === false) {
          this.#facts.violated('L14', `package ${name} ran on two nodes at once, and ${node} has no alarm ran-twice`);
        }
      }
    }
    this.#ranTwice.clear();
  }

  #mayHaveSecondQuorum({ present, missing, before }: ForcedQuorum): boolean {
    const { conditions } = this.#history;
    const { up, voters } = conditions;
    // An arbiter that took part in the force tells the returning nodes of it.
    const returned = up.filter((name) => missing.includes(name) || (name === ARBITER && !present.includes(name)));
    const isCutOff =
      up.some((name) => conditions.mayBeDeaf(name, 0)) ||
      !present.every((name) => name === ARBITER || up.includes(name));
    return isCutOff && before.some((set) => canElect(returned, set, voters));
  }
}

/**
 * Decides which nodes must recover without an operator (rules L1, L5). It never reads a daemon's list of voters. It
 * starts from the configured voters, and collects each other set that the injected faults and the operator's commands
 * could justify: nodes that failed in turn (V1), a lent vote (V5), a removed node, or a forced quorum (P3). Nodes must
 * recover if they are a majority of every such set. Once the faults have stayed the same for long enough, only the sets
 * that rule V1 calls for remain.
 */

import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { OperatorRequest } from '../../core/request.js';
import type { ClusterFacts } from './invariant.js';
import { ARBITER, VoterConditions } from './voter-conditions.js';
import { canElect, isMajority, subsets, votersAfter, type VoterSet } from './voter-sets.js';

const SAMPLE_EVERY_MS: Ms = 100;
/** Rule V2: the voters change no sooner than 0.8 s after a fault, which a sample may notice late. */
const EARLIEST_CHANGE_MS: Ms = 800 - 2 * SAMPLE_EVERY_MS;
/** The voters have changed after this many times `nodeTimeout`, which covers an election, plus `SETTLED_MS`. */
const SETTLED_TIMEOUTS = 5;
const SETTLED_MS: Ms = 2000;
/** Rule V5: any stopping node may lend its vote once the missing voters have been gone for this long. */
const LONG_GONE_MS: Ms = 600_000 - 5000;
/** The search ends if more than five nodes are in doubt at once, because almost any set of voters is possible then. */
const MAX_VIEWS = 2 ** 5;

/** A `cluster run --force` that was accepted while other nodes were powered off. */
export interface ForcedQuorum {
  present: readonly string[];
  missing: readonly string[];
  /** The sets of voters that the missing nodes may have stored. */
  before: readonly VoterSet[];
}

export class VoterHistory {
  readonly conditions: VoterConditions;
  /** The last force, until all nodes that were missing then have rejoined. */
  lastForce: ForcedQuorum | null = null;
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  #sets: VoterSet[];
  /** Whether a package has been served, which proves that the cluster has formed. */
  #hasFormed = false;
  /** Whether the voters cannot be told, as after a file with other nodes. Nothing is expected of a subset then. */
  #isUnknown: boolean;
  /** The nodes that may be halted or removed. Only a confirmed `node run` takes a node off these lists. */
  readonly #halted = new Set<string>();
  readonly #removed = new Set<string>();
  /** Maps an unanswered `node run`, by the asked node and the request's ID, to the node that it names. */
  readonly #runRequests = new Map<string, string>();
  /** Maps each daemon that has been told to exit, and still runs, to how it was told. */
  readonly #departing = new Map<string, 'stop' | 'restart'>();
  /** The nodes that will find no stored state at their next start. */
  readonly #losingState = new Set<string>();
  /** The inputs of the last search for further sets, which need not be repeated. */
  #searched = '';

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    this.conditions = new VoterConditions(facts, lab);
    this.#sets = [this.#setOf(this.conditions.voters)];
    // A link monitor has nothing to recover, and too many nodes for a search of their subsets.
    this.#isUnknown = facts.cluster.quorum === 'none' || facts.floating.length === 0;
    const sample = (): void => {
      facts.after(SAMPLE_EVERY_MS, sample);
      this.#update();
    };
    facts.after(SAMPLE_EVERY_MS, sample);
  }

  /** Returns whether these nodes must serve if all others die now, with or without a working arbiter. */
  mustRecover(nodes: readonly string[], { hasArbiter }: { hasArbiter: boolean }): boolean {
    if (!this.#hasFormed || this.#isUnknown) return false;
    this.conditions.update();
    const isReadable = (this.#lab.network.sharedDisk?.corruptBlocks.length ?? 0) === 0;
    const present = [
      ...nodes.filter((name) => !this.#losingState.has(name)),
      ...(hasArbiter && isReadable ? [ARBITER] : []),
    ];
    // A surviving coordinator may be about to complete a change.
    const sets = this.#withSuccessors(nodes, 0);
    return !this.#isUnknown && sets.every((set) => canElect(present, set, this.conditions.voters));
  }

  faulted(fault: Fault): void {
    this.conditions.faulted(fault);
    if (fault.fault === 'disk-lost' || fault.fault === 'disk-torn') this.#losingState.add(fault.node);
    if (fault.fault === 'arbiter-forget' || fault.fault === 'arbiter-restore') this.#loseState(ARBITER);
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'started' || input.kind === 'file-taken') this.#noteConfig(node);
    if (input.kind === 'started') this.#started(node);
    if (input.kind === 'stop-asked') {
      this.#departing.set(node, input.how === 'restart' ? 'restart' : 'stop');
      this.#update();
    }
    if (input.kind === 'operator-asked') {
      const isRefused = actions.some((it) => it.kind === 'answer-operator' && it.id === input.id && !it.answer.ok);
      if (!isRefused) this.#asked(`${node} ${input.id}`, input.request);
    }
    if (this.#runRequests.size === 0) return;
    for (const action of actions) {
      if (action.kind !== 'answer-operator') continue;
      const named = this.#runRequests.get(`${node} ${action.id}`);
      this.#runRequests.delete(`${node} ${action.id}`);
      if (named !== undefined && action.answer.ok) for (const list of [this.#halted, this.#removed]) list.delete(named);
    }
  }

  #noteConfig(node: string): void {
    const [first, now] = [this.#facts.cluster, this.#lab.network.daemons.get(node)!.cluster].map(({ nodes, quorum }) =>
      JSON.stringify([nodes.map(({ name }) => name), quorum]),
    );
    if (first !== now) this.#isUnknown = true;
  }

  #started(node: string): void {
    this.#departing.delete(node);
    if (this.#losingState.delete(node)) this.#loseState(node);
  }

  #loseState(voter: string): void {
    this.#sets = this.#sets.map((set) => ({ ...set, lost: [...set.lost, voter] }));
    this.#searched = '';
  }

  #asked(key: string, request: OperatorRequest): void {
    if ('dryRun' in request && request.dryRun) return;
    if (request.ask === 'node-run') this.#runRequests.set(key, request.node);
    if (request.ask === 'node-halt' || request.ask === 'node-remove') {
      (request.ask === 'node-halt' ? this.#halted : this.#removed).add(request.node);
      this.#runRequests.clear();
    }
    if (request.ask === 'cluster-run' && request.force === true) this.#forced();
  }

  /** Rule P3: the voters that are present replace each set in which they cannot elect a coordinator. */
  #forced(): void {
    this.#update();
    const { up, nodes, voters } = this.conditions;
    const missing = nodes.filter((name) => !up.includes(name));
    const isTruthful = missing.every((name) => this.#lab.network.hosts.get(name)?.powered !== true);
    if (!isTruthful || up.some((name) => this.conditions.mayBeDeaf(name, 0))) this.#isUnknown = true;
    const kept = this.#sets.filter((set) => canElect(up, set, voters));
    if (kept.length === this.#sets.length) return;
    if (isTruthful && missing.length > 0) this.lastForce = { present: up, missing, before: this.#sets };
    this.#sets = [...kept.map((set) => ({ ...set, isLoan: false })), this.#setOf(up)];
    this.#searched = '';
  }

  #update(): void {
    const { conditions } = this;
    conditions.update();
    this.#hasFormed ||= this.#facts.floating.some((address) => this.#facts.answering(address).length > 0);
    if (this.#isUnknown) return;
    const { daemons } = this.#lab.network;
    for (const name of this.#departing.keys()) if (!daemons.get(name)!.runs) this.#departing.delete(name);
    for (const set of this.#sets) {
      if (set.names.length === 1 || 2 * ((set.names.length >> 1) + 1) < conditions.voters.length) {
        set.hasBooted ||= set.names.some((name) => daemons.get(name)?.host.powered === false);
      }
    }
    const isSettled = this.#isSettled();
    const silent = conditions.voters.map((name) => [
      conditions.mayAnswer(name),
      ...[0, EARLIEST_CHANGE_MS, LONG_GONE_MS].map((forMs) => conditions.mayBeSilent(name, forMs)),
      ...[0, EARLIEST_CHANGE_MS].map((forMs) => conditions.mayBeDeaf(name, forMs)),
    ]);
    const inputs = [isSettled, conditions.up, silent, [...this.#departing], [...this.#halted], [...this.#removed]].join(
      '|',
    );
    if (inputs === this.#searched) return;
    this.#searched = inputs;
    this.#sets = this.#withSuccessors(conditions.nodes, EARLIEST_CHANGE_MS);
    if (isSettled) this.#narrow();
  }

  #isSettled(): boolean {
    const { quorum, timing } = this.#facts.cluster;
    const startWaitMs = typeof quorum === 'object' ? quorum.startWaitMs : 0;
    const stableMs = this.#facts.now() - this.conditions.stableSince;
    const isPending = this.#removed.size + this.#departing.size + this.#losingState.size > 0;
    return (
      this.#hasFormed && !isPending && stableMs >= SETTLED_TIMEOUTS * timing.nodeTimeoutMs + SETTLED_MS + startWaitMs
    );
  }

  /** Keeps only what a coordinator must have made of the voters by now, if there certainly is a coordinator. */
  #narrow(): void {
    const { up, voters } = this.conditions;
    const isArbiterLost =
      voters.includes(ARBITER) &&
      (!up.includes(ARBITER) || (this.#lab.network.sharedDisk?.corruptBlocks.length ?? 0) > 0);
    const present = up.filter((name) => name !== ARBITER || !isArbiterLost);
    if (!this.#sets.every((set) => canElect(present, set, voters))) return;
    const answering = up.filter((name) => name !== ARBITER);
    if (this.lastForce?.missing.every((name) => up.includes(name))) this.lastForce = null;
    // A loan has ended, because the set from which it was made is still listed, and its majority answers.
    const sets = this.#sets
      .filter(({ isLoan }) => !isLoan)
      .flatMap((set) => {
        const after = this.#changesOf(set, answering);
        // A coordinator cannot add an arbiter that it has never reached.
        return after.length === 0 || isArbiterLost ? [{ ...set, hasBooted: false }, ...after] : after;
      });
    this.#sets = [...new Map(sets.map((set) => [JSON.stringify(set), set])).values()];
  }

  /** Returns the known sets, and all that these coordinators could make of them after voters were silent for `forMs`. */
  #withSuccessors(coordinators: readonly string[], forMs: Ms): VoterSet[] {
    const views = this.#views(coordinators, forMs);
    this.#isUnknown ||= views.length > MAX_VIEWS;
    if (this.#isUnknown) return this.#sets;
    const loanViews = this.#departing.size > 0 ? this.#views(coordinators, 0) : [];
    const arbiter = this.conditions.voters.includes(ARBITER) && this.conditions.mayAnswer(ARBITER) ? [ARBITER] : [];
    const found = new Map(this.#sets.map((set) => [JSON.stringify(set), set]));
    // The loop also visits the sets that it adds.
    for (const set of found.values()) {
      const isQuorum = (view: string[]): boolean => isMajority([...view, ...arbiter], set.names);
      const changes = views
        .filter(isQuorum)
        .flatMap((view) => [...this.#changesOf(set, view), ...this.#removalsOf(set, view)]);
      const loans = loanViews.filter(isQuorum).flatMap((view) => this.#loansOf(set, view));
      for (const next of [...changes, ...loans]) {
        if (!found.has(JSON.stringify(next))) found.set(JSON.stringify(next), next);
      }
    }
    return [...found.values()];
  }

  /** Returns each set of nodes that one of the coordinators may see as answering. */
  #views(coordinators: readonly string[], forMs: Ms): string[][] {
    const { conditions } = this;
    const running = conditions.up.filter((name) => coordinators.includes(name));
    const certain = conditions.nodes.filter(
      (name) => !conditions.mayBeSilent(name, forMs) && !this.#departing.has(name),
    );
    return subsets(conditions.nodes.filter((name) => conditions.mayAnswer(name))).filter((view) => {
      const isComplete = certain.every((name) => view.includes(name));
      return running.some((name) => view.includes(name) && (isComplete || conditions.mayBeDeaf(name, forMs)));
    });
  }

  #changesOf(set: VoterSet, answering: string[]): VoterSet[] {
    const lost = set.lost.filter((name) => name !== ARBITER && !answering.includes(name));
    return votersAfter(this.#facts.cluster, set.names, answering).map((names) =>
      this.#setOf(names, { lost, isLoan: set.isLoan }),
    );
  }

  /** A removed node loses its vote however few voters remain. */
  #removalsOf(set: VoterSet, answering: string[]): VoterSet[] {
    return subsets([...this.#removed]).flatMap((removed) => {
      const left = answering.filter((name) => !removed.includes(name));
      return removed.length === 0 || left.length === 0 ? [] : [this.#setOf(left), ...this.#changesOf(set, left)];
    });
  }

  /** Rule V5: returns the remaining nodes, if they need the votes of the departing nodes and may borrow them. */
  #loansOf(set: VoterSet, answering: string[]): VoterSet[] {
    const { conditions } = this;
    const staying = answering.filter((name) => !this.#departing.has(name));
    const isArbiterCertain = conditions.voters.includes(ARBITER) && !conditions.mayBeSilent(ARBITER, 0);
    const remaining =
      isArbiterCertain && !staying.some((name) => conditions.mayBeDeaf(name, 0)) ? [...staying, ARBITER] : staying;
    if (
      staying.length === 0 ||
      isMajority(
        remaining.filter((name) => !set.lost.includes(name)),
        set.names,
      )
    ) {
      return [];
    }
    const isLongGone = set.names.some((name) => conditions.mayBeSilent(name, LONG_GONE_MS));
    const mayLend = ([name, how]: [string, string]): boolean =>
      how === 'restart' || this.#halted.has(name) || isLongGone;
    return [...this.#departing].some(mayLend) ? [this.#setOf(staying, { isLoan: true })] : [];
  }

  #setOf(members: readonly string[], { lost = [], isLoan = false }: Partial<VoterSet> = {}): VoterSet {
    const names = this.conditions.voters.filter((name) => members.includes(name));
    return { names, lost: names.filter((name) => lost.includes(name)), hasBooted: false, isLoan };
  }
}

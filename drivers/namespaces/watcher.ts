/**
 * Checks rule S1 (no two nodes answer for one address) in the kernel lab. Probers on the switches ask every 20 ms who
 * has each virtual IP (prober/watcher.c), and this module evaluates the replies. Exactly two cases count as split
 * brain:
 *
 *   - Two nodes answer the same probe.
 *   - One node answers both before and after another node, with its two replies at most 60 ms apart, so it had the
 *     address throughout. This combines observations from two switches that are cut off from each other.
 *
 * Replies from client hosts are ignored, because they come from a conflicting host and not from a node.
 */

import type { OwnershipInterval, SplitBrainInterval } from '../lab.js';
import type { AddressOwnerProbeReport } from './prober.js';

/**
 * If a node answers for an address before and after another node within this time (three probe intervals), both had it
 * at once.
 */
const INTERLEAVE_MAX_MS = 60;
/** Replies from one node that are more than five probe intervals apart start a new ownership interval. */
const OWNERSHIP_GAP_MAX_MS = 100;
/**
 * A node still counts as an address's owner if it has not answered this many of the newest probes, one of which is
 * still in flight.
 */
const UNANSWERED_ROUNDS_MAX = 2;
const KEPT = 16;

interface Answer {
  node: string;
  watcher: string;
  round: number;
  at: number;
}

export class AddressOwnerObserver {
  readonly #nodeOf: (mac: string, at: number) => string | null;
  /** For each observer, its newest probe rounds and their send times. */
  readonly #rounds = new Map<string, { newest: number; asked: Map<number, number> }>();
  /** The newest replies for each address, sorted by arrival time. */
  readonly #answers = new Map<string, Answer[]>();
  readonly #overlaps: SplitBrainInterval[] = [];
  readonly #ownershipIntervals: OwnershipInterval[] = [];
  /** For each address, every node that has ever answered for it. */
  readonly #owners = new Map<string, Set<string>>();

  constructor(nodeOf: (mac: string, at: number) => string | null) {
    this.#nodeOf = nodeOf;
  }

  handleReport(watcher: string, report: AddressOwnerProbeReport): void {
    const rounds = this.#rounds.getOrInsertComputed(watcher, () => ({ newest: 0, asked: new Map<number, number>() }));
    if ('asked' in report) {
      rounds.newest = report.round;
      rounds.asked.set(report.round, report.asked);
      rounds.asked.delete(report.round - KEPT);
      return;
    }
    const node = this.#nodeOf(report.mac, report.at);
    if (node === null) return;
    this.#owners.getOrInsert(report.who, new Set()).add(node);
    this.#recordOwnership(report.who, node, report.at);
    const answer = { node, watcher, round: report.round, at: report.at };
    const before = this.#answers.get(report.who) ?? [];
    const others = before.filter((one) => one.node !== node);
    for (const other of others) {
      if (other.watcher === watcher && other.round === report.round) {
        const asked = rounds.asked.get(report.round) ?? Math.min(other.at, report.at);
        this.#recordOverlap(report.who, [other.node, node], asked, Math.max(other.at, report.at));
      }
    }
    const answers = [...before, answer].sort((a, b) => a.at - b.at).slice(-KEPT);
    this.#answers.set(report.who, answers);
    if (others.length > 0) this.#findInterleavedReplies(report.who, answers);
  }

  #findInterleavedReplies(address: string, answers: readonly Answer[]): void {
    answers.forEach((first, i) => {
      const again = answers.findIndex((one, k) => k > i && one.node === first.node);
      const between = answers.slice(i + 1, Math.max(i + 1, again)).find((one) => one.node !== first.node);
      if (!between || answers[again]!.at - first.at > INTERLEAVE_MAX_MS) return;
      this.#recordOverlap(address, [first.node, between.node], first.at, answers[again]!.at);
    });
  }

  /** Records a split brain interval, or extends the address's previous interval if the two are adjacent. */
  #recordOverlap(address: string, nodes: readonly string[], fromMs: number, toMs: number): void {
    const last = this.#overlaps.findLast((one) => one.address === address);
    if (last && fromMs <= last.toMs + INTERLEAVE_MAX_MS) {
      last.fromMs = Math.min(last.fromMs, fromMs);
      last.toMs = Math.max(last.toMs, toMs);
      last.nodes = [...new Set([...last.nodes, ...nodes])].sort();
    } else {
      this.#overlaps.push({ address, nodes: [...new Set(nodes)].sort(), fromMs, toMs });
    }
  }

  #recordOwnership(address: string, node: string, at: number): void {
    const last = this.#ownershipIntervals.findLast((one) => one.address === address && one.node === node);
    if (last && at <= last.toMs + OWNERSHIP_GAP_MAX_MS) last.toMs = Math.max(last.toMs, at);
    else this.#ownershipIntervals.push({ address, node, fromMs: at, toMs: at });
  }

  /** Returns the node that answered last, provided that it answered one of the newest probes. */
  currentOwner(address: string): string | null {
    const late = (answer: Answer): boolean =>
      answer.round < (this.#rounds.get(answer.watcher)?.newest ?? 0) - UNANSWERED_ROUNDS_MAX;
    return this.#answers.get(address)?.findLast((answer) => !late(answer))?.node ?? null;
  }

  /** Returns every node that has answered for the address, in order of first appearance. */
  allOwners(address: string): string[] {
    return [...(this.#owners.get(address) ?? [])];
  }

  /** Returns the intervals in which nodes answered for addresses, with times relative to `zero`. */
  ownershipIntervals(zero: number): OwnershipInterval[] {
    return this.#ownershipIntervals.map((one) => ({ ...one, fromMs: one.fromMs - zero, toMs: one.toMs - zero }));
  }

  /** Returns the split brain intervals, with times relative to `zero`. */
  overlaps(zero: number): SplitBrainInterval[] {
    return this.#overlaps.map((one) => ({ ...one, fromMs: one.fromMs - zero, toMs: one.toMs - zero }));
  }
}

import type { MacLocationInterval } from '../../../drivers/lab.js';
import type { Ms } from '../../base/time.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { usesGate } from '../../core/takeover/floating/gate-request.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** A switch that sees a MAC on two ports within this time treats it as a loop or an attack. */
const WITHIN_MS: Ms = 1000;

/** The tolerance for comparing times, because the event log and the wire use different clocks. */
const ROUNDING_MS: Ms = 0.5;

/** The number of MAC events to keep. MAC moves are rare, so this is far more than can occur within a second. */
const KEPT = 256;

/**
 * Returns whether the event log explains this move of a MAC between NICs. It does if the new NIC logged `mac-taken`
 * while the old NIC had the MAC. Between NICs of one node it is enough that the last such event names the new NIC,
 * because the old one may start to use the MAC after that event, until the netlink worker catches up.
 */
function isRecorded(from: MacLocationInterval, to: MacLocationInterval, journal: readonly NodeEvent[]): boolean {
  const isTo = ({ node, nic }: NodeEvent): boolean => node === to.node && nic === to.nic;
  const taken = journal.filter(
    ({ event, at, evidence }) => event === 'mac-taken' && evidence?.['mac'] === to.mac && at <= to.fromMs + ROUNDING_MS,
  );
  if (taken.some((entry) => isTo(entry) && entry.at >= from.fromMs)) return true;
  const last = taken.at(-1);
  return from.node === to.node && last !== undefined && isTo(last);
}

/**
 * Returns whether the move is between the ports of a bond, which uses one MAC on whichever port works. The `port` event
 * is logged right afterward.
 */
function isWithinLag(from: MacLocationInterval, to: MacLocationInterval, journal: readonly NodeEvent[]): boolean {
  if (from.node !== to.node) return false;
  return journal.some(
    ({ event, node, cause, at }) =>
      event === 'port' &&
      node === to.node &&
      (cause === from.nic || cause === to.nic) &&
      Math.abs(at - to.fromMs) < WITHIN_MS,
  );
}

function describeMacFlap(from: MacLocationInterval, to: MacLocationInterval): string {
  const afterMs = Math.max(0, to.fromMs - from.toMs).toFixed(1);
  const location = `from ${to.node}.${to.nic} at ${to.fromMs.toFixed(0)} ms, ${afterMs} ms after ${from.node}.${from.nic}`;
  return `MAC address ${to.mac} was used ${location}, although no move of that MAC address was logged`;
}

function isMacFlap(from: MacLocationInterval, to: MacLocationInterval, journal: readonly NodeEvent[]): boolean {
  if (to.fromMs - from.toMs >= WITHIN_MS) return false;
  return !isRecorded(from, to, journal) && !isWithinLag(from, to, journal);
}

/**
 * Checks over a whole run that no MAC is sent from two switch ports within a second (rule S8), and describes each
 * violation. `stays` must be in chronological order for each MAC, and all times are in scenario time.
 *
 * `killedNodes` are the nodes whose daemon was killed in the middle of a change. It had no time to write its last events,
 * so each MAC may move once between the NICs of such a node without one.
 */
export function findMacFlaps(
  stays: readonly MacLocationInterval[],
  journal: readonly NodeEvent[],
  killedNodes: readonly string[] = [],
): string[] {
  const excused = new Set<string>();
  const last = new Map<string, MacLocationInterval>();
  const wrong: string[] = [];
  for (const stay of stays) {
    const from = last.get(stay.mac);
    last.set(stay.mac, stay);
    if (!from || !isMacFlap(from, stay, journal)) continue;
    if (from.node === stay.node && killedNodes.includes(stay.node) && !excused.has(stay.mac)) excused.add(stay.mac);
    else wrong.push(`S8: ${describeMacFlap(from, stay)}`);
  }
  return wrong;
}

/**
 * Rule S8: no MAC is sent from two switch ports within a second, except for a logged move. Between nodes, the
 * exceptions of rule S1 (one owner per address) apply. One is a node whose nftables rules were flushed, because nothing
 * stops its kernel from answering. The other is two nodes that own or are about to own the address, with `quorum: none`
 * or without those rules. Each exception lasts one second longer, which is how long a switch remembers a MAC, and the
 * rightful owner may take the MAC back.
 */
export class MacOnOnePortInvariant implements Invariant {
  readonly name = 'S8';
  readonly #facts: ClusterFacts;
  /** The recent `mac-taken`, `mac-tested` and `port` events, newest last. */
  #recorded: NodeEvent[] = [];
  /** Maps each MAC to the time at which it began to be sent from a port that an exception permits. */
  readonly #excused = new Map<string, Ms>();
  /**
   * Maps a node to the last time that its nftables rules were missing, and a `MAC node` key to the last time that the
   * node answered for an address with that MAC.
   */
  readonly #lastSeen = new Map<string, Ms>();
  /** Maps a node to the last time that it had no power. A boot gives each NIC its permanent MAC again. */
  readonly #unpoweredAt = new Map<string, Ms>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  changed(): void {
    const { cluster, nodes } = this.#facts;
    for (const node of nodes) if (this.#isGateless(node)) this.#lastSeen.set(node, this.#facts.now());
    for (const node of nodes) if (!this.#facts.host(node).powered) this.#unpoweredAt.set(node, this.#facts.now());
    if (cluster.quorum !== 'none') return;
    for (const { mac, id } of floatingAddresses(cluster)) {
      if (mac !== undefined) {
        for (const node of this.#facts.answering(id)) this.#lastSeen.set(`${mac} ${node}`, this.#facts.now());
      }
    }
  }

  #wasSeen(what: string): boolean {
    return this.#facts.now() - (this.#lastSeen.get(what) ?? -Infinity) < WITHIN_MS;
  }

  journalled(entry: NodeEvent): void {
    if (entry.event !== 'mac-taken' && entry.event !== 'mac-tested' && entry.event !== 'port') return;
    this.#recorded.push(entry);
    if (this.#recorded.length > KEPT) this.#recorded.splice(0, KEPT / 2);
  }

  macMoved(from: MacLocationInterval, to: MacLocationInterval): void {
    const { nodes } = this.#facts;
    // Copy both periods, because they grow as further frames are sent.
    const [was, is] = [{ ...from }, { ...to }];
    if (!nodes.includes(from.node) || !nodes.includes(to.node) || !isMacFlap(was, is, this.#recorded)) return;
    if (from.node !== to.node) {
      if (!this.#isExcused(was, is)) this.#facts.violated('S8', describeMacFlap(was, is));
      return;
    }
    const hasBooted = this.#facts.now() - (this.#unpoweredAt.get(to.node) ?? -Infinity) < WITHIN_MS;
    if (hasBooted) return;
    // Check again later, because a bond logs its port change only after the move.
    this.#facts.after(WITHIN_MS, () => {
      if (isMacFlap(was, is, this.#recorded)) this.#facts.violated('S8', describeMacFlap(was, is));
    });
  }

  #isExcused(from: MacLocationInterval, to: MacLocationInterval): boolean {
    const wasExcused = this.#excused.get(from.mac) === from.fromMs;
    this.#excused.delete(from.mac);
    const { cluster } = this.#facts;
    // Without the gate (the nftables rules that enforce the lease), nothing stops the kernel from answering for a
    // frozen or dead daemon, so two nodes may use the MAC.
    const maySplitBrain =
      !usesGate(cluster) ||
      (cluster.quorum === 'none' &&
        (this.#holds(from) || this.#hasTaken(from) || this.#wasSeen(`${from.mac} ${from.node}`)));
    const isNewOwner = this.#holds(to) || this.#hasTaken(to);
    const isRightful = (wasExcused || maySplitBrain || this.#isFlushed(from.node)) && isNewOwner;
    const isExcused = this.#isFlushed(to.node) || isRightful;
    if (isExcused && (maySplitBrain || this.#isFlushed(to.node))) this.#excused.set(to.mac, to.fromMs);
    return isExcused;
  }

  #isFlushed(node: string): boolean {
    return this.#isGateless(node) || this.#wasSeen(node);
  }

  #isGateless(node: string): boolean {
    return usesGate(this.#facts.cluster) && !this.#facts.host(node).gateStands;
  }

  /** Returns whether this node was the last to take the MAC over. A node tests the MAC before it has the address. */
  #hasTaken(stay: MacLocationInterval): boolean {
    const { mac, node } = stay;
    const taken = this.#recorded.findLast(({ event, evidence }) => event === 'mac-taken' && evidence?.['mac'] === mac);
    return taken?.node === node || this.#isTestingMac(stay);
  }

  /**
   * Returns whether the node is still testing the MAC. With `quorum: none`, another node may take the MAC over during
   * the test, which continues.
   */
  #isTestingMac({ mac, node, nic }: MacLocationInterval): boolean {
    if (this.#facts.cluster.quorum !== 'none') return false;
    const last = this.#recorded.findLast((entry) => entry.node === node && entry.evidence?.['mac'] === mac);
    return last?.event === 'mac-taken' && last.nic === nic && this.#facts.now() - last.at < WITHIN_MS;
  }

  /** Returns whether the node answers for an address that has this MAC. */
  #holds({ mac, node }: MacLocationInterval): boolean {
    const addresses = floatingAddresses(this.#facts.cluster).filter((floating) => floating.mac === mac);
    return addresses.some(({ id }) => this.#facts.answering(id).includes(node));
  }
}

/**
 * Simulates a cable between two endpoints. It can be cut, drop all frames in one or both directions, or lose, duplicate
 * and delay frames at random.
 */

import type { Ms } from '../../../src/base/time.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_POLL } from '../../../src/core/wire/ethernet.js';
import { POLL_LENGTH_MAX } from '../../../src/core/wire/poll.js';
import { SMALL_FRAME_MAX_BYTES } from '../../scenario/fault.js';
import type { Random } from '../random.js';
import { HOPS_MAX, type Frame, type HealFault, type SimulationEnvironment } from '../wire.js';
import { frameLength, hasForeignSource } from './port-filters.js';

/** The delay of a frame that is reordered or duplicated. */
const REORDER_DELAY_MS: { from: Ms; to: Ms } = { from: 0.05, to: 20 };

/** The number of frames that a switch buffers for one port. Further frames are dropped. */
const CLOGGED_MAX = 5000;

/** The time that a frame waits in a saturated queue, and the share of frames for which the queue has no room. */
const SATURATED = { fromMs: 16, toMs: 22, lossPercent: 5 };

/** The length of the Ethernet, IPv4 and UDP headers. */
const DATAGRAM_HEADERS_BYTES = 42;

/** The index of one of a cable's two ends. */
export type EndIndex = 0 | 1;

interface RandomLoss {
  percent: number;
  towards: readonly EndIndex[];
  isOnlyLarge: boolean;
}

/** An endpoint that a cable can be plugged into: a NIC or a bridge port. */
export interface CableEnd {
  /** Returns whether this end is powered and puts a signal on the cable. */
  powered(): boolean;
  carrierChanged(carrier: boolean): void;
  /** Receives a frame. `hops` is the number of cables that the frame has crossed so far. */
  receive(frame: Frame, hops: number): void;
}

export class Cable {
  readonly ends: readonly [CableEnd, CableEnd];
  /** Injected fault: whether frames toward end 0 and toward end 1 are dropped. */
  readonly drops: [boolean, boolean] = [false, false];
  /** Injected faults: the VLANs whose frames are dropped toward one end. */
  readonly droppedVlans = new Set<{ id: number; towards: EndIndex }>();
  /** Injected faults: the kinds of frames that are dropped toward one end. */
  readonly droppedKinds = new Set<{ matches: (frame: Frame) => boolean; towards: EndIndex }>();
  /** Injected fault: only frames with this source MAC pass toward end 1. If it is null, all frames pass. */
  bound: string | null = null;
  /** Injected fault: frames with this source MAC are dropped toward end 0. */
  prunedSource: string | null = null;
  /** Injected fault: whether frames toward end 1 are dropped if they have another host's source IP address. */
  guardsSources = false;
  /** Injected fault: whether ARP and IP packets toward end 1 are dropped. */
  filtersAddresses = false;
  /** Injected fault: frames longer than this are dropped in both directions. */
  longest = Infinity;
  /** Injected fault: the extra delay that is added to each frame. */
  delayMs: Ms = 0;
  /** IP packets cross every cable at once, so this delay is added to the round trip of a daemon's ping afterwards. */
  pingDelayMs: Ms = 0;
  readonly #sim: SimulationEnvironment;
  readonly #random: Random;
  /**
   * A separate random stream for the rare large frames that test a link, so that they do not affect the random outcomes
   * of other frames.
   */
  readonly #randomOfLong: Random;
  /** The reachability probes and the requests to ports have their own stream for the same reason. */
  readonly #randomOfProbes: Random;
  /** Injected fault: the frames that are queued in a congested cable. It is null if the cable is not congested. */
  #clogged: { frame: Frame; end: CableEnd; hops: number }[] | null = null;
  /** Injected faults. Each one drops frames independently of the others. */
  #losses: readonly RandomLoss[] = [];
  /** Injected fault: for each end, the number of faults that saturate the queue toward it. */
  readonly #saturations: [number, number] = [0, 0];
  /** For each end, the time at which the last frame in the saturated queue arrives. */
  readonly #queuedUntil: [Ms, Ms] = [0, 0];
  #corruptPercent = 0;
  #duplicatePercent = 0;
  #reorderPercent = 0;
  #cut = false;
  #closed = false;
  #carrier = false;

  constructor(sim: SimulationEnvironment, name: string, first: CableEnd, second: CableEnd) {
    this.#sim = sim;
    this.#random = sim.random.stream(`cable ${name}`);
    this.#randomOfLong = sim.random.stream(`cable ${name} long`);
    this.#randomOfProbes = sim.random.stream(`cable ${name} probes`);
    this.ends = [first, second];
  }

  get carrier(): boolean {
    return this.#carrier;
  }

  set cut(cut: boolean) {
    this.#cut = cut;
    this.updateCarrier();
  }

  /** Whether a fence device has disabled the switch port of this cable. This is independent of other faults. */
  get closed(): boolean {
    return this.#closed;
  }

  set closed(closed: boolean) {
    this.#closed = closed;
    this.updateCarrier();
    // Report the change even if the carrier stays the same (a cut cable has already lost it), because fencing affects
    // which node can answer.
    this.#sim.changed();
  }

  drop(towards: 0 | 1, dropped: boolean): void {
    this.drops[towards] = dropped;
    this.#sim.changed();
  }

  lose(percent: number, towards: readonly EndIndex[] = [0, 1], isOnlyLarge = false): HealFault {
    const loss: RandomLoss = { percent, towards, isOnlyLarge };
    this.#losses = [...this.#losses, loss];
    this.#sim.changed();
    return () => {
      this.#losses = this.#losses.filter((other) => other !== loss);
      this.#sim.changed();
    };
  }

  saturate(towards: readonly EndIndex[]): HealFault {
    for (const end of towards) this.#saturations[end]++;
    const healLoss = this.lose(SATURATED.lossPercent, towards);
    return () => {
      for (const end of towards) this.#saturations[end]--;
      healLoss();
    };
  }

  corrupt(percent: number): void {
    this.#corruptPercent = percent;
  }

  /** Starts queuing all frames, and returns a function that releases them in their original order. */
  clog(): () => void {
    this.#clogged ??= [];
    return () => {
      const waiting = this.#clogged ?? [];
      this.#clogged = null;
      for (const { frame, end, hops } of waiting) if (this.#carrier) end.receive(frame, hops);
    };
  }

  duplicate(percent: number): void {
    this.#duplicatePercent = percent;
  }

  reorder(percent: number): void {
    this.#reorderPercent = percent;
  }

  /** Returns whether a frame can reach the given end, ignoring random loss. */
  passes(towards: 0 | 1): boolean {
    return this.#carrier && !this.drops[towards];
  }

  /** Returns whether the cable is intact and its other end has power. */
  bringsSignalTo(end: CableEnd): boolean {
    return !this.#cut && !this.#closed && this.ends.every((other) => other === end || other.powered());
  }

  /** Recomputes the carrier state. Call it when an end gains or loses power. */
  updateCarrier(): void {
    const carrier = !this.#cut && !this.#closed && this.ends[0].powered() && this.ends[1].powered();
    if (carrier === this.#carrier) return;
    this.#carrier = carrier;
    this.ends[0].carrierChanged(carrier);
    this.ends[1].carrierChanged(carrier);
    this.#sim.changed();
  }

  send(from: CableEnd, frame: Frame, hops: number): void {
    const towards = from === this.ends[0] ? 1 : 0;
    if (!this.#carrier || this.drops[towards] || hops >= HOPS_MAX) return;
    if (
      frame.vlan !== undefined &&
      [...this.droppedVlans].some((it) => it.id === frame.vlan && it.towards === towards)
    ) {
      return;
    }
    if (towards === 1 && this.bound !== null && frame.source !== this.bound) return;
    if (towards === 0 && frame.source === this.prunedSource) return;
    if (towards === 1 && this.guardsSources && hasForeignSource(frame)) return;
    if (towards === 1 && this.filtersAddresses && frame.etherType !== ETHERTYPE_POLL) return;
    for (const kind of this.droppedKinds) if (kind.towards === towards && kind.matches(frame)) return;
    if (frameLength(frame) > this.longest) return;
    if (this.#losses.length > 0 && this.#loses(frame, towards)) return;
    const end = this.ends[towards];
    if (frame.packet?.trace.delayMs !== undefined) frame.packet.trace.delayMs += this.pingDelayMs;
    if (frame.packet !== undefined) end.receive(frame, hops + 1);
    else if (this.#saturations[towards] > 0) this.#enqueue(towards, frame, hops + 1);
    else this.#deliver(end, frame, hops + 1);
  }

  /** Delays the frame in a saturated queue, which keeps the order of its frames. */
  #enqueue(towards: EndIndex, frame: Frame, hops: number): void {
    const { clock } = this.#sim;
    const waitMs = this.#randomFor(frame).between(SATURATED.fromMs, SATURATED.toMs);
    this.#queuedUntil[towards] = Math.max(this.#queuedUntil[towards], clock.now + waitMs);
    clock.at(this.#queuedUntil[towards], () => {
      if (this.#carrier) this.#deliver(this.ends[towards], frame, hops);
    });
  }

  #deliver(end: CableEnd, frame: Frame, hops: number): void {
    if (this.#isDisturbed()) this.#sendDisturbed(end, frame, hops);
    else end.receive(frame, hops);
  }

  #isDisturbed(): boolean {
    return (
      this.#duplicatePercent + this.#reorderPercent + this.#corruptPercent + this.delayMs > 0 || this.#clogged !== null
    );
  }

  #sendDisturbed(end: CableEnd, sent: Frame, hops: number): void {
    const random = this.#randomFor(sent);
    const frame = occursWithChance(random, this.#corruptPercent) ? damaged(sent, random) : sent;
    if (frame === null) return;
    if (occursWithChance(random, this.#duplicatePercent)) this.#receiveLate(end, frame, hops);
    if (occursWithChance(random, this.#reorderPercent)) {
      this.#receiveLate(end, frame, hops);
    } else if (this.#clogged !== null) {
      if (this.#clogged.length < CLOGGED_MAX) this.#clogged.push({ frame, end, hops });
    } else if (this.delayMs > 0) {
      this.#receiveAfter(this.delayMs, end, frame, hops);
    } else {
      end.receive(frame, hops);
    }
  }

  #randomFor({ bytes, packet }: Frame): Random {
    if (packet?.isProbe || packet?.check) return this.#randomOfProbes;
    return bytes.length > POLL_LENGTH_MAX ? this.#randomOfLong : this.#random;
  }

  #receiveLate(end: CableEnd, frame: Frame, hops: number): void {
    this.#receiveAfter(
      this.delayMs + this.#randomFor(frame).between(REORDER_DELAY_MS.from, REORDER_DELAY_MS.to),
      end,
      frame,
      hops,
    );
  }

  #receiveAfter(ms: Ms, end: CableEnd, frame: Frame, hops: number): void {
    this.#sim.clock.after(ms, () => {
      if (this.#carrier) end.receive(frame, hops);
    });
  }

  #loses(frame: Frame, end: EndIndex): boolean {
    let passes = 1;
    for (const { percent, towards, isOnlyLarge } of this.#losses) {
      if (towards.includes(end) && (!isOnlyLarge || isLarge(frame))) passes *= 1 - percent / 100;
    }
    if (passes === 1) return false;
    const trace = frame.packet?.trace;
    if (trace === undefined || trace.chance === null) return this.#randomFor(frame).unit() >= passes;
    trace.chance *= passes;
    return false;
  }
}

/** The packets of applications have no length in the simulator, and count as small. */
function isLarge({ bytes, datagram, packet }: Frame): boolean {
  const content = datagram?.content;
  const length =
    content instanceof Uint8Array ? DATAGRAM_HEADERS_BYTES + content.length : (packet?.length ?? bytes.length);
  return length > SMALL_FRAME_MAX_BYTES;
}

function occursWithChance(random: Random, percent: number): boolean {
  return percent > 0 && random.unit() < percent / 100;
}

/**
 * Returns the frame with one bit flipped that the Ethernet checksum did not detect. Returns null for frames that are
 * not baton's, because the kernel detects their corruption and drops them.
 */
function damaged(frame: Frame, random: Random): Frame | null {
  const content = frame.datagram?.content;
  if (content instanceof Uint8Array) {
    return { ...frame, datagram: { ...frame.datagram!, content: flipped(content, 0, random) } };
  }
  if (frame.etherType !== ETHERTYPE_POLL) return null;
  return { ...frame, bytes: flipped(frame.bytes, ETHERNET_HEADER_LENGTH, random) };
}

/**
 * The buffers that are already corrupted. They are not corrupted again, because a second flip on another cable could
 * undo the first.
 */
const damagedBytes = new WeakSet<Uint8Array>();

function flipped(bytes: Uint8Array, from: number, random: Random): Uint8Array {
  if (damagedBytes.has(bytes)) return bytes;
  const copy = bytes.slice();
  damagedBytes.add(copy);
  const at = from + Math.floor(random.unit() * (bytes.length - from));
  if (at < copy.length) copy[at]! ^= 1 << Math.floor(random.unit() * 8);
  return copy;
}

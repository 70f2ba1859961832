/**
 * Simulates the kernel's neighbor table (net/core/neighbour.c): the entry states, the rules for overwriting an entry,
 * and address resolution. It covers both ARP (net/ipv4/arp.c) and IPv6 neighbor discovery (net/ipv6/ndisc.c).
 */

import { ipFamily, UNSPECIFIED_V4, UNSPECIFIED_V6 } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import {
  arpProbe,
  arpReply,
  arpRequest,
  decodeArp,
  isGratuitousArp,
  type ArpPacket,
} from '../../../src/core/wire/arp.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../../src/core/wire/ethernet.js';
import { MAC_ZERO, writeMac } from '../../../src/core/wire/mac.js';
import {
  decodeNdp,
  neighborAdvertisementReply,
  neighborSolicitationFrame,
  type NeighborAdvertisement,
  type NeighborSolicitation,
} from '../../../src/core/wire/ndp.js';
import type { Timer } from '../clock.js';
import type { Random } from '../random.js';
import type { Frame, SimulationEnvironment } from '../wire.js';
import type { Nic } from './nic.js';

/** The NUD_* neighbor states from linux/neighbour.h. */
export const NUD = {
  incomplete: 0x01,
  reachable: 0x02,
  stale: 0x04,
  delay: 0x08,
  probe: 0x10,
  failed: 0x20,
  noarp: 0x40,
  permanent: 0x80,
} as const;
const VALID = NUD.reachable | NUD.stale | NUD.delay | NUD.probe | NUD.noarp | NUD.permanent;
const CONNECTED = NUD.reachable | NUD.noarp | NUD.permanent;
/** The states in which an entry holds a dynamically learned MAC. */
const LEARNT = NUD.reachable | NUD.stale | NUD.delay | NUD.probe;

/**
 * How long an entry stays reachable: a random 0.5 to 1.5 times `base_reachable_time`, which defaults to 30 s in
 * net.ipv4.neigh.
 */
const REACHABLE_MS = { from: 15_000, to: 45_000 };
const DELAY_PROBE_MS: Ms = 5000;
const RETRANSMIT_MS: Ms = 1000;
const SOLICITATIONS_MAX = 3;
/** The kernel's `locktime`: if several replies arrive within this time, the first one is kept. */
const LOCK_MS: Ms = 1000;
const QUEUE_MAX = 101;

/**
 * Returns the state as the Linux driver reports it: a learned entry is always reported as stale. The result is 0 if the
 * entry holds no MAC.
 */
export function reportedNeighbourState(state: number): number {
  return (state & LEARNT) === 0 ? state & (NUD.noarp | NUD.permanent) : NUD.stale;
}

export interface NeighbourEntry {
  nic: string;
  address: string;
  mac: string;
  state: number;
  updatedAt: Ms;
  /** The time at which a sender last confirmed that the neighbor is reachable. */
  confirmedAt: Ms;
  asked: number;
  timer?: Timer;
  queue: (() => void)[];
}

/** The part of a host that its neighbor table uses. */
interface NeighboursHost {
  readonly sim: SimulationEnvironment;
  readonly random: Random;
  readonly nics: ReadonlyMap<string, Nic>;
  readonly gate: { allowsAddress(id: string): boolean; idOn(nic: string, address: string): string };
  owns(address: string): boolean;
  answersArp(nic: Nic, address: string): boolean;
  answersSolicitation(nic: Nic, address: string): boolean;
  sourceFor(nic: Nic, address: string): string | null;
  notifyChanged(nic: string): void;
}

export class NeighbourTable {
  /** Injected fault: gratuitous ARP and unsolicited neighbor advertisements have no effect. */
  ignoresAnnouncements = false;
  /** The neighbor entries, by NIC name and then by address. */
  readonly #entries = new Map<string, Map<string, NeighbourEntry>>();
  readonly #host: NeighboursHost;
  /** Whether the cache never revalidates its entries. An entry then changes only when a received frame overwrites it. */
  readonly #stuck: boolean;

  constructor(host: NeighboursHost, stuck: boolean) {
    this.#host = host;
    this.#stuck = stuck;
  }

  of(nic: string, address: string): NeighbourEntry | undefined {
    return this.#entries.get(nic)?.get(address);
  }

  on(nic: string): NeighbourEntry[] {
    return [...(this.#entries.get(nic)?.values() ?? [])];
  }

  /** Returns the neighbor's MAC, or null while it is being resolved. In that case, `then` runs once the MAC is known. */
  resolve(nic: Nic, address: string, then?: () => void): string | null {
    const entry = this.of(nic.name, address) ?? this.#create(nic.name, address);
    if ((entry.state & VALID) !== 0) {
      if (entry.state === NUD.stale && !this.#stuck) this.#enter(entry, NUD.delay);
      return entry.mac;
    }
    if (then && entry.queue.length < QUEUE_MAX) entry.queue.push(then);
    if (entry.state !== NUD.incomplete) {
      entry.asked = 0;
      this.#enter(entry, NUD.incomplete);
    }
    return null;
  }

  /** Simulates neigh_confirm. The confirmation takes effect when the entry's timer expires. */
  confirm(nic: string, address: string): void {
    const entry = this.of(nic, address);
    if (entry !== undefined && (entry.state & VALID) !== 0) entry.confirmedAt = this.#host.sim.clock.now;
  }

  set(nic: string, address: string, mac: string, state: number): void {
    const entry = this.of(nic, address) ?? this.#create(nic, address);
    this.#update(entry, mac, state, true);
  }

  delete(nic: string, address: string): boolean {
    const entry = this.of(nic, address);
    if (entry) this.#forget(entry);
    return entry !== undefined;
  }

  /** Flushes the NIC's entries. Permanent entries survive a carrier loss, but not setting the NIC down. */
  flush(nic: string, keepPermanent: boolean): void {
    for (const entry of this.on(nic)) if (!(keepPermanent && entry.state === NUD.permanent)) this.#forget(entry);
  }

  rename(from: string, to: string): void {
    const renamed = this.#entries.get(from);
    if (renamed === undefined) return;
    for (const entry of renamed.values()) entry.nic = to;
    this.#entries.delete(from);
    this.#entries.set(to, renamed);
  }

  receive(nic: Nic, frame: Frame): void {
    if (frame.etherType === ETHERTYPE_ARP) {
      const arp = (frame.arp ??= decodeArp(frame.bytes.subarray(ETHERNET_HEADER_LENGTH)));
      if (typeof arp !== 'string') this.#receiveArp(nic, arp, frame.destination === nic.mac);
    } else if (frame.etherType === ETHERTYPE_IPV6) {
      const ndp = (frame.ndp ??= decodeNdp(frame.bytes.subarray(ETHERNET_HEADER_LENGTH)));
      if (typeof ndp === 'string') return;
      if (ndp.type === 'neighbour-solicitation') this.#receiveSolicitation(nic, ndp, frame.source);
      else this.#receiveAdvertisement(nic, ndp);
    }
  }

  /** Handles a received ARP packet like the kernel's arp_process. */
  #receiveArp(nic: Nic, arp: ArpPacket, unicast: boolean): void {
    if (arp.op === 'request' && this.#host.answersArp(nic, arp.tpa)) {
      if (arp.spa !== UNSPECIFIED_V4) {
        const asker = this.of(nic.name, arp.spa) ?? this.#create(nic.name, arp.spa);
        this.#update(asker, arp.sha, NUD.stale, true);
      }
      this.#reply(nic, arp.tpa, arpReply(nic.mac, arp.tpa, arp.sha, arp.spa));
      return;
    }
    if (arp.spa === UNSPECIFIED_V4 || (this.ignoresAnnouncements && isGratuitousArp(arp))) return;
    const entry = this.of(nic.name, arp.spa);
    if (!entry) return;
    const gratuitous =
      isGratuitousArp(arp) && (arp.op === 'request' || arp.tha === arp.sha) && !this.#host.owns(arp.spa);
    const override = gratuitous || this.#host.sim.clock.now > entry.updatedAt + LOCK_MS;
    this.#update(entry, arp.sha, arp.op === 'reply' && unicast ? NUD.reachable : NUD.stale, override);
  }

  #receiveSolicitation(nic: Nic, asked: NeighborSolicitation, askerMac: string): void {
    if (!this.#host.answersSolicitation(nic, asked.target)) return;
    if (asked.source !== UNSPECIFIED_V6 && asked.sourceLinkLayer !== undefined) {
      const asker = this.of(nic.name, asked.source) ?? this.#create(nic.name, asked.source);
      this.#update(asker, asked.sourceLinkLayer, NUD.stale, true);
      // The reply is an ordinary packet, so sending it counts as a use of the neighbor entry.
      this.resolve(nic, asked.source);
    }
    this.#reply(nic, asked.target, neighborAdvertisementReply(nic.mac, asked, askerMac, false));
  }

  /** Sends the kernel's own reply. It passes the gate's output hooks, which exist even without an egress hook. */
  #reply(nic: Nic, address: string, bytes: Uint8Array): void {
    if (this.#host.gate.allowsAddress(this.#host.gate.idOn(nic.name, address))) nic.transmitBytes(bytes);
  }

  #receiveAdvertisement(nic: Nic, advertisement: NeighborAdvertisement): void {
    const entry = this.of(nic.name, advertisement.target);
    if (!entry || advertisement.targetLinkLayer === undefined) return;
    if (this.ignoresAnnouncements && !advertisement.solicited) return;
    const known = (entry.state & VALID) !== 0 && entry.mac !== advertisement.targetLinkLayer;
    // RFC 4861 section 7.2.5: without the override flag, a different MAC only turns a reachable entry stale.
    if (known && !advertisement.override) {
      if (entry.state === NUD.reachable) this.#enter(entry, NUD.stale);
      return;
    }
    this.#update(
      entry,
      advertisement.targetLinkLayer,
      advertisement.solicited ? NUD.reachable : NUD.stale,
      advertisement.override,
    );
  }

  /** Updates an entry like the kernel's __neigh_update. */
  #update(entry: NeighbourEntry, mac: string, wanted: number, override: boolean): void {
    let state = wanted;
    if ((entry.state & VALID) !== 0 && (wanted & NUD.permanent) === 0) {
      if (entry.state === NUD.permanent) return;
      if (mac !== entry.mac && !override) return;
      if (mac === entry.mac && wanted === NUD.stale) state = entry.state;
    }
    const fresh = state !== entry.state || mac !== entry.mac;
    if (!fresh && (state & CONNECTED) === 0) return;
    if (fresh) entry.updatedAt = this.#host.sim.clock.now;
    this.#enter(entry, state, mac);
    const waiting = entry.queue.splice(0);
    for (const then of waiting) then();
  }

  #create(nic: string, address: string): NeighbourEntry {
    const entry = {
      nic,
      address,
      mac: MAC_ZERO,
      state: 0,
      updatedAt: -Infinity,
      confirmedAt: -Infinity,
      asked: 0,
      queue: [],
    };
    const there = this.#entries.get(nic);
    if (there === undefined) this.#entries.set(nic, new Map([[address, entry]]));
    else there.set(address, entry);
    return entry;
  }

  #forget(entry: NeighbourEntry): void {
    if (entry.timer) entry.timer.cancelled = true;
    this.#entries.get(entry.nic)?.delete(entry.address);
    this.#host.notifyChanged(entry.nic);
  }

  #enter(entry: NeighbourEntry, state: number, mac = entry.mac): void {
    const isNews = reportedNeighbourState(state) !== reportedNeighbourState(entry.state) || mac !== entry.mac;
    if (entry.timer) entry.timer.cancelled = true;
    // Earlier confirmations applied to the old MAC, so discard them.
    if (mac !== entry.mac) entry.confirmedAt = -Infinity;
    entry.state = state;
    entry.mac = mac;
    if (state === NUD.reachable && !this.#stuck) {
      this.#markStaleAfter(entry, this.#host.random.between(REACHABLE_MS.from, REACHABLE_MS.to));
    }
    if (state === NUD.delay) this.#later(entry, DELAY_PROBE_MS, () => this.#endDelay(entry));
    if (state === NUD.incomplete) this.#solicit(entry);
    if (isNews) this.#host.notifyChanged(entry.nic);
    else this.#host.sim.changed();
  }

  /** Marks a reachable entry as stale `reachableMs` after its last confirmation, like the kernel's neigh_timer_handler. */
  #markStaleAfter(entry: NeighbourEntry, reachableMs: Ms, leftMs = reachableMs): void {
    this.#later(entry, leftMs, () => {
      const left = entry.confirmedAt + reachableMs - this.#host.sim.clock.now;
      if (left > 0) this.#markStaleAfter(entry, reachableMs, left);
      else this.#enter(entry, NUD.stale);
    });
  }

  #endDelay(entry: NeighbourEntry): void {
    if (entry.confirmedAt + DELAY_PROBE_MS >= this.#host.sim.clock.now) this.#enter(entry, NUD.reachable);
    else this.#startProbes(entry);
  }

  #startProbes(entry: NeighbourEntry): void {
    entry.asked = 0;
    this.#enter(entry, NUD.probe);
    this.#solicit(entry);
  }

  #solicit(entry: NeighbourEntry): void {
    const nic = this.#host.nics.get(entry.nic);
    if (!nic || entry.asked >= SOLICITATIONS_MAX) {
      entry.queue.length = 0;
      this.#enter(entry, NUD.failed);
      return;
    }
    entry.asked++;
    this.#later(entry, RETRANSMIT_MS, () => this.#solicit(entry));
    const source = this.#host.sourceFor(nic, entry.address);
    // The gate drops the kernel's solicitations from a virtual IP that this node does not hold.
    if (source !== null && !this.#host.gate.allowsAddress(this.#host.gate.idOn(nic.name, source))) return;
    const bytes = this.#buildSolicitation(nic, entry.address, source);
    if (entry.state === NUD.probe) writeMac(bytes, 0, entry.mac);
    nic.transmitBytes(bytes);
  }

  #buildSolicitation(nic: Nic, address: string, source: string | null): Uint8Array {
    if (ipFamily(address) === 6) return neighborSolicitationFrame(nic.mac, source ?? UNSPECIFIED_V6, address);
    return source === null ? arpProbe(nic.mac, address) : arpRequest(nic.mac, source, address);
  }

  #later(entry: NeighbourEntry, delayMs: Ms, run: () => void): void {
    entry.timer = this.#host.sim.clock.after(delayMs, run);
  }
}

/**
 * Defines what all parts of the simulation share: the clock, the PRNG and the frames on the wire.
 *
 * Frames from baton and the kernels (poll, ARP, NDP) are real bytes and take time to travel. An application packet
 * (echo, TCP, multicast) travels its whole path instantly, hop by hop through the same cables, tables and caches. Its
 * trace records what it crossed, so a program that sends a thousand requests per second is simulated once, and again
 * only after the simulation has changed.
 */

import type { Ms } from '../../src/base/time.js';
import type { decodeArp } from '../../src/core/wire/arp.js';
import type { decodeNdp } from '../../src/core/wire/ndp.js';
import { Clock } from './clock.js';
import { SharedDiskMountTracker } from './fencing/storage.js';
import { Random } from './random.js';

export interface Packet {
  /** The number of masquerading hosts that have forwarded the packet. */
  forwards?: number;
  family: 4 | 6;
  source: string;
  destination: string;
  what: 'echo' | 'echo-answer' | 'datagram' | 'segment';
  segment?: Segment;
  /** The length of a padded echo request and of its answer. */
  length?: number;
  /** Whether the packet is a daemon's reachability probe, or the answer to one. */
  isProbe?: true;
  /** Set once the source node of a relayed move has forwarded the packet. No node relays it again (rule M5). */
  isForwarded?: true;
  /** The outside check or the client's request that a segment belongs to. */
  check?: ServiceRequest;
  /** The time that the server needs to answer an echo request. If it is absent, the answer is immediate. */
  serviceMs?: Ms;
  trace: PacketTrace;
  /** The host that applied source NAT to the packet, and the original source. The reply is routed back with this. */
  masked?: { by: string; source: string };
}

/** With `denied`, the service accepts the connection, but would refuse its health URL. */
export type ServiceAnswer = 'accepted' | 'denied' | 'refused';

/**
 * A request to the service behind the package's n-th health check. It is reduced to its TCP handshake, and a UDP
 * exchange to the first two segments of one.
 */
export interface ServiceRequest {
  package: string;
  nth: number;
  protocol: 'tcp' | 'udp';
  port: number;
  onAnswer: (answer: ServiceAnswer) => void;
  /** It is set in the server's reply. */
  answer?: ServiceAnswer;
}

/** A TCP segment. A server acknowledges a segment by answering with the same flag. */
export interface Segment {
  /** Identifies the connection by its client and port. */
  connection: string;
  flag: 'syn' | 'data' | 'fin' | 'rst';
  isFromServer: boolean;
}

/** Something that happened to application traffic. */
export type TrafficEvent =
  /** A packet has passed a host's gate, on its way in or out, or has been forwarded between two hosts over and over. */
  | { kind: 'accepted' | 'sent' | 'looped'; host: string; packet: Packet }
  /** A client got no answer to a request or a SYN. */
  | { kind: 'lost'; address: string; sentAt: Ms }
  /** A client received a reset for a connection that it had established with `server`. */
  | { kind: 'reset'; address: string; connection: string; server: string; openedAt: Ms };

/** Records what a packet and its reply encountered on their path. */
export interface PacketTrace {
  /** Called when the reply reaches the sender. */
  answered: () => void;
  /** The sum of the delays on the way. It is absent if the sender does not measure it. */
  delayMs?: Ms;
  /**
   * The product of the probabilities of passing each lossy cable. If it is null, loss is decided at random on each
   * cable instead.
   */
  chance: number | null;
  /**
   * The NIC counters on this packet's path. They are incremented for each identical later request, which is not
   * simulated again.
   */
  counted: { counters: { rx: number; tx: number }; counter: 'rx' | 'tx' }[];
}

/** A UDP datagram, which takes time to travel like a frame. Its content is delivered without serialization. */
export interface Datagram {
  family: 4 | 6;
  source: string;
  destination: string;
  port: number;
  content: unknown;
}

export interface Frame {
  destination: string;
  source: string;
  etherType: number;
  /** The ID in the frame's IEEE 802.1Q tag, which is not part of `bytes`. */
  vlan?: number | undefined;
  /** The LACP member on which the sender has put the frame. If it is absent, the bond chooses one. */
  member?: string;
  /** The bytes of the whole frame. They are empty if `packet` or `datagram` describes the payload. */
  bytes: Uint8Array;
  packet?: Packet;
  datagram?: Datagram;
  /** The number of times that the router or the rules of a relayed move have forwarded the packet. */
  relayed?: number;
  /** Set if the rules of a relayed move have forwarded the packet. */
  isRelayedByNode?: true;
  /** The MAC of the first sender, if the router has forwarded the packet. */
  origin?: string;
  /** The decoded payload, cached so that it is parsed only once for all receivers. */
  arp?: ReturnType<typeof decodeArp>;
  ndp?: ReturnType<typeof decodeNdp>;
}

/** The time that a frame takes to cross one cable. */
export const CABLE_DELAY_MS: Ms = 0.01;
/** The hop limit that ends a switching loop. It is higher than the length of any real path. */
export const HOPS_MAX = 16;

export class SimulationEnvironment {
  readonly clock = new Clock();
  readonly storage = new SharedDiskMountTracker();
  readonly random: Random;
  /** Called for each ARP or neighbor discovery frame that passes a host's nftables rules and is sent. */
  onSpoken: ((host: string, bytes: Uint8Array) => void) | null = null;
  /** Called when a frame leaves a host's NIC or bond port on the given cable. */
  onSent: ((host: string, nic: string, cable: object, frame: Frame) => void) | null = null;
  /** Called when a kernel table or a NIC of the host changes, whether or not its kernel has noticed. */
  onTouched: ((host: string) => void) | null = null;
  onTraffic: ((event: TrafficEvent) => void) | null = null;
  readonly #changed: (() => void)[] = [];

  constructor(seed: number) {
    this.random = new Random(seed);
  }

  /**
   * Notifies all subscribers that the simulated network has changed. Call it after changing any table, cache, carrier
   * or cable.
   */
  changed(): void {
    for (const listener of this.#changed) listener();
  }

  onChanged(listener: () => void): void {
    this.#changed.push(listener);
  }
}

/** A function that undoes an injected fault. */
export type HealFault = () => void;

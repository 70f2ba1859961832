/**
 * Performs `listen-on-ports` and `send-port-frame`. Only a socket for all EtherTypes that is bound to a port gets the frames
 * before the bonding driver drops them, and with their VLAN tag. The VLANs of a bond share that socket.
 *
 * A socket is never bound again, because the kernel would block the engine for that. It is closed on the thread pool instead.
 */

import type { Ms } from '../../../src/base/time.js';
import type { NicObservation } from '../../../src/core/input.js';
import type { PortFrameInput } from '../../../src/core/io/bond-io.js';
import { ETHERTYPE_MEMBER_POLL } from '../../../src/core/wire/ethernet.js';
import { parseMac } from '../../../src/core/wire/mac.js';
import { MEMBER_POLL_GROUPS } from '../../../src/core/wire/member-poll.js';
import { POLL_LENGTH_MAX, POLL_MULTICAST_MAC } from '../../../src/core/wire/poll.js';
import { BACKUP_PORT_FILTER, LACP_MEMBER_FILTER, NO_FRAMES } from './bond-port-filters.js';
import { ETH_P_ALL, PacketSocket } from './packet-socket.js';

const RECEPTION = {
  'active-backup': { filter: BACKUP_PORT_FILTER, groups: [POLL_MULTICAST_MAC] },
  lacp: { filter: LACP_MEMBER_FILTER, groups: MEMBER_POLL_GROUPS },
};
const SOCKET_OPTIONS = {
  etherType: ETH_P_ALL,
  frameBytes: POLL_LENGTH_MAX,
  // A bridge or a VLAN may have another MAC address than the port.
  acceptsOtherHosts: true,
  ignoresOutgoing: true,
  reportsVlan: true,
} as const;
const RETRY_MS: Ms = 10_000;
const VLAN_TAG_AT = 12;

export interface BondPortsListener {
  take: (input: PortFrameInput) => void;
  send: (ifindex: number, bytes: Uint8Array, until?: Ms) => void;
  /** Requests a new observation of these NICs. */
  observe: (nics: string[]) => void;
  drop: (reason: string) => void;
  /** These are called before and after each batch of frames. */
  enter: () => void;
  leave: () => void;
}

interface PortUse {
  mode: keyof typeof RECEPTION;
  users: { nic: string; port: string; vlan: number }[];
}

export class BondPortSockets {
  readonly #listener: BondPortsListener;
  readonly #retryMs: Ms;
  /** The NICs that are on a bond, and the ports that the state machine has asked for. */
  readonly #observed = new Map<string, NicObservation>();
  readonly #requested = new Map<string, readonly string[]>();
  /** The sockets by the ifindex of their port. */
  readonly #open = new Map<number, PortUse & { socket: PacketSocket }>();
  /** The NICs for which a socket could not be opened, until the next attempt. */
  readonly #failed = new Map<string, NodeJS.Timeout>();
  /** Without a socket for their EtherType, the kernel would count all member polls as dropped by the bond. */
  #memberPollSink: PacketSocket | undefined;

  constructor(listener: BondPortsListener, retryMs: Ms = RETRY_MS) {
    this.#listener = listener;
    this.#retryMs = retryMs;
  }

  /** Follows the kernel's state before the state machine does, and marks the bonds that lack a socket as untestable in `nics`. */
  updateBonds(nics: readonly NicObservation[], missing: readonly string[]): void {
    for (const nic of missing) this.#observed.delete(nic);
    for (const observed of nics) {
      if (observed.bond && this.#failed.has(observed.nic)) observed.bond.isUntestable = true;
      if (observed.bond) this.#observed.set(observed.nic, observed);
      else this.#observed.delete(observed.nic);
    }
    this.#updateSockets();
  }

  listen(nic: string, ports: readonly string[]): void {
    if (ports.length > 0) this.#requested.set(nic, ports);
    else this.#requested.delete(nic);
    this.#updateSockets();
  }

  canSend(nic: string, port: string): boolean {
    return this.#findOutlet(nic, port) !== undefined;
  }

  /** The frame is dropped if it is still queued at `until`. */
  send(nic: string, port: string, bytes: Uint8Array, until?: Ms): void {
    const outlet = this.#findOutlet(nic, port);
    if (outlet === undefined) this.#listener.drop('port-unwatched');
    else this.#listener.send(outlet.ifindex, withVlanTag(bytes, outlet.vlan), until);
  }

  #findOutlet(nic: string, port: string): { ifindex: number; vlan: number } | undefined {
    const ifindex = this.#observed.get(nic)?.portIfindexes?.[port] ?? 0;
    const open = this.#open.get(ifindex);
    // One frame from a backup port would divert all of the bond's traffic to it.
    const user = open?.mode === 'lacp' ? open.users.find((it) => it.nic === nic) : undefined;
    return user && { ifindex, vlan: user.vlan };
  }

  /** Delivers the waiting frames. After the time `until`, each socket delivers only one batch. */
  drain(until: Ms = Infinity): void {
    for (const { socket } of this.#open.values()) socket.drain(undefined, until);
  }

  close(): void {
    for (const timer of this.#failed.values()) clearTimeout(timer);
    this.#requested.clear();
    this.#updateSockets();
  }

  #wantedPorts(): Map<number, PortUse> {
    const wanted = new Map<number, PortUse>();
    for (const [nic, ports] of this.#requested) {
      const { bond, portIfindexes } = this.#observed.get(nic) ?? {};
      if (bond === undefined || bond.mode === 'other' || bond.isUntestable || this.#failed.has(nic)) continue;
      for (const port of ports) {
        const ifindex = portIfindexes?.[port];
        if (ifindex === undefined) continue;
        const use = wanted.get(ifindex) ?? { mode: bond.mode, users: [] };
        use.users.push({ nic, port, vlan: bond.vlan ?? 0 });
        wanted.set(ifindex, use);
      }
    }
    return wanted;
  }

  #updateSockets(): void {
    const wanted = this.#wantedPorts();
    for (const [ifindex, { mode, socket }] of this.#open) {
      if (wanted.get(ifindex)?.mode === mode) continue;
      socket.close();
      this.#open.delete(ifindex);
    }
    for (const [ifindex, use] of wanted) {
      const socket = this.#open.get(ifindex)?.socket ?? this.#openSocket(ifindex, use);
      if (socket !== null) this.#open.set(ifindex, { ...use, socket });
    }
    if ([...this.#open.values()].some(({ mode }) => mode === 'lacp')) return;
    this.#memberPollSink?.close();
    this.#memberPollSink = undefined;
  }

  #openSocket(ifindex: number, { mode, users }: PortUse): PacketSocket | null {
    const { drop, enter, leave } = this.#listener;
    const { filter, groups } = RECEPTION[mode];
    let socket: PacketSocket | undefined;
    try {
      if (mode === 'lacp') this.#memberPollSink ??= openMemberPollSink();
      socket = new PacketSocket(
        { ...SOCKET_OPTIONS, ifindex, filter },
        (_ifindex, bytes, _arrivedAt, vlan) => this.#handleFrame(ifindex, bytes, vlan),
        drop,
      );
      for (const group of groups) socket.join(ifindex, parseMac(group)!);
      socket.start(enter, leave);
      return socket;
    } catch {
      socket?.close();
      drop('port-unwatched');
      for (const { nic } of users) this.#suspendTests(nic);
      return null;
    }
  }

  /** A port without a socket would look deaf, so the state machine must learn that its silence means nothing. */
  #suspendTests(nic: string): void {
    if (this.#failed.has(nic)) return;
    const retry = (): void => {
      this.#failed.delete(nic);
      this.#listener.observe([nic]);
    };
    this.#failed.set(nic, setTimeout(retry, this.#retryMs));
    this.#listener.observe([nic]);
  }

  #handleFrame(ifindex: number, bytes: Uint8Array, frameVlan: number): void {
    for (const { nic, port, vlan } of this.#open.get(ifindex)?.users ?? []) {
      if (vlan === frameVlan) this.#listener.take({ kind: 'port-frame-received', nic, port, bytes: bytes.slice() });
    }
  }
}

function openMemberPollSink(): PacketSocket {
  const ignore = (): void => undefined;
  return new PacketSocket({ etherType: ETHERTYPE_MEMBER_POLL, filter: NO_FRAMES, frameBytes: 1 }, ignore, ignore);
}

/** Inserts an IEEE 802.1Q tag, unless `vlan` is 0. */
export function withVlanTag(frame: Uint8Array, vlan: number): Uint8Array {
  if (vlan === 0) return frame;
  const tag = Uint8Array.of(0x81, 0x00, vlan >> 8, vlan & 0xff);
  return Buffer.concat([frame.subarray(0, VLAN_TAG_AT), tag, frame.subarray(VLAN_TAG_AT)]);
}

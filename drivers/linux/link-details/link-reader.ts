/**
 * Reads the speed, counters and switch port of the configured NICs. It runs in the netlink worker, because the kernel
 * takes the rtnl lock for these values. It has no timer and its socket wakes nobody: all work is done during the
 * worker's periodic poll. The kernel therefore discards a flood of LLDP frames once the socket's small buffer is full.
 */

import { isMacvlanName } from '../../../src/base/macvlan.js';
import type { Ms } from '../../../src/base/time.js';
import type { DeviceReading, LinkReading, LinksReadInput } from '../../../src/core/io/link-reading.js';
import { ETHERTYPE_LLDP, NEAREST_BRIDGE_MAC } from '../../../src/core/wire/lldp.js';
import { MAC_LENGTH, writeMac } from '../../../src/core/wire/mac.js';
import type { LinkTable } from '../host-network/link-table.js';
import { decodeStats, encodeStatsRequest, RTM_GETSTATS, type LinkCounters } from '../netlink/link-stats.js';
import { decodeLink, RTM_DELLINK, RTM_NEWLINK, type Link } from '../netlink/link.js';
import { NetlinkError, type NetlinkMessage } from '../netlink/message.js';
import type { RtnetlinkSession } from '../netlink/session.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { PacketSocket } from '../sockets/packet-socket.js';
import { readLinkMode, type LinkMode } from './link-mode.js';
import { LldpNeighbors } from './lldp-neighbors.js';

/** This is just under ten seconds, because a reading waits for the worker's next poll. */
const IDLE_INTERVAL_MS: Ms = 9500;
/** A new speed comes with a link notification, so the periodic check is only a safeguard. */
const MODE_LIFETIME_MS: Ms = 60_000;
/** A host with more NICs is read in several turns, so that a failover never waits long for this thread. */
const NICS_PER_READING = 64;
const LLDP_BUFFER_BYTES = 1 << 17;
const LLDP_BATCHES_PER_POLL = 2;

export class LinkReader {
  readonly #session: RtnetlinkSession;
  readonly #links: LinkTable;
  readonly #nics: () => readonly string[];
  readonly #post: (input: LinksReadInput) => void;
  readonly #socket: PacketSocket;
  readonly #neighbors = new LldpNeighbors(
    (mac) => [...this.#links.all()].some((link) => link.mac === mac),
    () => (this.#dueAt = 0),
  );
  /** The devices that have been read and have joined the LLDP group, by ifindex. */
  readonly #devices = new Map<number, { mode: LinkMode; validUntil: Ms }>();
  /** The NICs that the current round has yet to read. */
  #unread: string[] = [];
  #dueAt: Ms = 0;

  /** Throws `NodeJS.ErrnoException` without CAP_NET_RAW. */
  constructor(
    session: RtnetlinkSession,
    links: LinkTable,
    nics: () => readonly string[],
    post: (input: LinksReadInput) => void,
  ) {
    this.#session = session;
    this.#links = links;
    this.#nics = nics;
    this.#post = post;
    this.#socket = new PacketSocket(
      { etherType: ETHERTYPE_LLDP, frameBytes: 1536, receiveBufferBytes: LLDP_BUFFER_BYTES, reportsBondPort: true },
      (ifindex, bytes) => this.#handleFrame(ifindex, bytes),
      () => undefined,
    );
  }

  /** Only notes a change, because a failover may be about to need this thread. */
  handleNotification({ type, payload }: NetlinkMessage): void {
    const link = type === RTM_NEWLINK || type === RTM_DELLINK ? decodeLink(payload) : null;
    if (link === null) return;
    const known = this.#devices.get(link.ifindex);
    if (known !== undefined) known.validUntil = 0;
    if (known !== undefined || this.#devices.has(link.master ?? 0)) this.#dueAt = 0;
    if (type === RTM_DELLINK) this.#devices.delete(link.ifindex);
    if (type === RTM_DELLINK || !link.carrier) this.#neighbors.forget(link.ifindex);
  }

  /** Handles the LLDP frames that have arrived, and reports the NICs if that is due. */
  poll(): void {
    const now = monotonicMs();
    if (this.#devices.size > 0) this.#socket.drain(LLDP_BATCHES_PER_POLL);
    this.#neighbors.expire(now);
    if (now >= this.#dueAt || this.#unread.length > 0) this.read();
  }

  read(): void {
    const readAt = monotonicMs();
    if (this.#unread.length === 0) {
      this.#unread = this.#nics().filter((nic) => !isMacvlanName(nic));
      this.#dueAt = readAt + IDLE_INTERVAL_MS;
    }
    // Many VLANs can share one device.
    const readings = new Map<Link, DeviceReading>();
    const readOnce = (link: Link): DeviceReading =>
      readings.getOrInsertComputed(link, () => this.#readDevice(link, readAt));
    const links = this.#unread.splice(0, NICS_PER_READING).map((nic): LinkReading => {
      const link = this.#links.get(this.#links.indexOf(nic));
      if (link === undefined) return { nic };
      const ports = this.#links.lagPortLinks(link);
      const device = this.#links.findLag(link) ?? this.#links.underVlans(link);
      return { nic, device: readOnce(device), ...(ports && { ports: ports.map(readOnce) }) };
    });
    this.#post({ kind: 'links-read', readAt, links });
  }

  #handleFrame(ifindex: number, bytes: Uint8Array): void {
    // A frame may have waited in the socket since before the cable was pulled.
    if (this.#devices.has(ifindex) && this.#links.get(ifindex)?.carrier) {
      this.#neighbors.handleFrame(ifindex, bytes, monotonicMs());
    }
  }

  #readDevice(link: Link, now: Ms): DeviceReading {
    const { name, ifindex, carrier } = link;
    let known = this.#devices.get(ifindex);
    if (known === undefined) this.#joinLldpGroup(ifindex);
    if (known === undefined || known.validUntil <= now) {
      known = { mode: readLinkMode(link), validUntil: now + MODE_LIFETIME_MS };
      this.#devices.set(ifindex, known);
    }
    const neighbors = carrier ? this.#neighbors.get(ifindex) : [];
    return { name, ifindex, ...known.mode, ...this.#readCounters(ifindex), ...(neighbors.length > 0 && { neighbors }) };
  }

  #joinLldpGroup(ifindex: number): void {
    const group = new Uint8Array(MAC_LENGTH);
    writeMac(group, 0, NEAREST_BRIDGE_MAC);
    this.#socket.join(ifindex, group);
  }

  #readCounters(ifindex: number): LinkCounters {
    try {
      return this.#session.get(RTM_GETSTATS, encodeStatsRequest(ifindex), decodeStats);
    } catch (error) {
      // The device may just have been deleted.
      if (error instanceof NetlinkError) return {};
      throw error;
    }
  }
}

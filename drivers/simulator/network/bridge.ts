/**
 * Simulates a learning bridge (IEEE 802.1Q, 8.7 and 8.8). It maps each MAC to the port of its last frame, until a frame
 * arrives on another port, the port loses its carrier, or the entry ages out. Each VLAN has its own entries.
 */

import type { Ms } from '../../../src/base/time.js';
import { ETHERTYPE_POLL } from '../../../src/core/wire/ethernet.js';
import { isMulticastMac } from '../../../src/core/wire/mac.js';
import { ETCD_PORT } from '../arbiter/arbiter.js';
import type { Frame, SimulationEnvironment } from '../wire.js';
import { chooseMember } from './aggregate.js';
import type { ArpSuppression } from './arp-suppression.js';
import { Cable, type CableEnd } from './cable.js';

/** The MAC table aging time that IEEE 802.1Q recommends in table 8-6. */
const AGEING_MS: Ms = 300_000;
/** Addresses 01:80:c2:00:00:00 to 0f are never forwarded (IEEE 802.1Q, 8.6.3). */
const LINK_LOCAL_GROUP = '01:80:c2:00:00:0';

const RECORDED_MAX = 50_000;
const REPLAY_EVERY_MS: Ms = 0.02;

export class Bridge {
  readonly name: string;
  readonly ports: Port[] = [];
  /** Whether the bridge stands for a direct cable, whose two ends have a carrier only together. */
  isDirectCable = false;
  /** Injected fault: the switch answers flooded ARP requests and neighbor solicitations itself. */
  suppression: ArpSuppression<Port> | null = null;
  readonly #sim: SimulationEnvironment;
  readonly #table = new Map<string, { port: Port; seenAt: Ms }>();
  #powered = true;
  #mute = false;
  /** The baton frames that the bridge has recorded. It is null if recording is off. */
  #recording: Frame[] | null = null;

  constructor(sim: SimulationEnvironment, name: string) {
    this.#sim = sim;
    this.name = name;
  }

  get powered(): boolean {
    return this.#powered;
  }

  /** Turns the bridge on or off. Without power, all ports lose their carrier and the MAC table is cleared. */
  set powered(powered: boolean) {
    this.#powered = powered;
    for (const port of this.ports) port.cable?.updateCarrier();
    this.#table.clear();
    this.#sim.changed();
  }

  /** Mutes or unmutes the bridge. A muted bridge forwards no frames, but its ports keep their carrier. */
  set mute(mute: boolean) {
    this.#mute = mute;
    this.#sim.changed();
  }

  get mute(): boolean {
    return this.#mute;
  }

  /** Starts recording the baton frames that pass through the bridge. */
  record(): void {
    this.#recording ??= [];
  }

  /** Replays all recorded frames in their original order, to every port except the sender's. */
  replay(): void {
    for (const [n, frame] of [...(this.#recording ?? [])].entries()) {
      this.#sim.clock.after(n * REPLAY_EVERY_MS, () => {
        const origin = this.lookupPort(frame.source, frame.vlan);
        for (const port of this.ports) if (port !== origin) port.send(frame, 0);
      });
    }
  }

  /** Adds a port to the bridge. Its cable is attached separately. */
  port(): Port {
    const port = new Port(this);
    this.ports.push(port);
    return port;
  }

  /** Returns the port on which the bridge has learned the MAC address. */
  lookupPort(mac: string, vlan?: number): Port | undefined {
    const entry = this.#table.get(tableKey(mac, vlan));
    return entry !== undefined && this.#sim.clock.now - entry.seenAt < AGEING_MS ? entry.port : undefined;
  }

  forward(port: Port, frame: Frame, hops: number): void {
    if (!this.#powered || this.#mute) return;
    if (this.#recording && isReplayableFrame(frame) && this.#recording.length < RECORDED_MAX) {
      this.#recording.push(frame);
    }
    const key = tableKey(frame.source, frame.vlan);
    this.#learn(key, this.#sharedAggregateOf(port, frame) ?? port);
    for (const twin of port.twins) if (twin.hasLinkedMember) twin.bridge.#learn(key, twin);
    if (frame.destination.startsWith(LINK_LOCAL_GROUP)) return;
    const reply = this.suppression?.answer(port, frame);
    if (reply) return port.send({ ...reply, vlan: frame.vlan }, hops);
    const known = isMulticastMac(frame.destination) ? undefined : this.lookupPort(frame.destination, frame.vlan);
    if (known === port) return;
    if (known?.aggregate) return this.#sendToAggregate(port, known, frame, hops);
    if (known) return known.send(frame, hops);
    for (const other of this.ports) {
      if (other === port) continue;
      if (other.aggregate === null) other.send(frame, hops);
      else if (other === other.aggregate[0]) this.#sendToAggregate(port, other, frame, hops);
    }
  }

  /** Returns this switch's part of the shared aggregate on which the switch beyond the trunk has received the frame. */
  #sharedAggregateOf({ leadsTo }: Port, { source, vlan }: Frame): Port | undefined {
    return leadsTo?.lookupPort(source, vlan)?.twins.find((twin) => twin.bridge === this && twin.hasLinkedMember);
  }

  #sendToAggregate(from: Port, to: Port, frame: Frame, hops: number): void {
    // The switch beyond the trunk has delivered the frame through its own members.
    if (to.twins.some((twin) => twin.bridge === from.leadsTo && twin.hasLinkedMember)) return;
    const linked = to.aggregate!.filter(({ cable }) => cable?.carrier);
    // A switch's hash is independent of the host's.
    const member = chooseMember(linked, frame, -to.hash);
    member?.send(frame, hops);
  }

  /** Removes the port's entries from the MAC table, as Linux does when a port loses its carrier. */
  flush(port: Port): void {
    for (const [mac, entry] of this.#table) if (entry.port === port) this.#table.delete(mac);
    this.#sim.changed();
  }

  #learn(key: string, port: Port): void {
    const entry = this.#table.get(key);
    if (entry?.port === port) {
      entry.seenAt = this.#sim.clock.now;
      return;
    }
    this.#table.set(key, { port, seenAt: this.#sim.clock.now });
    this.#sim.changed();
  }
}

function tableKey(mac: string, vlan: number | undefined): string {
  return vlan === undefined ? mac : `${mac} ${vlan}`;
}

/**
 * Returns whether the frame is baton traffic that can be replayed. Traffic to etcd is excluded because it uses TCP,
 * which discards duplicates.
 */
function isReplayableFrame({ datagram, etherType }: Frame): boolean {
  return datagram === undefined ? etherType === ETHERTYPE_POLL : datagram.port !== ETCD_PORT;
}

export class Port implements CableEnd {
  readonly bridge: Bridge;
  cable: Cable | undefined;
  /** The members of this port's LACP aggregate. The first stands for them all in the MAC table. */
  aggregate: readonly Port[] | null = null;
  hash = 0;
  /** The ports that stand for the same aggregate on other switches (MLAG). */
  twins: readonly Port[] = [];
  /** The switch at the other end of a trunk. */
  leadsTo: Bridge | undefined;
  /** The VLAN of the untagged frames. It is undefined for the switch's default VLAN. */
  untaggedVlan: number | undefined;
  /** The VLANs whose frames leave the port with their tag. */
  taggedVlans: readonly number[] | 'all' = [];

  constructor(bridge: Bridge) {
    this.bridge = bridge;
  }

  get hasLinkedMember(): boolean {
    return this.aggregate?.some(({ cable }) => cable?.carrier) === true;
  }

  powered(): boolean {
    const { powered, isDirectCable, ports } = this.bridge;
    return powered && (!isDirectCable || ports.every((port) => port === this || port.cable?.bringsSignalTo(port)));
  }

  carrierChanged(carrier: boolean): void {
    if (!carrier) this.bridge.flush(this);
    if (this.bridge.isDirectCable) for (const port of this.bridge.ports) port.cable?.updateCarrier();
  }

  receive(frame: Frame, hops: number): void {
    const needsNoTag = frame.vlan !== undefined || this.untaggedVlan === undefined;
    this.bridge.forward(this.aggregate?.[0] ?? this, needsNoTag ? frame : { ...frame, vlan: this.untaggedVlan }, hops);
  }

  /** Sends the frame, unless the port is no member of its VLAN. */
  send(frame: Frame, hops: number): void {
    const { vlan } = frame;
    if (vlan === this.untaggedVlan) {
      this.cable?.send(this, vlan === undefined ? frame : { ...frame, vlan: undefined }, hops);
    } else if (vlan !== undefined && (this.taggedVlans === 'all' || this.taggedVlans.includes(vlan))) {
      this.cable?.send(this, frame, hops);
    }
  }
}

/** Makes the ports one LACP aggregate. If they are on two switches, each delivers only through its own members (MLAG). */
export function formAggregate(ports: readonly Port[], hash: number): void {
  for (const port of ports) port.aggregate = ports.filter(({ bridge }) => bridge === port.bridge);
  for (const port of ports) {
    port.hash = hash;
    port.twins = ports.filter((it) => it.bridge !== port.bridge && it === it.aggregate![0]);
  }
}

/** Connects two bridges with a trunk cable. It carries every VLAN, or only `onlyVlan` of the left bridge, without a tag. */
export function connectBridgesWithTrunk(
  sim: SimulationEnvironment,
  left: Bridge,
  right: Bridge,
  onlyVlan?: number,
): Cable {
  const leftPort = left.port();
  const other = right.port();
  if (onlyVlan === undefined) leftPort.taggedVlans = other.taggedVlans = 'all';
  leftPort.untaggedVlan = onlyVlan;
  leftPort.leadsTo = right;
  other.leadsTo = left;
  const cable = new Cable(sim, `${left.name}-${right.name}`, leftPort, other);
  leftPort.cable = cable;
  other.cable = cable;
  cable.updateCarrier();
  return cable;
}

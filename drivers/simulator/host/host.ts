/**
 * Simulates a host: its NICs and the kernel's handling of addresses, routes and neighbors. Like Linux, it answers for
 * its addresses on any NIC (the weak end system model of RFC 1122 section 3.3.4.2).
 */

import { multicastMacAddress, ipFamily, samePrefix, isLinkLocal } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import { ETHERTYPE_IPV4, ETHERTYPE_IPV6, ETHERTYPE_POLL } from '../../../src/core/wire/ethernet.js';
import { decodeEchoFrame, encodeEchoFrame } from '../../../src/core/wire/icmp-echo.js';
import { readSenderAddress } from '../../../src/core/wire/sender-address.js';
import { setNicAdminDown, setNicAdminUp } from '../kernel/addresses.js';
import { SimulatedFirewallGate } from '../kernel/gate.js';
import { SimulatedBond, type BondSettings } from '../kernel/lag.js';
import { Macvlan } from '../kernel/macvlan.js';
import { NeighbourTable } from '../kernel/neighbours.js';
import { IFA_F, Nic } from '../kernel/nic.js';
import { Routes } from '../kernel/routes.js';
import { SimulatedSockets } from '../kernel/sockets.js';
import { Sysctls } from '../kernel/sysctls.js';
import { VlanLink } from '../kernel/vlan.js';
import { Cable, type CableEnd } from '../network/cable.js';
import type { Random } from '../random.js';
import { HOPS_MAX, type Datagram, type Frame, type Packet, type Segment, type SimulationEnvironment } from '../wire.js';
import { HostClock } from './host-clock.js';
import { SimulatedKeeper } from './keeper.js';
import { SimulatedCheckedServices } from './services.js';
import { SimulatedWatchdog } from './watchdog.js';

/** A rule of the host's own firewall. It returns true to drop the packet. */
export type PacketFilter = (packet: Packet, hook: 'input' | 'output') => boolean;

export class Host {
  readonly sim: SimulationEnvironment;
  /** The source addresses that have arrived on each NIC for which the daemon has requested `sample-senders`. */
  readonly sampledSenders = new Map<string, Set<string>>();
  readonly name: string;
  readonly random: Random;
  readonly nics = new Map<string, Nic>();
  readonly routes: Routes;
  readonly neighbours: NeighbourTable;
  readonly sysctls = new Sysctls();
  readonly clock: HostClock;
  readonly gate: SimulatedFirewallGate;
  readonly keeper: SimulatedKeeper;
  readonly watchdog: SimulatedWatchdog;
  readonly sockets = new SimulatedSockets((packet) => {
    if (this.owns(packet.source)) this.send(packet);
  });
  /** The source MACs whose frames do not reach this host. */
  readonly deafTo = new Map<string, number>();
  /** The UDP port that the host's firewall blocks for incoming traffic, if any. */
  closedPort: number | null = null;
  readonly filters = new Set<PacketFilter>();
  /** Each tap sees the application packets on the wire, outside the firewall and the gate. */
  readonly taps = new Set<(packet: Packet) => void>();
  /** The number of times that the host has lost power. */
  boot = 0;
  powered = true;
  /** The time of the last boot, on the host's own clock. */
  bootedAt: Ms = 0;
  /** Whether the host forwards packets for other hosts with source NAT. */
  masquerades = false;
  /** If the host is a router, this forwards a frame whose packet or datagram is for another host. */
  forward: ((frame: Frame) => void) | null = null;
  /** Applies a router's learned routes to its own packets. The result is undefined if they are dropped. */
  nextHop: (destination: string) => string | undefined = (destination) => destination;
  /** The provider addresses that are on no NIC, such as Elastic IPs, and whose package runs on this host. */
  readonly translated = new Set<string>();
  /** A counter that increases whenever a kernel table or a NIC changes. */
  changes = 0;
  /** The services that the health checks of packages test on this host. */
  readonly services = new SimulatedCheckedServices(() => this.sim.clock.now);
  /** The extra delay that is added to each netlink or nftables call. */
  slowMs: Ms = 0;
  /** The total injected delay of the netlink worker's calls so far, including the full delay of the current call. */
  heldMs: Ms = 0;
  /** The time at which the kernel last processed a carrier change of a physical NIC. */
  linkwatchAt = -Infinity;
  /** Called when something about the NIC has changed, like a netlink notification. */
  onTouched: (nic: string) => void = () => {};
  /** Called for every raw frame that this host receives, like a packet socket. */
  onFrame: (nic: string, bytes: Uint8Array) => void = () => {};
  /** Called immediately when the carrier of any NIC changes, before the kernel notices it. */
  onCarrier: () => void = () => {};
  /** Called when the kernel notices a carrier change. */
  onCarrierNoticed: (nic: Nic) => void = () => {};
  /** Called when the host's boot scripts have finished. */
  onBooted: () => void = () => {};
  onDatagram: (packet: Packet) => void = () => {};
  /** Called when a server's TCP segment arrives for a connection that this host has opened. */
  onSegment: (segment: Segment) => void = () => {};
  /** Called when a UDP datagram for an address of this host arrives on the given NIC. */
  onUdp: (nic: string, datagram: Datagram) => void = () => {};
  /** Offers a datagram to the arbiter, if this host runs it. Returns whether the arbiter has taken it. */
  offerToArbiter: (datagram: Datagram) => boolean = () => false;
  #nextIfindex = 2;

  constructor(sim: SimulationEnvironment, name: string, stuck = false) {
    this.sim = sim;
    this.name = name;
    this.random = sim.random.stream(`host ${name}`);
    this.routes = new Routes(this);
    this.neighbours = new NeighbourTable(this, stuck);
    this.clock = new HostClock(sim.clock);
    this.gate = new SimulatedFirewallGate(sim, this.clock, this.random.stream('gate'));
    this.keeper = new SimulatedKeeper(sim, name, this.random.stream('keeper'));
    this.watchdog = new SimulatedWatchdog(sim.clock);
  }

  /**
   * Starts or stops the simulated services that a package's health checks test. With `nth`, only that check (counted
   * from 1) is affected.
   */
  setService(name: string, isOn: boolean, nth?: number): void {
    this.services.set(name, isOn, nth);
  }

  /** Powers the host off. All links go down at once, and all kernel state is lost. */
  powerOff(): void {
    this.powered = false;
    this.boot++;
    this.gate.forget();
    this.sockets.clear();
    this.translated.clear();
    this.keeper.powerOff();
    this.watchdog.disarm();
    for (const nic of [...this.nics.values()]) {
      if (nic instanceof Macvlan) {
        this.unplug(nic.name);
        continue;
      }
      setNicAdminDown(this, nic);
      nic.mac = nic.permanentMac;
      nic.addresses.length = 0;
      nic.groups.programs.clear();
      nic.groups.daemon.clear();
      this.neighbours.flush(nic.name, false);
      this.sysctls.forget(nic.name);
    }
    this.routes.removeWhere(() => true);
  }

  /** Powers the host on and sets its NICs up. */
  powerOn(): void {
    this.powered = true;
    this.bootedAt = this.clock.now;
    for (const nic of this.nics.values()) setNicAdminUp(this, nic);
  }

  /** Creates a NIC, connects it to `end` and sets it up. */
  plug(name: string, mac: string, end: CableEnd & { cable: Cable | undefined }, physical: boolean): Nic {
    const nic = new Nic(this, name, this.#nextIfindex++, mac, physical);
    this.nics.set(name, nic);
    nic.cable = new Cable(this.sim, `${this.name}.${name}`, nic, end);
    end.cable = nic.cable;
    setNicAdminUp(this, nic);
    return nic;
  }

  /** Creates a bond whose ports are connected to the given cable ends, and sets it up. */
  bond(
    name: string,
    mac: string,
    ends: Readonly<Record<string, CableEnd & { cable: Cable | undefined }>>,
    settings: BondSettings,
  ): Nic {
    const nic = new Nic(this, name, this.#nextIfindex++, mac, false);
    this.nics.set(name, nic);
    nic.lag = new SimulatedBond(nic, Object.keys(ends), settings);
    for (const port of nic.lag.ports) {
      const end = ends[port.name]!;
      port.cable = new Cable(this.sim, `${this.name}.${port.name}`, port, end);
      end.cable = port.cable;
    }
    setNicAdminUp(this, nic);
    return nic;
  }

  /** Creates a VLAN interface on the NIC or bond, and sets it up. */
  addVlan(name: string, lower: Nic, id: number): void {
    const link = new VlanLink(lower, id);
    const nic = this.plug(name, lower.mac, link, false);
    nic.vlan = link;
    lower.vlans.set(id, nic);
  }

  /** Creates a macvlan on top of the NIC `below`. It is initially down. */
  addMacvlan(name: string, mac: string, below: Nic, alias: string): void {
    const macvlan = new Macvlan(this, name, this.#nextIfindex++, mac, below, alias);
    this.nics.set(name, macvlan);
    below.macvlans.push(macvlan);
    this.notifyChanged(name);
    this.notifyChanged(below.name);
  }

  /** Removes the NIC from the host, together with everything that depends on it. */
  unplug(name: string): void {
    const nic = this.nics.get(name);
    if (!nic) return;
    for (const macvlan of [...nic.macvlans]) this.unplug(macvlan.name);
    if (nic instanceof Macvlan) nic.below.macvlans.splice(nic.below.macvlans.indexOf(nic), 1);
    setNicAdminDown(this, nic);
    nic.remove();
    nic.addresses.length = 0;
    this.sysctls.forget(name);
    this.nics.delete(name);
    this.notifyChanged(name);
  }

  /** Renames a NIC while it is up, as Linux allows since 6.2. Its addresses, routes and neighbors are kept. */
  rename(from: string, to: string): void {
    const nic = this.nics.get(from);
    if (!nic || this.nics.has(to)) return;
    this.nics.delete(from);
    nic.name = to;
    nic.formerName = from;
    for (const held of nic.addresses) if (held.label === from) held.label = to;
    this.nics.set(to, nic);
    this.routes.rename(from, to);
    this.neighbours.rename(from, to);
    this.sysctls.rename(from, to);
    this.notifyChanged(from);
    this.notifyChanged(to);
  }

  notifyChanged(nic: string): void {
    this.changes++;
    this.sim.changed();
    this.sim.onTouched?.(this.name);
    this.onTouched(nic);
  }

  carrierNoticed(nic: Nic): void {
    if (!nic.running) this.neighbours.flush(nic.name, true);
    this.onCarrierNoticed(nic);
    this.notifyChanged(nic.name);
  }

  sysctl(group: string, nic: string, key: string): string | undefined {
    return this.sysctls.read(group, nic, key);
  }

  /**
   * Returns the larger of the NIC's sysctl value and the value for `all`, which is how the kernel combines most of
   * them.
   */
  effectiveSysctl(group: string, nic: string, key: string): number {
    return Math.max(Number(this.sysctls.read(group, 'all', key)), Number(this.sysctls.read(group, nic, key)));
  }

  /** Returns whether any NIC has the address and it is not tentative. */
  owns(address: string): boolean {
    for (const nic of this.nics.values()) if (nic.has(address)) return true;
    return false;
  }

  /** Returns whether the NIC answers an ARP request. Without `arp_ignore`, it answers for every address of the host. */
  answersArp(nic: Nic, address: string): boolean {
    if (!this.owns(address)) return false;
    return nic.has(address) || this.effectiveSysctl('ipv4/conf', nic.name, 'arp_ignore') === 0;
  }

  answersSolicitation(nic: Nic, address: string): boolean {
    return nic.has(address);
  }

  /** Returns the NIC's source address for a packet to `destination`, or null if it has none. */
  sourceOn(nic: Nic, destination: string): string | null {
    const family = ipFamily(destination);
    const usable = nic.addresses.filter((one) => one.family === family && (one.flags & IFA_F.tentative) === 0);
    const near = usable.find(({ local, prefixLength }) => samePrefix(local, destination, prefixLength));
    // RFC 6724 section 5, rule 2: prefer an address of the same scope, because routers do not forward packets from a
    // link-local source.
    const ofScope = usable.find(({ local }) => isLinkLocal(local) === isLinkLocal(destination));
    return (near ?? ofScope ?? usable[0])?.local ?? null;
  }

  /**
   * Returns the source address for resolving the given neighbor, or null if there is none. A NIC without an address
   * borrows one from another NIC (inet_select_addr), regardless of `arp_announce`.
   */
  sourceFor(nic: Nic, address: string): string | null {
    const own = this.sourceOn(nic, address);
    if (own !== null || ipFamily(address) === 6) return own;
    for (const other of this.nics.values()) {
      const borrowed = other.addresses.find(
        ({ family, local, prefixLength }) => family === 4 && samePrefix(local, address, prefixLength),
      );
      if (borrowed) return borrowed.local;
    }
    return null;
  }

  receive(nic: Nic, frame: Frame): void {
    if (frame.datagram && frame.etherType === ETHERTYPE_POLL) return this.onUdp(nic.name, frame.datagram);
    const senders = this.sampledSenders.get(nic.name);
    const sender = senders && ((frame.datagram ?? frame.packet)?.source ?? readSenderAddress(frame.bytes));
    if (sender) senders.add(sender);
    const payload = this.forward && (frame.datagram ?? frame.packet);
    if (payload && !this.owns(payload.destination)) {
      if (frame.destination === nic.mac) this.forward?.(frame);
      return;
    }
    if (frame.datagram) {
      const { destination, port } = frame.datagram;
      if (port === this.closedPort) return;
      if (this.owns(destination) && this.gate.allowsAddress(destination)) {
        this.#deliverDatagram(nic.name, frame.datagram);
      }
      return;
    }
    if (frame.packet) {
      for (const tap of this.taps) tap(frame.packet);
      if (!this.#relay(nic, frame, frame.packet)) this.#arrive(nic, frame.packet);
      return;
    }
    this.neighbours.receive(nic, frame);
    this.#answerRawPing(nic, frame);
    this.onFrame(nic.name, frame.bytes);
  }

  /** A daemon builds the pings of single LACP members itself, so they arrive as bytes. */
  #answerRawPing(nic: Nic, { bytes }: Frame): void {
    const echo = decodeEchoFrame(bytes);
    if (echo?.type !== 'request' || !this.owns(echo.to.address)) return;
    const [source, destination] = [echo.from.address, echo.to.address];
    const trace = { answered: (): void => undefined, chance: null, counted: [] };
    if (this.#isFiltered({ family: ipFamily(source), source, destination, what: 'echo', trace }, 'input')) return;
    nic.transmitBytes(encodeEchoFrame({ ...echo, type: 'reply', from: echo.to, to: echo.from }));
  }

  /**
   * Sends a packet according to the routing table, or from a socket that is bound to the NIC `out`. A packet that waits
   * for address resolution is sent afterward, unless it is only being traced.
   */
  send(packet: Packet, out?: Nic, preferred?: Nic): void {
    const destination = this.nextHop(packet.destination);
    if (destination === undefined || this.#isFiltered(packet, 'output')) return;
    const route = out
      ? { nic: out, gateway: this.routes.nextHopOn(out, destination) }
      : this.routes.lookup(destination, preferred);
    if (!route) return;
    const { nic, gateway } = route;
    const again = packet.trace.chance === null ? () => this.send(packet, out, preferred) : undefined;
    const mac = this.neighbours.resolve(nic, gateway, again);
    if (mac !== null) this.#transmit(nic, mac, packet);
  }

  /**
   * Sends a datagram from a socket that is bound to an address and a NIC. Nothing is sent if the NIC lacks the address
   * or a carrier. `confirms` stands for MSG_CONFIRM.
   */
  sendDatagram(out: string, datagram: Datagram, confirms = false): void {
    const nic = this.nics.get(out);
    if (!nic || !nic.has(datagram.source)) return;
    const nextHop = this.routes.nextHopOn(nic, datagram.destination);
    this.#sendDatagram(nic, nextHop, datagram);
    if (confirms) this.neighbours.confirm(out, nextHop);
  }

  /** Sends a datagram from an unbound socket, according to the routing table. */
  routeDatagram(destination: string, port: number, content: unknown): void {
    if (this.owns(destination)) {
      const local = { family: ipFamily(destination), source: destination, destination, port, content };
      return this.#deliverDatagram('lo', local);
    }
    const route = this.routes.lookup(destination);
    const source = route ? this.sourceOn(route.nic, destination) : null;
    if (!route || source === null) return;
    const datagram = { family: ipFamily(destination), source, destination, port, content };
    this.#sendDatagram(route.nic, route.gateway, datagram);
  }

  #deliverDatagram(nic: string, datagram: Datagram): void {
    if (!this.offerToArbiter(datagram)) this.onUdp(nic, datagram);
  }

  #sendDatagram(nic: Nic, neighbour: string, datagram: Datagram): void {
    if (!nic.admin || !nic.carrier || !this.gate.allowsAddress(datagram.source)) return;
    const mac = this.neighbours.resolve(nic, neighbour, () => this.#sendDatagram(nic, neighbour, datagram));
    if (mac === null) return;
    const etherType = datagram.family === 4 ? ETHERTYPE_IPV4 : ETHERTYPE_IPV6;
    nic.transmit({ destination: mac, source: nic.mac, etherType, bytes: NOTHING, datagram });
  }

  /** Sends a packet to a multicast group through one NIC. */
  multicast(packet: Packet, nic: Nic): void {
    this.#transmit(nic, multicastMacAddress(packet.destination), packet);
  }

  #transmit(nic: Nic, destination: string, packet: Packet): void {
    if (!this.gate.passesOutput(nic.name, packet)) return;
    if (!packet.isProbe && !packet.check) this.sim.onTraffic?.({ kind: 'sent', host: this.name, packet });
    for (const tap of this.taps) tap(packet);
    this.#emit(nic, destination, packet);
  }

  /** Sends the frame on to the other node of a relayed move if the gate's rules say so, and returns whether they did. */
  #relay(nic: Nic, frame: Frame, packet: Packet): boolean {
    const relay = this.gate.relayFor(nic.name, frame, packet);
    if (relay === null) return false;
    const relayed = (frame.relayed ?? 0) + 1;
    if (relayed > HOPS_MAX) {
      this.sim.onTraffic?.({ kind: 'looped', host: this.name, packet });
    } else {
      const marked: Packet = relay.step === 'forwarding' ? { ...packet, isForwarded: true } : packet;
      nic.transmit({
        ...frame,
        packet: marked,
        source: relay.mac,
        destination: relay.peerMac,
        relayed,
        isRelayedByNode: true,
      });
    }
    return true;
  }

  #emit(nic: Nic, destination: string, packet: Packet): void {
    const etherType = packet.family === 4 ? ETHERTYPE_IPV4 : ETHERTYPE_IPV6;
    nic.transmit({ destination, source: nic.mac, etherType, bytes: NOTHING, packet });
  }

  #arrive(nic: Nic, packet: Packet): void {
    if (packet.what === 'datagram') {
      if (nic.joined(packet.destination)) this.onDatagram(packet);
      return;
    }
    if (!this.owns(packet.destination) && !this.translated.has(packet.destination)) {
      if (this.masquerades) this.#forward(packet);
      return;
    }
    if (isLinkLocal(packet.destination) && !nic.has(packet.destination)) return;
    if (!this.gate.allowsInput(nic.name, packet) || this.#isFiltered(packet, 'input')) return;
    if (!packet.isProbe && !packet.check) this.sim.onTraffic?.({ kind: 'accepted', host: this.name, packet });
    if (packet.segment) {
      if (packet.check) this.#receiveCheck(packet, packet.segment, packet.check);
      else if (packet.segment.isFromServer) this.onSegment(packet.segment);
      else this.sockets.receive(packet, packet.segment);
      return;
    }
    if (packet.what === 'echo-answer') {
      if (packet.masked?.by === this.name) this.#forward({ ...packet, destination: packet.masked.source });
      else packet.trace.answered();
      return;
    }
    const answer: Packet = { ...packet, source: packet.destination, destination: packet.source, what: 'echo-answer' };
    if (packet.serviceMs === undefined) {
      this.send(answer, isLinkLocal(answer.source) ? nic : undefined, nic);
    } else {
      this.sim.clock.after(packet.serviceMs, () => {
        if (this.owns(answer.source)) this.send(answer);
      });
    }
  }

  #isFiltered(packet: Packet, hook: 'input' | 'output'): boolean {
    for (const filter of this.filters) if (filter(packet, hook)) return true;
    return false;
  }

  #receiveCheck(
    packet: Packet,
    { connection, flag, isFromServer }: Segment,
    check: NonNullable<Packet['check']>,
  ): void {
    if (isFromServer) return check.onAnswer(check.answer!);
    if (flag !== 'syn') return;
    const answer = this.services.answer(check.package, check.nth, check.port);
    // The client of a one-way service is served when its datagram arrives.
    if (check.protocol === 'udp' && this.services.isOneWay(check.port)) return check.onAnswer(answer);
    // A node's check of its own provider address comes back to it through the router.
    if (this.owns(packet.source)) return check.onAnswer(answer);
    const segment: Segment = { connection, flag: answer === 'refused' ? 'rst' : 'syn', isFromServer: true };
    this.send({
      ...packet,
      source: packet.destination,
      destination: packet.source,
      segment,
      check: { ...check, answer },
    });
  }

  /**
   * Forwards a packet for another host. baton's nftables rules filter only this host's own traffic, not forwarded
   * traffic.
   */
  #forward(packet: Packet): void {
    const route = this.routes.lookup(packet.destination);
    const forwards = (packet.forwards ?? 0) + 1;
    if (!route || forwards > FORWARDS_MAX) return;
    const own = packet.what === 'echo' ? this.sourceOn(route.nic, route.gateway) : null;
    const passed = own === null ? packet : { ...packet, source: own, masked: { by: this.name, source: packet.source } };
    const mac = this.neighbours.resolve(route.nic, route.gateway);
    if (mac !== null) this.#emit(route.nic, mac, { ...passed, forwards });
  }
}

/** This stands for the TTL, which ends a routing loop. */
const FORWARDS_MAX = 16;
const NOTHING = new Uint8Array(0);

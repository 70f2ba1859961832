/**
 * Simulates the gate, the nftables rules that block virtual IPs without a lease. It has the set of addresses
 * that the node holds, the lease element, and the expiring token that guards each write. Without the rules, all traffic
 * passes.
 */

import { formatIp, readIpv4 } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import type { GateRelay } from '../../../src/core/io/relay.js';
import { ETHERTYPE_ARP, ETHERTYPE_IPV6, ETHERNET_HEADER_LENGTH } from '../../../src/core/wire/ethernet.js';
import type { Timer } from '../clock.js';
import type { HostClock } from '../host/host-clock.js';
import type { Random } from '../random.js';
import type { Frame, Packet, SimulationEnvironment } from '../wire.js';
import { SimulatedRelayRules } from './gate-relays.js';

/**
 * How much longer than its timeout a set element can live, because the kernel counts in jiffies and removes expired
 * elements lazily.
 */
export const EXPIRY_LATE_MS = { from: 0, to: 8 };
/** The tolerance for rounding errors that a drifting clock causes. */
const ROUNDING_MS: Ms = 1e-3;
const NO_RELAYS: readonly GateRelay[] = [];
const ARP_SENDER_AT = ETHERNET_HEADER_LENGTH + 14;
const ICMP6_AT = ETHERNET_HEADER_LENGTH + 40;
const NEIGHBOUR_ADVERTISEMENT = 136;
const NA_TARGET_AT = ICMP6_AT + 8;

export class SimulatedFirewallGate {
  /** Called when the rules have been flushed externally. */
  onFlushed: () => void = () => {};
  /** Whether the nftables rules also filter frames sent from packet sockets, which needs kernel 5.16. */
  egress = true;
  /** Whether the kernel accepts the rules of relayed moves. */
  canRelay = true;
  /** Returns the name under which the rules list an address on an interface. The methods below take such names. */
  idOn: (nic: string, address: string) => string = (_, address) => address;
  readonly #relayRules = new SimulatedRelayRules(() => this.#sim.changed());
  readonly #sim: SimulationEnvironment;
  readonly #clock: HostClock;
  readonly #random: Random;
  #floating: ReadonlySet<string> | null = null;
  #held: ReadonlySet<string> = new Set();
  #leaseEnd: Ms = -Infinity;
  #token: { key: number; end: Ms } | null = null;
  #timer: Timer | undefined;

  constructor(sim: SimulationEnvironment, clock: HostClock, random: Random) {
    this.#sim = sim;
    this.#clock = clock;
    this.#random = random;
  }

  get isInstalled(): boolean {
    return this.#floating !== null;
  }

  get held(): ReadonlySet<string> {
    return this.#held;
  }

  /** The remaining lease time on the host's own clock. If it is not positive, all virtual IPs are blocked. */
  get leaseLeftMs(): Ms {
    return this.#leaseEnd - this.#clock.now;
  }

  isOpen(): boolean {
    return this.isInstalled && this.#clock.now < this.#leaseEnd;
  }

  /** The relayed moves whose rules are in effect. There are none without a lease. */
  get relays(): readonly GateRelay[] {
    const { relays } = this.#relayRules;
    return relays.length > 0 && this.isOpen() ? relays : NO_RELAYS;
  }

  /** Returns whether the address may receive new traffic, because it is held or a relay has opened it. */
  acceptsNewTraffic(address: string): boolean {
    return this.allowsAddress(address) || (this.relays.length > 0 && this.#relayRules.isOpened(address));
  }

  /** Returns whether the host is draining the address and may still serve the connection (rule M5). */
  keepsConnection(address: string, connection: string | undefined): boolean {
    return this.relays.length > 0 && this.#relayRules.keeps(address, connection);
  }

  /** Applies the ingress rules. Returns the relay whose peer must get the packet, or null if it stays on this host. */
  relayFor(nic: string, frame: Frame, packet: Packet): GateRelay | null {
    return this.relays.length > 0 ? this.#relayRules.ingress(nic, frame, packet) : null;
  }

  /** Returns whether the host is draining the address, which may then send any IP packet (rule M5). */
  isDraining(address: string): boolean {
    return this.relays.length > 0 && this.#relayRules.isDraining(address);
  }

  allowsInput(nic: string, packet: Packet): boolean {
    const { segment, isForwarded } = packet;
    const destination = this.idOn(nic, packet.destination);
    if (isForwarded && this.isDraining(destination)) return true;
    return this.acceptsNewTraffic(destination) || this.keepsConnection(destination, segment?.connection);
  }

  /** Applies the output rules, and returns whether the packet may be sent. */
  passesOutput(nic: string, packet: Packet): boolean {
    const source = this.idOn(nic, packet.source);
    if (!this.isInstalled && packet.segment?.flag === 'rst') return !this.#isGuardedFromResets(source);
    if (this.relays.length === 0) return this.allowsAddress(source);
    this.#relayRules.track(packet);
    return (
      this.acceptsNewTraffic(source) || this.#relayRules.isLingering(source, this.#clock.now) || this.isDraining(source)
    );
  }

  /** During a drain, a table that survives a flush drops the resets until the rules are restored. */
  #isGuardedFromResets(address: string): boolean {
    return this.#relayRules.relays.some(({ drains, addresses }) => drains && addresses.includes(address));
  }

  /** Whether a relayed move has rules, even if they have no effect at present. */
  get hasRelays(): boolean {
    return this.#relayRules.relays.length > 0;
  }

  /** Replaces the recorded connections of a relayed move. */
  recordConnections(id: string, connections: readonly string[]): void {
    this.#relayRules.record(id, connections);
  }

  /** Returns whether all traffic of this local address may pass, including ARP and neighbor discovery. */
  allowsAddress(address: string): boolean {
    if (this.#floating === null || !this.#floating.has(address)) return true;
    return this.#held.has(address) && this.#clock.now < this.#leaseEnd;
  }

  /**
   * Returns whether the frame may be sent. The gate filters ARP frames by their sender address, and neighbor
   * advertisements by their target address.
   */
  allowsEgress(nic: string, bytes: Uint8Array): boolean {
    if (this.#floating === null || !this.egress) return true;
    const etherType = ((bytes[12] ?? 0) << 8) | (bytes[13] ?? 0);
    if (etherType === ETHERTYPE_ARP) return this.allowsAddress(readIpv4(bytes, ARP_SENDER_AT));
    if (etherType !== ETHERTYPE_IPV6 || bytes[ICMP6_AT] !== NEIGHBOUR_ADVERTISEMENT) return true;
    return this.allowsAddress(this.idOn(nic, formatIp(bytes.subarray(NA_TARGET_AT, NA_TARGET_AT + 16))));
  }

  /**
   * Installs the nftables rules with all virtual IPs blocked. Existing rules are left as they are, and keep
   * covering their addresses until `setFloatingAddresses` is called.
   */
  install(floating: Iterable<string>): void {
    if (this.#floating !== null) {
      this.setFloatingAddresses(new Set([...this.#floating, ...floating]));
      return;
    }
    this.#floating = new Set(floating);
    this.#held = new Set();
    this.#leaseEnd = -Infinity;
    this.#token = null;
    this.#sim.changed();
  }

  /** Replaces the set of virtual IPs that the gate controls. */
  setFloatingAddresses(floating: ReadonlySet<string>): void {
    if (this.#floating === null) return;
    const known = this.#floating;
    if (floating.size === known.size && [...floating].every((address) => known.has(address))) return;
    this.#floating = floating;
    this.#sim.changed();
  }

  /** Simulates `nft flush ruleset`. The relays have no effect without a lease, and stay because batond restores them. */
  flush(): void {
    if (this.#floating === null) return;
    this.#deleteTables();
    this.onFlushed();
  }

  /** Discards all gate state, as when the kernel goes down. */
  forget(): void {
    this.#writeRelays(NO_RELAYS);
    this.#deleteTables();
  }

  #deleteTables(): void {
    this.#floating = null;
    this.#held = new Set();
    this.#leaseEnd = -Infinity;
    this.#token = null;
    this.#sim.changed();
  }

  /**
   * Rule G2: adds a token that expires after `forMs` to a set that no rule reads. The following `open` succeeds only
   * while the token exists.
   */
  arm(key: number, forMs: Ms): 'done' | 'missing' {
    if (!this.isInstalled) return 'missing';
    this.#token = { key, end: this.#clock.now + forMs + this.#lateMs() };
    return 'done';
  }

  /**
   * Rule G4: allows the `held` addresses for `forMs` from now, in one transaction that fails as a whole if the token
   * from `arm` has expired.
   */
  open(key: number, held: readonly string[], forMs: Ms, relays = NO_RELAYS): 'done' | 'token-over' | 'missing' {
    if (!this.isInstalled) return 'missing';
    if (this.#token?.key !== key || this.#clock.now >= this.#token.end) return 'token-over';
    this.#token = null;
    this.#writeRelays(relays);
    this.#write(held, this.#clock.now + forMs + this.#lateMs());
    return 'done';
  }

  /** Rule G9: restarts the timeout of a running lease with a packet, if the token from `arm` has not expired. */
  extend(key: number, forMs: Ms): 'done' | 'token-over' {
    const token = this.#token;
    if (token?.key !== key || this.#clock.now >= token.end || !this.isOpen()) return 'token-over';
    this.#write([...this.#held], this.#clock.now + forMs + this.#lateMs());
    return 'done';
  }

  /** Repeats a write with packets `laterMs` after the last one, with the same timeout. */
  repeatExtension(laterMs: Ms): void {
    if (this.isOpen()) this.#write([...this.#held], this.#leaseEnd + laterMs);
  }

  close(held: readonly string[]): 'done' | 'missing' {
    if (!this.isInstalled) return 'missing';
    this.#writeRelays(NO_RELAYS);
    this.#write(held, -Infinity);
    return 'done';
  }

  #writeRelays(relays: readonly GateRelay[]): void {
    this.#relayRules.write(relays, this.#held, () => this.#clock.now + this.#lateMs());
  }

  #write(held: readonly string[], leaseEnd: Ms): void {
    if (held.length !== this.#held.size || held.some((address) => !this.#held.has(address))) this.#held = new Set(held);
    this.#leaseEnd = leaseEnd;
    this.#expectEnd();
    this.#sim.changed();
  }

  #expectEnd(): void {
    if (this.#timer) this.#timer.cancelled = true;
    if (this.#leaseEnd === -Infinity) return;
    this.#timer = this.#sim.clock.at(this.#clock.toSimulationTime(this.#leaseEnd) + ROUNDING_MS, () => {
      if (this.#clock.now >= this.#leaseEnd) this.#sim.changed();
      else this.#expectEnd();
    });
  }

  #lateMs(): Ms {
    return this.#random.between(EXPIRY_LATE_MS.from, EXPIRY_LATE_MS.to);
  }
}

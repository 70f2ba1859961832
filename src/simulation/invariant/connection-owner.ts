import { EXPIRY_LATE_MS } from '../../../drivers/simulator/kernel/gate.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Packet, PacketTrace, TrafficEvent } from '../../../drivers/simulator/wire.js';
import type { Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { RELAY_LINGER_MS } from '../../core/io/relay.js';
import { findFloatingAddress } from '../../core/takeover/floating/floating-address.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/** The longest linger time, allowing for the kernel's late expiry and for clock drift. */
const LINGER_MAX_MS: Ms = RELAY_LINGER_MS + EXPIRY_LATE_MS.to + 1;

/** Returns the package that has the address in the configuration that the node runs, or ran last. */
export function packageOfAddress(lab: SimulatorLab, node: string, address: string): Package | undefined {
  const { cluster } = lab.network.daemons.get(node)!;
  const name = findFloatingAddress(cluster, address)?.package;
  return cluster.packages.find((pkg) => pkg.name === name);
}

/**
 * Rule S19: each connection has one owner.
 * - At most one node accepts a packet, and no packet circles between nodes.
 * - Only the node that answers for an address (rule S1) accepts new connections or requests. A draining node may
 *   also accept those that another node has forwarded to it (rule M8).
 * - After it has stopped answering, a node sends only during the linger time, or for what it drains: the
 *   connections that it accepted before, and the packets that were forwarded to it.
 * - No node answers a connection that a draining node may still serve.
 * - An exclusive package is never relayed.
 *
 * As in rule S1, a node whose gate was flushed is exempt. With `quorum: none`, two nodes may own a connection once a
 * fault has occurred.
 */
export class ConnectionOwnerInvariant implements Invariant {
  readonly name = 'S19';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  /** Maps a node and address, such as `alpha 10.77.0.100`, to the time since which the node has been forwarding it. */
  #flippedAt = new Map<string, Ms>();
  /** The connections that a node has rightly accepted a segment of, such as `alpha client:40001`. */
  readonly #ownConnections = new Set<string>();
  /** Maps each request without a connection that was forwarded to a draining node to that node. */
  readonly #handedBack = new WeakMap<PacketTrace, string>();
  /** The packet that was accepted last. A packet reaches all of its receivers within one instant. */
  #last: { packet: Packet; node: string } | null = null;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  changed(): void {
    const facts = this.#facts;
    if (this.#flippedAt.size === 0 && facts.nodes.every((node) => facts.host(node).relays.length === 0)) return;
    const before = this.#flippedAt;
    this.#flippedAt = new Map();
    for (const node of facts.nodes) {
      for (const { step, addresses } of facts.host(node).relays) {
        for (const address of addresses) {
          const key = `${node} ${address}`;
          if (step === 'forwarding') this.#flippedAt.set(key, before.get(key) ?? facts.now());
          const pkg = packageOfAddress(this.#lab, node, address);
          if (pkg?.exclusive) this.#violated(`${node} relays ${address} of the exclusive package ${pkg.name}`);
        }
      }
    }
  }

  traffic(event: TrafficEvent): void {
    if (!('packet' in event)) return;
    const { kind, host: node, packet } = event;
    const address = kind === 'sent' ? packet.source : packet.destination;
    const facts = this.#facts;
    if (!facts.floating.includes(address) || !facts.nodes.includes(node) || !facts.host(node).gateStands) return;
    if (kind === 'looped') this.#violated(`a packet for ${address} circles between ${node} and another node`);
    else if (kind === 'sent') this.#checkSent(node, packet);
    else this.#checkAccepted(node, packet);
  }

  #checkSent(node: string, { source: address, segment, trace }: Packet): void {
    const flippedAt = this.#flippedAt.get(`${node} ${address}`);
    if (flippedAt === undefined) return;
    const afterMs = this.#facts.now() - flippedAt;
    const isOwn = segment
      ? this.#ownConnections.has(`${node} ${segment.connection}`)
      : this.#handedBack.get(trace) === node;
    if (afterMs <= LINGER_MAX_MS || (isOwn && this.#gate(node).isDraining(address))) return;
    // The node may have taken the address back in this instant, which rule S1 judges.
    if (this.#facts.answering(address).includes(node)) return;
    this.#violated(`${node} sent a packet from ${address} ${afterMs.toFixed(0)} ms after it had begun to forward it`);
  }

  #checkAccepted(node: string, packet: Packet): void {
    const { destination: address, segment } = packet;
    const last = this.#last;
    this.#last = { packet, node };
    const isHandedBack = packet.isForwarded === true && this.#gate(node).isDraining(address);
    const isNew = (segment === undefined || segment.flag === 'syn') && !isHandedBack;
    const isForwarding = this.#flippedAt.has(`${node} ${address}`) && !this.#facts.answering(address).includes(node);
    if (segment && (isHandedBack || !isForwarding)) this.#ownConnections.add(`${node} ${segment.connection}`);
    if (!segment && isHandedBack) this.#handedBack.set(packet.trace, node);
    if (isNew && isForwarding) {
      this.#violated(`${node} accepted new traffic for ${address} while it was forwarding that address`);
    }
    if (this.#facts.cluster.quorum === 'none' && this.#lab.faultFreeSince() > -Infinity) return;
    if (last?.packet === packet && last.node !== node) {
      this.#violated(`${last.node} and ${node} both accepted one packet for ${address}`);
    }
    if (segment === undefined) return;
    const source = this.#facts.nodes.find(
      (other) => other !== node && this.#drains(other, address, segment.connection),
    );
    if (source !== undefined) {
      this.#violated(
        `${node} answered the connection ${segment.connection} to ${address} while ${source} could still serve it`,
      );
    }
  }

  #drains(node: string, address: string, connection: string): boolean {
    const host = this.#lab.network.hosts.get(node)!;
    return host.gate.keepsConnection(address, connection) && host.sockets.has(connection) && host.owns(address);
  }

  #gate(node: string) {
    return this.#lab.network.hosts.get(node)!.gate;
  }

  #violated(text: string): void {
    this.#facts.violated('S19', text);
  }
}

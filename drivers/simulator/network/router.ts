/**
 * Simulates the router of a routed network. It forwards packets between its ports, and sends a packet for a virtual
 * IP to the node that a provider has assigned it to, or else to the node with the best BGP route.
 */

import type { Ms } from '../../../src/base/time.js';
import type { Host } from '../host/host.js';
import type { Nic } from '../kernel/nic.js';
import { HOPS_MAX, type Frame, type HealFault } from '../wire.js';

/** A node's BGP session, as bgp-session.ts implements it. */
export interface RouterSession {
  readonly node: Host;
  readonly nic: string;
  readonly address: string;
  readonly isReachable: boolean;
  readonly isSteady: boolean;
  passesTraffic(): boolean;
  kill(): HealFault;
}

/** A route to a virtual IP that the router has learned from a node. */
export interface LearnedRoute {
  session: RouterSession;
  /** The multi-exit discriminator (RFC 4271 section 5.1.4). The lowest value wins. */
  metric: number;
}

export class SimulatedRouter {
  readonly host: Host;
  /** The time from a change in a node's kernel until the router has changed its route. */
  readonly updateMs: Ms;
  /** The time after which the router ends a silent session and removes its routes. */
  readonly holdMs: Ms;
  readonly sessions: RouterSession[] = [];
  /** Returns the node to which a provider delivers the address: null for none, or undefined if no provider has it. */
  assignedNode: (address: string) => string | null | undefined = () => undefined;
  /** Injected fault: maps an address to the node that gets its packets, whatever the nodes advertise or claim. */
  readonly staleRoutes = new Map<string, string>();
  /** Injected fault: maps a node to the node that really has its provider ID. */
  readonly swappedNodes = new Map<string, string>();
  /** Maps each virtual IP to its routes, oldest first. */
  readonly #learned = new Map<string, LearnedRoute[]>();

  constructor(host: Host, { updateDelay, holdTime }: { updateDelay: Ms; holdTime: Ms }) {
    this.host = host;
    this.updateMs = updateDelay;
    this.holdMs = holdTime;
    host.forward = (frame) => this.#forward(frame);
    host.nextHop = (destination) => this.#nextHop(destination);
  }

  /** Replaces all routes of the session. `routes` maps each address to its metric. */
  learn(session: RouterSession, routes: ReadonlyMap<string, number>): void {
    for (const address of new Set([...this.#learned.keys(), ...routes.keys()])) {
      const known = this.#learned.get(address) ?? [];
      const metric = routes.get(address);
      if (known.find((route) => route.session === session)?.metric === metric) continue;
      const others = known.filter((route) => route.session !== session);
      this.#learned.set(address, metric === undefined ? others : [...others, { session, metric }]);
    }
    this.host.sim.changed();
  }

  /** Returns the route with the lowest metric. Among equal routes the oldest wins, as in RFC 5004. */
  bestRoute(address: string): LearnedRoute | undefined {
    let best: LearnedRoute | undefined;
    for (const route of this.#learned.get(address) ?? []) if (route.metric < (best?.metric ?? Infinity)) best = route;
    return best;
  }

  /** Returns the node's session on the NIC that has the address, or else its first session. */
  sessionOf(name: string, address = ''): RouterSession | undefined {
    const own = this.sessions.filter(({ node }) => node.name === name);
    return own.find(({ node, nic }) => node.nics.get(nic)?.has(address)) ?? own[0];
  }

  /** Returns the address of the neighbor that gets packets for the destination, or undefined if they are dropped. */
  #nextHop(destination: string): string | undefined {
    const stale = this.staleRoutes.get(destination);
    if (stale !== undefined) return this.sessionOf(stale, destination)?.address;
    const assigned = this.assignedNode(destination);
    if (assigned === undefined) return this.bestRoute(destination)?.session.address ?? destination;
    if (assigned === null) return undefined;
    return this.sessionOf(this.swappedNodes.get(assigned) ?? assigned, destination)?.address;
  }

  #forward(frame: Frame): void {
    const nextHop = this.#nextHop((frame.datagram ?? frame.packet)!.destination);
    const route = nextHop === undefined ? null : this.host.routes.lookup(nextHop);
    const relayed = (frame.relayed ?? 0) + 1;
    if (route !== null && relayed <= HOPS_MAX) {
      this.#send(route.nic, route.gateway, { ...frame, relayed, origin: frame.origin ?? frame.source });
    }
  }

  /** Sends the frame to the neighbor. It waits for address resolution, unless its packet is only being traced. */
  #send(nic: Nic, neighbour: string, frame: Frame): void {
    const isTraced = (frame.packet?.trace.chance ?? null) !== null;
    const again = isTraced ? undefined : () => this.#send(nic, neighbour, frame);
    const mac = this.host.neighbours.resolve(nic, neighbour, again);
    if (mac !== null) nic.transmit({ ...frame, source: nic.mac, destination: mac });
  }
}

/**
 * Simulates a node's routing daemon and its BGP session with the router. The routing daemon reads only the kernel, so it
 * keeps advertising an address while batond hangs. An echo from the router stands for the keepalives of BGP and BFD.
 * It ignores random loss.
 */

import { ipFamily } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import { PeriodicRequester } from '../clients/periodic-requester.js';
import type { Timer } from '../clock.js';
import type { Host } from '../host/host.js';
import type { HealFault, PacketTrace } from '../wire.js';
import type { RouterSession, SimulatedRouter } from './router.js';

const ECHO_EVERY_MS: Ms = 50;
/** The time that the routing daemon needs to establish a session once it can reach the router. */
const RECONNECT_MS: Ms = 1000;
const NO_ROUTES: ReadonlyMap<string, number> = new Map();

export class BgpSession implements RouterSession {
  readonly node: Host;
  /** The node's own address, which is the next hop of its routes. */
  readonly address: string;
  /** The NIC whose virtual IPs are advertised. */
  readonly nic: string;
  /** Whether the last echo was answered. */
  isReachable = false;
  readonly #router: SimulatedRouter;
  #isEstablished = false;
  #isKilled = false;
  /** The number of the node's boot in which the session was established. */
  #boot = 0;
  /** The pending end or establishment of the session. */
  #timer: Timer | undefined;
  #advertised = NO_ROUTES;
  #changesSeen = -1;

  constructor(router: SimulatedRouter, node: Host, nic: string, address: string) {
    this.#router = router;
    this.node = node;
    this.nic = nic;
    this.address = address;
    const { sim } = node;
    sim.onChanged(() => this.#readKernel());
    new PeriodicRequester(sim, router.host.random.stream(`bgp ${address}`), {
      everyMs: ECHO_EVERY_MS,
      ask: (trace) => this.#echo(trace),
      heard: (answered) => this.#setReachable(answered),
    }).start();
  }

  /** Whether the router gets the node's updates. */
  get isSteady(): boolean {
    return this.#isEstablished && this.isReachable && this.#boot === this.node.boot;
  }

  /** Kills the routing daemon. Its kernel closes the connection, so the router removes the routes at once. */
  kill(): HealFault {
    this.#isKilled = true;
    this.#end();
    return () => {
      this.#isKilled = false;
      this.#restartTimer();
    };
  }

  /** Returns whether a packet passes between the router and the node in both directions now. */
  passesTraffic(): boolean {
    let answered = false;
    this.#echo({ answered: () => (answered = true), chance: 1, counted: [] });
    return answered;
  }

  #echo(trace: PacketTrace): void {
    const { host } = this.#router;
    const { address: destination } = this;
    const route = host.routes.lookup(destination);
    const source = route && host.sourceOn(route.nic, destination);
    if (source !== null) host.send({ family: ipFamily(destination), source, destination, what: 'echo', trace });
    trace.chance = 1;
  }

  #setReachable(isReachable: boolean): void {
    // A node that has rebooted resets the old connection.
    const isReset = isReachable && this.#isEstablished && this.#boot !== this.node.boot;
    if (isReachable === this.isReachable && !isReset) return;
    this.isReachable = isReachable;
    if (isReset) this.#end();
    this.#restartTimer();
  }

  #restartTimer(): void {
    const { clock } = this.node.sim;
    if (this.#timer) this.#timer.cancelled = true;
    if (this.isReachable) this.#timer = clock.after(this.#isEstablished ? 0 : RECONNECT_MS, () => this.#establish());
    else if (this.#isEstablished) this.#timer = clock.after(this.#router.holdMs, () => this.#end());
  }

  /** Establishes the session, or delivers the updates that TCP could not deliver during a brief interruption. */
  #establish(): void {
    if (this.#isKilled) return;
    this.#isEstablished = true;
    this.#boot = this.node.boot;
    this.#router.learn(this, this.#advertised);
  }

  #end(): void {
    this.#isEstablished = false;
    this.#router.learn(this, NO_ROUTES);
  }

  #readKernel(): void {
    const { node } = this;
    if (node.changes === this.#changesSeen) return;
    this.#changesSeen = node.changes;
    const [before, routes] = [this.#advertised, advertisedAddresses(node, this.nic)];
    if (routes.size === before.size && [...routes].every(([address, metric]) => before.get(address) === metric)) return;
    this.#advertised = routes;
    node.sim.clock.after(this.#router.updateMs, () => this.#deliver(routes));
  }

  #deliver(routes: ReadonlyMap<string, number>): void {
    if (!this.#isEstablished || this.#boot !== this.node.boot) return;
    if (this.passesTraffic()) {
      this.#router.learn(this, routes);
    } else {
      this.#setReachable(false);
      this.node.sim.changed();
    }
  }
}

/** Maps each virtual IP on the NIC to its metric. baton gives an address a metric only on a routed network. */
function advertisedAddresses({ nics }: Host, nic: string): Map<string, number> {
  const held = nics.get(nic)?.addresses ?? [];
  return new Map(held.flatMap(({ local, metric }) => (metric === undefined ? [] : [[local, metric]])));
}

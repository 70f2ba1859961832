/**
 * Tracks which node's NIC sends from each MAC address. Two nodes may use the same MAC in turn, and then only the switch
 * port on which the frames arrive identifies the sender.
 */

import type { MacLocationInterval } from '../lab.js';
import { floatingAddresses } from '../scenario/floating.js';
import type { Scenario } from '../scenario/scenario.js';
import { NetworkProbeProcess, type MacOnPortReport } from './prober.js';
import { type Cable, switchPorts, type CablingPlan } from './wiring.js';

interface MacObservation {
  node: string;
  nic: string;
  at: number;
}

/**
 * Returns the MACs that are not tied to one NIC: the MACs configured for virtual IPs, and every NIC's MAC if a
 * network moves its MAC to the standby NIC on failover (`mac: follow`).
 */
export function macsThatMoveBetweenNics(scenario: Scenario, wiring: CablingPlan): string[] {
  const nets = Object.values((scenario.cluster['nets'] ?? {}) as Record<string, { mac?: string } | null>);
  const nodes = wiring.cables.filter(({ owner }) => wiring.nodes.includes(owner)).map(({ mac }) => mac);
  const follow = nets.some((net) => net?.mac === 'follow') ? nodes : [];
  return [...new Set([...floatingAddresses(scenario).flatMap(({ mac }) => mac ?? []), ...follow])];
}

/** While a MAC stays on the same port, the prober reports it at this interval. */
const REPORT_INTERVAL_MS = 10;

export class SwitchPortObserver {
  readonly #cables: readonly Cable[];
  readonly #macs: ReadonlySet<string>;
  readonly #probers: NetworkProbeProcess[] = [];
  /** The observations of each MAC, sorted by arrival time at the switch. */
  readonly #observations = new Map<string, MacObservation[]>();

  constructor(cables: readonly Cable[], macs: readonly string[]) {
    this.#cables = cables;
    this.#macs = new Set(macs);
  }

  /** Starts one prober on each switch. */
  static async start(
    program: string,
    wiring: CablingPlan,
    namespaceOf: (name: string) => string,
    macs: readonly string[],
  ): Promise<SwitchPortObserver> {
    const watch = new SwitchPortObserver(wiring.cables, macs);
    for (const name of macs.length === 0 ? [] : wiring.switches) {
      const args = [
        ...macs.flatMap((mac) => ['seek', mac]),
        ...switchPorts(wiring, name).flatMap((port) => ['port', port.name]),
      ];
      const prober = await NetworkProbeProcess.start(program, namespaceOf(name), name, args);
      prober.onMacSeen((report) => watch.recordFrame(name, report));
      watch.#probers.push(prober);
    }
    return watch;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#probers.map((prober) => prober.stop()));
  }

  isTracked(mac: string): boolean {
    return this.#macs.has(mac);
  }

  /** Records that a MAC was seen on a port. Trunk ports are ignored, because another switch already saw that frame. */
  recordFrame(name: string, { port, mac, at }: MacOnPortReport): void {
    const cable = this.#cables.find((one) => one.port.switch === name && one.port.name === port);
    if (cable === undefined) return;
    const known = this.#observations.getOrInsert(mac, []);
    known.push({ node: cable.owner, nic: cable.nic, at });
    // The prober reads the ports in turn, so reports may arrive out of order and must be sorted.
    for (let i = known.length - 1; i > 0 && known[i - 1]!.at > at; i--) {
      [known[i - 1], known[i]] = [known[i]!, known[i - 1]!];
    }
  }

  /** Returns the node that had last sent from this MAC at the given time, or null if none had yet. */
  senderAt(mac: string, at: number): string | null {
    return this.#observations.get(mac)?.findLast((one) => one.at <= at)?.node ?? null;
  }

  /** Returns the intervals during which each MAC was on one NIC, with times relative to `zero`. */
  macLocations(zero: number): MacLocationInterval[] {
    const macLocations: MacLocationInterval[] = [];
    for (const [mac, observations] of this.#observations) {
      let last: MacLocationInterval | undefined;
      for (const { node, nic, at } of observations) {
        const atMs = at - zero;
        if (last?.node === node && last.nic === nic) last.toMs = atMs;
        else macLocations.push((last = { mac, node, nic, fromMs: atMs, toMs: atMs }));
      }
    }
    return macLocations.map((stay) => ({ ...stay, toMs: stay.toMs + REPORT_INTERVAL_MS }));
  }
}

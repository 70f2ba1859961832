/** Simulated link monitors on a chain of three switches, with the router on the first. */

import { parseFault, type Scenario } from '../../../../drivers/scenario/scenario.js';
import { MONITOR_TIMING } from '../../../../src/cli/setup/pause-tolerance.js';
import { scenario } from '../../../bench/network.js';
import { startLabAtOnce, type LabOptions } from '../../../kit/simulator.js';

export const ROUTER = '10.77.0.254';
const SWITCHES = ['a', 'b', 'c'];

/** Each string is a node, and each of its letters is the switch of one NIC. The nodes are called h1, h2 and so on. */
export interface Racks {
  nodes: string[];
  /** Whether the configuration file lists the switches. */
  isWiringKnown?: boolean;
  hasTarget?: boolean;
  /** Further keys of the configuration file. */
  settings?: object;
}

/** These are the settings of `baton init --monitor`. */
export const MONITOR_SETTINGS = { timing: MONITOR_TIMING.value };

/** Describes a monitor as `baton init --monitor` and `baton join` create it. Each letter is the switch of one host. */
export function generatedMonitor(switches: string): Racks {
  return { nodes: [...switches], isWiringKnown: false, settings: MONITOR_SETTINGS };
}

export function racksScenario({ nodes, isWiringKnown = true, hasTarget = true, settings }: Racks): Scenario {
  const names = nodes.map((_, i) => `h${i + 1}`);
  const nicsOf = (i: number) => [...nodes[i]!].map((name, nic) => [`eth${nic}`, name] as const);
  const each = (of: (i: number) => object) => Object.fromEntries(names.map((name, i) => [name, of(i)]));
  const portsOf = (name: string) =>
    names.flatMap((node, i) => nicsOf(i).flatMap(([nic, on]) => (on === name ? `${node}.${nic}` : [])));
  const switches = SWITCHES.map((name) => [name, portsOf(name)] as const).filter(([, ports]) => ports.length > 0);
  const topology = {
    switches: SWITCHES,
    trunks: ['a-b', 'b-c'],
    nodes: each((i) => Object.fromEntries(nicsOf(i))),
    clients: { router: { switch: 'a', addresses: [`${ROUTER}/24`] } },
  };
  const cluster = {
    nets: { public: { heartbeat: 'public', ...(hasTarget && { targets: [ROUTER] }) } },
    nodes: each((i) => {
      const [primary, ...standby] = nicsOf(i).map(([nic]) => nic);
      return { public: { primary, standby, address: `10.77.0.${i + 1}/24` } };
    }),
    ...(isWiringKnown && { switches: Object.fromEntries(switches) }),
    ...settings,
  };
  return scenario('racks', topology, cluster);
}

export async function startRacks(racks: Racks, options: LabOptions = {}) {
  const lab = await startLabAtOnce(racksScenario(racks), options);
  const names = [...lab.network.daemons.keys()];
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  await wait(7);
  const status = async (node = 'h1') => (await lab.status(node))!;
  return {
    lab,
    names,
    wait,
    status,
    quality: async (node?: string) => (await status(node)).nets[0]!.quality,
    inject: (fault: string) => lab.injectFault(parseFault(fault)),
    heal: (fault: string) => lab.clearFault(parseFault(fault)),
  };
}

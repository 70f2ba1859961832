/**
 * Builds two nodes with bonds inside the guest, and injects faults that keep the carrier. The tests and the benchmark share it.
 *
 *     alpha, beta: eth0 ── edge ──uplink── core ── client, router        With LACP, both ports lead to a bond of `core`.
 *                  eth1 ───────────────────┘
 */

import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { DaemonProcess } from '../../../drivers/namespaces/daemon-process.js';
import { monotonicMs, NetworkProbeProcess, proberExecutablePath } from '../../../drivers/namespaces/prober.js';
import {
  BackgroundProcess,
  loadNftRules,
  runIpBatch,
  runOrThrow,
  setSysctls,
} from '../../../drivers/namespaces/shell.js';
import { createTempDirectory } from '../../kit/directory.js';
import { addNamespace, deleteNamespace } from '../../kit/namespace.js';
import { waitUntil, type WaitOptions } from '../../kit/wait.js';
import { prioritizePacketProcessing } from './cluster.js';

export const NODES = ['alpha', 'beta'] as const;
export type NodeName = (typeof NODES)[number];
export const PORTS = ['eth0', 'eth1'];
export const VIRTUAL_IP = '10.77.0.100';
export const ROUTER = '10.77.0.254';
export const PATIENCE: WaitOptions = { withinMs: 30_000, everyMs: 500 };
export const ACTIVE_BACKUP = 'mode active-backup miimon 100';
export const LACP = 'mode 802.3ad miimon 100 lacp_rate fast xmit_hash_policy layer3+4';

const HOST_NUMBERS = { alpha: 1, beta: 2, client: 253, router: 254 };
const ECHO_SERVER = ['socat', 'TCP-LISTEN:7077,fork,nodelay', 'PIPE'];
const NAMESPACES = ['switch', ...Object.keys(HOST_NUMBERS)];
/** A client's outage counts as lasting if it has not ended after this time. */
const OUTAGE_LIMIT_MS = 5000;

const addVlan = (parent: string): string => `link add link ${parent} name ${parent}.7 up type vlan id 7`;
const addBridge = (options = ''): string[] => [
  `link add name vmbr0 up type bridge forward_delay 0 ${options}`,
  'link set bond0 master vmbr0',
];
/** The devices on top of a node's bond. `nic` has the addresses. */
const LAYOUTS = {
  plain: { nic: 'bond0', isTagged: false, commands: [] },
  vlan: { nic: 'bond0.7', isTagged: true, commands: [addVlan('bond0')] },
  bridge: { nic: 'vmbr0', isTagged: false, commands: addBridge() },
  'vlan-aware-bridge': {
    nic: 'vmbr0.7',
    isTagged: true,
    commands: [...addBridge('vlan_filtering 1'), addVlan('vmbr0')],
  },
};
export type Layout = keyof typeof LAYOUTS;

/** The hooks of the switch port at which each fault drops frames. */
const FAULT_HOOKS = { dead: ['ingress', 'egress'], mute: ['ingress'], deaf: ['egress'] };
export type PortFault = keyof typeof FAULT_HOOKS;
export const PORT_FAULTS = Object.keys(FAULT_HOOKS) as PortFault[];

export interface ClientExperience {
  /** The longest time without a reply to a ping, or null if the outage lasted. */
  outageMs: number | null;
  keptConnection: boolean;
}

export interface BatonOptions {
  bondPorts?: 'steer';
  mac?: string;
}

/** The MAC addresses are fixed, because the choice of an LACP member depends on them. */
function cable(host: keyof typeof HOST_NUMBERS, nic: string, master: string): string[] {
  const mac = `02:00:00:00:0${PORTS.indexOf(nic)}:${HOST_NUMBERS[host].toString(16)}`;
  return [
    `link add name ${host}-${nic} master ${master} type veth peer name ${nic} address ${mac} netns ${host}`,
    `link set ${host}-${nic} up`,
  ];
}

async function buildSwitches(bond: string): Promise<void> {
  const lacpCables = (node: NodeName): string[] => [
    `link add name ${node}-lag up master core type bond ${LACP}`,
    ...PORTS.flatMap((port) => cable(node, port, `${node}-lag`)),
  ];
  const backupCables = (node: NodeName): string[] => [...cable(node, 'eth0', 'edge'), ...cable(node, 'eth1', 'core')];
  await setSysctls('switch', { 'net/ipv6/conf/default/disable_ipv6': 1 });
  await runIpBatch('switch', [
    ...['core', 'edge'].map((name) => `link add name ${name} up type bridge forward_delay 0 mcast_snooping 0`),
    'link add name uplink up master edge type veth peer name downlink',
    'link set dev downlink up master core',
    ...cable('client', 'eth0', 'core'),
    ...cable('router', 'eth0', 'core'),
    ...NODES.flatMap(bond === LACP ? lacpCables : backupCables),
  ]);
}

async function buildHosts(bond: string, layout: Layout): Promise<void> {
  const { nic, isTagged, commands } = LAYOUTS[layout];
  for (const host of ['client', 'router'] as const) {
    await runIpBatch(host, [
      'link set eth0 up',
      ...(isTagged ? [addVlan('eth0')] : []),
      `address add 10.77.0.${HOST_NUMBERS[host]}/24 dev ${isTagged ? 'eth0.7' : 'eth0'}`,
    ]);
  }
  for (const node of NODES) {
    await runIpBatch(node, [
      'link set lo up',
      `link add name bond0 type bond ${bond}`,
      ...PORTS.map((port) => `link set ${port} master bond0`),
      'link set bond0 up',
      ...commands,
      `address add 10.77.0.${HOST_NUMBERS[node]}/24 dev ${nic}`,
    ]);
    if (layout !== 'vlan-aware-bridge') continue;
    await runOrThrow(
      'bridge',
      ['-n', node, '-batch', '-'],
      'vlan add dev bond0 vid 2-20\nvlan add dev vmbr0 vid 7 self\n',
    );
  }
}

/** Builds the network with an echo server on each node, and removes it after `use`. `bond` holds the options of `ip link add`. */
export async function withBondSite<T>(bond: string, layout: Layout, use: (nic: string) => Promise<T>): Promise<T> {
  prioritizePacketProcessing();
  NAMESPACES.forEach(addNamespace);
  await buildSwitches(bond);
  await buildHosts(bond, layout);
  // The prober's own server wakes up every millisecond, which is slow to emulate.
  const servers = NODES.map((node) => new BackgroundProcess('ip', ['netns', 'exec', node, ...ECHO_SERVER]));
  try {
    // The bonds need a few seconds to settle, which pass quickly in an idle guest.
    await sleep(5000);
    return await use(LAYOUTS[layout].nic);
  } finally {
    for (const server of servers) await server.stop();
    NAMESPACES.forEach(deleteNamespace);
  }
}

export type Daemons = Record<NodeName, DaemonProcess>;

/** Runs batond with the default timing on both nodes. An error of `use` gets the ends of their logs. */
export async function withBaton<T>(
  nic: string,
  { bondPorts, mac }: BatonOptions,
  use: (daemons: Daemons) => Promise<T>,
): Promise<T> {
  const folder = createTempDirectory('bonds', '/var/lib');
  const [config, key] = [`${folder}/cluster.yaml`, `${folder}/key`];
  const netsOf = (node: NodeName): object => ({
    public: { primary: nic, address: [`10.77.0.${HOST_NUMBERS[node]}/24`] },
  });
  const cluster = {
    cluster: 'bonds',
    key,
    quorum: 'none',
    log: { format: 'text' },
    nets: { public: { heartbeat: 'public', targets: [ROUTER], bondPorts } },
    nodes: { alpha: netsOf('alpha'), beta: netsOf('beta') },
    packages: { web: { nodes: NODES, resources: [{ address: VIRTUAL_IP, net: 'public', mac }] } },
  };
  writeFileSync(key, 'ba'.repeat(32), { mode: 0o600 });
  writeFileSync(config, JSON.stringify(cluster));
  const daemonOn = (node: NodeName): DaemonProcess =>
    new DaemonProcess({ node, namespace: node, folder: `${folder}/${node}`, config });
  const daemons = { alpha: daemonOn('alpha'), beta: daemonOn('beta') };
  try {
    await Promise.all(NODES.map((node) => daemons[node].start()));
    await waitUntilServed();
    return await use(daemons);
  } catch (error) {
    const logs = NODES.map((node) => `${node}:\n${daemons[node].log().slice(-7000)}`);
    throw new Error([String(error), ...logs].join('\n'), { cause: error });
  } finally {
    for (const node of NODES) await daemons[node].end('SIGKILL');
  }
}

export async function activeNodes(): Promise<NodeName[]> {
  const lists = await Promise.all(NODES.map((node) => runOrThrow('ip', ['-n', node, '-o', 'address'])));
  return NODES.filter((_, i) => lists[i]!.includes(` ${VIRTUAL_IP}/`));
}

/** Waits until one node has the virtual IP, and the daemons have settled. */
export async function waitUntilServed(): Promise<void> {
  await waitUntil('one node has the virtual IP', async () => (await activeNodes()).length === 1, PATIENCE);
  await sleep(2500);
}

export async function activePortOf(node: NodeName): Promise<string | undefined> {
  return /active_slave (\S+)/.exec(await runOrThrow('ip', ['-n', node, '-d', 'link', 'show', 'bond0']))?.[1];
}

/** Makes switch ports drop the frames that match. By default, those are all but LACP's own. */
export function dropFrames(switchPorts: string[], fault: PortFault, match = 'ether type != 0x8809'): Promise<void> {
  const chains = switchPorts.flatMap((port) =>
    FAULT_HOOKS[fault].map(
      (hook) => `chain ${port}-${hook} { type filter hook ${hook} device "${port}" priority 0; ${match} drop; };`,
    ),
  );
  return loadNftRules('switch', `table netdev faults { ${chains.join(' ')} }`);
}

export const repairSwitches = (): Promise<void> => loadNftRules('switch', 'flush ruleset');

/** Repairs the switches. Each eth0 that a bond has left is plugged in anew and made active, as an operator would do. */
export async function restoreActivePorts(): Promise<void> {
  await repairSwitches();
  for (const node of NODES) {
    if ((await activePortOf(node)) === 'eth0') continue;
    await runIpBatch('switch', [`link set ${node}-eth0 down`]);
    await sleep(300);
    await runIpBatch('switch', [`link set ${node}-eth0 up`]);
    await sleep(700);
    await runIpBatch(node, ['link set bond0 type bond active_slave eth0']);
  }
  await waitUntilServed();
}

/** Causes a fault while the client pings the virtual IP every millisecond, and keeps a TCP connection busy. */
export async function observeClient(injectFault: () => Promise<void>): Promise<ClientExperience> {
  const args = ['ping', VIRTUAL_IP, 'tcp', VIRTUAL_IP];
  const client = await NetworkProbeProcess.start(proberExecutablePath(), 'client', 'client', args);
  try {
    await waitUntil('the client is connected', () => client.connections(0)[0]?.alive, PATIENCE);
    // The fault must not always hit the same phase of the polls.
    await sleep(Math.random() * 400);
    const from = monotonicMs();
    await injectFault();
    const gaps = (): { fromMs: number; toMs: number }[] => client.probes(from)[0]!.gaps;
    const elapsedMs = (): number => monotonicMs() - from;
    const answeredForMs = (): number => elapsedMs() - (gaps().at(-1)?.toMs ?? 0);
    const isConnected = (): boolean => client.connections(from)[0]!.alive;
    while (elapsedMs() < OUTAGE_LIMIT_MS && !(answeredForMs() > 1200 && isConnected())) await sleep(250);
    const longestMs = Math.round(Math.max(0, ...gaps().map(({ fromMs, toMs }) => toMs - fromMs)));
    return { outageMs: answeredForMs() > 100 ? longestMs : null, keptConnection: isConnected() };
  } finally {
    await client.stop();
  }
}

/**
 * Builds a cluster of three nodes with default settings inside the guest. Each node is a network namespace with a real
 * batond, and the guest's own namespace is the client.
 *
 *     client: eth0.7 ─ eth0 ── switch ══ eth0, eth1 ─ bond0 ─ bond0.7: alpha, beta, gamma
 */

import { execFileSync, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { DaemonProcess } from '../../../drivers/namespaces/daemon-process.js';
import { createLags } from '../../../drivers/namespaces/lag.js';
import { runIpBatch } from '../../../drivers/namespaces/shell.js';
import { Control } from '../../../src/client/control.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { CHASSIS, lldpFrame, TTL_120 } from '../../core/wire/lldp-frames.js';
import { addNamespace } from '../../kit/namespace.js';

const NODES = ['alpha', 'beta', 'gamma'];
const PORTS = ['eth0', 'eth1'];
const FOLDER = '/var/lib';
const CONFIG = '/etc/cluster.yaml';
const KEY = '/etc/cluster.key';
export const CLIENT_NIC = 'eth0.7';
export const SERVER_PORT = 7007;
/** The virtual IPs of each package. */
export const ADDRESSES = { plain: ['10.77.0.100', 'fd77::100'], drained: ['10.77.0.101', 'fd77::101'] };

const hostNumber = (node: string): number => NODES.indexOf(node) + 1;
const hostAddresses = (host: number): string[] => [`10.77.0.${host}/24`, `fd77::${host}/64`];
const macOf = (node: string): string => `02:00:00:00:00:0${hostNumber(node)}`;
export const nodeWithMac = (mac: string): string | undefined => NODES.find((node) => macOf(node) === mac);

function vlanCommands(parent: string, host: number): string[] {
  const [ipv4, ipv6] = hostAddresses(host);
  return [
    `link set ${parent} up`,
    `link add link ${parent} name ${parent}.7 up type vlan id 7`,
    `address add ${ipv4} dev ${parent}.7`,
    `address add ${ipv6} dev ${parent}.7 nodad`,
  ];
}

/**
 * The guest's only processor is also the switch and the cables. Before Linux 6.5, all packets wait for ksoftirqd once it
 * has been woken, and three real-time engines can starve it until its queue overflows.
 */
export function prioritizePacketProcessing(): void {
  const pid = execFileSync('sh', ['-c', 'grep -l ksoftirqd/0 /proc/[0-9]*/comm | cut -d/ -f3'], { encoding: 'utf8' });
  execFileSync('chrt', ['--fifo', '--pid', '50', pid.trim()]);
}

export async function buildNetwork(): Promise<void> {
  prioritizePacketProcessing();
  await runIpBatch(undefined, ['netns attach client 1']);
  for (const name of ['switch', ...NODES]) addNamespace(name);
  const cable = (host: string, nic: string): string =>
    `link add name ${host}-${nic} up master lan type veth peer name ${nic} netns ${host}`;
  await runIpBatch('switch', [
    'link add name lan up type bridge forward_delay 0 mcast_snooping 0',
    cable('client', 'eth0'),
    ...NODES.flatMap((node) => PORTS.map((nic) => cable(node, nic))),
  ]);
  await runIpBatch('client', vlanCommands('eth0', 254));
  for (const node of NODES) {
    await createLags(node, { bond0: { kind: 'bond', ports: PORTS } });
    const vlan = vlanCommands('bond0', hostNumber(node));
    await runIpBatch(node, ['link set lo up', `link set bond0 address ${macOf(node)}`, ...vlan]);
  }
}

function writeConfiguration(): void {
  const packageWith = (addresses: string[]): object => ({
    nodes: NODES,
    resources: addresses.map((address) => ({ address, net: 'public' })),
  });
  const cluster = {
    cluster: 'guest',
    key: KEY,
    nets: { public: { heartbeat: 'public' } },
    nodes: Object.fromEntries(
      NODES.map((node) => [node, { public: { primary: 'bond0.7', address: hostAddresses(hostNumber(node)) } }]),
    ),
    packages: { plain: packageWith(ADDRESSES.plain), drained: { ...packageWith(ADDRESSES.drained), drain: '60s' } },
  };
  writeFileSync(KEY, 'ba'.repeat(32), { mode: 0o600 });
  writeFileSync(CONFIG, JSON.stringify(cluster));
}

export const DAEMONS: ReadonlyMap<string, DaemonProcess> = new Map(
  NODES.map((node) => [
    node,
    new DaemonProcess({ node, namespace: node, folder: `${FOLDER}/${node}`, config: CONFIG }),
  ]),
);

/** Starts batond on each node, and a TCP server that answers every line with the name of the node. */
export async function startNodes(): Promise<void> {
  writeConfiguration();
  for (const node of NODES) {
    const server = [`TCP6-LISTEN:${SERVER_PORT},fork`, `SYSTEM:while read line; do echo ${node}; done,nofork`];
    spawn('ip', ['netns', 'exec', node, 'socat', ...server], { stdio: 'ignore' });
  }
  // If three daemons start at once on the only processor, alpha may miss the start timeout and lose its packages. The
  // cluster forms only when the last node is present, so the others are idle by then.
  for (const daemon of DAEMONS.values()) await daemon.start();
}

/** Sends an LLDP frame from each of the switch's ports toward alpha. */
export function advertiseSwitchPorts(): void {
  for (const port of PORTS.map((nic) => `alpha-${nic}`)) {
    const input = lldpFrame([CHASSIS, [2, 5, port], TTL_120]);
    execFileSync('ip', ['netns', 'exec', 'switch', 'socat', '-u', '-', `INTERFACE:${port}`], { input });
  }
}

export async function statusOfAlpha(): Promise<NodeStatus> {
  const control = await Control.connect(`${FOLDER}/alpha/run`);
  const { status } = await control.status();
  control.close();
  return status;
}

/** Sends the request of `baton package move`, which spares the emulator a start of Node.js. */
export async function movePackage(name: keyof typeof ADDRESSES, to: string): Promise<void> {
  const control = await Control.connect(`${FOLDER}/alpha/run`);
  const answer = await control.ask({ ask: 'package-move', package: name, to });
  control.close();
  if (!answer.ok) throw new Error(`The move of ${name} failed: ${JSON.stringify(answer)}`);
}

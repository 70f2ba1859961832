/** Builds the topology that `wiring.ts` plans: namespaces, bridges, veth pairs, addresses and routes. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Scenario } from '../scenario/scenario.js';
import { createLags } from './lag.js';
import { runIpBatch, queryIpJson, loadNftRules, setSysctls } from './shell.js';
import { CLIENT_NIC, type Cable, type SwitchPort, type CablingPlan } from './wiring.js';

export const SWITCH_BRIDGE_NAME = 'sw';

export type NamespaceResolver = (name: string) => string;

/** Returns the `ip` command that creates this cable's veth pair, with both ends down. */
function createVethCommand(cable: Cable, namespaceOf: NamespaceResolver): string {
  const nic = `name ${cable.nic} netns ${namespaceOf(cable.owner)} index ${cable.ifindex} address ${cable.mac}`;
  return `link add ${nic} type veth peer ${portEnd(cable.port, namespaceOf)}`;
}

function portEnd(port: SwitchPort, namespaceOf: NamespaceResolver): string {
  return `name ${port.name} netns ${namespaceOf(port.switch)} index ${port.ifindex}`;
}

function plugIn(port: string): string {
  return `link set ${port} master ${SWITCH_BRIDGE_NAME} up`;
}

/** Replaces a deleted NIC with a new one that has the same name, MAC and switch port, and sets it up. */
export async function recreateNic(cable: Cable, namespaceOf: NamespaceResolver): Promise<void> {
  await runIpBatch(undefined, [createVethCommand(cable, namespaceOf)]);
  await runIpBatch(namespaceOf(cable.port.switch), [plugIn(cable.port.name)]);
  await runIpBatch(namespaceOf(cable.owner), [`link set ${cable.nic} up`]);
}

/**
 * Returns the addresses in the cluster configuration, such as `10.77.0.1/24`, with their node and NIC. The
 * configuration is not validated, because a scenario may use an invalid one on purpose.
 */
export function nodeAddressesAtBoot(scenario: Scenario): { node: string; nic: string; address: string }[] {
  const nodes = (scenario.cluster['nodes'] ?? {}) as Record<
    string,
    Record<string, { primary: string; address?: string | string[] }>
  >;
  return Object.entries(nodes).flatMap(([node, nets]) =>
    Object.values(nets).flatMap((net) =>
      [net.address ?? []].flat().map((address) => ({ node, nic: net.primary, address })),
    ),
  );
}

function addAddress(address: string, nic: string): string {
  return `address add ${address} dev ${nic}${address.includes(':') ? ' nodad' : ''}`;
}

async function setUpSwitch(name: string, wiring: CablingPlan, namespaceOf: NamespaceResolver): Promise<void> {
  const namespace = namespaceOf(name);
  const ports = [...wiring.cables.map((c) => c.port), ...wiring.trunks.flatMap((t) => t.ends)].filter(
    (p) => p.switch === name,
  );
  const aliases = wiring.cables
    .filter((c) => c.port.switch === name)
    .map((c) => `link set ${c.port.name} alias ${c.owner}.${c.nic}`);
  await runIpBatch(namespace, [
    `link add name ${SWITCH_BRIDGE_NAME} type bridge stp_state 0 forward_delay 0 mcast_snooping 0`,
    `link set ${SWITCH_BRIDGE_NAME} up`,
    ...ports.map((port) => plugIn(port.name)),
    ...aliases,
  ]);
}

/** Sets a node's NICs up, and applies the addresses, routes and firewall that it gets at boot. */
export async function setUpNode(node: string, scenario: Scenario, namespaceOf: NamespaceResolver): Promise<void> {
  const { nodes, lags, routes, neighbours, firewall, addressesAtBoot } = scenario.topology;
  const namespace = namespaceOf(node);
  const bonds = lags[node] ?? {};
  await createLags(namespace, bonds);
  const addresses = addressesAtBoot ? nodeAddressesAtBoot(scenario).filter((a) => a.node === node) : [];
  await runIpBatch(namespace, [
    'link set lo up',
    ...[...Object.keys(nodes[node]!), ...Object.keys(bonds)].map((nic) => `link set ${nic} up`),
    ...addresses.map((a) => addAddress(a.address, a.nic)),
    ...(routes[node] ?? []).map((line) => `route add ${line}`),
    ...(neighbours[node] ?? []).map((line) => `neighbour add ${line} nud permanent`),
  ]);
  if (firewall[node] !== undefined) await loadNftRules(namespace, firewall[node]);
  if (scenario.topology.masquerading?.includes(node)) await masquerade(namespace);
}

/**
 * Enables forwarding and masquerading. ICMP redirects are disabled, because a host behind this node may have no other
 * route.
 */
async function masquerade(namespace: string): Promise<void> {
  await setSysctls(namespace, {
    'net/ipv4/ip_forward': 1,
    'net/ipv6/conf/all/forwarding': 1,
    'net/ipv4/conf/all/send_redirects': 0,
    'net/ipv4/conf/default/send_redirects': 0,
  });
  const chain = 'type nat hook postrouting priority 100; fib saddr type local accept; masquerade';
  await loadNftRules(namespace, `table inet lab_nat { chain post { ${chain}; }; }`);
}

/** With this reachable time, a confirmed neighbor entry stays valid for days, so only an announcement changes it. */
const STUCK_MS = 1_000_000_000;

async function setUpClient(client: string, scenario: Scenario, namespaceOf: NamespaceResolver): Promise<void> {
  const namespace = namespaceOf(client);
  const { addresses, stuck, gateway } = scenario.topology.clients[client]!;
  if (stuck) {
    await setSysctls(namespace, {
      [`net/ipv4/neigh/${CLIENT_NIC}/base_reachable_time_ms`]: STUCK_MS,
      [`net/ipv6/neigh/${CLIENT_NIC}/base_reachable_time_ms`]: STUCK_MS,
    });
  }
  await runIpBatch(namespace, [
    'link set lo up',
    `link set ${CLIENT_NIC} up`,
    ...addresses.map((address) => addAddress(address, CLIENT_NIC)),
    ...(gateway === undefined ? [] : [`route add default via ${gateway} dev ${CLIENT_NIC} onlink`]),
  ]);
}

/**
 * Builds the whole topology except daemons and probers. After an error, the lab's `destroy` removes what was already
 * built.
 */
export async function buildTopology(
  scenario: Scenario,
  wiring: CablingPlan,
  namespaceOf: NamespaceResolver,
): Promise<void> {
  const { switches, nodes, clients, watchers, cables, trunks } = wiring;
  await runIpBatch(
    undefined,
    [...switches, ...nodes, ...clients, ...watchers].map((name) => `netns add ${namespaceOf(name)}`),
  );
  // A switch has no address and sends nothing itself, and a client need not wait for DAD on its link-local address.
  for (const name of switches) await setSysctls(namespaceOf(name), { 'net/ipv6/conf/default/disable_ipv6': 1 });
  for (const name of clients) await setSysctls(namespaceOf(name), { 'net/ipv6/conf/default/accept_dad': 0 });
  await runIpBatch(undefined, [
    ...cables.map((cable) => createVethCommand(cable, namespaceOf)),
    ...trunks.map(
      ({ ends: [a, b] }) => `link add ${portEnd(a, namespaceOf)} type veth peer ${portEnd(b, namespaceOf)}`,
    ),
  ]);
  for (const name of switches) await setUpSwitch(name, wiring, namespaceOf);
  for (const name of clients) await setUpClient(name, scenario, namespaceOf);
  for (const name of watchers) await runIpBatch(namespaceOf(name), ['link set lo up', `link set ${CLIENT_NIC} up`]);
  for (const name of nodes) await setUpNode(name, scenario, namespaceOf);
  await Promise.all([...switches, ...nodes, ...clients, ...watchers].map((name) => waitForLinksUp(namespaceOf(name))));
}

const UP_WITHIN_MS = 5000;

/**
 * Waits until all veths are up, except the NICs in `dead`. A bridge port forwards only after its carrier event, which
 * the kernel may delay.
 */
export async function waitForLinksUp(namespace: string, dead: readonly string[] = []): Promise<void> {
  const deadline = performance.now() + UP_WITHIN_MS;
  for (;;) {
    const links = await queryIpJson<{ ifname: string; operstate: string }>(namespace, ['link', 'show', 'type', 'veth']);
    const waiting = links
      .filter((link) => link.operstate !== 'UP' && !dead.includes(link.ifname))
      .map((link) => link.ifname);
    if (waiting.length === 0) return;
    if (performance.now() > deadline) throw new Error(`${namespace}: no carrier at ${waiting.join(', ')}`);
    await sleep(20);
  }
}

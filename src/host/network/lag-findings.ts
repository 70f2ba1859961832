/**
 * Pure functions that check bonds, teams and the VLANs on them for settings that give less redundancy than they appear
 * to.
 */

import type { Cluster, ClusterNode, NodeNet } from '../../base/cluster.js';
import type { HostNic } from '../host.js';
import type { NicFinding } from './nic-finding.js';

type Add = (nic: string, what: NicFinding['what'], severity: NicFinding['severity'], text: string, fix: string) => void;

const LAG_KINDS = ['bond', 'team'];
/** The maximum depth to which stacked devices, such as a VLAN on a VLAN on a bond, are followed. */
const DEPTH_MAX = 8;
/** The longest acceptable time for a bond to detect a failure, because most clients do not wait longer for a reply. */
const DETECTION_MAX_MS = 1000;

/** Returns the device at the bottom of a stack of VLANs. A bridge is followed only if it leads to exactly one bond or team. */
export function deviceUnderlyingVlans(nic: HostNic, host: readonly HostNic[], depth: number = 0): HostNic {
  if (depth >= DEPTH_MAX) return nic;
  const below = host.find((it) => it.nic === nic.below);
  if (below !== undefined) return deviceUnderlyingVlans(below, host, depth + 1);
  if (nic.kind !== 'bridge') return nic;
  const lags = portsOf(nic, host)
    .map((port) => deviceUnderlyingVlans(port, host, depth + 1))
    .filter(({ kind = '' }) => LAG_KINDS.includes(kind));
  return lags.length === 1 ? lags[0]! : nic;
}

function isOnBridge({ kind, below }: HostNic, host: readonly HostNic[], depth: number = 0): boolean {
  const parent = depth < DEPTH_MAX ? host.find(({ nic }) => nic === below) : undefined;
  return kind === 'bridge' || (parent !== undefined && isOnBridge(parent, host, depth + 1));
}

/** Checks a bond's link monitoring. Without it, the bond counts as up even with all of its cables unplugged. */
function checkBondMonitoring({ nic, bond }: HostNic, add: Add): void {
  if (bond === undefined) return;
  const { miimonMs, arpIntervalMs, downDelayMs } = bond;
  const set = (settings: string): string =>
    `set ${settings} in the host's network configuration, and run: ip link set ${nic} type bond ${settings}`;
  if (miimonMs === 0 && arpIntervalMs === 0) {
    add(
      nic,
      'bond-blind',
      'error',
      `the bond ${nic} has link monitoring disabled (miimon 0), so it does not detect an unplugged cable`,
      set('miimon 100'),
    );
  } else if (miimonMs + downDelayMs > DETECTION_MAX_MS) {
    add(
      nic,
      'bond-slow',
      'warning',
      `the bond ${nic} takes ${miimonMs + downDelayMs} ms to detect an unplugged cable (miimon ${miimonMs}, downdelay ${downDelayMs})`,
      set('miimon 100 downdelay 0'),
    );
  }
}

function portsOf(lag: HostNic, host: readonly HostNic[]): HostNic[] {
  return host.filter(({ master }) => master === lag.nic);
}

function checkPortCount(lag: HostNic, host: readonly HostNic[], add: Add): void {
  const ports = portsOf(lag, host);
  const give = `to add a port, run: ip link set PORT down; ip link set PORT master ${lag.nic}`;
  if (ports.length === 0) add(lag.nic, 'lag-ports', 'error', `the ${lag.kind!} ${lag.nic} has no ports`, give);
  if (ports.length === 1) {
    add(
      lag.nic,
      'lag-ports',
      'warning',
      `the ${lag.kind!} ${lag.nic} has only one port (${ports[0]!.nic}), so it provides no redundancy`,
      give,
    );
  }
}

/**
 * Warns if all of a network's interfaces are on one switch, according to `switches` in the configuration. A bond that
 * is listed there has all of its ports on that switch.
 */
function checkSingleSwitch(
  lag: HostNic,
  cluster: Cluster,
  node: ClusterNode,
  host: readonly HostNic[],
  net: NodeNet,
  add: Add,
): void {
  const ports = portsOf(lag, host).map(({ nic }) => nic);
  const connectedSwitches = Object.entries(cluster.switches ?? {}).filter(([, on]) =>
    on.includes(`${node.name}.${lag.nic}`),
  );
  if (connectedSwitches.length !== 1 || ports.length < 2) return;
  const [name, on] = connectedSwitches[0]!;
  const others = [net.primary, ...net.standby].filter((nic) => nic !== lag.nic);
  if (others.some((nic) => !on.includes(`${node.name}.${nic}`))) return;
  const text = `all ports of ${lag.nic} and all of this node's other interfaces on network ${net.net} are connected to switch ${name}, which is a single point of failure`;
  add(lag.nic, 'one-switch', 'warning', text, 'add a standby interface that is connected to another switch');
}

/** Finds two NICs of one network that are stacked on the same device, and would therefore fail together. */
function checkSharedDevice(nics: readonly HostNic[], host: readonly HostNic[], add: Add): void {
  nics.forEach((nic, i) => {
    const bottom = deviceUnderlyingVlans(nic, host);
    const twin = nics.slice(0, i).find((other) => deviceUnderlyingVlans(other, host) === bottom);
    if (twin === undefined) return;
    const text = `${twin.nic} and ${nic.nic} both depend on ${bottom.nic}, so they would fail together`;
    const isBehindBridge = bottom.kind !== 'bridge' && [nic, twin].some((it) => isOnBridge(it, host));
    add(
      nic.nic,
      'same-card',
      isBehindBridge ? 'warning' : 'error',
      text,
      'use a standby on a different physical interface',
    );
  });
}

export function checkBondsAndTeams(
  cluster: Cluster,
  node: ClusterNode,
  net: NodeNet,
  host: readonly HostNic[],
): NicFinding[] {
  const found: NicFinding[] = [];
  const add: Add = (nic, what, severity, text, fix) =>
    void found.push({ nic, net: net.net, what, severity, text, fix });
  const nics = [net.primary, ...net.standby].flatMap((name) => host.find(({ nic }) => nic === name) ?? []);
  // A bridge may have other ways out than its bond, so a flaw of that bond must not keep batond from starting.
  const warn: Add = (nic, what, _severity, text, fix) => add(nic, what, 'warning', text, fix);
  const bottoms = new Set(nics.map((nic) => deviceUnderlyingVlans(nic, host)));
  for (const lag of bottoms) {
    if (!LAG_KINDS.includes(lag.kind ?? '')) continue;
    const isDirect = nics.some((nic) => deviceUnderlyingVlans(nic, host) === lag && !isOnBridge(nic, host));
    checkBondMonitoring(lag, isDirect ? add : warn);
    checkPortCount(lag, host, isDirect ? add : warn);
    checkSingleSwitch(lag, cluster, node, host, net, add);
  }
  checkSharedDevice(nics, host, add);
  return found;
}

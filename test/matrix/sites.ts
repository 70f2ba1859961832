/**
 * Defines the sites of the fault matrix, and the faults that can happen in each.
 *
 *   client, router, arbiter ── left ══trunk══ right      heart      wan ── provider's router
 *                              eth0           eth1       hb0        wan0
 */
export type NicName = 'eth0' | 'eth1' | 'hb0' | 'wan0';

export interface Site {
  /** The interfaces of every node. A site with `wan0` is a gateway, which has no ping target on its LAN. */
  nics: readonly NicName[];
  quorum?: 'arbiter' | 'three-nodes';
  /** What is wrong with the standby ports from the start. */
  standbyPorts?: 'other-vlan' | 'filtered';
  suppressesArp?: true;
  /** Makes `eth0` and `eth1` the ports of a bond. With `lacp`, both are on the left switch. With `mlag`, the two switches share them. */
  bond?: { kind: 'active-backup' | 'lacp' | 'mlag'; primary?: NicName; hash?: number; prunesSource?: true };
  /** The LAN also has IPv6, and the package an IPv6 address there. */
  hasIpv6?: true;
  /** The number of virtual IPs on each client network. The default is one. */
  virtualIps?: number;
  /** Each further node prefers a package of its own, which is named after it. */
  hasPackageOnEachNode?: true;
  /** The programs of the package `vip`. */
  programs?: readonly unknown[];
  hasNoDefaultRoute?: true;
  /** This many clients use every package, and each keeps a connection open. By default, there is one without a connection. */
  clients?: number;
  /** Further keys of the configuration file: for each client network, for each package, and at the top level. */
  settings?: { net?: object; package?: object; cluster?: object };
}

export const SITES: Record<string, Site> = {
  plain: { nics: ['eth0'] },
  cable: { nics: ['eth0', 'hb0'] },
  standby: { nics: ['eth0', 'eth1'] },
  full: { nics: ['eth0', 'eth1', 'hb0'] },
  'standby-arbiter': { nics: ['eth0', 'eth1'], quorum: 'arbiter' },
  'full-arbiter': { nics: ['eth0', 'eth1', 'hb0'], quorum: 'arbiter' },
  'three-nodes': { nics: ['eth0', 'eth1'], quorum: 'three-nodes' },
  'other-vlan': { nics: ['eth0', 'eth1'], standbyPorts: 'other-vlan' },
  filtered: { nics: ['eth0', 'eth1'], standbyPorts: 'filtered' },
  suppression: { nics: ['eth0', 'eth1'], suppressesArp: true },
  gateway: { nics: ['eth0', 'wan0'] },
};

/** `baton init` writes this timing on a virtual machine. */
export const VM_TIMING = { nodeTimeout: '3100ms', heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' };

export const VIRTUAL_IP = '10.77.0.100';
export const VIRTUAL_IPV6 = 'fd77::100';
export const SWITCHES: Record<NicName, string> = { eth0: 'left', eth1: 'right', hb0: 'heart', wan0: 'wan' };

export type PortFault = 'cut' | 'drop both' | 'drop in' | 'drop out' | 'flap';
export type MatrixFault =
  | { kind: PortFault; node: string; nic: NicName }
  /** In a `power-cut`, all nodes lose their power, and only this one boots again. */
  | { kind: 'power-off' | 'power-cut' | 'service-off' | 'close-port'; node: string }
  | { kind: 'router-off' | 'trunk' | 'switch-off' | 'arbiter-off' };

/** The faults happen in order. One of them may be repaired afterwards. */
export interface History {
  faults: readonly MatrixFault[];
  repaired?: MatrixFault;
}

export const lastingFaults = ({ faults, repaired }: History): MatrixFault[] => faults.filter((it) => it !== repaired);

export const nodesOf = ({ quorum }: Site): string[] => [
  'alpha',
  'beta',
  ...(quorum === 'three-nodes' ? ['gamma'] : []),
];
export const clientsOf = ({ clients = 1 }: Site): string[] =>
  Array.from({ length: clients }, (_, i) => (i === 0 ? 'client' : `client${i + 1}`));
export const isGateway = ({ nics }: Site): boolean => nics.includes('wan0');
export const hasTrunk = ({ nics, standbyPorts }: Site): boolean =>
  nics.includes('eth1') && standbyPorts !== 'other-vlan';

function describeFault(fault: MatrixFault): string {
  if (!('node' in fault)) return fault.kind;
  return `${fault.kind} ${fault.node}${'nic' in fault ? `.${fault.nic}` : ''}`;
}

export function describeHistory({ faults, repaired }: History): string {
  return [...faults.map(describeFault), ...(repaired ? [`repair ${describeFault(repaired)}`] : [])].join(', ');
}

const PORT_FAULTS: Record<NicName, PortFault[]> = {
  eth0: ['cut', 'drop both', 'drop in', 'drop out'],
  eth1: ['cut', 'drop both'],
  hb0: ['cut'],
  wan0: ['cut', 'drop both'],
};

function singleFaults(site: Site): MatrixFault[] {
  const faults = nodesOf(site).flatMap((node): MatrixFault[] => [
    ...site.nics.flatMap((nic) => PORT_FAULTS[nic].map((kind) => ({ kind, node, nic }))),
    { kind: 'power-off', node },
    { kind: 'service-off', node },
    { kind: 'close-port', node },
    ...(site.suppressesArp ? [{ kind: 'power-cut' as const, node }] : []),
  ]);
  faults.push({ kind: 'router-off' });
  if (hasTrunk(site)) faults.push({ kind: 'trunk' });
  if (site.nics.includes('eth1')) faults.push({ kind: 'switch-off' });
  if (site.quorum === 'arbiter') faults.push({ kind: 'arbiter-off' });
  return faults;
}

function mayFollow(first: MatrixFault, second: MatrixFault): boolean {
  if (first === second) return false;
  if (!('node' in first && 'node' in second)) return true;
  if (first.kind === 'power-cut') return first.node === second.node && second.kind !== 'power-cut';
  if (first.node !== second.node) return true;
  // A boot would repair the node's firewall and its service.
  if (second.kind === 'power-cut') return 'nic' in first || first.kind === 'power-off';
  return first.kind !== 'power-off' && !('nic' in first && 'nic' in second && first.nic === second.nic);
}

/** Returns every single fault, and every pair of faults in both orders. */
export function faultSequences(site: Site): MatrixFault[][] {
  const faults = singleFaults(site);
  const pairs = faults.flatMap((first) => faults.filter((it) => mayFollow(first, it)).map((it) => [first, it]));
  return [...faults.map((it) => [it]), ...pairs];
}

/** Returns each of those sequences with the repair of one fault. A power cut ends by itself, and restarts the services. */
export function repairHistories(site: Site): History[] {
  return faultSequences(site)
    .filter((faults) => faults.every(({ kind }) => kind !== 'power-cut'))
    .flatMap((faults) => faults.map((repaired) => ({ faults, repaired })));
}

/** Returns the histories in which a node's last link to the client keeps going down, too briefly for a timeout, and perhaps recovers. */
export function flappingHistories(site: Site): History[] {
  return nodesOf(site).flatMap((node): History[] => {
    const flap: MatrixFault = { kind: 'flap', node, nic: 'eth0' };
    const faults: MatrixFault[] = site.nics.includes('eth1') ? [{ kind: 'cut', node, nic: 'eth1' }, flap] : [flap];
    return [{ faults }, { faults, repaired: flap }];
  });
}

/** Returns the nodes that have no power after the faults. */
export function poweredOff(site: Site, faults: readonly MatrixFault[]): string[] {
  return faults.reduce<string[]>((off, fault) => {
    if (fault.kind === 'power-cut') return nodesOf(site).filter((node) => node !== fault.node);
    return fault.kind === 'power-off' ? [...off, fault.node] : off;
  }, []);
}

const SECOND_FAULT_MS = 9000;
const BETWEEN_FAULTS_MS = 5000;
const REPAIR_MS = 19_000;
/** A node that boots alone waits ten seconds for its peers. */
const AFTER_REPAIR_MS = 13_000;

/** Returns the time by which the client must be served again. Without a repair, that is ten seconds after the last fault. */
export const endOf = ({ repaired }: History): number => REPAIR_MS + (repaired ? AFTER_REPAIR_MS : 0);

function scenarioFault(fault: MatrixFault): string {
  if (fault.kind === 'router-off') return 'client-off router';
  const flap = ` 400ms 400ms ${Math.floor((REPAIR_MS - SECOND_FAULT_MS) / 800)}`;
  const suffixes = { trunk: ' left-right', 'switch-off': ' right', 'service-off': ' vip', flap };
  return describeFault(fault) + (suffixes[fault.kind as keyof typeof suffixes] ?? '');
}

function stepsFor(site: Site, fault: MatrixFault, earlier: readonly MatrixFault[], atMs: number): object[] {
  const step = (text: string): object => ({ at: `${atMs}ms`, fault: text });
  if (fault.kind !== 'power-cut') return [step(scenarioFault(fault))];
  const running = nodesOf(site).filter((node) => !poweredOff(site, earlier).includes(node));
  return [
    ...running.map((node) => step(`power-off ${node}`)),
    { at: `${atMs + 500}ms`, heal: `power-off ${fault.node}` },
  ];
}

function lanAddresses({ hasIpv6 }: Site, number: number): string[] {
  return [`10.77.0.${number}/24`, ...(hasIpv6 ? [`fd77::${number}/64`] : [])];
}

function bondOf({ kind, primary, hash }: NonNullable<Site['bond']>): object {
  return { ports: ['eth0', 'eth1'], ...(kind === 'active-backup' ? { primary } : { kind: 'lacp', hash }) };
}

function furtherPackages(site: Site): { node: string; address: string }[] {
  const nodes = site.hasPackageOnEachNode ? nodesOf(site).slice(1) : [];
  return nodes.map((node, i) => ({ node, address: `10.77.0.${110 + i}` }));
}

function topologyOf(site: Site): object {
  const host = (number: number, probes: string[] = []): object => ({
    switch: 'left',
    addresses: lanAddresses(site, number),
    probes,
  });
  const used = [VIRTUAL_IP, ...furtherPackages(site).map(({ address }) => address)];
  const client = (number: number): object => ({
    ...host(number, site.hasIpv6 ? [...used, VIRTUAL_IPV6] : used),
    ...(site.clients !== undefined && { sessions: used.map((to) => ({ to, count: 1, every: '500ms' })) }),
  });
  const lanNic = site.bond ? 'bond0' : 'eth0';
  const route = isGateway(site) ? 'default via 203.0.113.254 dev wan0' : `default via 10.77.0.254 dev ${lanNic}`;
  const switchOf = (nic: NicName): string => SWITCHES[nic === 'eth1' && site.bond?.kind === 'lacp' ? 'eth0' : nic];
  const forEachNode = (value: unknown): object => Object.fromEntries(nodesOf(site).map((node) => [node, value]));
  return {
    switches: site.nics.map((nic) => SWITCHES[nic]),
    trunks: hasTrunk(site) ? ['left-right'] : [],
    nodes: forEachNode(Object.fromEntries(site.nics.map((nic) => [nic, switchOf(nic)]))),
    ...(site.bond && { lags: forEachNode({ bond0: bondOf(site.bond) }) }),
    routes: forEachNode(site.hasNoDefaultRoute ? [] : [route]),
    clients: {
      ...Object.fromEntries(clientsOf(site).map((name, i) => [name, client(50 - i)])),
      router: isGateway(site) ? { switch: 'wan', addresses: ['203.0.113.254/24'] } : host(254),
      // This host asks for an address that nobody has, and so provides the broadcasts of an ordinary LAN.
      ...(isGateway(site) && { printer: host(51, ['10.77.0.99']) }),
      ...(site.quorum === 'arbiter' && { arbiter: host(9) }),
    },
    ...(site.quorum === 'arbiter' && { arbiter: 'arbiter' }),
  };
}

function clusterOf(site: Site): object {
  const { nics, quorum, virtualIps = 1, programs, settings = {} } = site;
  const lanNics = site.bond
    ? { primary: 'bond0' }
    : { primary: 'eth0', ...(nics.includes('eth1') && { standby: ['eth1'] }) };
  const netsOfNode = (number: number): object => ({
    lan: { ...lanNics, address: lanAddresses(site, number) },
    ...(nics.includes('hb0') && { private: { primary: 'hb0', address: `10.78.0.${number}/24` } }),
    ...(isGateway(site) && { wan: { primary: 'wan0', address: `203.0.113.${number}/24` } }),
  });
  const resources = Array.from({ length: virtualIps }, (_, i) => [
    { address: `10.77.0.${100 + i}`, net: 'lan' },
    ...(isGateway(site) ? [{ address: `203.0.113.${100 + i}`, net: 'wan' }] : []),
  ]).flat();
  if (site.hasIpv6) resources.push({ address: VIRTUAL_IPV6, net: 'lan' });
  const packageOn = (first: string, keys: object): object => ({
    nodes: [first, ...nodesOf(site).filter((node) => node !== first)],
    ...keys,
    checks: [{ tcp: 80 }],
    ...settings.package,
  });
  const packages: Record<string, object> = {
    vip: packageOn('alpha', programs ? { resources: [...resources, ...programs], exclusive: false } : { resources }),
  };
  for (const { node, address } of furtherPackages(site)) {
    packages[`${node}-vip`] = packageOn(node, { resources: [{ address, net: 'lan' }] });
  }
  return {
    ...settings.cluster,
    ...(quorum === undefined && { quorum: 'none', onTargetLoss: 'keep' }),
    ...(quorum === 'arbiter' && { quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } } }),
    nets: {
      lan: { heartbeat: 'public', ...(!isGateway(site) && { targets: ['10.77.0.254'] }), ...settings.net },
      ...(nics.includes('hb0') && { private: { heartbeat: 'private' } }),
      ...(isGateway(site) && { wan: { heartbeat: 'public', targets: ['203.0.113.254'], ...settings.net } }),
    },
    nodes: Object.fromEntries(nodesOf(site).map((node, i) => [node, netsOfNode(i + 1)])),
    packages,
  };
}

/** Returns the keys of a scenario that describe the site. */
export function scenarioKeysOf(site: Site): object {
  const before = [
    ...(site.bond?.prunesSource
      ? nodesOf(site).flatMap((node) => [`prune-source ${node}.eth0`, `prune-source ${node}.eth1`])
      : []),
    ...(site.standbyPorts === 'filtered' ? nodesOf(site).map((node) => `filter-addresses ${node}.eth1`) : []),
    ...(site.suppressesArp
      ? site.nics.filter((nic) => nic !== 'hb0').map((nic) => `suppress-arp ${SWITCHES[nic]}`)
      : []),
  ];
  return { always: { twoHolders: '1m', tcp: false }, topology: topologyOf(site), cluster: clusterOf(site), before };
}

/** Returns the text of the scenario that plays the faults five seconds apart, with the default timing. */
export function scenarioText(site: Site, history: History): string {
  const { faults, repaired } = history;
  // Flapping ends by itself at the time of the repair.
  const repair = repaired && repaired.kind !== 'flap' ? [{ at: `${REPAIR_MS}ms`, heal: scenarioFault(repaired) }] : [];
  const firstAtMs = SECOND_FAULT_MS - (faults.length - 1) * BETWEEN_FAULTS_MS;
  return JSON.stringify({
    title: describeHistory(history),
    ...scenarioKeysOf(site),
    steps: faults
      .flatMap((it, i) => stepsFor(site, it, faults.slice(0, i), firstAtMs + i * BETWEEN_FAULTS_MS))
      .concat(repair),
    until: `${endOf(history)}ms`,
  });
}

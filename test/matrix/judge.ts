/** Decides from the wiring and the faults alone which nodes could serve the client. */

import { isGateway, nodesOf, poweredOff, SWITCHES, type MatrixFault, type NicName, type Site } from './sites.js';

const has = (faults: readonly MatrixFault[], kind: MatrixFault['kind'], node?: string): boolean =>
  faults.some((it) => it.kind === kind && (node === undefined || ('node' in it && it.node === node)));

/**
 * A node can serve if it has power, its service runs, and one of its interfaces reaches the client in both directions. A
 * gateway also needs its uplink, unless no gateway has one. With a quorum, the node must reach another voter.
 */
export function nodesThatCanServe(site: Site, faults: readonly MatrixFault[]): string[] {
  const running = nodesOf(site).filter((node) => !poweredOff(site, faults).includes(node));
  const works = (node: string, nic: NicName): boolean =>
    site.nics.includes(nic) &&
    !(SWITCHES[nic] === 'right' && has(faults, 'switch-off')) &&
    !faults.some((it) => 'nic' in it && it.node === node && it.nic === nic);
  const isStandbyUseful = site.standbyPorts === undefined && !has(faults, 'trunk');
  const reachesClient = (node: string): boolean => works(node, 'eth0') || (isStandbyUseful && works(node, 'eth1'));
  const areLinked = (pair: string[]): boolean =>
    pair.every((node) => !has(faults, 'close-port', node)) &&
    (pair.every(reachesClient) || pair.every((node) => works(node, 'hb0')));
  const hasQuorum = (node: string): boolean =>
    site.quorum === undefined ||
    (site.quorum === 'arbiter' && !has(faults, 'arbiter-off')) ||
    running.some((other) => other !== node && areLinked([node, other]));
  const hasUplink = (node: string): boolean =>
    !isGateway(site) || works(node, 'wan0') || !running.some((other) => works(other, 'wan0'));
  return running.filter(
    (node) => reachesClient(node) && hasUplink(node) && hasQuorum(node) && !has(faults, 'service-off', node),
  );
}

/** Returns the kind of outage, among those that docs/reference/guarantees.md explains, that the faults may cause. */
export function documentedOutage(site: Site, faults: readonly MatrixFault[]): string | null {
  if (has(faults, 'close-port') && has(faults, 'service-off')) return 'blocked heartbeats with a dead service';
  const ports = faults.filter((it) => 'nic' in it && it.nic !== 'hb0');
  const silent = ports.filter(({ kind }) => kind !== 'cut' && kind !== 'flap');
  const movesToUselessPort = site.standbyPorts !== undefined && ports.some((it) => 'nic' in it && it.node === 'alpha');
  // A gateway recognizes a LAN port that is dead in both directions, as long as its heartbeats have another way.
  const isUnproven = has(faults, 'close-port') || ports.length > 1 || silent.some(({ kind }) => kind !== 'drop both');
  const lacksTarget = has(faults, 'router-off') || (isGateway(site) && isUnproven);
  return lacksTarget && (silent.length > 0 || movesToUselessPort) ? 'a silent port without a ping target' : null;
}

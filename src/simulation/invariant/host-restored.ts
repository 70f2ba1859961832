/** Checks at the end of a run that the faults and their repairs have left no trace in a host's network configuration. */

import { formatRoute, isConfiguredRoute, isRouteTo } from '../../../drivers/route-text.js';
import type { Fault } from '../../../drivers/scenario/fault.js';
import type { Host } from '../../../drivers/simulator/host/host.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { NodeNet } from '../../base/cluster.js';
import { HOST_ROUTE_PROTOCOL, PACKAGE_ROUTE_PROTOCOL } from '../../base/configured/routed.js';
import { isLinkLocal } from '../../base/ip.js';
import type { Ms } from '../../base/time.js';
import type { KernelNetworkChange } from '../../core/action.js';
import type { Input, Route } from '../../core/input.js';
import { PROTOCOL_RA } from '../../core/io/advertised-gateway.js';
import type { Node } from '../../core/node.js';
import { floatingAddressStrings } from '../../core/takeover/floating/floating-address.js';
import { onlyMonitors } from '../../core/takeover/host/involvement.js';
import { primaryAndStandbyNics } from '../../core/takeover/host/own-nets.js';
import { maxKernelChangeMs } from './bounds.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { routesToPreserve } from './routes-kept.js';

/** The time that a daemon may need to start, or to notice that an interface was set down. */
const NOTICE_MS: Ms = 400;
/** These routes come and go with a package, or with a router's advertisements. */
const TRANSIENT_ROUTE_PROTOCOLS: readonly number[] = [PACKAGE_ROUTE_PROTOCOL, HOST_ROUTE_PROTOCOL, PROTOCOL_RA];

interface HostConfiguration {
  addresses: { nic: string; local: string; prefixLength: number }[];
  routes: Route[];
  macs: { nic: string; mac: string }[];
}

/** What the check knows about a node, apart from its present configuration. */
interface NodeHistory {
  atStart: HostConfiguration;
  /** The virtual IPs, and the addresses that a fault or a new configuration file has added or removed. */
  changedAddresses: Set<string>;
  /** The destinations of the routes that a fault has removed or replaced. */
  changedDestinations: string[];
  wasIpv6Disabled: boolean;
  /** Maps each interface to the time at which it was last set down. */
  setDownAt: Map<string, Ms>;
  /** The interfaces that were set down while no daemon ran. baton cannot know why their routes are gone. */
  unwatchedNics: Set<string>;
  /** The node's networks in the configuration that its daemon runs. */
  nets: readonly NodeNet[];
  /** The time at which the daemon last changed anything but a virtual IP. */
  changedAt: Ms;
}

/**
 * Rule S7 at the end of a run. An interface failover may preserve every route that it finds, and the host may still have
 * lost its default route in between. Each node must therefore have the routes of its boot, on any interface. Once a
 * network is back on its primary, its addresses, routes and MAC addresses must be exactly those of the start, on the
 * same interfaces. A node that only monitors its links restores nothing, and is not checked.
 */
export class HostRestoredInvariant implements Invariant {
  readonly name = 'S7';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #histories = new Map<string, NodeHistory>();

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    for (const { name, nets } of facts.cluster.nodes) {
      const host = lab.network.hosts.get(name);
      if (host === undefined) continue;
      this.#histories.set(name, {
        atStart: withOwnAddresses(readConfiguration(host), nets),
        changedAddresses: new Set(facts.floating),
        changedDestinations: [],
        wasIpv6Disabled: false,
        setDownAt: new Map(),
        unwatchedNics: new Set(),
        nets,
        changedAt: -Infinity,
      });
    }
  }

  faulted(fault: Fault, isInjected: boolean): void {
    const node = 'node' in fault ? fault.node : 'at' in fault ? fault.at?.node : undefined;
    const history = this.#histories.get(node ?? '');
    if (history === undefined || !isInjected) return;
    if (fault.fault === 'add-address' || fault.fault === 'remove-address') {
      history.changedAddresses.add(fault.address.split('/')[0]!);
    } else if (fault.fault === 'remove-route' || fault.fault === 'replace-route') {
      history.changedDestinations.push(fault.destination);
    } else if (fault.fault === 'disable-ipv6') {
      history.wasIpv6Disabled = true;
    } else if (fault.fault === 'admin-down') {
      history.setDownAt.set(fault.at.nic, this.#facts.now());
      const hasRunForMs = this.#facts.now() - this.#facts.host(fault.at.node).awakeSince;
      if (hasRunForMs < NOTICE_MS) history.unwatchedNics.add(fault.at.nic);
    }
  }

  /** A daemon that ends right after an interface was set down may not have noticed it. */
  changed(touched: ReadonlySet<string>): void {
    for (const node of touched) {
      const history = this.#histories.get(node);
      if (history === undefined || this.#facts.host(node).awakeSince !== Infinity) continue;
      for (const [nic, at] of history.setDownAt) {
        if (this.#facts.now() - at < NOTICE_MS) history.unwatchedNics.add(nic);
      }
    }
  }

  stepping(node: string, input: Input, machine: Node): void {
    const history = this.#histories.get(node);
    if (history === undefined || (input.kind !== 'started' && input.kind !== 'file-taken')) return;
    const cluster = input.kind === 'started' ? machine.cluster : input.cluster;
    const nets = cluster.nodes.find(({ name }) => name === node)?.nets ?? [];
    const [before, after] = [ownAddresses(history.nets), ownAddresses(nets)];
    const renumbered = [...before, ...after].filter((it) => !before.includes(it) || !after.includes(it));
    for (const address of [...renumbered, ...floatingAddressStrings(cluster)]) history.changedAddresses.add(address);
    history.nets = nets;
  }

  made(node: string, step: KernelNetworkChange): void {
    const history = this.#histories.get(node);
    if (history === undefined || ('address' in step && this.#facts.floating.includes(step.address.local))) return;
    history.changedAt = this.#facts.now();
  }

  ended(): void {
    const { cluster } = this.#facts;
    for (const [node, history] of this.#histories) {
      const { powered, awakeSince } = this.#facts.host(node);
      if (!powered || awakeSince === Infinity) continue;
      if (cluster.nodes.some((self) => self.name === node && onlyMonitors({ cluster, self }))) continue;
      const host = this.#lab.network.hosts.get(node)!;
      const before = withoutOwnChanges(history.atStart, history);
      const after = withoutOwnChanges(readConfiguration(host), history);
      const differences = lostRoutes(before, after, history);
      const isChanging = this.#facts.now() - history.changedAt < maxKernelChangeMs();
      if (differences.length === 0 && !isChanging) {
        differences.push(...differencesOn(nicsOfReturnedNets(host, history), before, after));
      }
      for (const text of differences) this.#facts.violated('S7', `after all faults were repaired, ${node} ${text}`);
    }
  }
}

function readConfiguration(host: Host): HostConfiguration {
  const nics = [...host.nics.values()];
  return {
    // An address with a lifetime comes from a router or a DHCP server.
    addresses: nics.flatMap(({ name, addresses }) =>
      addresses
        .filter(({ local, validS }) => !isLinkLocal(local) && validS === undefined)
        .map(({ local, prefixLength }) => ({ nic: name, local, prefixLength })),
    ),
    routes: host.routes.list.filter((it) => isConfiguredRoute(it) && !TRANSIENT_ROUTE_PROTOCOLS.includes(it.protocol)),
    macs: nics.map(({ name, mac }) => ({ nic: name, mac })),
  };
}

/** A host may boot without its own addresses, which batond then adds. */
function withOwnAddresses(configuration: HostConfiguration, nets: readonly NodeNet[]): HostConfiguration {
  const missing = nets.flatMap(({ primary, addresses }) =>
    addresses
      .filter(({ address }) => !configuration.addresses.some(({ local }) => local === address))
      .map(({ address, prefixLength }) => ({ nic: primary, local: address, prefixLength })),
  );
  return { ...configuration, addresses: [...configuration.addresses, ...missing] };
}

function ownAddresses(nets: readonly NodeNet[]): string[] {
  return nets.flatMap(({ addresses }) => addresses.map(({ address }) => address));
}

/** Leaves out what the run itself has changed. */
function withoutOwnChanges({ addresses, routes, macs }: HostConfiguration, history: NodeHistory): HostConfiguration {
  const { changedAddresses, changedDestinations, wasIpv6Disabled } = history;
  return {
    addresses: addresses.filter(
      ({ local }) => !changedAddresses.has(local) && !(wasIpv6Disabled && local.includes(':')),
    ),
    routes: routes.filter(
      (route) => !changedDestinations.some((it) => isRouteTo(route, it)) && !(wasIpv6Disabled && route.family === 6),
    ),
    macs,
  };
}

/** Describes the routes of the boot that are on no interface now. */
function lostRoutes(before: HostConfiguration, after: HostConfiguration, history: NodeHistory): string[] {
  const present = new Set(after.routes.flatMap((route) => routesToPreserve([route])));
  return before.routes
    .filter(({ nic }) => !history.unwatchedNics.has(nic))
    .flatMap((route) => routesToPreserve([route]))
    .filter((text) => !present.has(text))
    .map((text) => `is missing the route ${text}, which it had at boot`);
}

/** Returns the interfaces of the networks that are back on their primary, apart from a standby that another network may use. */
function nicsOfReturnedNets(host: Host, { nets, atStart, unwatchedNics }: NodeHistory): string[] {
  const isBack = (net: NodeNet): boolean => {
    const primary = host.nics.get(net.primary);
    if (primary === undefined || !primary.admin || !primary.carrier || unwatchedNics.has(net.primary)) return false;
    const own = ownAddresses([net]);
    // A new configuration file may have chosen another primary.
    if (atStart.addresses.some(({ nic, local }) => own.includes(local) && nic !== net.primary)) return false;
    const hasOwnAddress = (nic: string): boolean =>
      host.nics.get(nic)?.addresses.some(({ local }) => own.includes(local)) === true;
    return hasOwnAddress(net.primary) && !net.standby.some(hasOwnAddress);
  };
  const inUse = nets.filter((net) => !isBack(net)).flatMap(primaryAndStandbyNics);
  return nets.flatMap(primaryAndStandbyNics).filter((nic) => host.nics.has(nic) && !inUse.includes(nic));
}

function differencesOn(nics: readonly string[], before: HostConfiguration, after: HostConfiguration): string[] {
  const isCompared = ({ nic }: { nic: string }): boolean => nics.includes(nic);
  const describe = ({ addresses, routes, macs }: HostConfiguration): string[] => [
    ...addresses.filter(isCompared).map((it) => `the address ${it.local}/${it.prefixLength} on ${it.nic}`),
    ...routes.filter(isCompared).map((route) => `the route ${formatRoute(route)}`),
    ...macs.filter(isCompared).map(({ nic, mac }) => `the MAC address ${mac} on ${nic}`),
  ];
  const [had, has] = [describe(before), describe(after)];
  return [
    ...had.filter((text) => !has.includes(text)).map((text) => `is missing ${text}, which it had at boot`),
    ...has.filter((text) => !had.includes(text)).map((text) => `has ${text}, which it did not have at boot`),
  ];
}

/**
 * Caches the kernel's state of the monitored NICs. Netlink notifications only mark entries as stale, and the data comes
 * from dumps filtered by NIC. Notifications are incomplete: IPv4 routes vanish silently when their address is deleted
 * or their NIC is set down.
 *
 *   notifications ──▶ stale marks ──flush──▶ dumps ──▶ observations that differ from the last reported ones
 */

import { isDeepEqual } from '../../../src/base/equality.js';
import { isLinkLocal } from '../../../src/base/ip.js';
import { isMacvlanName } from '../../../src/base/macvlan.js';
import type { Address, NicObservation, Route, UnlistedAddress } from '../../../src/core/input.js';
import { hidesAdvertisedGateway } from '../../../src/core/io/advertised-gateway.js';
import { DAEMON_ROUTES_PER_LENGTH } from '../../../src/core/takeover/nic-config/routing-daemons.js';
import { decodeAddress, RTM_DELADDR, RTM_NEWADDR } from '../netlink/address.js';
import { bridgeMessageIfindex, dumpBridgeVlans, type BridgeVlanRange } from '../netlink/bridge-vlans.js';
import { readU32 } from '../netlink/host-order.js';
import {
  decodeLink,
  encodeLinkByName,
  encodeLinkDump,
  RTM_DELLINK,
  RTM_GETLINK,
  RTM_NEWLINK,
  type Link,
} from '../netlink/link.js';
import {
  attributeMap,
  NetlinkError,
  readU32Attribute,
  type NetlinkMessage,
  NLM_F_REPLACE,
} from '../netlink/message.js';
import { decodeNeighbour, RTM_DELNEIGH, RTM_NEWNEIGH } from '../netlink/neighbour.js';
import { mayHaveDefaultRoute } from '../netlink/route-lookup.js';
import { decodeRoute, RTM_DELROUTE, RTM_NEWROUTE } from '../netlink/route.js';
import type { RtnetlinkSession } from '../netlink/session.js';
import { observeBond } from './bond-observation.js';
import { isLag, LinkTable } from './link-table.js';
import { readMulticastGroups } from './multicast.js';
import { NeighborCache } from './neighbour-view.js';
import { readNicSysctls } from './sysctl.js';
import { dumpAddresses, dumpNeighbours, dumpRoutes, isRouteInNicObservations } from './tables.js';

const RTM_NEWNETCONF = 80;
const RTM_DELNETCONF = 81;
const RTM_NEWMULTICAST = 56;
const RTM_DELMULTICAST = 57;
const NETCONFA_IFINDEX = 1;

type Table = 'addresses4' | 'addresses6' | 'routes4' | 'routes6' | 'neighbours' | 'groups' | 'settings';
const TABLES: readonly Table[] = ['addresses4', 'addresses6', 'routes4', 'routes6', 'neighbours', 'groups', 'settings'];

interface Tables {
  addresses4: Address[];
  addresses6: Address[];
  routes4: Route[];
  routes6: Route[];
}

/** One monitored NIC. */
interface MonitoredNic extends Tables {
  nic: string;
  ifindex: number | undefined;
  groups: string[];
  settings: Record<string, string>;
  stale: Set<Table>;
  /** Whether a netlink notification may have changed the state that is reported for this NIC. */
  touched: boolean;
  /** The NIC's last reported state as JSON. It is `missing` for an absent NIC, and empty before the first report. */
  told: string;
}

export interface KernelStateCacheOptions {
  nics: readonly string[];
  peers: readonly string[];
  targets?: readonly string[];
  settings: readonly string[];
}

export interface NicChanges {
  nics: NicObservation[];
  missing: string[];
  otherMacs?: string[];
  otherDefaultRoutes?: (4 | 6)[];
  unlistedAddresses?: UnlistedAddress[];
}

export class KernelStateCache {
  readonly links = new LinkTable();
  readonly #session: RtnetlinkSession;
  #monitored: Map<string, MonitoredNic>;
  readonly #byIndex = new Map<number, MonitoredNic>();
  #neighbours: NeighborCache;
  readonly #settings: readonly string[];
  #targets: readonly string[];
  /** The names of the LACP bonds beneath the monitored NICs, and of their ports. */
  #lacpLinks: string[] = [];
  #areLacpLinksStale = false;
  /** It is read only if a VLAN-aware bridge lies between a monitored NIC and its bond. */
  #bridgeVlans = new Map<number, BridgeVlanRange[]>();
  #areLagsStale = true;
  #linksStale = true;
  /** Whether routes were reread since the set of their gateways was last computed. */
  #routesChanged = true;
  #nextHopCompatMode: string | undefined;
  /** Whether any NIC may have changed since the last flush. */
  #touched = true;
  #carrierLosses: string[] = [];
  /** The last reported MAC addresses of the links that are not monitored, and whether they may have changed since. */
  #otherMacs: string[] = [];
  #areOtherMacsStale = true;
  /** Whether `invalidatePolledState` was called since they were last listed. */
  #wasPolled = false;
  #otherDefaultRoutes: (4 | 6)[] = [];
  #unlistedAddresses: UnlistedAddress[] = [];
  #areUnlistedAddressesStale = false;

  constructor(session: RtnetlinkSession, options: KernelStateCacheOptions) {
    this.#session = session;
    this.#settings = options.settings;
    this.#neighbours = new NeighborCache(options.peers);
    this.#targets = options.targets ?? [];
    this.#monitored = new Map(options.nics.map((nic) => [nic, newMonitoredNic(nic)]));
  }

  /** Resets the cache for the NICs and peers of a new configuration file. */
  applyConfig({ nics, peers, targets = [] }: Omit<KernelStateCacheOptions, 'settings'>): void {
    this.#targets = targets;
    this.#neighbours = new NeighborCache(peers);
    this.#monitored = new Map(nics.map((nic) => [nic, newMonitoredNic(nic)]));
    this.#byIndex.clear();
    this.#routesChanged = true;
    this.invalidateAll();
  }

  isMonitored(nic: string): boolean {
    return this.#monitored.has(nic);
  }

  get hasPendingChanges(): boolean {
    return this.#touched;
  }

  /** The monitored NICs that have lost carrier since the last flush, without having been set down. */
  get unreportedCarrierLosses(): readonly string[] {
    return this.#carrierLosses;
  }

  /** Marks all cached state as stale. */
  invalidateAll(): void {
    this.#linksStale = true;
    this.#touched = true;
    for (const monitored of this.#monitored.values()) markAll(monitored);
  }

  /** Marks all cached state of these NICs as stale. */
  invalidateNics(nics: readonly string[]): void {
    this.#linksStale = true;
    this.#touched = true;
    for (const nic of nics) markAll(this.#monitored.get(nic));
  }

  /**
   * Marks these NICs' IPv6 addresses as stale. Call this after adding addresses, because the kernel reports IPv6
   * addresses only some time later.
   */
  invalidateAddresses6(nics: readonly string[]): void {
    for (const nic of nics) this.#mark(this.#monitored.get(nic), 'addresses6');
  }

  /**
   * Marks as stale the state of these NICs for which there are no notifications: sysctls, LACP and, on older kernels,
   * multicast groups.
   */
  invalidatePolledState(nics: readonly string[], groups: boolean): void {
    this.#wasPolled = this.#areLacpLinksStale = this.#areUnlistedAddressesStale = true;
    const tables: Table[] = groups ? ['settings', 'groups'] : ['settings'];
    for (const nic of nics) this.#mark(this.#monitored.get(nic), ...tables);
    this.#pollNextHopCompatMode();
  }

  /** This sysctl decides whether a dump has the gateway of a route with a nexthop object. */
  #pollNextHopCompatMode(): void {
    const affected = [...this.#monitored.values()].filter(({ routes6 }) =>
      routes6.some((it) => it.nextHopId !== undefined),
    );
    const [mode] = affected.length > 0 ? Object.values(readNicSysctls('', ['ipv4/nexthop_compat_mode'])) : [];
    if (mode !== this.#nextHopCompatMode) for (const monitored of affected) this.#mark(monitored, 'routes6');
    this.#nextHopCompatMode = mode;
  }

  /** Marks the routes as stale, except in a large table with a default route, where no decision depends on the others. */
  invalidateBulkRoutes(): void {
    const all = [...this.#monitored.values()];
    for (const table of ['routes4', 'routes6'] as const) {
      const routes = all.flatMap((monitored) => monitored[table]);
      if (routes.length > DAEMON_ROUTES_PER_LENGTH && routes.some(isDefaultRoute)) continue;
      for (const monitored of all) this.#mark(monitored, table);
    }
  }

  get nics(): string[] {
    return [...this.#monitored.keys()];
  }

  handleNotification(message: NetlinkMessage): void {
    const { type, payload } = message;
    switch (type) {
      case RTM_NEWLINK:
      case RTM_DELLINK:
        this.#touchLag(this.links.get(bridgeMessageIfindex(payload)));
        return this.#onLink(type, decodeLink(payload));
      case RTM_NEWADDR:
      case RTM_DELADDR:
        return this.#onAddress(type, payload);
      case RTM_NEWROUTE:
      case RTM_DELROUTE:
        return this.#onRoute(decodeRoute(payload, this.links), (message.flags & NLM_F_REPLACE) !== 0);
      case RTM_NEWNEIGH:
      case RTM_DELNEIGH:
        return this.#onNeighbor(type, payload);
      case RTM_NEWNETCONF:
      case RTM_DELNETCONF:
        return this.#mark(
          this.#byIndex.get(readU32Attribute(attributeMap(payload, 4).get(NETCONFA_IFINDEX)) ?? 0),
          'settings',
        );
      case RTM_NEWMULTICAST:
      case RTM_DELMULTICAST:
        if (payload.length >= 8) this.#mark(this.#byIndex.get(readU32(payload, 4)), 'groups');
    }
  }

  #mark(monitored: MonitoredNic | undefined, ...tables: Table[]): void {
    if (monitored === undefined) return;
    for (const table of tables) monitored.stale.add(table);
    this.#touch(monitored);
  }

  #touch(monitored: MonitoredNic | undefined): void {
    if (monitored === undefined) return;
    monitored.touched = true;
    this.#touched = true;
  }

  #onLink(type: number, link: Link | null): void {
    if (link === null) return;
    const before = this.links.get(link.ifindex);
    if (type === RTM_DELLINK) this.links.delete(link.ifindex);
    else this.links.put(link);
    if (!this.isMonitored(link.name) || before?.name !== link.name) this.#areOtherMacsStale = this.#touched = true;
    this.#touchRelated(before, link);
    this.#touchLag(before);
    this.#touchLag(link);
    const monitored = this.#byIndex.get(link.ifindex);
    // A NIC that is set down or moved to a VRF loses routes and addresses, some of them without a notification.
    if (monitored && (before?.admin !== link.admin || before.master !== link.master)) markAll(monitored);
    if (monitored && before?.carrier && !link.carrier && link.admin) this.#carrierLosses.push(monitored.nic);
    this.#resolveName(before?.name);
    this.#resolveName(link.name);
  }

  /**
   * Marks a link and its related links as changed: the lower link and, if the link is a master, its ports. `#touchLag`
   * covers the NICs above a bond.
   */
  #touchRelated(before: Link | undefined, link: Link): void {
    for (const ifindex of [link.ifindex, before?.below, link.below]) this.#touch(this.#byIndex.get(ifindex ?? 0));
    if (before?.name === link.name && before.kind === link.kind) return;
    for (const monitored of this.#monitored.values()) {
      if (this.links.get(monitored.ifindex)?.master === link.ifindex) this.#touch(monitored);
    }
  }

  /** Notes the change of a link that can be part of the way from a NIC to the ports of its bond or team. */
  #touchLag(link: Link | undefined): void {
    if (link === undefined) return;
    if (this.#mayHaveLag(link) || isLag(this.links.get(link.master))) this.#areLagsStale = this.#touched = true;
  }

  #mayHaveLag(link: Link): boolean {
    const bottom = this.links.underVlans(link);
    return isLag(bottom) || bottom.kind === 'bridge';
  }

  /** The kernel does not report that a port has moved to another aggregator. */
  #rereadLacpLinks(): void {
    this.#areLacpLinksStale = false;
    try {
      for (const name of this.#lacpLinks) {
        const link = this.#session.get(RTM_GETLINK, encodeLinkByName(name), decodeLink);
        if (!isDeepEqual(link, this.links.get(link?.ifindex))) this.#onLink(RTM_NEWLINK, link);
      }
    } catch (error) {
      // A notification about the deleted or renamed link follows.
      if (!(error instanceof NetlinkError && error.code === 'ENODEV')) throw error;
    }
  }

  #refreshLags(present: MonitoredNic[]): void {
    const devices = new Set<Link>();
    for (const monitored of present) {
      const link = this.links.get(monitored.ifindex);
      if (link === undefined || !this.#mayHaveLag(link)) continue;
      monitored.touched = true;
      for (const device of this.links.pathToLag(link)) devices.add(device);
    }
    if ([...devices].some(({ filtersVlans }) => filtersVlans)) this.#bridgeVlans = dumpBridgeVlans(this.#session);
    const bonds = [...devices].filter(({ bond }) => bond?.mode === 'lacp');
    const names = bonds.flatMap((bond) => [bond, ...(this.links.lagPortLinks(bond) ?? [])]).map(({ name }) => name);
    this.#routesChanged ||= names.length !== this.#lacpLinks.length;
    this.#lacpLinks = names;
    this.#areLagsStale = false;
  }

  /**
   * Looks up the current ifindex for a monitored NIC's name. If it has changed, the name now belongs to a new NIC, so
   * all cached state for it is marked stale.
   */
  #resolveName(nic: string | undefined): void {
    const monitored = nic === undefined ? undefined : this.#monitored.get(nic);
    if (monitored === undefined) return;
    const ifindex = this.links.indexOf(monitored.nic);
    if (ifindex === monitored.ifindex) return;
    if (monitored.ifindex !== undefined && this.#byIndex.get(monitored.ifindex) === monitored) {
      this.#byIndex.delete(monitored.ifindex);
    }
    monitored.ifindex = ifindex;
    if (ifindex !== undefined) this.#byIndex.set(ifindex, monitored);
    markAll(monitored);
    this.#touched = true;
  }

  #onAddress(type: number, payload: Buffer): void {
    const told = decodeAddress(payload);
    if (told === null) return;
    const { family, local } = told.address;
    const owner = this.#byIndex.get(told.ifindex);
    this.#mark(owner, `addresses${family}`);
    if (type !== RTM_DELADDR || family === 6) return;
    // Deleting a NIC's last address removes its routes. Routes on any NIC that have the address as their preferred
    // source are removed too.
    if (owner) {
      const before = owner.addresses4;
      owner.addresses4 = before.filter((address) => address.local !== local);
      // An unknown address shows that the cached list is of another moment.
      if (owner.addresses4.length === 0 || owner.addresses4.length === before.length) this.#mark(owner, 'routes4');
    }
    for (const each of this.#monitored.values()) {
      if (each.routes4.some((route) => route.preferredSource === local)) this.#mark(each, 'routes4');
    }
  }

  #onNeighbor(type: number, payload: Buffer): void {
    const told = this.#neighbours.mayTrack(payload) ? decodeNeighbour(payload) : null;
    const monitored = told && this.#byIndex.get(told.ifindex);
    if (!monitored) return;
    if (this.#neighbours.applyNotification(monitored.nic, told.neighbour, type === RTM_NEWNEIGH)) {
      this.#touch(monitored);
    }
  }

  #onRoute(route: Route | null, replaces: boolean): void {
    if (route?.nic === '' && hidesAdvertisedGateway(route)) {
      for (const each of this.#monitored.values()) this.#mark(each, 'routes6');
    }
    if (route === null || !isRouteInNicObservations(route)) return;
    // The kernel does not report the removal of a replaced route, which may have been on another NIC.
    const table = `routes${route.family}` as const;
    for (const each of replaces ? this.#monitored.values() : []) {
      if (each[table].some(({ destination }) => destination === route.destination)) this.#mark(each, table);
    }
    for (const nic of new Set([route.nic, ...(route.nextHops ?? []).map((leg) => leg.nic)])) {
      this.#mark(this.#monitored.get(nic), table);
    }
  }

  /**
   * Rereads all stale state from the kernel. Returns the NICs whose state differs from the last report, plus the NICs
   * in `again`, or null if there are none. On `NetlinkError` the stale marks remain, so that the next flush retries.
   */
  flush(again: readonly string[] = []): NicChanges | null {
    if (this.#linksStale) this.#readLinks();
    else if (this.#areLacpLinksStale) this.#rereadLacpLinks();
    const present = [...this.#monitored.values()].filter((monitored) => monitored.ifindex !== undefined);
    if (this.#areLagsStale) this.#refreshLags(present);
    this.#routesChanged ||= present.some(({ stale }) => stale.has('routes4') || stale.has('routes6'));
    for (const family of [4, 6] as const) {
      this.#refresh(present, `addresses${family}`, (one) => dumpAddresses(this.#session, family, one));
      this.#refresh(present, `routes${family}`, (one) => dumpRoutes(this.#session, family, one, this.links));
    }
    if (this.#routesChanged) this.#wantGateways(present);
    this.#refreshNeighbours(present);
    this.#refreshFiles(present);
    const otherDefaultRoutes = this.#findOtherDefaultRoutes(present);
    const unlistedAddresses = this.#findUnlistedAddresses(present);
    this.#touched = false;
    this.#carrierLosses = [];
    let changes = this.#collectChanges(new Set(again));
    if (!isDeepEqual(unlistedAddresses, this.#unlistedAddresses)) {
      changes = { nics: [], missing: [], ...changes, unlistedAddresses };
    }
    this.#unlistedAddresses = unlistedAddresses;
    if (otherDefaultRoutes.join() === this.#otherDefaultRoutes.join()) return changes;
    this.#otherDefaultRoutes = otherDefaultRoutes;
    return { nics: [], missing: [], ...changes, otherDefaultRoutes };
  }

  /** While a NIC is missing, returns the addresses of monitored NICs that are also on other NICs. */
  #findUnlistedAddresses(present: MonitoredNic[]): UnlistedAddress[] {
    if ([...this.#monitored.values()].every(({ nic, ifindex }) => ifindex !== undefined || isMacvlanName(nic))) {
      this.#areUnlistedAddressesStale = false;
      return [];
    }
    // An interface failover must not wait for this dump, so it is made only in the scan of a poll.
    if (!this.#areUnlistedAddressesStale) return this.#unlistedAddresses;
    const listed = new Set(present.flatMap((it) => [...it.addresses4, ...it.addresses6]).map(({ local }) => local));
    const dumps = ([4, 6] as const).map((family) => dumpAddresses(this.#session, family, 0));
    this.#areUnlistedAddressesStale = false;
    return [...this.links.all()]
      .filter(({ name, admin, silent }) => admin && !silent && !this.isMonitored(name))
      .flatMap(({ name, ifindex }) =>
        dumps.flatMap((of) => of(ifindex)).map(({ local }) => ({ nic: name, address: local })),
      )
      .filter(({ address }) => listed.has(address) && !isLinkLocal(address));
  }

  /** Returns the address families whose default route uses no monitored NIC. */
  #findOtherDefaultRoutes(present: MonitoredNic[]): (4 | 6)[] {
    return ([4, 6] as const).filter(
      (family) =>
        !present.some((nic) => nic[`routes${family}`].some(isDefaultRoute)) &&
        mayHaveDefaultRoute(this.#session, family),
    );
  }

  #readLinks(): void {
    this.links.replaceAll(this.#session.dump(RTM_GETLINK, encodeLinkDump(), decodeLink));
    for (const monitored of this.#monitored.values()) {
      this.#resolveName(monitored.nic);
      monitored.touched = true;
    }
    this.#linksStale = false;
    this.#areOtherMacsStale = this.#areLagsStale = true;
  }

  /**
   * Rereads one table for the stale NICs, with one dump per NIC if there are few, or a single full dump if there are
   * many.
   */
  #refresh<T extends keyof Tables>(
    present: MonitoredNic[],
    table: T,
    dump: (ifindex: number) => (ifindex: number) => Tables[T],
  ): void {
    const stale = present.filter((monitored) => monitored.stale.has(table));
    const whole = stale.length > DUMPS_MAX ? dump(0) : undefined;
    for (const monitored of stale) {
      const ifindex = monitored.ifindex ?? 0;
      const tables: Tables = monitored;
      tables[table] = (whole ?? dump(ifindex))(ifindex);
      monitored.stale.delete(table);
    }
  }

  #wantGateways(present: MonitoredNic[]): void {
    const routes = present.flatMap(({ routes4, routes6 }) => [...routes4, ...routes6]);
    // A ping through a single LACP member needs the MAC address of its target.
    const targets = this.#lacpLinks.length > 0 ? this.#targets : [];
    if (this.#neighbours.trackGateways(routes, targets)) for (const each of present) this.#mark(each, 'neighbours');
    this.#routesChanged = false;
  }

  #refreshNeighbours(present: MonitoredNic[]): void {
    const stale = present.filter((monitored) => monitored.stale.has('neighbours'));
    const { mayTrack } = this.#neighbours;
    const whole = stale.length > DUMPS_MAX ? dumpNeighbours(this.#session, 0, mayTrack) : undefined;
    for (const monitored of stale) {
      const ifindex = monitored.ifindex ?? 0;
      this.#neighbours.replace(monitored.nic, (whole ?? dumpNeighbours(this.#session, ifindex, mayTrack))(ifindex));
      monitored.stale.delete('neighbours');
    }
  }

  #refreshFiles(present: MonitoredNic[]): void {
    const stale = present.filter((monitored) => monitored.stale.has('groups'));
    const groups = stale.length > 0 ? readMulticastGroups() : new Map<number, string[]>();
    for (const monitored of stale) {
      monitored.groups = groups.get(monitored.ifindex ?? 0) ?? [];
      monitored.stale.delete('groups');
    }
    for (const monitored of present) {
      if (monitored.stale.delete('settings')) monitored.settings = readNicSysctls(monitored.nic, this.#settings);
    }
  }

  #collectChanges(again: ReadonlySet<string>): NicChanges | null {
    const changes: NicChanges = { nics: [], missing: [] };
    for (const monitored of this.#monitored.values()) {
      if (!monitored.touched && !again.has(monitored.nic)) continue;
      monitored.touched = false;
      const observation = this.#observation(monitored);
      const text = observation === null ? 'missing' : JSON.stringify(observation);
      if (text === monitored.told && !again.has(monitored.nic)) continue;
      monitored.told = text;
      if (observation === null) changes.missing.push(monitored.nic);
      else changes.nics.push(observation);
    }
    const otherMacs = this.#takeChangedOtherMacs();
    if (otherMacs !== null) return { ...changes, otherMacs };
    return changes.nics.length + changes.missing.length > 0 ? changes : null;
  }

  #takeChangedOtherMacs(): string[] | null {
    if (!this.#areOtherMacsStale || (this.#otherMacs.length > PROMPT_MACS_MAX && !this.#wasPolled)) return null;
    this.#areOtherMacsStale = this.#wasPolled = false;
    const macs = this.links.answeringMacs(({ name }) => !this.isMonitored(name));
    if (macs.join() === this.#otherMacs.join()) return null;
    this.#otherMacs = macs;
    return macs;
  }

  /** Builds the NIC's state as it is reported to the state machine, or returns null if the NIC does not exist. */
  #observation(monitored: MonitoredNic): NicObservation | null {
    const { nic, ifindex } = monitored;
    const link = this.links.get(ifindex);
    if (link === undefined) return null;
    const master = this.links.get(link.master);
    const ports = this.links.lagPorts(link);
    return {
      nic,
      ifindex: link.ifindex,
      mac: link.mac,
      mtu: link.mtu,
      linkType: link.linkType,
      ...(link.kind !== undefined && { kind: link.kind }),
      ...this.#macvlanParent(link),
      ...(master && { master: master.name }),
      ...(master?.kind !== undefined && { masterKind: master.kind }),
      admin: link.admin,
      carrier: link.carrier,
      addresses: [...monitored.addresses4, ...monitored.addresses6],
      routes: [...monitored.routes4, ...monitored.routes6],
      neighbours: this.#neighbours.entriesFor(nic),
      groups: monitored.groups,
      settings: monitored.settings,
      ...(ports && { ports }),
      ...observeBond(this.links, link, (device) => this.#bridgeVlans.get(device.ifindex) ?? []),
      children: this.links.childNames(link.ifindex),
    };
  }

  #macvlanParent({ kind, below }: Link): { below?: string } {
    const nic = kind === 'macvlan' ? this.links.get(below)?.name : undefined;
    return nic === undefined ? {} : { below: nic };
  }
}

/** With more stale NICs than this, a single full dump is cheaper than one dump per NIC. */
const DUMPS_MAX = 8;
/** A longer list of MAC addresses, as on a container host, is reported at most once per poll. */
const PROMPT_MACS_MAX = 100;

const isDefaultRoute = ({ destination }: Route): boolean => destination.endsWith('/0');

function newMonitoredNic(nic: string): MonitoredNic {
  const monitored: MonitoredNic = {
    nic,
    ifindex: undefined,
    addresses4: [],
    addresses6: [],
    routes4: [],
    routes6: [],
    groups: [],
    settings: {},
    stale: new Set(),
    touched: true,
    told: '',
  };
  markAll(monitored);
  return monitored;
}

function markAll(monitored: MonitoredNic | undefined): void {
  if (monitored === undefined) return;
  for (const table of TABLES) monitored.stale.add(table);
  monitored.touched = true;
}

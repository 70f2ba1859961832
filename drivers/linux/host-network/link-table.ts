/** Indexes all links of this network namespace by ifindex and by name. Kernel notifications keep it up to date. */

import type { LagPort } from '../../../src/core/input.js';
import type { Link } from '../netlink/link.js';
import type { InterfaceNameLookup } from '../netlink/route.js';

/**
 * The link kinds that are stacked on the link that IFLA_LINK refers to. For a veth, that attribute refers to its peer
 * instead.
 */
const CHILD_KINDS = ['vlan', 'macvlan', 'macvtap', 'ipvlan', 'ipvtap'];

const LAG_KINDS = ['bond', 'team'];
/** The kernel's limit for stacked devices (MAX_NEST_DEV). */
const VLAN_DEPTH_MAX = 8;

/** The virtual router MAC addresses of VRRP (RFC 5798 section 7.3), which every router of a group has. */
const VRRP_MAC = /^00:00:5e:00:0[12]:/;

export function isLag(link: Link | undefined): boolean {
  return LAG_KINDS.includes(link?.kind ?? '');
}

function describePort(port: Link, lag: Link | undefined): LagPort {
  const state = port.admin && port.carrier ? (port.bondPort ?? 'up') : 'down';
  const isAggregated = state === 'active' && port.aggregator === lag?.aggregator;
  const isOutsideAggregate = lag?.bond?.mode === 'lacp' && state !== 'down' && !isAggregated;
  return { nic: port.name, state, ...(isOutsideAggregate && { isOutsideAggregate }) };
}

export class LinkTable implements InterfaceNameLookup {
  readonly #links = new Map<number, Link>();
  readonly #indexes = new Map<string, number>();
  /** Maps the earlier names of renamed links to their ifindex. An entry is removed when its link is deleted. */
  readonly #previousNames = new Map<string, number>();

  nameOf(ifindex: number): string | undefined {
    return this.#links.get(ifindex)?.name;
  }

  indexOf(name: string): number | undefined {
    return this.#indexes.get(name);
  }

  /** Returns the ifindex of the link that had this name before it was renamed, if that link still exists. */
  indexByPreviousName(name: string): number | undefined {
    return this.#previousNames.get(name);
  }

  get(ifindex: number | undefined): Link | undefined {
    return ifindex === undefined ? undefined : this.#links.get(ifindex);
  }

  all(): Iterable<Link> {
    return this.#links.values();
  }

  put(link: Link): void {
    if (this.nameOf(link.ifindex) !== link.name) this.#forgetName(link.ifindex);
    this.#links.set(link.ifindex, link);
    this.#indexes.set(link.name, link.ifindex);
  }

  delete(ifindex: number): void {
    this.#forgetName(ifindex);
    this.#links.delete(ifindex);
    for (const [name, former] of this.#previousNames) if (former === ifindex) this.#previousNames.delete(name);
  }

  replaceAll(links: readonly Link[]): void {
    const present = new Set(links.map(({ ifindex }) => ifindex));
    for (const ifindex of [...this.#links.keys()]) if (!present.has(ifindex)) this.delete(ifindex);
    for (const link of links) this.put(link);
  }

  /** Removes the link's name from the index, unless another link has taken over the name in the meantime. */
  #forgetName(ifindex: number): void {
    const name = this.nameOf(ifindex);
    if (name === undefined || this.#indexes.get(name) !== ifindex) return;
    this.#indexes.delete(name);
    this.#previousNames.set(name, ifindex);
  }

  /** Returns the ports of the bond or team that `findLag` finds, sorted by name. */
  lagPorts(link: Link): LagPort[] | undefined {
    return this.lagPortLinks(link)?.map((port) => describePort(port, this.get(port.master)));
  }

  /** Returns the links of the ports that `lagPorts` describes. */
  lagPortLinks(link: Link): Link[] | undefined {
    const lag = this.findLag(link);
    if (lag === undefined) return undefined;
    const ports = [...this.#links.values()].filter(({ master }) => master === lag.ifindex);
    return ports.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the link itself if it is a bond or team, or else the only one beneath its VLANs and its bridge. */
  findLag(link: Link): Link | undefined {
    return this.pathToLag(link).at(-1);
  }

  /** Returns the devices from the link down to its bond or team, or none if it has no such device. */
  pathToLag(link: Link): Link[] {
    const path = this.#pathThroughVlans(link);
    const bottom = path.at(-1)!;
    if (bottom.kind !== 'bridge') return isLag(bottom) ? path : [];
    const uplinks = [...this.all()].filter((port) => port.master === bottom.ifindex && isLag(this.underVlans(port)));
    return uplinks.length === 1 ? [...path, ...this.#pathThroughVlans(uplinks[0]!)] : [];
  }

  /** Returns the device under a VLAN. Any other link, and a VLAN on a device of another namespace, is returned itself. */
  underVlans(link: Link): Link {
    return this.#pathThroughVlans(link).at(-1)!;
  }

  #pathThroughVlans(link: Link, depth = 0): Link[] {
    const lower = link.kind === 'vlan' && depth < VLAN_DEPTH_MAX ? this.get(link.below) : undefined;
    return lower === undefined ? [link] : [link, ...this.#pathThroughVlans(lower, depth + 1)];
  }

  /**
   * Returns the MAC addresses with which the links that `isWanted` selects may answer ARP requests, those of bond ports
   * and physical NICs first. A bridge answers for its ports, of which a container host has hundreds.
   */
  answeringMacs(isWanted: (link: Link) => boolean): string[] {
    const mayAnswer = ({ admin, silent, master, mac }: Link): boolean =>
      admin && !silent && mac !== '' && this.get(master)?.kind !== 'bridge' && !VRRP_MAC.test(mac);
    const rank = ({ bondPort, kind }: Link): number => (bondPort ? 0 : kind === undefined ? 1 : 2);
    const links = [...this.#links.values()].filter((link) => mayAnswer(link) && isWanted(link));
    return [...new Set(links.sort((a, b) => rank(a) - rank(b)).map(({ mac }) => mac))];
  }

  /** Returns the sorted names of the links that are stacked on this link. */
  childNames(ifindex: number): string[] {
    const names: string[] = [];
    for (const { below, kind, name } of this.#links.values()) {
      if (below === ifindex && kind !== undefined && CHILD_KINDS.includes(kind)) names.push(name);
    }
    return names.sort();
  }
}

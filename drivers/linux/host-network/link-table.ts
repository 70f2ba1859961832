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

function portState(port: Link): LagPort['state'] {
  if (!port.admin || !port.carrier) return 'down';
  return port.bondPort ?? 'up';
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

  /**
   * Returns the ports, sorted by name, of a bond or team, or of the bond or team under a VLAN. Returns undefined for
   * any other link.
   */
  lagPorts(link: Link): LagPort[] | undefined {
    return this.lagPortLinks(link)?.map((port) => ({ nic: port.name, state: portState(port) }));
  }

  /** Returns the links of the ports that `lagPorts` describes. */
  lagPortLinks(link: Link): Link[] | undefined {
    const lag = this.findLag(link);
    if (lag === undefined) return undefined;
    const ports = [...this.#links.values()].filter(({ master }) => master === lag.ifindex);
    return ports.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the link itself if it is a bond or team, or the bond or team under it if it is a VLAN. */
  findLag(link: Link): Link | undefined {
    const lag = this.underVlans(link);
    return lag.kind !== undefined && LAG_KINDS.includes(lag.kind) ? lag : undefined;
  }

  /** Returns the device under a VLAN. Any other link, and a VLAN on a device of another namespace, is returned itself. */
  underVlans(link: Link): Link {
    let lower = link;
    for (let depth = 0; lower.kind === 'vlan' && depth < VLAN_DEPTH_MAX; depth++)
      lower = this.get(lower.below) ?? lower;
    return lower;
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
    for (const { below, kind, name } of this.#links.values())
      if (below === ifindex && kind !== undefined && CHILD_KINDS.includes(kind)) names.push(name);
    return names.sort();
  }
}

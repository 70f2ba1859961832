/** Infers the wiring of servers whose networks are VLANs. The interfaces of one card or bond have one cable, and so one switch. */

import type { Cluster } from '../../base/cluster.js';
import type { KnownPort } from '../../render/bond-ports.js';
import {
  cardOf,
  freeName,
  inferWiring,
  merge,
  nicsOnNets,
  type ConnectivityEntry,
  type InferredWiring,
} from './wiring.js';

/** The name of an unlisted switch that carries several networks. */
const SHARED_SWITCH = 'lan';

type Switches = Record<string, string[]>;

export function inferWiringOfCards(
  cluster: Cluster,
  connectivity: readonly ConnectivityEntry[] = [],
  bondPorts: readonly KnownPort[] = [],
): InferredWiring {
  const cards = sharedCards(cluster, bondPorts);
  if (cards.length === 0) return inferWiring(cluster, connectivity);
  const listed = withSiblings(cluster.switches ?? {}, cards);
  const shared = sharedSwitches(inferWiring({ ...cluster, switches: listed }, connectivity), listed, cards);
  const wiring = inferWiring({ ...cluster, switches: { ...listed, ...shared } }, connectivity);
  const assumed = Object.entries(shared).map(
    ([name, nics]) =>
      `${nics.join(', ')} are assumed to be connected to one switch (${name}), because their networks share network cards, and the configuration file has no "switches" entry for them`,
  );
  return { ...wiring, assumed: [...assumed, ...wiring.assumed] };
}

/** Returns the interfaces of each card or bond that has several. */
function sharedCards(cluster: Cluster, bondPorts: readonly KnownPort[]): string[][] {
  const cards = new Map<string, string[]>();
  for (const nic of nicsOnNets(
    cluster,
    cluster.nets.map(({ name }) => name),
  )) {
    const port = bondPorts.find(({ node, owner }) => `${node}.${owner}` === nic);
    const card = port ? `${port.node}.${port.bond}` : cardOf(nic);
    cards.getOrInsert(card, []).push(nic);
  }
  return [...cards.values()].filter((nics) => nics.length > 1);
}

/** Puts each unlisted interface on the switch on which another interface of its card is listed. */
function withSiblings(given: Readonly<Record<string, readonly string[]>>, cards: readonly string[][]): Switches {
  const switches = Object.fromEntries(Object.entries(given).map(([name, nics]) => [name, [...nics]]));
  const isListed = (nic: string): boolean => Object.values(given).some((nics) => nics.includes(nic));
  for (const card of cards) {
    Object.values(switches)
      .find((nics) => nics.some((nic) => card.includes(nic)))
      ?.push(...card.filter((nic) => !isListed(nic)));
  }
  return switches;
}

/** Joins the assumed switches that one card is connected to. */
function sharedSwitches({ switches }: InferredWiring, listed: Switches, cards: readonly string[][]): Switches {
  const unlisted = Object.keys(switches).filter((name) => !(name in listed) && !switches[name]!.isRouters);
  const groups = unlisted.map((name) => [name]);
  for (const card of cards) {
    const [first, ...others] = unlisted.filter((name) => switches[name]!.nics.some((nic) => card.includes(nic)));
    for (const other of others) merge(groups, first!, other);
  }
  const shared: Switches = {};
  for (const group of groups.filter(({ length }) => length > 1)) {
    const name = freeName(SHARED_SWITCH, Object.keys({ ...listed, ...switches, ...shared }));
    shared[name] = group.flatMap((it) => switches[it]!.nics);
  }
  return shared;
}

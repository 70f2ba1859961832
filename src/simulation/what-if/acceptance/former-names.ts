/** Finds the name that each component of a cluster had in an earlier configuration, so that neither a new name nor an exchange of roles is a change. */

import type { ClusterNode, Package } from '../../../base/cluster.js';
import { pingTargetsOf } from '../../../base/configured/routed.js';
import { ownAddresses } from '../../../config/draft.js';
import type { WhatIfSituation } from '../situation.js';
import { cardOf, nicsOnNets, pingTargetAddresses } from '../wiring.js';

export type NameKind = 'node' | 'net' | 'nic' | 'card' | 'switch' | 'trunk' | 'target' | 'package';

/** Returns the earlier name of a component, which is the same name unless the component was renamed. */
export type FormerName = (kind: NameKind, name: string) => string;

/** The former name of an interface whose role did not exist. No component has it. */
const NO_NAME = '';

/**
 * Maps each new name to a name that has disappeared. Two names belong together if `isSame` says so. Without that, the remaining
 * names are paired in their order, provided that there are equally many.
 */
function pairRenamed(
  current: readonly string[],
  former: readonly string[],
  isSame?: (name: string, earlier: string) => boolean,
): [string, string][] {
  const added = current.filter((name) => !former.includes(name));
  const gone = former.filter((name) => !current.includes(name));
  if (isSame === undefined) return added.length === gone.length ? added.map((name, i) => [name, gone[i]!]) : [];
  return added.flatMap((name): [string, string][] => {
    const earlier = gone.find((candidate) => isSame(name, candidate));
    return earlier === undefined ? [] : [[name, earlier]];
  });
}

const namesOf = (items: readonly { name: string }[]): string[] => items.map(({ name }) => name);
const overlap = (some: readonly string[], others: readonly string[]): boolean => some.some((it) => others.includes(it));

export function addressesOf(packages: readonly Package[], name: string): string[] {
  const { resources = [] } = packages.find((pkg) => pkg.name === name) ?? {};
  return resources.flatMap((resource) => (resource.kind === 'address' ? resource.address.address : []));
}

function nicsOn(node: ClusterNode | undefined, net: string): string[] {
  const own = node?.nets.find((it) => it.net === net);
  return own ? [own.primary, ...own.standby].map((nic) => `${node!.name}.${nic}`) : [];
}

/** Pairs the interfaces of corresponding nodes by their network and role. */
function pairNics({ cluster }: WhatIfSituation, before: WhatIfSituation, formerName: FormerName): [string, string][] {
  const pairs = new Map<string, string>();
  for (const node of cluster.nodes) {
    const formerNode = before.cluster.nodes.find(({ name }) => name === formerName('node', node.name));
    for (const { net } of node.nets) {
      const earlier = nicsOn(formerNode, formerName('net', net));
      for (const [i, nic] of nicsOn(node, net).entries()) pairs.set(nic, earlier[i] ?? pairs.get(nic) ?? NO_NAME);
    }
  }
  return [...pairs];
}

/** Pairs the ping targets that corresponding nodes do not share, such as their gateways on a routed network. */
function pairOwnTargets(
  { cluster }: WhatIfSituation,
  before: WhatIfSituation,
  formerName: FormerName,
): [string, string][] {
  return cluster.nodes.flatMap(({ name, nets }) => {
    const formerNode = before.cluster.nodes.find((it) => it.name === formerName('node', name));
    return nets.flatMap(({ net }) => {
      if (nicsOn(formerNode, formerName('net', net)).length === 0) return [];
      const earlier = pingTargetsOf(before.cluster, formerNode!.name, formerName('net', net));
      return pairRenamed(
        pingTargetsOf(cluster, name, net).map((it) => it.address),
        earlier.map((it) => it.address),
      );
    });
  });
}

/** Pairs the switches that connect exactly the corresponding interfaces, whatever their names are. */
function pairSwitchesByNics(
  { wiring }: WhatIfSituation,
  before: WhatIfSituation,
  formerName: FormerName,
): [string, string][] {
  return Object.entries(wiring.switches).flatMap(([name, { nics }]): [string, string][] => {
    const wanted = nics
      .map((nic) => formerName('nic', nic))
      .sort()
      .join();
    const twin = Object.entries(before.wiring.switches).find(([, it]) => it.nics.toSorted().join() === wanted);
    return twin === undefined || nics.length === 0 ? [] : [[name, twin[0]]];
  });
}

/** Returns the name of the switch's uplink. Each of its cables begins at one of the switch's bridges. */
function uplinkOf({ wiring }: WhatIfSituation, name: string): string | undefined {
  const cables = wiring.segments.flatMap(({ bridges, hub }) =>
    bridges.flatMap((it) => (it.switch === name ? `${it.bridge}-${hub}` : [])),
  );
  return Object.keys(wiring.trunks).find((trunk) => overlap(wiring.trunks[trunk]!, cables));
}

/** `active` names a package's active node and its former one, which then correspond to each other. */
export function findFormerNames(
  now: WhatIfSituation,
  before: WhatIfSituation,
  active?: { node: string; former: string },
): FormerName {
  const [cluster, earlier] = [now.cluster, before.cluster];
  const renamed = new Map<string, string>();
  const formerName: FormerName = (kind, name) => renamed.get(`${kind} ${name}`) ?? name;
  const record = (kind: NameKind, pairs: readonly [string, string][]): void => {
    for (const [name, former] of pairs) renamed.set(`${kind} ${name}`, former);
  };
  const pair = (
    kind: NameKind,
    names: string[],
    former: string[],
    isSame?: (a: string, b: string) => boolean,
  ): void => {
    record(kind, pairRenamed(names, former));
    if (isSame) record(kind, pairRenamed(names, former, isSame));
  };
  pair('node', namesOf(cluster.nodes), namesOf(earlier.nodes), (name, former) =>
    overlap(ownAddresses(cluster, name), ownAddresses(earlier, former)),
  );
  if (active !== undefined) {
    const displaced = namesOf(cluster.nodes).find((name) => formerName('node', name) === active.former);
    if (displaced !== undefined) record('node', [[displaced, formerName('node', active.node)]]);
    record('node', [[active.node, active.former]]);
  }
  pair('package', namesOf(cluster.packages), namesOf(earlier.packages), (name, former) =>
    overlap(addressesOf(cluster.packages, name), addressesOf(earlier.packages, former)),
  );
  pair('net', namesOf(cluster.nets), namesOf(earlier.nets));
  pair('target', pingTargetAddresses(cluster), pingTargetAddresses(earlier));
  record('target', pairOwnTargets(now, before, formerName));
  record('nic', pairNics(now, before, formerName));
  for (const nic of nicsOnNets(cluster, namesOf(cluster.nets))) {
    record('card', [[cardOf(nic), cardOf(formerName('nic', nic))]]);
  }
  pair('switch', Object.keys(now.wiring.switches), Object.keys(before.wiring.switches), (name, former) =>
    overlap(
      now.wiring.switches[name]!.nics.map((nic) => formerName('nic', nic)),
      before.wiring.switches[former]!.nics,
    ),
  );
  record('switch', pairSwitchesByNics(now, before, formerName));
  for (const name of Object.keys(now.wiring.switches)) {
    const [uplink, former] = [uplinkOf(now, name), uplinkOf(before, formerName('switch', name))];
    if (uplink !== undefined && former !== undefined) record('trunk', [[uplink, former]]);
  }
  return formerName;
}

/** Finds the name that each component of a cluster had in an earlier configuration, so that a new name alone is no change. */
import type { ClusterNode, Package } from '../../../config/cluster.js';
import { ownAddresses } from '../../../config/draft.js';
import type { WhatIfClusterInput } from '../situation.js';
import { cardOf, nicsOnNets, pingTargetAddresses } from '../wiring.js';

export type NameKind = 'node' | 'net' | 'nic' | 'card' | 'switch' | 'trunk' | 'target' | 'package';

/** Returns the earlier name of a component, which is the same name unless the component was renamed. */
export type FormerName = (kind: NameKind, name: string) => string;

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

function addressesOf(packages: readonly Package[], name: string): string[] {
  const { resources } = packages.find((pkg) => pkg.name === name)!;
  return resources.flatMap((resource) => (resource.kind === 'address' ? resource.address.address : []));
}

function nicsOn(node: ClusterNode | undefined, net: string): string[] {
  const own = node?.nets.find((it) => it.net === net);
  return own ? [own.primary, ...own.standby].map((nic) => `${node!.name}.${nic}`) : [];
}

export function findFormerNames(now: WhatIfClusterInput, before: WhatIfClusterInput): FormerName {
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
  pair('package', namesOf(cluster.packages), namesOf(earlier.packages), (name, former) =>
    overlap(addressesOf(cluster.packages, name), addressesOf(earlier.packages, former)),
  );
  pair('net', namesOf(cluster.nets), namesOf(earlier.nets));
  pair('target', pingTargetAddresses(cluster), pingTargetAddresses(earlier));
  for (const node of cluster.nodes) {
    const formerNode = earlier.nodes.find(({ name }) => name === formerName('node', node.name));
    for (const { net } of formerNode ? node.nets : []) {
      const nics = nicsOn(node, net);
      const onFormerNode = nics.map((nic) => formerNode!.name + nic.slice(node.name.length));
      const pairs = new Map(pairRenamed(onFormerNode, nicsOn(formerNode, formerName('net', net))));
      record(
        'nic',
        nics.map((nic, i) => [nic, pairs.get(onFormerNode[i]!) ?? onFormerNode[i]!]),
      );
    }
  }
  for (const nic of nicsOnNets(cluster, namesOf(cluster.nets)))
    record('card', [[cardOf(nic), cardOf(formerName('nic', nic))]]);
  pair('switch', Object.keys(now.wiring.switches), Object.keys(before.wiring.switches), (name, former) =>
    overlap(
      now.wiring.switches[name]!.nics.map((nic) => formerName('nic', nic)),
      before.wiring.switches[former]!.nics,
    ),
  );
  pair('trunk', Object.keys(now.wiring.trunks), Object.keys(before.wiring.trunks));
  return formerName;
}

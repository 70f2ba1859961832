/** What it takes to go from one cluster file to another while the cluster runs. docs/changing.md has the same as a table. */
import { leaseMs, surelyOverMs } from '../membership/span.js';
import type { FileChange } from '../revision.js';
import { arbiterOf } from './arbiter.js';
import type { Cluster, Package, Resource } from './cluster.js';

/** The bar stands in the document, which goes out whole. */
const BARRED_MAX = 200;

type Floating = Resource & { kind: 'address'; package: string };

const isAlike = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

export function changeBetween(before: Cluster, after: Cluster): FileChange {
  const hasPackages = [before, after].map(({ packages }) => packages.length > 0);
  const restartKeys = keysForRestart(before, after);
  // Without packages no client waits for a daemon.
  const cold = hasPackages.every(Boolean) ? restartKeys : [];
  const exclusive = before.packages.filter((one) => one.exclusive === true || packageIn(after, one.name)?.exclusive);
  const restarts = restartKeys.length > 0 || hasPackages[0] !== hasPackages[1];
  return {
    from: before.digest,
    digest: after.digest,
    overMs: surelyOverMs(leaseMs(after.timing), after.timing),
    nodes: after.nodes.map(({ name }) => name),
    packages: after.packages.filter(({ enabled }) => enabled).map(({ name }) => name),
    goneNics: goneNics(before, after),
    barred: barredBetween(before, after),
    halts: exclusive
      .filter((one) => restarts || hasOtherPrograms(one, packageIn(after, one.name)))
      .map(({ name }) => name),
    cold,
    restarts,
    hasOtherArbiter: !isAlike(arbiterOf(before), arbiterOf(after)),
    hasOtherAgents: !isAlike(before.fenceAgents, after.fenceAgents),
  };
}

/** Why that cannot be done in one step, each with the way that works. */
export function refusalsBetween(before: Cluster, after: Cluster): string[] {
  const refusals: string[] = [];
  const [floatedBefore, floatsAfter] = [floatingIn(before), floatingIn(after)];
  const converted = [
    ...stationaryIn(after).filter((address) => floatedBefore.has(address)),
    ...stationaryIn(before).filter((address) => floatsAfter.has(address)),
  ];
  if (converted.length > 0)
    refusals.push(`${converted.join(', ')} goes between a node and a package: apply a file without it first`);
  if (barredBetween(before, after).length > BARRED_MAX)
    refusals.push(`more than ${BARRED_MAX} addresses change their package: apply a file without them first`);
  if (before.quorum !== 'none' || before.packages.length === 0 || after.packages.length === 0) return refusals;
  if (after.quorum !== 'none')
    refusals.push('from quorum: none to voters an operator has to vouch for the last holder: see docs/voters.md');
  else if (before.nodes.some(({ name }, i) => after.nodes.some((node, k) => node.name === name && k !== i)))
    refusals.push('with quorum: none a node has to keep its place among the nodes');
  return refusals;
}

/** The daemon opens these at its start, or its threads are made for them. */
function keysForRestart(before: Cluster, after: Cluster): string[] {
  const lines = ({ nodes }: Cluster): unknown => nodes.flatMap(({ name, serial }) => (serial ? [[name, serial]] : []));
  const same = {
    cluster: before.name === after.name,
    port: before.port === after.port,
    fence: before.fence === after.fence,
    quorum: (before.quorum === 'none') === (after.quorum === 'none'),
    watchdog: isAlike(before.watchdog, after.watchdog),
    serial: isAlike(lines(before), lines(after)),
  };
  return Object.entries(same).flatMap(([key, isSame]) => (isSame ? [] : key));
}

function goneNics(before: Cluster, after: Cluster): string[] {
  return before.nodes.flatMap(({ name, nets }) =>
    nets.flatMap(({ net, primary, standby }) => {
      const next = after.nodes.find((node) => node.name === name)?.nets.find((it) => it.net === net);
      const gone = next
        ? [primary, ...standby].filter((nic) => nic !== next.primary && !next.standby.includes(nic))
        : [];
      return gone.map((nic) => `${name}/${nic}`);
    }),
  );
}

function packageIn({ packages }: Cluster, name: string): Package | undefined {
  return packages.find((one) => one.name === name);
}

/** Time-outs and monitors may change under a program; what it is, and how it is kept from running twice, may not. */
export function hasOtherPrograms(before: Package, after: Package | undefined): boolean {
  const programs = ({ resources, exclusive, onLeaseLoss }: Package): unknown => [
    resources.flatMap((resource) => (resource.kind === 'address' ? [] : resource.id)),
    exclusive,
    onLeaseLoss,
  ];
  return after === undefined || !isAlike(programs(before), programs(after));
}

/** By address. */
export function floatingIn({ packages }: Cluster): Map<string, Floating> {
  const all = packages.flatMap(({ name, resources }) =>
    resources.flatMap((resource) => (resource.kind === 'address' ? { ...resource, package: name } : [])),
  );
  return new Map(all.map((floating) => [floating.address.address, floating]));
}

function stationaryIn({ nodes }: Cluster): string[] {
  return nodes.flatMap(({ nets }) => nets.flatMap(({ addresses }) => addresses.map(({ address }) => address)));
}

/** F4: the addresses that another package had, or whose MAC another package had. */
function barredBetween(before: Cluster, after: Cluster): string[] {
  const former = floatingIn(before);
  const macs = new Map([...former.values()].map(({ mac, package: owner }) => [mac, owner]));
  const wasOthers = ({ address, mac, package: owner }: Floating): boolean =>
    (former.get(address.address)?.package ?? owner) !== owner ||
    (mac !== undefined && (macs.get(mac) ?? owner) !== owner);
  return [...floatingIn(after).values()].filter(wasOthers).map(({ address }) => address.address);
}

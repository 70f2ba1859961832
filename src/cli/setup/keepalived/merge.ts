/** Merges the nodes' views of a package into the package's section of the configuration file. */

import type { ImportContext } from './node-file.js';
import type { PackageView } from './node-packages.js';
import { bareAddress } from './pairing.js';

/** A package needs a resource, but an instance may consist of notify scripts alone. */
const EMPTY_RESOURCE = { name: 'placeholder', exec: { start: '/bin/true', stop: '/bin/true' } };

export function inPreferredOrder(views: readonly PackageView[]): PackageView[] {
  return [...views].sort((a, b) => b.priority - a.priority || +b.startsAsMaster - +a.startsAsMaster);
}

/** `nodeTimeoutMs` is the timeout that the import has set, if any. */
export function mergeViews(
  unordered: readonly PackageView[],
  context: ImportContext,
  nodeTimeoutMs: number | null,
): object {
  const views = inPreferredOrder(unordered);
  const first = views[0]!;
  const checks = mergeLists(views, (view) => view.checks);
  const hooks = mergeLists(views, (view) => view.hooks);
  const hasWeights = checks.some(({ weight }) => weight !== undefined);
  const hasTie = views.some((view, i) => view.priority === views[i + 1]?.priority);
  const passesPriority = hooks.some(({ keepalivedArguments }) => keepalivedArguments?.[0] === 'INSTANCE');
  noteElection(views, hasWeights, hasTie, context);
  // keepalived preempts after one timeout, whereas baton's default delay is several.
  const failbackDelayS = first.preemptDelayS || (nodeTimeoutMs ?? 0) / 1000;
  const resources = mergeResources(views, context);
  return {
    nodes: views.map(({ node }) => node),
    ...((hasWeights || hasTie || passesPriority) && {
      nodePriorities: Object.fromEntries(views.map(({ node, priority }) => [node, String(priority)])),
    }),
    // keepalived preempts however often the address has moved, so the limit on failbacks is raised to its maximum.
    ...(first.preempts && { failback: 'automatic', movesMax: '1000' }),
    ...(first.preempts && failbackDelayS > 0 && { failbackDelay: `${failbackDelayS}s` }),
    ...(checks.length > 0 && { checks }),
    ...(hooks.length > 0 && { hooks }),
    ...(resources.some((it) => !('address' in it)) && { exclusive: 'false' }),
    resources,
  };
}

/** Lists each item once, in an order that suits every node, and with `nodes` if only some nodes have it. */
function mergeLists<T extends object>(
  views: readonly PackageView[],
  listOf: (view: PackageView) => T[],
): (T & { nodes?: string[] })[] {
  const merged: { item: T; text: string; nodes: string[] }[] = [];
  for (const view of views) {
    let next = 0;
    for (const item of listOf(view)) {
      const text = JSON.stringify(item);
      const found = merged.findIndex((it, i) => i >= next && it.text === text);
      if (found < 0) merged.splice(next, 0, { item, text, nodes: [] });
      else next = found;
      merged[next++]!.nodes.push(view.node);
    }
  }
  return merged.map(({ item, nodes }) => (nodes.length === views.length ? item : { ...item, nodes }));
}

function noteElection(
  views: readonly PackageView[],
  hasWeights: boolean,
  hasTie: boolean,
  { notes }: ImportContext,
): void {
  const first = views[0]!;
  if (hasTie) {
    notes.add(
      first.at,
      `several nodes have the same priority for ${first.name}; keepalived then prefers the highest IP address, and baton prefers the order of the package's nodes`,
    );
  }
  // Without weights, the node with the lowest priority never has a reason to preempt.
  const contenders = hasWeights ? views : views.slice(0, -1);
  const other = contenders.find((it) => it.preempts !== first.preempts || it.preemptDelayS !== first.preemptDelayS);
  if (other) {
    notes.add(
      other.at,
      `nopreempt or preempt_delay differs between ${first.node} and ${other.node}, but baton has one setting for a package; it was taken from ${first.node}`,
    );
  }
}

/** Resources are the same on all nodes, so where the files disagree, the preferred node's file decides. */
function mergeResources(views: readonly PackageView[], { notes }: ImportContext): object[] {
  const first = views[0]!;
  const addresses = new Map<string, object>();
  for (const address of views.flatMap((view) => view.addresses)) {
    if (!addresses.has(bareAddress(address))) addresses.set(bareAddress(address), address);
  }
  const routing = new Map(first.routing.map((it) => [JSON.stringify(it), it]));
  const textsOf = (view: PackageView): Set<string> =>
    new Set([...view.addresses, ...view.routing].map((it) => Object.values(it).join(' ')));
  for (const view of views.slice(1)) {
    const [preferred, own] = [textsOf(first), textsOf(view)];
    const differences = [...preferred, ...own].filter((text) => preferred.has(text) !== own.has(text));
    if (differences.length > 0) {
      notes.mustFix(
        view.at,
        `the files of ${first.node} and ${view.node} differ in "${differences.join('", "')}", but a package has the same resources on every node; it has all the addresses, with the options, routes and rules of ${first.node}`,
      );
    }
  }
  if (addresses.size + routing.size > 0) return [...addresses.values(), ...routing.values()];
  notes.add(first.at, `${first.name} has no virtual IP, so its package has a placeholder resource that does nothing`);
  return [EMPTY_RESOURCE];
}

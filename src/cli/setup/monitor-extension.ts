/** Finds the lines that turn a link monitor into the cluster that `baton init ADDRESS` would create. The functions are pure. */

import { isDeepStrictEqual } from 'node:util';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { ConfigEditor } from '../../config/editor.js';
import { parseCluster, parseClusterFile } from '../../config/parse.js';
import { CommandFailure } from '../command.js';
import { PACKAGE_NAME, withoutHeader } from './init-draft.js';
import type { LocalNode } from './local-daemon.js';
import { NODES_WITHOUT_CALM_MAX } from './monitor-advice.js';

export interface MonitorExtension {
  /** The sentences that say what to do with `lines`. */
  instruction: string;
  lines: string;
  notes: string[];
  /** The monitor's file after that edit. */
  result: string;
}

/**
 * `freshText` is the file of a new cluster on this host. Throws `CommandFailure` if the monitor lacks one of its networks,
 * and `ClusterFileError` if the lines do not fit the monitor.
 */
export function extendMonitor(monitorText: string, freshText: string, self: LocalNode): MonitorExtension {
  const { cluster: monitor, warnings: oldWarnings } = parseClusterFile(monitorText, self.config);
  const fresh = parseCluster(freshText);
  const names = matchNets(monitor, fresh, self);
  const kept = new ConfigEditor(monitorText);
  const added = new ConfigEditor(withoutHeader(freshText));
  for (const key of ['cluster', 'key', 'log', 'nets', 'nodes']) added.remove([key]);
  if (monitor.nodes.length > 2) added.remove(['quorum']);
  for (const key of ['quorum', 'onTargetLoss']) if (kept.has([key])) added.remove([key]);
  fitPackage(added, monitor, fresh, names);
  if (monitor.nodes.length > NODES_WITHOUT_CALM_MAX) added.set(['timing'], 'calm');

  const isTimingSame = isDeepStrictEqual(kept.value(['timing']), added.value(['timing']));
  if (isTimingSame) added.remove(['timing']);
  const outdated = ['packages', ...(isTimingSame ? [] : ['timing'])].filter((key) => kept.has([key]));
  for (const key of outdated) kept.remove([key]);
  const steps = [...outdated.map((key) => `delete the key "${key}"`), 'add these lines at the end'].join(', and ');
  const result = kept.text() + added.text();
  const warnings = parseClusterFile(result, 'the extended file')
    .warnings.filter(({ text }) => !oldWarnings.some((old) => old.text === text))
    .map(({ text }) => `warning: ${text}`);
  return {
    instruction: `${self.name} is in a link monitor${isTimingSame ? ', whose timing can stay' : ''}. To add the virtual IP, edit ${self.config}: ${steps}.`,
    lines: added.text().trimEnd(),
    notes: [...notesOnInterfaces(monitor, fresh, names), ...warnings],
    result,
  };
}

const nodeOf = ({ nodes }: Cluster, node: string): ClusterNode => nodes.find(({ name }) => name === node)!;

/** Maps each network of the new cluster to the monitor's network on the same interface. */
function matchNets(monitor: Cluster, fresh: Cluster, self: LocalNode): Map<string, string> {
  const watched = nodeOf(monitor, self.name).nets;
  const pairs = nodeOf(fresh, self.name).nets.map(({ net, primary: nic }): [string, string] => {
    const match = watched.find(({ primary, standby }) => primary === nic || standby.includes(nic));
    if (match !== undefined) return [net, match.net];
    throw new CommandFailure(
      `${self.name} is in a link monitor that does not watch ${nic}\nAdd that network to ${self.config}, run "baton apply", and retry.`,
    );
  });
  return new Map(pairs);
}

/** Gives the package the monitor's names of the networks, and every node that is on all of them. */
function fitPackage(file: ConfigEditor, monitor: Cluster, fresh: Cluster, names: ReadonlyMap<string, string>): void {
  const { nodes: listed, resources } = fresh.packages[0]!;
  const needed: string[] = [];
  for (const [i, resource] of resources.entries()) {
    if (resource.kind !== 'address') continue;
    const net = names.get(resource.net)!;
    file.set(['packages', PACKAGE_NAME, 'resources', String(i), 'net'], net);
    needed.push(net);
  }
  for (const { name, nets } of monitor.nodes) {
    const hasAllNets = needed.every((wanted) => nets.some(({ net }) => net === wanted));
    if (hasAllNets && !listed.includes(name)) file.append(['packages', PACKAGE_NAME, 'nodes'], listed, name);
  }
}

/** These settings belong inside existing lines, and the cluster fails over without them. */
function notesOnInterfaces(monitor: Cluster, fresh: Cluster, names: ReadonlyMap<string, string>): string[] {
  const { name: node, nets } = fresh.nodes[0]!;
  const notes: string[] = [];
  for (const { net, standby } of nets) {
    const name = names.get(net)!;
    if (standby.length > 0 && nodeOf(monitor, node).nets.find((it) => it.net === name)!.standby.length === 0) {
      notes.push(
        `note: a new cluster would also have "standby: [${standby.join(', ')}]" in nodes.${node}.${name}, and use the spare interfaces of the other hosts`,
      );
    }
    if (isSteered(fresh, net) && !isSteered(monitor, name)) {
      notes.push(`note: a new cluster would also have "bondPorts: steer" in nets.${name}`);
    }
  }
  return notes;
}

const isSteered = ({ nets }: Cluster, net: string): boolean =>
  nets.some(({ name, bondPorts }) => name === net && bondPorts === 'steer');

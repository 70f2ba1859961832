/**
 * Settings that the cluster file may have, but this version does not support. They are refused, so that none is silently
 * ignored.
 */
import type { Cluster, Package } from './cluster.js';
import type { FilePath, Finding } from './problem.js';

const NOT_YET = 'this version does not do that yet; remove it';

function resources({ name, resources: all, onLeaseLoss, exclusive }: Package): Finding[] {
  const at: FilePath = ['packages', name];
  const found = all.flatMap(({ kind }, i): Finding[] =>
    kind === 'ocf' ? [{ path: [...at, 'resources', i], text: `OCF agents: ${NOT_YET}` }] : [],
  );
  if (exclusive === true)
    found.push({
      path: [...at, 'exclusive'],
      text: 'this version runs only programs that do no harm on two nodes for a moment: no shared disk, no database',
    });
  if (onLeaseLoss !== 'halt')
    found.push({
      path: [...at, 'onLeaseLoss'],
      text: `${onLeaseLoss} is for exclusive packages, which this version does not run; expected halt`,
    });
  return found;
}

function outside(cluster: Cluster): Finding[] {
  const found: Finding[] = [];
  const { console, notify } = cluster;
  if (console !== undefined) found.push({ path: ['console'], atKey: true, text: `the web page: ${NOT_YET}` });
  if (notify !== undefined && notify.length > 0)
    found.push({ path: ['notify'], atKey: true, text: `notifications: ${NOT_YET}` });
  return found;
}

export function unserved(cluster: Cluster): Finding[] {
  return [...cluster.packages.flatMap(resources), ...outside(cluster)];
}

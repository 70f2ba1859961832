/**
 * Settings that the cluster file may have, but this version does not support. They are refused, so that none is silently
 * ignored.
 */
import type { Cluster } from './cluster.js';
import type { Finding } from './problem.js';

const NOT_YET = 'this version does not do that yet; remove it';

export function unserved(cluster: Cluster): Finding[] {
  const found: Finding[] = [];
  const { console, notify } = cluster;
  if (console !== undefined) found.push({ path: ['console'], atKey: true, text: `the web page: ${NOT_YET}` });
  if (notify !== undefined && notify.length > 0)
    found.push({ path: ['notify'], atKey: true, text: `notifications: ${NOT_YET}` });
  return found;
}

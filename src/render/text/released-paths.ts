/** Adds the dead paths to the status of a daemon up to version 0.4.0, which reports only the poll frames that arrived. */

import { NO_LINK } from '../../core/health/quality/delivery.js';
import { locateFaults } from '../../core/health/quality/locate.js';
import { nodeOf } from '../../core/health/state.js';
import type { LinkFaultStatus, PathQualityStatus } from '../../core/reporting/link-status.js';
import type { NetStatus, NodeStatus } from '../../core/status.js';

/** Every NIC must have been polling for a whole window. `nics` lists all NICs of the network. */
export function withDeadPaths(status: NodeStatus, net: NetStatus, nics: readonly string[]): NetStatus {
  if (net.routed || net.polling !== 'full') return net;
  const { hearing, quality = { isTesting: false, paths: [], faults: [] } } = net;
  const isHeard = (node: string): boolean => hearing.some(({ from }) => nodeOf(from) === node);
  const silent = status.peers
    .filter(({ node, health }) => health !== 'alive' && !isHeard(node))
    .map(({ node }) => node);
  const heard = new Set(hearing.map(({ from, to }) => `${from} ${to}`));
  const faulty = nics
    .filter((to) => !silent.includes(nodeOf(to)))
    .flatMap((to) => nics.filter((from) => from !== to && !heard.has(`${from} ${to}`)).map((from) => ({ from, to })));
  const silentSince = Object.fromEntries(silent.map((node) => [node, 0]));
  const unplugged = status.nics.flatMap(({ name, reason }) =>
    NO_LINK.includes(reason) ? `${status.node}/${name}` : [],
  );
  const faults = locateFaults(
    { faulty, working: hearing, unplugged, silentSince },
    { nics, attachments: {}, togetherMs: 0 },
  ).map(({ place, alternatives }): LinkFaultStatus => ({
    ...place,
    state: 'dead',
    lossRatio: 1,
    ...(alternatives.length > 0 && { alternatives }),
  }));
  const dead = faulty.map((path): PathQualityStatus => ({ ...path, state: 'dead', sent: 0, lost: 0, lossRatio: 1 }));
  const measured = quality.paths.filter(({ from, to }) => heard.has(`${from} ${to}`));
  return { ...net, quality: { ...quality, paths: [...measured, ...dead], faults: [...faults, ...quality.faults] } };
}

/** Finds what a configuration file would take away, which is often a sign that it is an outdated copy. */
import type { DaemonStatus } from '../core/reporting/daemon-status.js';
import type { Cluster } from '../config/cluster.js';
import { diffConfigs } from '../config/difference.js';
import { describeLostService } from '../core/placement/reporting/wording.js';
import type { NodeStatus } from '../core/status.js';
import { floatingAddresses } from '../core/takeover/floating/floating-address.js';
import { clientAddresses } from '../render/alarm/service-state.js';
import type { WhatIfClusterInput } from '../simulation/what-if/situation.js';

/** Returns a sentence for each loss. `earlier` are the latest configurations before the active one. */
export function describeLosses(
  { status, diskFile }: DaemonStatus,
  files: { active: WhatIfClusterInput; next: WhatIfClusterInput; earlier: readonly WhatIfClusterInput[] },
  isOwnFile: boolean,
): string[] {
  const { active, next, earlier } = files;
  const { number = 1, by, missing } = status.file ?? {};
  const changesFrom = ({ file }: WhatIfClusterInput, to: WhatIfClusterInput): string[] =>
    diffConfigs(file, to.file).map(({ at }) => at);
  const returnsTo = (old: WhatIfClusterInput): boolean => {
    const [since, edits] = [changesFrom(old, active), changesFrom(old, next)];
    const isKept = (at: string): boolean => edits.some((it) => it.startsWith(at) || at.startsWith(it));
    return since.length > 0 && !since.some(isKept);
  };
  const isOutdated = (isOwnFile && diskFile?.isOfOlder === true) || earlier.some(returnsTo);
  const [before, after] = [active.cluster, next.cluster];
  return [
    ...lostServices(status, after),
    isOutdated && `The file undoes revision ${number}${by === undefined ? '' : `, which was applied from ${by}`}.`,
    missing !== undefined && `The file may undo revision ${missing.number}, which this node lacks.`,
    before.quorum !== 'none' && after.quorum === 'none' && 'The file removes the quorum, which prevents split brain.',
    before.notify.length > 0 && after.notify.length === 0 && 'The file removes the last receiver of notifications.',
  ].filter((text) => text !== false);
}

/** An address is lost if no package has it any more, or if its package has no node in service. */
function lostServices({ packages, node: self, peers, halted }: NodeStatus, next: Cluster): string[] {
  const online = [self, ...peers.flatMap(({ node, health }) => (health === 'alive' ? node : []))];
  const served = packages.filter(({ state }) => state === 'running');
  const runnable = next.packages.filter(
    ({ name, nodes, enabled }) =>
      nodes.some((node) => online.includes(node) && !halted.includes(node)) &&
      (served.some((it) => it.name === name) || (enabled && !packages.some((it) => it.name === name && it.isStopped))),
  );
  const kept = new Set([
    ...floatingAddresses(next).flatMap((it) =>
      runnable.some(({ name }) => name === it.package) ? it.prefix.address : [],
    ),
    ...runnable.flatMap(({ providerAddresses = [] }) => providerAddresses.map(({ address }) => address)),
  ]);
  return served.flatMap((pkg) => {
    const lost = clientAddresses(pkg).filter((address) => !kept.has(address.split('%')[0]!));
    return lost.length === 0 ? [] : describeLostService(pkg.name, lost);
  });
}

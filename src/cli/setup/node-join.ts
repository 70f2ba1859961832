/** The last part of `baton join` on a new node: it starts batond, and has the running cluster add the node. */

import type { Cluster } from '../../base/cluster.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { DEFAULT_PATHS } from '../../host/default-paths.js';
import { allHostFindings } from '../../host/host-check-result.js';
import { checkHost } from '../../host/host-check.js';
import { CommandFailure } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { hasSystemd } from '../cutover/system.js';
import { keysOfNode } from './draft.js';
import { warnAboutEnabledKeepalived } from './preconditions.js';
import { applyOnNode, batonCommandLine, describeOtherEdits, planOnNode, type RemoteNode } from './remote-apply.js';
import { enableService } from './service.js';

const UNIT = 'batond.service';

export interface NewNode {
  name: string;
  runDir: string;
  /** The configuration that lists the new node. */
  cluster: Cluster;
  /** Whether the command may start batond. */
  starts: boolean;
  /** Whether the node is already a member, and the file has only changed its interfaces. */
  isReplacement: boolean;
}

/** Returns false, and starts nothing, unless the cluster is running without this node. */
export async function joinRunningCluster(
  remote: RemoteNode,
  { name, runDir, cluster, starts, isReplacement }: NewNode,
  log: (line: string) => void,
): Promise<boolean> {
  const plan = await planOnNode(remote);
  if (plan === null || !(isReplacement || plan.joining.includes(name))) return false;
  const otherEdits = describeOtherEdits(remote, plan, keysOfNode(cluster, name));
  if (isReplacement) {
    if (otherEdits !== null) throw new CommandFailure(otherEdits);
    await applyOnNode(remote, log);
    return false;
  }
  if (configuredArbiter(cluster)?.kind === 'disk') await remote.shell.run(batonCommandLine(remote, 'arbiter', 'init'));
  if (starts && hasSystemd() && remote.config === DEFAULT_PATHS.config.preset) {
    await assertHostIsReady(cluster, name);
    await warnAboutEnabledKeepalived(cluster, log);
    // A daemon from an earlier attempt may have another file. It is not a member, and so serves nothing.
    enableService(UNIT, 'restart');
    log(`${UNIT} is enabled and started.`);
  } else if ((await readStatus({ runDir })) === null) {
    log(`Next, start batond on this host. Then run this command again, or run "baton apply" on ${remote.host}.`);
    return true;
  }
  if (otherEdits !== null) {
    for (const line of otherEdits.split('\n')) log(line);
  } else {
    await applyOnNode(remote, log);
    log(`${name} is now a node of cluster ${cluster.name}.`);
  }
  return true;
}

async function assertHostIsReady(cluster: Cluster, name: string): Promise<void> {
  const errors = allHostFindings(await checkHost(cluster, name)).filter(({ severity }) => severity === 'error');
  if (errors.length === 0) return;
  const lines = errors.map(({ text, fix }) => `${text}; ${fix}`);
  throw new CommandFailure(
    [...lines, 'batond was not started. Fix the problem and run this command again.'].join('\n'),
  );
}

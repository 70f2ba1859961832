/** The last step of `baton join` on the tie-breaker's host, which now votes as a node (rule V1). */

import type { Cluster } from '../../base/cluster.js';
import { ConfigEditor } from '../../config/editor.js';
import { decodeTextFile } from '../../config/reading/text-file.js';
import { ARBITER_VOTER_NAME } from '../../core/membership/replication/cluster-state.js';
import type { NodeStatus } from '../../core/status.js';
import { isSurplusTieBreakerHere } from '../../host/quorum/tie-breaker-location.js';
import { CommandFailure } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { hasSystemd, succeeds } from '../cutover/system.js';
import type { LocalNode } from './local-daemon.js';
import { waitForStatus } from './protection.js';
import { applyOnNode, planOnNode, type RemoteNode } from './remote-apply.js';
import { readFileScript, replaceFileScript } from './remote-files.js';
import { isServiceTieBreakerOf, TIE_BREAKER_UNIT } from './tie-breaker-join.js';

/** Does nothing unless the cluster runs with this node. A failure is only a warning, because the node has joined. */
export async function retireTieBreaker(
  remote: RemoteNode,
  cluster: Cluster,
  self: LocalNode,
  log: (line: string) => void,
): Promise<void> {
  if (!(await isSurplusTieBreakerHere(cluster)) || (await readStatus(self)) === null) return;
  log('Removing the tie-breaker, because its host now votes as a node ...');
  try {
    await waitForStatus(cluster, self, undefined, whyTieBreakerIsNeeded);
    await removeFromConfiguration(remote, log);
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    log(`warning: the tie-breaker was not removed: ${error.message.split('\n')[0]}`);
    return log(`When all nodes are online, remove the quorum section on ${remote.host}, and run there: baton apply`);
  }
  const isStopped =
    hasSystemd() &&
    isServiceTieBreakerOf(cluster.name) &&
    (await succeeds('systemctl', 'disable', '--now', TIE_BREAKER_UNIT));
  log(isStopped ? `${TIE_BREAKER_UNIT} is stopped and disabled.` : 'You can now stop the tie-breaker on this host.');
}

function whyTieBreakerIsNeeded({ membership }: NodeStatus): string | null {
  if (!membership) return null;
  const { voters, previousVoters, version, committed } = membership;
  const isSettled = previousVoters === undefined && committed === version;
  return isSettled && !voters.includes(ARBITER_VOTER_NAME) ? null : 'the cluster still counts on its vote';
}

async function removeFromConfiguration(remote: RemoteNode, log: (line: string) => void): Promise<void> {
  const before = await remote.shell.run(readFileScript(remote.config, 'baton init ADDRESS'));
  if ((await planOnNode(remote))?.changes.length !== 0) {
    throw new CommandFailure(`${remote.config} on ${remote.host} is not the active configuration`);
  }
  const file = new ConfigEditor(decodeTextFile(before));
  file.remove(['quorum']);
  await remote.shell.run(replaceFileScript(remote.config, before), file.text());
  await applyOnNode(remote, log);
}

/** The steps of `baton join` that make this host a standby for the virtual IPs. They take effect together or not at all. */

import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../base/cluster.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { ownAddresses } from '../../config/draft.js';
import { readClusterText } from '../../config/parse.js';
import { readRegularFileSync } from '../../config/reading/bounded-file.js';
import { decodeTextFile } from '../../config/reading/text-file.js';
import { replaceFileSync } from '../../config/replace-file.js';
import type { NodeStatus } from '../../core/status.js';
import { listHostNics } from '../../host/host.js';
import { CommandFailure } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { waitUntilClear } from '../cutover/system.js';
import type { ConfigChangePlan } from '../plan.js';
import { keysOfNode } from './draft.js';
import { startDaemon, type LocalNode } from './local-daemon.js';
import {
  assertHostIsReady,
  assertNoEarlierCluster,
  findLocalUse,
  findRemoteUse,
  virtualIpsOn,
} from './preconditions.js';
import { waitForStatus, waitUntilSettled } from './protection.js';
import { applyOnNode, batonCommandLine, describeOtherEdits, planOnNode, type RemoteNode } from './remote-apply.js';
import { replaceFileScript, restoreFileScript } from './remote-files.js';
import { allOrNothing, isPathTaken, type UndoList } from './undo.js';

/** An interrupted change may still be on probation, during which the cluster refuses to take it back. */
const REVERT_WITHIN_MS = 30_000;
const REVERT_PAUSE_MS = 2000;

export interface ServingJoin {
  remote: RemoteNode;
  /** The configuration file as it was read from the other node. */
  remoteFile: Buffer;
  self: LocalNode;
  /** Whether `remoteFile` lacks this node. */
  isNew: boolean;
  /** The configuration with this node, as text and parsed. */
  text: string;
  cluster: Cluster;
  key: string;
  /** Whether the command may start batond. */
  starts: boolean;
  log: (line: string) => void;
}

const hasDiskArbiter = (cluster: Cluster): boolean => configuredArbiter(cluster)?.kind === 'disk';

export async function joinAndServe(join: ServingJoin): Promise<void> {
  const { remote, self, cluster, log } = join;
  const isRunningHere = (await readStatus(self)) !== null;
  const plan = await allOrNothing(async (undo) => {
    const found = await planOnNode(remote);
    await assertMayJoin(join, found, isRunningHere);
    installFiles(join, isRunningHere, undo);
    // A disk arbiter passes the check only when the other node has reserved space on it for this one.
    if (!hasDiskArbiter(cluster)) await assertHostIsReady(cluster, self, log);
    await activate(join, found, isRunningHere, undo);
    return found;
  });
  if (plan !== null && (isRunningHere || join.starts)) await waitUntilSettled(cluster, self);
}

/** `plan` is null if batond is not running on the other node. */
async function assertMayJoin(join: ServingJoin, plan: ConfigChangePlan | null, isRunningHere: boolean): Promise<void> {
  const { remote, self, cluster, isNew } = join;
  await assertIsThisHost(join);
  // A command that was killed may have written the file without applying it.
  const ownKeys = [
    ...keysOfNode(cluster, self.name),
    'timing',
    ...cluster.packages.flatMap(({ name }) => [`packages.${name}.nodes`, `packages.${name}.nodePriorities`]),
  ];
  const otherEdits = plan && describeOtherEdits(remote, plan, plan.joining.includes(self.name) ? ownKeys : []);
  if (otherEdits !== null) throw new CommandFailure(otherEdits);
  assertNothingIsOverwritten(join);
  if (isNew) {
    await assertNoEarlierCluster(self, remote.host);
    const use = await findLocalUse(virtualIpsOn(cluster, self.name));
    if (use !== null) throw new CommandFailure(`${use}\nRemove it from this host's network configuration, and retry.`);
  }
  const use = plan === null && !isRunningHere ? await findRemoteUse(virtualIpsOn(cluster, self.name)) : null;
  if (use !== null) {
    throw new CommandFailure(
      `${use}, but "baton status" finds no batond on ${remote.host}\nName a node on which that command works over SSH. To only copy the files, add --no-serve.`,
    );
  }
}

/** batond would add the addresses of the listed node to this host, although another server with the same name has them. */
async function assertIsThisHost({ self, cluster }: ServingJoin): Promise<void> {
  const listed = ownAddresses(cluster, self.name);
  const present = (await listHostNics()).flatMap(({ addresses }) => addresses.map(({ address }) => address));
  const missing = listed.filter((address) => !present.includes(address));
  if (missing.length === 0) return;
  throw new CommandFailure(
    `cluster ${cluster.name} already has a node named ${self.name}, whose address ${missing[0]} is not on this host\nIf this is another server, give it a host name of its own, or choose another node name with --node. If it replaces that node, give it the address first.`,
  );
}

function assertNothingIsOverwritten({ remote, remoteFile, self, text, cluster, key }: ServingJoin): void {
  if (isPathTaken(cluster.key) && readRegularFileSync(cluster.key).toString() !== key) {
    throw new CommandFailure(
      `${cluster.key} already exists and differs from the key of the cluster. If no other cluster needs it, remove it and retry.`,
    );
  }
  if (isPathTaken(self.config) && ![text, decodeTextFile(remoteFile)].includes(readClusterText(self.config))) {
    throw new CommandFailure(
      `${self.config} already exists and differs from the file on ${remote.host}. If you no longer need it, remove it and retry.`,
    );
  }
}

function installFiles({ self, text, cluster, key }: ServingJoin, isRunningHere: boolean, undo: UndoList): void {
  const create = (path: string, content: string, mode: number): void => {
    undo.makeFolder(dirname(path));
    replaceFileSync(path, content, { mode });
    undo.removeOnUndo(path);
  };
  if (!isPathTaken(cluster.key)) create(cluster.key, key, 0o600);
  if (!isPathTaken(self.config)) return create(self.config, text, 0o640);
  const copy = readClusterText(self.config);
  // A running batond updates its own file.
  if (copy === text || isRunningHere) return;
  replaceFileSync(self.config, text);
  undo.add(`${self.config} was replaced`, () => replaceFileSync(self.config, copy));
}

async function activate(
  join: ServingJoin,
  plan: ConfigChangePlan | null,
  isRunningHere: boolean,
  undo: UndoList,
): Promise<void> {
  const { remote, remoteFile, self, text, cluster, log } = join;
  const isEdited = text !== decodeTextFile(remoteFile);
  const needsApply = plan !== null && (isEdited || plan.changes.length > 0);
  const starts = join.starts && !isRunningHere;
  throwIfInterrupted(undo);
  if (isEdited) {
    undo.add(`${remote.config} on ${remote.host} may still list ${self.name}`, () => revert(join, plan !== null));
    await remote.shell.run(replaceFileScript(remote.config, remoteFile), text);
    log(`Added ${self.name} to ${remote.config}, here and on ${remote.host}.`);
  } else if (needsApply)
  // An earlier attempt has written the file, so this one has no previous version to restore.
  {
    undo.add(`${remote.config} on ${remote.host} may still become active`, () => throwIfInterrupted(undo));
  }
  if (hasDiskArbiter(cluster)) {
    if (needsApply) await remote.shell.run(batonCommandLine(remote, 'arbiter', 'init'));
    await assertHostIsReady(cluster, self, log);
  }
  // Without a quorum, a node whose file the cluster does not run would lead alone. With one, it has to run for its vote to be added.
  // A replacement is already a member, and would receive the file that describes the old server.
  const appliesFirst = cluster.quorum === 'none' || (!plan?.joining.includes(self.name) && !join.isNew);
  if (needsApply && appliesFirst) await applyOnNode(remote, log);
  throwIfInterrupted(undo);
  if (starts) await startDaemon(self, undo, log);
  if (needsApply && !appliesFirst) {
    if (starts || isRunningHere) await applyOnNode(remote, log);
    else log('Once batond is running on this host, run this command again to apply the file.');
  } else if (starts && plan !== null) {
    log(`Waiting for heartbeats between ${self.name} and ${remote.host} ...`);
    await waitForStatus(cluster, self, undo.signal, (status) =>
      isInContact(status)
        ? null
        : `${self.name} and ${remote.host} do not exchange heartbeats\n${firewallAdvice(cluster, status)}`,
    );
  }
}

function firewallAdvice({ port }: Cluster, { node, alarms }: NodeStatus): string {
  const refusal = alarms.find(({ what }) => what === 'heartbeats-refused');
  const advice = `Allow UDP port ${port} between them, in and out on both hosts, and retry.`;
  return refusal === undefined ? advice : `On ${node}, ${refusal.text}.\n${advice}`;
}

/** Only a measured round trip shows that heartbeats pass in both directions. */
const isInContact = ({ peers }: NodeStatus): boolean => peers.some(({ roundTripMs }) => roundTripMs !== undefined);

function throwIfInterrupted({ signal }: UndoList): void {
  if (signal.aborted) throw new CommandFailure('the command was interrupted');
}

async function revert({ remote, remoteFile, text, log }: ServingJoin, isRunning: boolean): Promise<void> {
  log(`Restoring the configuration on ${remote.host} ...`);
  await remote.shell.run(restoreFileScript(remote.config, remoteFile, text));
  const refusal = async (): Promise<string | null> => {
    try {
      if ((await planOnNode(remote))?.changes.length) await applyOnNode(remote, () => undefined);
      return null;
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      await sleep(REVERT_PAUSE_MS);
      return `${error.message.split('\n')[0]}\nThe file is restored. To activate it, run on ${remote.host}: baton apply`;
    }
  };
  if (isRunning) await waitUntilClear(refusal, { withinMs: REVERT_WITHIN_MS });
}

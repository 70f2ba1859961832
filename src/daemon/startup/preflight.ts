/**
 * The checks that must pass before batond starts: privileges, configuration file, key, directories, no other running
 * daemon, and usable NICs. A missing NIC or an unhealthy standby does not prevent startup, and is shown in the status
 * instead. `startup-config.ts` chooses the configuration to which the checks are applied.
 */

import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { STATE_FILE } from '../../../drivers/linux/storage/state-store.js';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { packagesWithPrograms } from '../../base/configured/package-programs.js';
import {
  initialRevisionRecord,
  configTextId,
  type RevisionRecord,
  selectStartupConfig,
} from '../../base/configured/revision-record.js';
import { SOCKET_NAME } from '../../client/protocol.js';
import { KeyError, readClusterKeys } from '../../config/key.js';
import { checkWorldReadableSecrets } from '../../config/redaction/secrets.js';
import { mayRunOnTwoNodes } from '../../config/rules/shared-disk.js';
import { shellWord } from '../../config/shell-quote.js';
import { makeFolder } from '../../host/folder.js';
import { checkHostInterfaces } from '../../host/host-findings.js';
import type { HostNic } from '../../host/host.js';
import { findInheritedAddresses } from '../../host/network/inherited-addresses.js';
import type { NicFinding } from '../../host/network/nic-finding.js';
import { findOwnNode } from '../../host/own-node.js';
import { checkProcessPrivileges } from '../../host/privileges.js';
import { checkArbiterCertificates } from '../../host/quorum/arbiter-readiness.js';
import { anotherBatondError, StartupError, unusableDirectoryError } from '../../host/startup-error.js';
import { readAcceptedConfig } from '../revisions/accepted-config.js';
import { RevisionStore } from '../revisions/revision-store.js';
import { readStoredConfig } from '../revisions/stored-config.js';
import { runConfigReaderProcess, type ParsedConfigFile } from './reader.js';
import { selectTrustedConfig } from './trusted-config.js';

export interface DaemonOptions {
  config: string;
  runDir: string;
  stateDir: string;
  /** This node's name. The default is the host name. */
  node?: string;
  shadow: boolean;
}

export interface CheckedStartup extends ParsedConfigFile {
  /** The revision record, whose `running` field describes the configuration that was read. */
  record: RevisionRecord;
  node: string;
  /** The cluster keys, with the newest last. */
  keys: Uint8Array[];
  /** Warnings for the log, which do not prevent startup. */
  warnings: string[];
  /** The virtual IPs that keepalived is serving on this host. */
  inherited: string[];
  /** The file on disk, if its new commands were refused. */
  refused: Cluster | null;
}

/**
 * Runs all startup checks for a configuration text. The result has the active revision instead if that has replaced the
 * text. Throws `StartupError`.
 */
export async function checkStartup(
  options: DaemonOptions,
  written: ParsedConfigFile,
  host: HostNic[] | Error,
): Promise<CheckedStartup> {
  const listed = findOwnNode(written.cluster, options.node, options.stateDir);
  const { reading: onDisk, refusal } = await selectTrustedConfig(options, written, listed.name);
  const keys = loadClusterKeys(onDisk.cluster);
  const privileges = checkPrivileges(written.cluster, listed);
  prepareDirectory('run', options.runDir, '--run-dir');
  prepareDirectory('state', options.stateDir, '--state-dir');
  // Shadow mode, in which the daemon only observes, always uses the given configuration file rather than the stored
  // active revision.
  const { reading, record } = options.shadow
    ? { reading: onDisk, record: initialRevisionRecord(configTextId(onDisk.text)) }
    : await loadActiveConfig(options.stateDir, listed.name, onDisk);
  const { cluster } = reading;
  const self = findOwnNode(cluster, listed.name);
  await assertNoOtherDaemon(options.runDir);
  const arbiter = checkArbiterCertificates(cluster).map(({ text, fix }) => `${text}; ${fix}`);
  const open = checkWorldReadableSecrets(options.config, cluster).map(({ text, fix }) => `${text}; ${fix}`);
  const hasRun = await hasRunWith(options.stateDir, reading.text);
  const nics = checkNics(cluster, self, host, hasRun);
  if (!hasRun && !options.shadow) await refuseNewUnguardedDisks(options.stateDir, cluster, self);
  const warnings = [...(reading.tolerated ?? []), ...privileges, ...open, ...arbiter, ...nics];
  if (refusal !== null) warnings.push(`batond starts with its previous configuration, because ${refusal}`);
  const inherited = host instanceof Error ? [] : await findInheritedAddresses(cluster, [self], host);
  const refused = refusal === null ? null : written.cluster;
  return { ...reading, record, node: self.name, keys, warnings, inherited, refused };
}

function loadClusterKeys({ key }: Cluster): Uint8Array[] {
  try {
    return readClusterKeys(key);
  } catch (error) {
    throw error instanceof KeyError ? new StartupError(error.message, 2) : error;
  }
}

/** Throws if a required privilege is missing, and returns warnings for the optional ones. */
function checkPrivileges(cluster: Cluster, self: ClusterNode): string[] {
  const found = checkProcessPrivileges(cluster, self);
  const fatal = found.filter(({ severity }) => severity === 'error');
  if (fatal.length > 0) throw new StartupError(fatal.map(({ text, fix }) => `${text}\n${fix}`).join('\n'), 1);
  return found.map(({ text, fix }) => `${text}; ${fix}`);
}

function prepareDirectory(what: 'run' | 'state', path: string, flag: string): void {
  try {
    makeFolder(dirname(path), 0o755);
    // The state directory is private to root, because it holds the event log, recordings and agents' output.
    makeFolder(path, what === 'state' ? 0o700 : 0o755);
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    throw unusableDirectoryError(what, path, flag, error);
  }
  const { mode, uid } = statSync(path);
  if (uid !== 0 && uid !== process.geteuid?.()) {
    throw new StartupError(
      `the ${what} directory ${path} is owned by user ${uid} instead of root; run: chown root: ${shellWord(path)}`,
      1,
    );
  }
  if ((mode & 0o002) !== 0) {
    throw new StartupError(
      `the ${what} directory ${path} is writable by all users; run: chmod 0755 ${shellWord(path)}`,
      1,
    );
  }
}

/**
 * Throws if a daemon answers on the control socket. A socket file without a listener was left by a dead daemon, and is
 * replaced later.
 */
async function assertNoOtherDaemon(runDir: string): Promise<void> {
  const path = join(runDir, SOCKET_NAME);
  const answers = await new Promise<boolean>((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => (socket.destroy(), resolve(true)));
    socket.once('error', () => resolve(false));
  });
  if (answers) throw anotherBatondError(`answers on ${path}`);
}

/**
 * These findings prevent startup, because an interface failover would fail or cut the host off. All other findings are
 * only warnings.
 */
const FATAL: readonly NicFinding['what'][] = ['wrong-node', 'port', 'dhcp', 'not-ethernet', 'link-type'];
/** These findings are newer than a release, so they refuse only a configuration that this node has not run before. */
const FATAL_IF_NEW: readonly NicFinding['what'][] = ['only-address'];

/** Versions before 0.3.0 stored the cluster state, but not the configuration that they ran. */
async function hasRunWith(stateDir: string, text: string): Promise<boolean> {
  const accepted = await readAcceptedConfig(stateDir);
  return accepted === null ? existsSync(join(stateDir, STATE_FILE)) : accepted.text === text;
}

async function refuseNewUnguardedDisks(stateDir: string, cluster: Cluster, self: ClusterNode): Promise<void> {
  // Most clusters have no such package, and need not wait for another process.
  if (!packagesWithPrograms(cluster).some(mayRunOnTwoNodes)) return;
  const earlier = (await readStoredConfig(stateDir))?.text ?? null;
  const problems = await runConfigReaderProcess({ ask: 'disks', cluster, self, earlier });
  if (problems.length > 0) throw new StartupError(problems.join('\n'), 2);
}

function checkNics(cluster: Cluster, self: ClusterNode, host: HostNic[] | Error, hasRun: boolean): string[] {
  if (host instanceof Error) return [`the network interfaces could not be checked: ${host.message}`];
  const found = checkHostInterfaces(cluster, self, host);
  // Primary NICs are singled out here because one that is configured by its altname would count as missing. Its
  // addresses would then be added to a standby NIC while also staying on the primary.
  const isPrimary = (name: string): boolean => self.nets.some(({ primary }) => primary === name);
  const refused = hasRun ? FATAL : [...FATAL, ...FATAL_IF_NEW];
  const fatal = found.filter(({ what, nic }) => refused.includes(what) || (what === 'other-name' && isPrimary(nic)));
  if (fatal.length > 0) throw new StartupError(fatal.map(({ text, fix }) => `${text}; ${fix}`).join('\n'), 2, true);
  const names = self.nets.flatMap(({ primary, standby }) => [primary, ...standby]);
  const missing = found.filter(({ what }) => what === 'missing');
  if (missing.length === names.length) {
    throw new StartupError(
      `none of the interfaces configured for node ${self.name} exist: ${missing[0]!.text}; ${missing[0]!.fix}`,
      2,
      true,
    );
  }
  return found.map(({ text, fix }) => `${text}; ${fix}`);
}

/**
 * Loads the configuration to run. It returns the parsed file as `reading`, and the record of revisions as `record`,
 * whose `running` field describes that file.
 */
async function loadActiveConfig(
  stateDir: string,
  node: string,
  onDisk: ParsedConfigFile,
): Promise<{ reading: ParsedConfigFile; record: RevisionRecord }> {
  const store = new RevisionStore(stateDir);
  const diskId = configTextId(onDisk.text);
  const record = store.record() ?? initialRevisionRecord(diskId);
  const running = selectStartupConfig(record, diskId);
  const edited = { reading: onDisk, record: { ...record, running } };
  if (record.running.id === diskId) return edited;
  const text = await store.text(record.running.id);
  const { read } =
    text === null
      ? { read: null }
      : await runConfigReaderProcess({ ask: 'check', text, running: onDisk.cluster, node, looksAtHost: false });
  // If the revision's text is unavailable, the node starts as if it had no revision, and fetches it from the other
  // nodes.
  if (text === null || read === null) {
    return running.id === diskId ? edited : { reading: onDisk, record: initialRevisionRecord(diskId) };
  }
  // Use the file on disk only if its settings differ from the revision's. The digests are equal if only comments were
  // edited.
  if (running.id === diskId && read.cluster.digest !== onDisk.cluster.digest) return edited;
  return { reading: { cluster: read.cluster, text, shown: read.shown, tolerated: read.tolerated }, record };
}

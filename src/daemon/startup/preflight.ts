/**
 * What must be right before batond starts: privileges, cluster file, key, directories, no other daemon, NICs that it
 * can work with. A card that is missing or a standby in bad shape is no reason to stay down: status shows that.
 */
import { accessSync, constants, statSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { firstRecord, idOf, type FileRecord } from './file-record.js';
import { SOCKET_NAME } from '../client/protocol.js';
import type { Cluster, ClusterNode } from '../config/cluster.js';
import { KeyError, readKeys } from '../config/key.js';
import { arbiterFindings } from './arbiter-readiness.js';
import { inForce } from './first-reading.js';
import { makeFolder } from './folder.js';
import { observeHost, type HostNic } from './host.js';
import { hostFindings } from './host-findings.js';
import { keepReading, lastReading } from './last-reading.js';
import type { NicFinding } from './nic-finding.js';
import { selfOf } from './own-node.js';
import { privilegeFindings } from './privileges.js';
import { askReader, type Reading } from './reader.js';
import { openSecrets } from './secrets.js';
import { anotherBatond, Unready, unusable } from './unready.js';

export interface DaemonOptions {
  config: string;
  runDir: string;
  stateDir: string;
  /** Default: the host's name. */
  node?: string;
  shadow: boolean;
}

export interface Ready extends Reading {
  /** Its `running` is what was read. */
  record: FileRecord;
  node: string;
  /** The newest last. */
  keys: Uint8Array[];
  /** For the log: the daemon starts all the same. */
  warnings: string[];
}

/** Throws Unready. */
export async function preflight(options: DaemonOptions): Promise<Ready> {
  const known = lastReading(options.runDir, options.config);
  const [onDisk, host] = await Promise.all([
    known ?? askReader({ ask: 'file', path: options.config }),
    observeHost().catch((error: Error) => error),
  ]);
  const keys = keysOf(onDisk.cluster);
  const listed = selfOf(onDisk.cluster, options.node);
  const privileges = checkPrivileges(listed);
  prepareDirectory('run', options.runDir, '--run-dir');
  prepareDirectory('state', options.stateDir, '--state-dir');
  // A shadow tries the file that it is given.
  const { reading, record } = options.shadow
    ? { reading: onDisk, record: firstRecord(idOf(onDisk.text)) }
    : await inForce(options.stateDir, listed.name, onDisk);
  const { cluster } = reading;
  const self = selfOf(cluster, listed.name);
  await checkNoOther(options.runDir);
  const arbiter = arbiterFindings(cluster).map(({ text, fix }) => `${text}; ${fix}`);
  const open = openSecrets(options.config, cluster).map(({ text, fix }) => `${text}; ${fix}`);
  const warnings = [...privileges, ...open, ...arbiter, ...checkNics(cluster, self, host)];
  if (known === null) keepReading(options.runDir, onDisk);
  return { ...reading, record, node: self.name, keys, warnings };
}

function keysOf({ key }: Cluster): Uint8Array[] {
  try {
    return readKeys(key);
  } catch (error) {
    throw error instanceof KeyError ? new Unready(error.message, 2) : error;
  }
}

/** Returns warnings. */
function checkPrivileges(self: ClusterNode): string[] {
  const found = privilegeFindings(self);
  const fatal = found.filter(({ severity }) => severity === 'error');
  if (fatal.length > 0) throw new Unready(fatal.map(({ text, fix }) => `${text}\n${fix}`).join('\n'), 1);
  return found.map(({ text, fix }) => `${text}; ${fix}`);
}

function prepareDirectory(what: 'run' | 'state', path: string, flag: string): void {
  try {
    makeFolder(dirname(path), 0o755);
    // The journal, recordings and what agents said are for root.
    makeFolder(path, what === 'state' ? 0o700 : 0o755);
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    throw unusable(what, path, flag, error);
  }
  const { mode, uid } = statSync(path);
  if (uid !== 0 && uid !== process.geteuid?.()) {
    throw new Unready(`the ${what} directory ${path} belongs to user ${uid}; do: chown root: ${path}`, 1);
  }
  if ((mode & 0o002) !== 0)
    throw new Unready(`the ${what} directory ${path} may be written by everybody; do: chmod 0755 ${path}`, 1);
}

/** A socket file without a listener is what a dead daemon left: it is replaced. */
async function checkNoOther(runDir: string): Promise<void> {
  const path = join(runDir, SOCKET_NAME);
  const answers = await new Promise<boolean>((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => (socket.destroy(), resolve(true)));
    socket.once('error', () => resolve(false));
  });
  if (answers) throw anotherBatond(`answers on ${path}`);
}

/**
 * With one of these a switch would go wrong, or cut the host off, so the daemon does not start. Other findings are warnings
 * only.
 */
const FATAL: readonly NicFinding['what'][] = [
  'wrong-node',
  'port',
  'dhcp',
  'not-ethernet',
  'link-type',
  'only-address',
];

function checkNics(cluster: Cluster, self: ClusterNode, host: HostNic[] | Error): string[] {
  if (host instanceof Error) return [`NICs not checked: ${host.message}`];
  const found = hostFindings(cluster, self, host);
  // A primary under an altname would count as missing: its addresses would go to a standby, and yet stay on it, too.
  const isPrimary = (name: string): boolean => self.nets.some(({ primary }) => primary === name);
  const fatal = found.filter(({ what, nic }) => FATAL.includes(what) || (what === 'other-name' && isPrimary(nic)));
  if (fatal.length > 0) throw new Unready(fatal.map(({ text, fix }) => `${text}; ${fix}`).join('\n'), 2, true);
  const names = self.nets.flatMap(({ primary, standby }) => [primary, ...standby]);
  const missing = found.filter(({ what }) => what === 'missing');
  if (missing.length === names.length)
    throw new Unready(`no NIC of node ${self.name} exists: ${missing[0]!.text}; ${missing[0]!.fix}`, 2, true);
  return found.map(({ text, fix }) => `${text}; ${fix}`);
}

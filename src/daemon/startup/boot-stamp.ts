/**
 * Discards the records of an earlier boot. A server empties /run when it boots, but a container keeps that directory in
 * its own file system. The records describe processes and kernel state that no longer exist then.
 */

import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM_RECORDS_FOLDER } from '../../../drivers/keeper/records.js';
import { AF, openSocket, SO, SOCK, SOL } from '../../../drivers/linux/native/socket.js';
import { NETWORK_RECORD_FILES } from '../../../drivers/linux/storage/run-directory.js';
import { STORED_FORMAT } from '../../config/reading/stored-format.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { readFileOrNull } from '../../host/host-files.js';
import { assertKnownFormat, unusableDirectoryError } from '../../host/startup-error.js';
import { HOOK_RECORDS_FOLDER } from '../hooks/hook-records.js';

const FILE = 'stamp.json';

/** A field is absent if the kernel does not provide it. */
export interface BootStamp {
  boot?: string;
  /** A container with its own interfaces gets a new network namespace at each start, without a new boot ID. */
  network?: string;
}

/** Reads the kernel's boot ID. Recordings from the same boot share one clock. */
export function readBootId(): Pick<BootStamp, 'boot'> {
  try {
    return { boot: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() };
  } catch {
    return {};
  }
}

/** Reads the namespace's cookie (Linux 5.14). Unlike the namespace's inode number, it is never reused. */
function readNetworkId(): Pick<BootStamp, 'network'> {
  const cookie = Buffer.alloc(8);
  const socket = openSocket(AF.unix, SOCK.datagram, 0);
  try {
    socket.getOption(SOL.socket, SO.networkCookie, cookie);
    return { network: cookie.toString('hex') };
  } catch {
    return {};
  } finally {
    socket.close();
  }
}

/**
 * Removes the outdated records and stamps the directory. A directory without a stamp is adopted, because version 0.4.0
 * leaves none. Returns warnings for the log. Throws `StartupError` if an outdated record cannot be removed.
 */
export function stampRunDirectory(runDir: string, now: BootStamp = { ...readBootId(), ...readNetworkId() }): string[] {
  const path = join(runDir, FILE);
  const before = readStamp(path);
  if (now.boot === undefined || (before?.boot === now.boot && before.network === now.network)) return [];
  try {
    // The stamp goes last, so that the next daemon repeats an interrupted removal.
    for (const name of [...outdatedRecords(before, now), FILE]) {
      rmSync(join(runDir, name), { recursive: true, force: true });
    }
  } catch (error) {
    throw unusableDirectoryError('run', runDir, '--run-dir', error);
  }
  try {
    // The stamp is synced, because records that survived a power loss without it would be adopted.
    replaceFileSync(path, JSON.stringify({ format: STORED_FORMAT, ...now }), { ignoreExisting: true });
    return [];
  } catch (error) {
    return [`batond cannot record the boot ID in ${runDir}: ${(error as Error).message}`];
  }
}

/** Only baton's own files are named, because the operator may have chosen a directory that holds others. */
function outdatedRecords(before: BootStamp | null, now: BootStamp): readonly string[] {
  if (before === null) return [];
  if (before.boot !== now.boot) return [...NETWORK_RECORD_FILES, PROGRAM_RECORDS_FOLDER, HOOK_RECORDS_FOLDER];
  // Programs can outlive a network namespace, so the keeper decides whether they still run.
  return before.network === undefined || now.network === undefined ? [] : NETWORK_RECORD_FILES;
}

/** A damaged stamp proves no reboot, so it counts as missing. */
function readStamp(path: string): BootStamp | null {
  let stamp: BootStamp | null;
  try {
    stamp = JSON.parse(readFileOrNull(path) ?? 'null') as BootStamp | null;
  } catch {
    return null;
  }
  assertKnownFormat(path, stamp);
  return typeof stamp?.boot === 'string' ? stamp : null;
}

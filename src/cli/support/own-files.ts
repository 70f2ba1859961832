/**
 * Collects baton's own files for the support archive, which works without a running daemon, and finds the secrets in
 * them.
 */

import { join } from 'node:path';
import { readClusterText } from '../../config/parse.js';
import { readRegularFile, readRegularFileSync, RECORDING_MAX_BYTES } from '../../config/reading/bounded-file.js';
import { readTextFile } from '../../config/reading/text-file.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../../host/host-files.js';
import { readRotatedLogTail, type SupportArchiveEntry } from './archive-entry.js';
import { scanConfigForSecrets, type ConfigSecretScan } from './file-secrets.js';

export interface BatonPaths {
  config: string;
  runDir: string;
  stateDir: string;
}

export interface ScannedBatonFiles {
  /** The scan of the configuration file on disk, or the error from reading it. */
  file: ConfigSecretScan | Error;
  /** The path of the log, if batond logs to a file. */
  log: string | undefined;
  secrets: string[];
}

const JOURNAL = 'journal.jsonl';

/**
 * Scans the configuration file and batond's stored earlier versions for secrets. The event log may predate the current
 * file, and old passwords may still be valid. If the file on disk is broken, the last version that ran still supplies
 * its secrets and log path.
 */
export function scanBatonFiles({ config, runDir, stateDir }: BatonPaths): ScannedBatonFiles {
  const revisionDirectory = join(stateDir, 'files');
  const kept = listDirectoryOrEmpty(revisionDirectory).flatMap((name) =>
    name.endsWith('.yaml') ? (readFileOrNull(join(revisionDirectory, name)) ?? []) : [],
  );
  let file: ScannedBatonFiles['file'];
  try {
    file = scanConfigForSecrets(readClusterText(config));
  } catch (error) {
    file = error as Error;
  }
  const all = [
    ...(file instanceof Error ? [] : [file]),
    ...[...cachedConfigText(runDir), ...kept].map(scanConfigForSecrets),
  ];
  const keys = all.flatMap(({ key }) => (key === undefined ? [] : keysInFile(key)));
  const log = all.find(({ shown }) => shown !== null)?.log;
  return { file, log, secrets: [...all.flatMap(({ secrets }) => secrets), ...keys] };
}

/** Returns the configuration text that batond last started with (src/daemon/startup/config-cache.ts). */
function cachedConfigText(runDir: string): string[] {
  try {
    const { text } = JSON.parse(readRegularFileSync(join(runDir, 'reading.json')).toString()) as { text?: unknown };
    return typeof text === 'string' ? [text] : [];
  } catch {
    return [];
  }
}

/** Returns the keys in a key file, even in one that batond would reject. */
function keysInFile(path: string): string[] {
  try {
    return readTextFile(path).match(/\b[0-9a-f]{64}\b/gi) ?? [];
  } catch {
    return [];
  }
}

/** Returns the redacted text of a valid configuration. Otherwise it throws an error that quotes nothing from the file. */
export function redactedConfigText({ file }: ScannedBatonFiles): string {
  if (file instanceof Error) throw file;
  if (file.shown !== null) return file.shown;
  const lines = [...new Set(file.problems.map(({ line }) => line))].slice(0, 10).join(', ');
  throw new Error(`the configuration file is invalid at line ${lines}. For details, run: baton check`);
}

export function batonFileArchiveEntries({ stateDir }: BatonPaths, own: ScannedBatonFiles): SupportArchiveEntry[] {
  const { log } = own;
  return [
    { name: 'cluster.yaml', read: () => redactedConfigText(own) },
    { name: JOURNAL, read: () => readRotatedLogTail(join(stateDir, JOURNAL)) },
    ...(log === undefined ? [] : [{ name: 'log.jsonl', read: () => readRotatedLogTail(log) }]),
  ];
}

/**
 * Returns the archive entries for the flight recordings (the daemon's recorded inputs). They are included whole,
 * because a replay must start at the first line.
 */
export function flightRecordingArchiveEntries({ stateDir }: BatonPaths): SupportArchiveEntry[] {
  const names = listDirectoryOrEmpty(stateDir).filter((name) => /^recording-\d+\.jsonl$/.test(name));
  const none = (): never => {
    throw new Error(
      `${stateDir} contains no recordings that this user can read. batond writes recordings only if the configuration has "record: true".`,
    );
  };
  if (names.length === 0) return [{ name: 'recordings', read: none }];
  return names.sort().map((name) => ({
    name: `recordings/${name}`,
    read: () => readRegularFile(join(stateDir, name), RECORDING_MAX_BYTES).then(String),
  }));
}

/** Returns the node name under which the daemon last ran on this host, according to its event log. */
export async function readNodeNameFromEventLog({ stateDir }: BatonPaths): Promise<string | undefined> {
  const tail = await readRotatedLogTail(join(stateDir, JOURNAL), 64 * 1024).catch(() => '');
  return [...tail.matchAll(/^\{"time":"[^"]*","node":"([\w.-]+)"/gm)].at(-1)?.[1];
}

/** What the archive takes of baton's own files, which are there without a daemon too; and the secrets that are in them. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readClusterText } from '../config/parse.js';
import { readTextFile } from '../config/text-file.js';
import { namesIn, readIfAny } from '../daemon/host-files.js';
import { examine, type Examined } from './file-secrets.js';
import { tailOf, type Part } from './part.js';

export interface Places {
  config: string;
  runDir: string;
  stateDir: string;
}

export interface OwnFiles {
  /** The cluster file on the disk, or why it cannot be read. */
  file: Examined | Error;
  /** Path of the log, if that is a file. */
  log: string | undefined;
  secrets: string[];
}

const JOURNAL = 'journal.jsonl';

/**
 * The texts that batond has kept count too. The journal may be older than the cluster file, and the passwords of then may still open
 * something. And where the file on the disk is broken, the one that ran last still tells its secrets and its log.
 */
export function readOwnFiles({ config, runDir, stateDir }: Places): OwnFiles {
  const shelf = join(stateDir, 'files');
  const kept = namesIn(shelf).flatMap((name) => (name.endsWith('.yaml') ? (readIfAny(join(shelf, name)) ?? []) : []));
  let file: OwnFiles['file'];
  try {
    file = examine(readClusterText(config));
  } catch (error) {
    file = error as Error;
  }
  const all = [...(file instanceof Error ? [] : [file]), ...[...lastRead(runDir), ...kept].map(examine)];
  const keys = all.flatMap(({ key }) => (key === undefined ? [] : keysIn(key)));
  const log = all.find(({ shown }) => shown !== null)?.log;
  return { file, log, secrets: [...all.flatMap(({ secrets }) => secrets), ...keys] };
}

/** The text with which batond last started (src/daemon/last-reading.ts). */
function lastRead(runDir: string): string[] {
  try {
    const { text } = JSON.parse(readTextFile(join(runDir, 'reading.json'))) as { text?: unknown };
    return typeof text === 'string' ? [text] : [];
  } catch {
    return [];
  }
}

/** Also of a key file that batond refuses. */
function keysIn(path: string): string[] {
  try {
    return readTextFile(path).match(/\b[0-9a-f]{64}\b/gi) ?? [];
  } catch {
    return [];
  }
}

/** The text of a valid cluster file without its secrets. Throws with what is wrong, in words that quote nothing of the file. */
export function shownFile({ file }: OwnFiles): string {
  if (file instanceof Error) throw file;
  if (file.shown !== null) return file.shown;
  const lines = [...new Set(file.problems.map(({ line }) => line))].slice(0, 10).join(', ');
  throw new Error(`the cluster file is not valid at line ${lines}; baton check tells why`);
}

export function ownParts({ stateDir }: Places, own: OwnFiles): Part[] {
  const { log } = own;
  return [
    { name: 'cluster.yaml', read: () => shownFile(own) },
    { name: JOURNAL, read: () => tailOf(join(stateDir, JOURNAL)) },
    ...(log === undefined ? [] : [{ name: 'log.jsonl', read: () => tailOf(log) }]),
  ];
}

/** Whole, since a replay needs each from its first line. */
export function recordingParts({ stateDir }: Places): Part[] {
  const names = namesIn(stateDir).filter((name) => /^recording-\d+\.jsonl$/.test(name));
  const none = (): never => {
    throw new Error(`there are none in ${stateDir} that this user may read; batond writes them with record: true`);
  };
  if (names.length === 0) return [{ name: 'recordings', read: none }];
  return names
    .sort()
    .map((name) => ({ name: `recordings/${name}`, read: () => readFile(join(stateDir, name), 'utf8') }));
}

/** As which node the daemon last ran here, by its journal. */
export async function lastNode({ stateDir }: Places): Promise<string | undefined> {
  const tail = await tailOf(join(stateDir, JOURNAL), 64 * 1024).catch(() => '');
  return [...tail.matchAll(/^\{"time":"[^"]*","node":"([\w.-]+)"/gm)].at(-1)?.[1];
}

/**
 * The archive of `baton support` (docs/support.md). Only what is named here goes into it, never a whole folder, and every byte of it
 * passes the censor.
 */
import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { jsonOf } from '../config/characters.js';
import { batonProgram, packageVersion } from '../version.js';
import { censorOf } from './censor.js';
import { askDaemon, daemonParts } from './daemon-parts.js';
import { hostParts } from './host-parts.js';
import { lastNode, ownParts, readOwnFiles, recordingParts, shownFile } from './own-files.js';
import type { OwnFiles, Places } from './own-files.js';
import { printedBy, type Part } from './part.js';
import { writeTar, type Member } from './tar.js';

export interface Order extends Places {
  /** The archive, or a folder for it. */
  out: string;
  node: string | undefined;
  recordings: boolean;
  signal: AbortSignal;
  /** Is told the name of each file before that is gathered. */
  progress: (name: string) => void;
}

/** The archive's last file, `contents.json`. */
export interface Contents {
  format: 1;
  baton: string;
  node: string;
  made: string;
  /** False: the cluster file is not valid or cannot be read, so a password of it may have been missed. */
  secretsKnown: boolean;
  files: { name: string; bytes: number }[];
  missing: { name: string; why: string }[];
}

/** Doctor asks nodes that are not heard, which takes up to 20 s. */
const DOCTOR_WITHIN_MS = 60_000;

/** Throws ErrnoException if the archive cannot be written. What cannot be gathered is no error, and is named in the contents. */
export async function writeArchive(order: Order): Promise<Contents & { path: string }> {
  order.progress('status');
  const answers = await askDaemon(order.runDir);
  const own = readOwnFiles(order);
  const node = order.node ?? (answers instanceof Error ? await lastNode(order) : answers.daemon.status.node);
  const parts = [
    ...daemonParts(answers),
    ...ownParts(order, own),
    ...hostParts(order.signal),
    doctorPart(order, own, node),
    ...(order.recordings ? recordingParts(order) : []),
  ];
  const contents: Contents = {
    format: 1,
    baton: packageVersion(),
    node: node ?? hostname(),
    made: new Date().toISOString(),
    secretsKnown: !(own.file instanceof Error) && own.file.shown !== null,
    files: [],
    missing: [],
  };
  const name = `baton-support-${contents.node.replace(/[^\w.-]/g, '_')}-${contents.made.replace(/[-:]|\.\d+/g, '')}`;
  const isFolder = statSync(order.out, { throwIfNoEntry: false })?.isDirectory() ?? false;
  const path = resolve(isFolder ? join(order.out, `${name}.tar.gz`) : order.out);
  const censor = censorOf(own.secrets);

  async function* members(): AsyncIterable<Member> {
    for (const part of [...parts, { name: 'contents.json', read: () => `${jsonOf(contents, 2)}\n` }]) {
      order.progress(part.name);
      const content = await contentOf(part, censor, contents);
      if (content !== null) yield { folder: name, name: part.name, content };
    }
  }
  await writeTar(path, members(), order.signal);
  return { path, ...contents };
}

/** Notes in `contents` what became of the part. Null: it is not to be had. */
async function contentOf(part: Part, censor: (text: string) => string, contents: Contents): Promise<Buffer | null> {
  try {
    const content = Buffer.from(censor(await part.read()));
    contents.files.push({ name: part.name, bytes: content.length });
    return content;
  } catch (error) {
    contents.missing.push({ name: part.name, why: censor((error as Error).message.split('\n')[0]!) });
    return null;
  }
}

/** In a process of its own, which can be ended if the host keeps it waiting. */
function doctorPart({ config, runDir, stateDir, signal }: Order, own: OwnFiles, node: string | undefined): Part {
  const baton = [process.execPath, batonProgram()];
  const flags = [`--config=${config}`, `--run-dir=${runDir}`, `--state-dir=${stateDir}`];
  if (node !== undefined) flags.push(`--node=${node}`);
  const read = (): Promise<string> => {
    // Of a file that is not valid doctor would only quote the wrong words, and they may be passwords.
    shownFile(own);
    return printedBy([...baton, 'doctor', ...flags], signal, DOCTOR_WITHIN_MS);
  };
  return { name: 'doctor.txt', read };
}

/**
 * Reads and writes the cluster key, which is one line of 64 hex digits in a file that only its owner may read. During a
 * rotation the file has two lines, with the newer key last.
 */

import { createHash, randomBytes } from 'node:crypto';
import { closeSync, constants, fstatSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { readFailureReason, readOpenFile } from './reading/bounded-file.js';
import { findInvisibleCharacter } from './reading/characters.js';
import { TEXT_FILE_MAX_BYTES, decodeTextFile } from './reading/text-file.js';
import { replaceFileSync } from './replace-file.js';
import { shellWord } from './shell-quote.js';

export const KEY_BYTES = 32;

/** Thrown for any problem with the key file. The message says how to fix it. */
export class KeyError extends Error {
  override readonly name = 'KeyError';
  readonly problem: string;
  readonly fix: string | undefined;

  constructor(problem: string, fix?: string) {
    super(fix === undefined ? problem : `${problem}; ${fix}`);
    this.problem = problem;
    this.fix = fix;
  }
}

const UNREADABLE: Record<string, (path: string) => [problem: string, fix: string]> = {
  ENOENT: (path) => [
    'the file does not exist',
    `copy it from another node or, for a new cluster, run: baton keygen --out ${shellWord(path)}`,
  ],
  EACCES: () => ['permission denied', 'run the command as root'],
  ELOOP: () => ['the path is a symbolic link', 'set key in the configuration file to the path of the real file'],
};

const keyError = (path: string, problem: string, fix?: string): KeyError =>
  new KeyError(`cluster key ${path}: ${problem}`, fix);

const UNWRITABLE: Record<string, string> = {
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  ENOTDIR: 'a part of the path is not a directory',
};

/** Returns the key's public identifier, which is 8 hex digits of its hash. */
export function keyId(key: Uint8Array): string {
  return createHash('sha256').update('baton cluster key id 1\n').update(key).digest('hex').slice(0, 8);
}

/** Reads the 32-byte keys from the key file: one, or two during a rotation with the newer one last. Throws `KeyError`. */
export function readClusterKeys(path: string): Uint8Array[] {
  let file: number;
  try {
    file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    const [problem, fix] = UNREADABLE[code]?.(path) ?? [`cannot be read (${code})`];
    throw keyError(path, problem, fix);
  }
  try {
    const { mode, uid } = fstatSync(file);
    if ((mode & constants.S_IFMT) !== constants.S_IFREG) throw keyError(path, 'the path is not a regular file');
    if ((mode & 0o077) !== 0) {
      const octal = (mode & 0o7777).toString(8).padStart(4, '0');
      throw keyError(path, `other users have access to the file (mode ${octal})`, `run: chmod 0600 ${shellWord(path)}`);
    }
    if (uid !== 0 && uid !== process.geteuid?.()) {
      throw keyError(path, `the file is owned by user ${uid} instead of root`, `run: chown root: ${shellWord(path)}`);
    }
    return keysIn(path, textIn(path, file).trim());
  } finally {
    closeSync(file);
  }
}

function textIn(path: string, file: number): string {
  try {
    return decodeTextFile(readOpenFile(path, file, TEXT_FILE_MAX_BYTES));
  } catch (error) {
    throw keyError(path, readFailureReason(error));
  }
}

function keysIn(path: string, text: string): Uint8Array[] {
  const lines = text.split('\n');
  const expected = 'expected one line of 64 hex digits as written by baton keygen, or two lines during a key rotation';
  if (text === '') throw keyError(path, 'the file is empty', expected);
  const bad = lines.findIndex((line) => !/^[0-9a-fA-F]{64}$/.test(line));
  if (bad >= 0) {
    const where = lines.length === 1 ? '' : ` in line ${bad + 1}`;
    const found = findInvisibleCharacter(lines[bad]!)?.name ?? `${lines[bad]!.length} characters`;
    throw keyError(path, `found ${found}${where}`, expected);
  }
  if (lines.length > 2) throw keyError(path, `found ${lines.length} lines`, expected);
  if (new Set(lines.map((line) => line.toLowerCase())).size < lines.length) {
    throw keyError(path, 'both lines are the same key', 'remove one');
  }
  return lines.map((line) => Uint8Array.from(Buffer.from(line, 'hex')));
}

/** Creates a key file with a new key and mode 0600. It never overwrites an existing file. Throws `KeyError`. */
export function writeNewKeyFile(path: string): void {
  const file = create(path);
  try {
    writeSync(file, lineOf(randomBytes(KEY_BYTES)));
    fsyncSync(file);
  } catch (error) {
    rmSync(path, { force: true });
    throw writeError(path, error);
  } finally {
    closeSync(file);
  }
}

/**
 * Appends a new key to the key file to start a rotation. Returns the IDs of both keys, the new one last. Throws
 * `KeyError`.
 */
export function addRotationKey(path: string): string[] {
  const keys = readClusterKeys(path);
  if (keys.length > 1) {
    const [older, newer] = keys.map(keyId);
    throw new KeyError(
      `a key rotation is already in progress: ${path} contains the keys ${older} and ${newer}\ncopy the file to all other nodes, then run: baton keygen --rotate --finish`,
    );
  }
  const both = [...keys, generateKeyWithDifferentHint(keys[0]!)];
  replace(path, both);
  return both.map(keyId);
}

/**
 * Generates a key whose ID has a different first byte than that of `key`. A receiver can then tell from that byte which
 * key a message uses.
 */
function generateKeyWithDifferentHint(key: Uint8Array): Uint8Array {
  for (;;) {
    const candidate = randomBytes(KEY_BYTES);
    if (keyId(candidate).slice(0, 2) !== keyId(key).slice(0, 2)) return candidate;
  }
}

/** Removes the older of two keys from the key file. Returns the ID of the remaining key. Throws `KeyError`. */
export function dropOldKey(path: string): string {
  const keys = readClusterKeys(path);
  if (keys.length < 2) {
    throw new KeyError(
      `no key rotation is in progress: ${path} contains only the key ${keyId(keys[0]!)}; to start one, run: baton keygen --rotate`,
    );
  }
  replace(path, keys.slice(-1));
  return keyId(keys.at(-1)!);
}

const lineOf = (key: Uint8Array): string => `${Buffer.from(key).toString('hex')}\n`;

/** Creates a new file and returns its descriptor. Throws `KeyError` if the file exists or cannot be created. */
function create(path: string): number {
  try {
    return openSync(path, 'wx', 0o600);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    if (code === 'EEXIST') {
      throw new KeyError(`${path} already exists and was not changed; use that key, or choose another file with --out`);
    }
    if (code === 'ENOENT') {
      throw new KeyError(
        `cannot create ${path}: its directory does not exist; run: mkdir -p ${shellWord(dirname(path))}`,
      );
    }
    throw new KeyError(`cannot create ${path}: ${UNWRITABLE[code] ?? code}; choose another file with --out`);
  }
}

function writeError(path: string, error: unknown): KeyError {
  const { code, message } = error as NodeJS.ErrnoException;
  return new KeyError(`cannot write ${path}: ${(code !== undefined && UNWRITABLE[code]) || message}`);
}

/** The age at which a temporary file counts as left behind by a killed command. */
const STALE_AFTER_MS = 60_000;

/** Atomically replaces the key file, even if the process is killed, and keeps its mode and owner. Throws `KeyError`. */
function replace(path: string, keys: readonly Uint8Array[]): void {
  try {
    replaceFileSync(path, keys.map(lineOf).join(''), { staleAfterMs: STALE_AFTER_MS });
  } catch (error) {
    const { code, path: temporary } = error as NodeJS.ErrnoException;
    if (code !== 'EEXIST') throw writeError(path, error);
    throw new KeyError(
      `${temporary} exists, so another baton keygen may be running; if none is, remove that file and retry`,
    );
  }
}

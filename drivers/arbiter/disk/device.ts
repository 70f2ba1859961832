/**
 * A block device or file that is read and written bypassing this host's caches (O_DIRECT), with writes flushed to the
 * medium (O_DSYNC). Any call may block indefinitely if the disk hangs.
 */

import { closeSync, constants, fstatSync, openSync, readSync, statSync, writeSync, type Stats } from 'node:fs';
import { allocateAlignedBuffer, readBlockDeviceSizes, lockFileByteRange } from '../../linux/native/disk.js';
import { BLOCK_BYTES, roundUpToBlocks } from './layout.js';

/** A disk error whose message is meant for the operator and includes the path. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
}

const ERRNO_MESSAGES: Record<string, string> = {
  ENOENT: 'no such file or device',
  EACCES: 'this user has no permission to write to the disk',
  EROFS: 'the disk is read-only',
  ENOSPC: 'no space is left on the device',
  EIO: 'the disk reports an I/O error (EIO)',
  EAGAIN: 'a write by an earlier batond process has not finished yet',
  ENXIO: 'the device is no longer present',
  ENODEV: 'the device is no longer present',
  EBUSY: 'the disk is in use by a mounted file system, a RAID array or a logical volume',
  EINVAL: 'the disk does not support direct I/O (O_DIRECT) in blocks of 4096 bytes',
};

export function toDiskError(path: string, error: unknown): DiskError {
  if (error instanceof DiskError) return error;
  const { code, message } = error as NodeJS.ErrnoException;
  return new DiskError(`${path}: ${(code !== undefined && ERRNO_MESSAGES[code]) || message}`);
}

export class DirectIoDevice {
  readonly path: string;
  readonly isBlockDevice: boolean;
  readonly #fd: number;
  readonly #opened: Stats;
  #memory = allocateAlignedBuffer(64 * 1024, BLOCK_BYTES);

  /**
   * Opens the device, or throws `DiskError`. With `exclusive`, opening fails if the kernel uses the device, for example
   * for a mounted file system or a RAID array.
   */
  constructor(path: string, exclusive = false) {
    this.path = path;
    const { O_RDWR, O_DIRECT, O_DSYNC, O_EXCL } = constants;
    this.#fd = attempt(path, () => openSync(path, O_RDWR | O_DIRECT | O_DSYNC | (exclusive ? O_EXCL : 0)));
    this.#opened = fstatSync(this.#fd);
    this.isBlockDevice = this.#opened.isBlockDevice();
    if (!this.isBlockDevice && !this.#opened.isFile()) {
      this.#refuse('the path is neither a block device nor a regular file');
    }
    const logical = this.isBlockDevice ? attempt(path, () => readBlockDeviceSizes(this.#fd)).logical : BLOCK_BYTES;
    if (BLOCK_BYTES % logical !== 0) {
      this.#refuse(`the disk has a block size of ${logical} bytes, but baton supports at most ${BLOCK_BYTES}`);
    }
  }

  /** Returns the current size. It is queried on each call because files and volumes can grow. Throws `DiskError`. */
  get bytes(): number {
    return attempt(this.path, () =>
      this.isBlockDevice ? readBlockDeviceSizes(this.#fd).bytes : fstatSync(this.#fd).size,
    );
  }

  #refuse(text: string): never {
    closeSync(this.#fd);
    throw new DiskError(`${this.path}: ${text}`);
  }

  /**
   * Whether the path still refers to the opened device. A replaced file or a reattached disk counts as a different
   * device.
   */
  get isStillAtPath(): boolean {
    const { dev, ino, rdev } = this.#opened;
    try {
      const now = statSync(this.path);
      return this.isBlockDevice ? now.rdev === rdev : now.dev === dev && now.ino === ino;
    } catch {
      return false;
    }
  }

  /** Locks a byte range for as long as this process may still write to it (see `lockFileByteRange`). Throws `DiskError`. */
  lock(at: number, length: number): void {
    attempt(this.path, () => lockFileByteRange(this.#fd, at, length));
  }

  /** Reads a range of whole blocks and returns a copy. Throws `DiskError`. */
  read(at: number, length: number): Buffer {
    const memory = this.#memoryFor(length);
    attempt(this.path, () => {
      for (let done = 0; done < length;) {
        const got = readSync(this.#fd, memory, done, length - done, at + done);
        if (got === 0) throw new DiskError(`${this.path}: the disk is too small: it ends before byte ${at + length}`);
        done += got;
      }
    });
    return Buffer.from(memory.subarray(0, length));
  }

  /**
   * Writes the bytes, padded with zeros to whole blocks. The data is on the medium when this returns. Throws
   * `DiskError`.
   */
  write(at: number, bytes: Uint8Array): void {
    const length = roundUpToBlocks(bytes.length);
    const memory = this.#memoryFor(length);
    memory.fill(0, bytes.length, length);
    memory.set(bytes);
    attempt(this.path, () => {
      for (let done = 0; done < length;) done += writeSync(this.#fd, memory, done, length - done, at + done);
    });
  }

  close(): void {
    closeSync(this.#fd);
  }

  #memoryFor(length: number): Uint8Array {
    if (this.#memory.length < length) this.#memory = allocateAlignedBuffer(length, BLOCK_BYTES);
    return this.#memory;
  }
}

function attempt<T>(path: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw toDiskError(path, error);
  }
}

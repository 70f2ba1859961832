/**
 * Erases a disk that was used as an arbiter (`baton arbiter clear`). This needs no cluster key, because the disk's key
 * may have been lost.
 */

import { existsSync } from 'node:fs';
import { DirectIoDevice, DiskError } from './device.js';
import {
  BLOCK_BYTES,
  decodeUnverifiedHeader,
  requiredDiskBytes,
  HEADER_BYTES,
  isAllZeros,
  recordOffset,
  type DiskHeader,
} from './layout.js';
import { openExclusively } from './preparation.js';

const CHUNK_BYTES = 1 << 20;

/** A snapshot of the arbiter data on a disk. */
export interface ArbiterDiskSnapshot {
  path: string;
  header: DiskHeader;
  /** Each node's block as a string. If a later snapshot differs, that node has written in the meantime. */
  blocks: string[];
}

/**
 * Reads the arbiter data on a disk. Returns null if the path does not exist or the disk is blank, and throws
 * `DiskError` if the disk holds other data.
 */
export function readArbiterDisk(path: string): ArbiterDiskSnapshot | null {
  if (!existsSync(path)) return null;
  const device = new DirectIoDevice(path);
  try {
    const begin = device.bytes < HEADER_BYTES ? null : device.read(0, HEADER_BYTES);
    if (begin === null || isAllZeros(begin)) return null;
    const header = decodeUnverifiedHeader(begin);
    if (header === null) throw new DiskError(`${path}: the disk is not a baton arbiter disk, so it was not changed`);
    const blocks = header.nodes.map((_, place) => device.read(recordOffset(place), BLOCK_BYTES).toString('latin1'));
    return { path, header, blocks };
  } finally {
    device.close();
  }
}

/**
 * Zeroes the arbiter data, starting with the header so that later readers no longer recognize an arbiter. Throws
 * `DiskError`.
 */
export function wipeArbiterDisk({ path, header }: ArbiterDiskSnapshot): void {
  const device = openExclusively(path);
  try {
    const end = Math.min(device.bytes - (device.bytes % BLOCK_BYTES), requiredDiskBytes(header));
    for (let at = 0; at < end; at += CHUNK_BYTES) device.write(at, Buffer.alloc(Math.min(CHUNK_BYTES, end - at)));
  } finally {
    device.close();
  }
}

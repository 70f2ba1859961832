/** The TypeScript interface of `disk.c`: direct I/O, block devices and file locks. */

import { nativeAddon } from './addon.js';

const addon = nativeAddon as {
  /**
   * Takes a write lock on a byte range for the lifetime of this open file description. The lock outlasts the process
   * while the kernel is still completing its I/O. Throws EAGAIN if the range is already locked.
   */
  lockFileByteRange: (fd: number, start: number, length: number) => void;
  alignedBytes(length: number, alignment: number): ArrayBuffer;
  blockDevice(fd: number, blocks: Int32Array): number;
};

export const { lockFileByteRange } = addon;

/** Allocates zeroed memory for direct I/O that starts at a multiple of `alignment`, which must be a power of two. */
export const allocateAlignedBuffer = (length: number, alignment: number): Uint8Array =>
  new Uint8Array(addon.alignedBytes(length, alignment));

/**
 * Returns a block device's size in bytes and its logical and physical block sizes. Throws ENOTTY if `fd` is not a block
 * device.
 */
export function readBlockDeviceSizes(fd: number): { bytes: number; logical: number; physical: number } {
  const blocks = new Int32Array(2);
  const bytes = addon.blockDevice(fd, blocks);
  return { bytes, logical: blocks[0]!, physical: blocks[1]! };
}

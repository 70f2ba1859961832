/** Keeps a long-running process from retaining memory that it no longer uses. */

import { makeMallocReleaseFreedMemory, trimMallocArenas } from '../../drivers/linux/native/syscalls.js';

const TRIM_INTERVAL_MS = 10_000;

/**
 * Returns freed memory to the kernel from now on. V8's compiler threads free most of what they allocate, but the few
 * blocks that remain keep their arenas from shrinking. Call this in the main thread, which may be late.
 */
export function returnFreedMemory(): void {
  makeMallocReleaseFreedMemory();
  setInterval(trimMallocArenas, TRIM_INTERVAL_MS).unref();
}

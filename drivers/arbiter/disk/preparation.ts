/**
 * Initializes disks as an arbiter (`baton arbiter init`) by writing a header with a new `storageId`, and blank blocks.
 * Other data on a disk is overwritten only if forced, and never while the kernel uses the disk.
 */

import { randomBytes } from 'node:crypto';
import { closeSync, constants, existsSync, fsyncSync, openSync, statSync, unlinkSync, writeSync } from 'node:fs';
import { DirectIoDevice, DiskError, toDiskError } from './device.js';
import {
  BLOCK_BYTES,
  decodeHeader,
  digestForOldKeyRecord,
  requiredDiskBytes,
  encodeHeader,
  foreignDiskResult,
  HEADER_BYTES,
  isAllZeros,
  expectedOwnerOfDiskSlot,
  MAX_NODE_SLOTS,
  recordOffset,
  type ForeignDisk,
  type DiskHeader,
  type DecodedHeader,
} from './layout.js';

export interface ArbiterDiskSpec {
  cluster: string;
  nodes: readonly string[];
  /** The number of bytes to reserve for one copy of the cluster state. */
  documentBytes: number;
  keys: readonly Buffer[];
}

export type DiskInspection =
  /** `absent` means a regular file that does not exist yet. */
  { is: 'absent' } | { is: 'blank' } | { is: 'ours'; header: DiskHeader; old: boolean } | ForeignDisk;

/** The result of initializing one disk. */
export interface DiskInitResult {
  path: string;
  did: 'made' | 'extended' | 'kept';
  storageId: string;
  bytes: number;
}

const CHUNK_BYTES = 1 << 20;

/**
 * Determines what a disk contains. It reads all bytes that an arbiter would use, and the end of the disk, where some
 * formats keep their label. Throws `DiskError`.
 */
export function inspectDisk(path: string, { cluster, nodes, documentBytes, keys }: ArbiterDiskSpec): DiskInspection {
  if (!existsSync(path)) {
    if (path.startsWith('/dev/')) throw new DiskError(`${path}: the device does not exist`);
    return { is: 'absent' };
  }
  const device = new DirectIoDevice(path);
  try {
    const header = device.bytes < HEADER_BYTES ? BLANK : decodeHeader(device.read(0, HEADER_BYTES), cluster, keys);
    if (header.is === 'ours') return header;
    if (header.is === 'foreign') return detectContent(device) ?? header;
    const taken = Math.min(device.bytes, requiredDiskBytes({ nodes: [...nodes], documentBytes }));
    const isFree =
      isZeroFrom(device, 0, taken) && isZeroFrom(device, Math.max(0, device.bytes - CHUNK_BYTES), device.bytes);
    return isFree ? { is: 'blank' } : (detectContent(device) ?? foreignDiskResult('the disk contains data'));
  } finally {
    device.close();
  }
}

const BLANK: DecodedHeader = { is: 'blank' };

function isZeroFrom(device: DirectIoDevice, from: number, to: number): boolean {
  const end = to - (to % BLOCK_BYTES);
  for (let at = from - (from % BLOCK_BYTES); at < end; at += CHUNK_BYTES) {
    if (!isAllZeros(device.read(at, Math.min(CHUNK_BYTES, end - at)))) return false;
  }
  return true;
}

/** The offsets and magic bytes that identify common disk contents (taken from libblkid's probes). */
const SIGNATURES: [name: string, at: number, bytes: Buffer][] = [
  ['an ext2, ext3 or ext4 file system', 1024 + 56, Buffer.from([0x53, 0xef])],
  ['an XFS file system', 0, Buffer.from('XFSB')],
  ['a Btrfs file system', 65536 + 64, Buffer.from('_BHRfS_M')],
  ['an LVM volume', 512, Buffer.from('LABELONE')],
  ['a GPT partition table', 512, Buffer.from('EFI PART')],
  ['an encrypted volume (LUKS)', 0, Buffer.from('LUKS')],
  ['a Linux RAID member', 4096, Buffer.from([0xfc, 0x4e, 0x2b, 0xa9])],
  ['swap space', 4086, Buffer.from('SWAPSPACE2')],
  ['a GFS2 file system', 65536, Buffer.from([0x01, 0x16, 0x19, 0x70])],
  ['an MBR partition table', 510, Buffer.from([0x55, 0xaa])],
];

function detectContent(device: DirectIoDevice): ForeignDisk | null {
  const length = Math.min(device.bytes - (device.bytes % BLOCK_BYTES), 128 * 1024);
  const begin = length > 0 ? device.read(0, length) : Buffer.alloc(0);
  const sign = SIGNATURES.find(([, at, bytes]) => begin.subarray(at, at + bytes.length).equals(bytes));
  return sign === undefined ? null : foreignDiskResult(`the disk contains ${sign[0]}`);
}

/** The planned contents of one disk. */
interface DiskPlan {
  path: string;
  did: DiskInitResult['did'];
  header: DiskHeader;
  isNew: boolean;
  /** The index of the first node slot to clear. */
  from: number;
}

/**
 * Initializes all paths as one arbiter. Disks that already belong to this cluster keep their `storageId` and get slots
 * for new nodes. With `force`, all disks are reinitialized as a new voter. No existing data is overwritten until all
 * disks have passed their checks. Throws `DiskError`.
 */
export function initializeArbiterDisks(
  paths: readonly string[],
  wanted: ArbiterDiskSpec,
  { force = false, dryRun = false } = {},
): DiskInitResult[] {
  const found = paths.map((path) => inspectDisk(path, wanted));
  for (const [i, it] of found.entries()) {
    if (it.is === 'foreign' && !force) {
      throw new DiskError(`${paths[i]!}: ${it.text}; nothing was written to it\n${it.fix}`);
    }
  }
  const headers = found.flatMap((it) => (it.is === 'ours' ? [it.header] : []));
  const planned =
    !force && headers.length > 0
      ? paths.map((path, i) => planExtension(path, found[i]!, headers, wanted, paths.length))
      : planNewArbiter(paths, found, wanted);
  const toWrite = planned.filter(({ did }) => did !== 'kept');
  for (const plan of toWrite) ensureCapacity(plan, dryRun);
  if (dryRun) return planned.map(toResult);
  for (const plan of toWrite) write(plan, wanted.keys[0]!);
  const places = paths.map((path) => {
    const it = inspectDisk(path, wanted);
    return it.is === 'ours' ? it.header.disk : null;
  });
  if (new Set(places).size < places.length) {
    throw new DiskError(`${paths.join(' and ')} are two names for the same disk; configure two different disks`);
  }
  return planned.map(toResult);
}

function toResult({ path, did, header }: DiskPlan): DiskInitResult {
  return { path, did, storageId: header.storageId, bytes: requiredDiskBytes(header) };
}

function planNewArbiter(
  paths: readonly string[],
  found: readonly DiskInspection[],
  { cluster, nodes, documentBytes }: ArbiterDiskSpec,
): DiskPlan[] {
  const storageId = randomBytes(16).toString('hex');
  return paths.map((path, disk) => {
    const header: DiskHeader = { cluster, storageId, disk, disks: paths.length, nodes: [...nodes], documentBytes };
    return { path, did: 'made', header, isNew: found[disk]!.is === 'absent', from: 0 };
  });
}

function planExtension(
  path: string,
  found: DiskInspection,
  headers: readonly DiskHeader[],
  { nodes, documentBytes, keys }: ArbiterDiskSpec,
  disks: number,
): DiskPlan {
  if (found.is !== 'ours' || headers.some((it) => it.storageId !== headers[0]!.storageId || it.disks !== disks)) {
    throw new DiskError(`${path}: these disks were not initialized as one arbiter; use --force to reinitialize them`);
  }
  const { header } = found;
  if (header.documentBytes < documentBytes) {
    throw new DiskError(
      `${path}: the disk reserves ${header.documentBytes} bytes for the cluster state, but ${documentBytes} are needed; use --force to reinitialize it`,
    );
  }
  const missing = nodes.filter((node) => !header.nodes.includes(node));
  const digests = digestsToKeep(path, header, keys);
  const lacksDigest = digests.some((digest, place) => digest !== null && digest !== header.digests?.[place]);
  const next = { ...header, nodes: [...header.nodes, ...missing], digests };
  const did = missing.length === 0 && !found.old && !lacksDigest ? 'kept' : 'extended';
  return { path, did, header: next, isNew: false, from: header.nodes.length };
}

/**
 * Returns the digests of records signed with an old key. The records are not rewritten with the new key, because that
 * could undo a concurrent write by their node.
 */
function digestsToKeep(path: string, header: DiskHeader, keys: readonly Buffer[]): (string | null)[] {
  const device = new DirectIoDevice(path);
  try {
    const records = device.read(recordOffset(0), header.nodes.length * BLOCK_BYTES);
    return header.nodes.map((_, place) =>
      digestForOldKeyRecord(records.subarray(place * BLOCK_BYTES), expectedOwnerOfDiskSlot(header, place), keys),
    );
  } finally {
    device.close();
  }
}

/** Ensures that the disk is large enough and writable, or throws `DiskError`. With `dryRun`, files are not enlarged. */
function ensureCapacity({ path, header, isNew }: DiskPlan, dryRun: boolean): void {
  if (header.nodes.length > MAX_NODE_SLOTS) {
    throw new DiskError(`${path}: an arbiter disk has room for at most ${MAX_NODE_SLOTS} nodes`);
  }
  const bytes = requiredDiskBytes(header);
  if (isNew || (statSync(path).isFile() && statSync(path).size < bytes)) {
    if (dryRun) return;
    preallocateFile(path, bytes, isNew);
  }
  const device = openExclusively(path);
  try {
    if (device.bytes < bytes) {
      throw new DiskError(
        `${path}: the disk has ${device.bytes} bytes, but ${header.nodes.length} nodes need at least ${bytes}`,
      );
    }
  } finally {
    device.close();
  }
}

/**
 * Writes the header and the blank records to an arbiter disk. The header is written first, so that a node that reads a
 * blank record can tell that the disk has been reinitialized as a different voter.
 */
function write({ path, header, from }: DiskPlan, key: Buffer): void {
  const device = openExclusively(path);
  try {
    if (from > 0) device.write(recordOffset(from), Buffer.alloc((header.nodes.length - from) * BLOCK_BYTES));
    device.write(0, encodeHeader(header, key));
    if (from === 0) device.write(recordOffset(0), Buffer.alloc(MAX_NODE_SLOTS * BLOCK_BYTES));
  } finally {
    device.close();
  }
}

export function openExclusively(path: string): DirectIoDevice {
  return new DirectIoDevice(path, statSync(path).isBlockDevice());
}

/** Allocates the file's full size now, so that later writes cannot run out of space. */
function preallocateFile(path: string, bytes: number, isNew: boolean): void {
  const { O_WRONLY, O_CREAT, O_EXCL } = constants;
  let file: number | null = null;
  try {
    file = openSync(path, O_WRONLY | (isNew ? O_CREAT | O_EXCL : 0), 0o600);
    const zeroes = Buffer.alloc(CHUNK_BYTES);
    for (let at = statSync(path).size; at < bytes;) {
      at += writeSync(file, zeroes, 0, Math.min(CHUNK_BYTES, bytes - at), at);
    }
    fsyncSync(file);
  } catch (error) {
    if (isNew && file !== null) unlinkSync(path);
    throw toDiskError(path, error);
  } finally {
    if (file !== null) closeSync(file);
  }
}

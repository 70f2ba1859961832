/**
 * The layout of an arbiter disk, version 1. All offsets are multiples of 4096, and all I/O uses blocks of that size. A
 * record must be written atomically, so it occupies the first 512 bytes of its block, which every disk writes in one
 * piece.
 *
 *        0  header   16 KiB   the cluster and its node slots; written only by `baton arbiter init`
 *   16 KiB  records  64 × 4 KiB   one per node, in the order of the names in the header
 *  512 KiB  cluster states  2 × documentBytes per node, used alternately. A record refers to one copy, so a state is
 *                    on disk before the record that refers to it, and the previous state is still intact.
 *
 * Numbers are big-endian. The header and the records carry an HMAC-SHA256, and each record also has the SHA-256 of its
 * cluster state. Each field is listed as offset, name and size:
 *
 *   header  0 "BATONARB"   8 version, 4   12 text length, 4   16 HMAC of the rest   48 text: JSON, UTF-8
 *   record  0 "BATONBLK"   8 HMAC of the rest up to 512   40 storageId, 16   56 term, 8   64 role, 1   65 state copy, 1
 *          66 name length, 1   72 heartbeat, 8   80 writes, 8   88 state term, 8   96 state revision, 8
 *         104 state length, 4   112 state SHA-256   144 run, 8   152 node name
 *         480 HMAC under the next key of the preceding bytes except the first HMAC; zeros if there is no next key
 */

import { createHash, createHmac, hkdfSync, timingSafeEqual } from 'node:crypto';
import type { ArbiterDiskBlock } from '../../../src/core/membership/arbiter/arbiter-record.js';
import { parseDiskBlock } from '../../../src/core/membership/arbiter/disk-arbiter.js';

export const BLOCK_BYTES = 4096;
export const HEADER_BYTES = 16 * 1024;
export const MAX_NODE_SLOTS = 64;
export const STATE_AREA_OFFSET = 512 * 1024;
const RECORD_BYTES = 512;
const RUN_OFFSET = 144;
const NAME_OFFSET = 152;
const NEXT_MAC_OFFSET = 480;
const HEADER_MAGIC = Buffer.from('BATONARB');
const RECORD_MAGIC = Buffer.from('BATONBLK');
const VERSION = 1;
const TEXT_OFFSET = 48;
const ROLES: ArbiterDiskBlock['role'][] = ['none', 'candidate', 'coordinator'];

export interface DiskHeader {
  cluster: string;
  /** The arbiter's identity as a voter: 32 hex digits that are the same on all of its disks. */
  storageId: string;
  /** The zero-based index of this disk. `disks` is the total number of disks. */
  disk: number;
  disks: number;
  /** The node names, in slot order. */
  nodes: string[];
  documentBytes: number;
  /**
   * For each node slot, the SHA-256 of its record if that record was valid when this header was written but was signed
   * with another key. Readers accept a record with this digest. Otherwise the record of a node that is gone, and so
   * never signs it again, would look permanently damaged after a key rotation.
   */
  digests?: (string | null)[];
}

/** A node's record on the arbiter disk, including the location of its copy of the cluster state. */
export interface DiskRecord {
  node: string;
  block: ArbiterDiskBlock;
  /**
   * Each node has two areas on the disk for the cluster state. This is the index, 0 or 1, of the area that this record
   * refers to.
   */
  place: number;
  length: number;
  digest: Buffer;
}

/** The arbiter (identified by its `storageId`) and the node that a disk record must belong to. */
export interface RecordOwner {
  storageId: string;
  node: string;
  /** A record with this SHA-256 is accepted even if it was signed with an unknown key (see `DiskHeader`). */
  digest?: string | null;
}

/** Derives a disk key from a cluster key. Writes use the first disk key, and reads accept any of them. */
export function deriveDiskKey(clusterKey: Uint8Array): Buffer {
  return Buffer.from(hkdfSync('sha256', clusterKey, '', 'baton disk arbiter 1', 32));
}

export const recordOffset = (place: number): number => HEADER_BYTES + place * BLOCK_BYTES;

export function clusterStateOffset(header: DiskHeader, place: number, which: number): number {
  return STATE_AREA_OFFSET + (2 * place + which) * header.documentBytes;
}

export function requiredDiskBytes({ nodes, documentBytes }: Pick<DiskHeader, 'nodes' | 'documentBytes'>): number {
  return STATE_AREA_OFFSET + 2 * nodes.length * documentBytes;
}

export function sha256Digest(document: Uint8Array): Buffer {
  return createHash('sha256').update(document).digest();
}

function computeHmac(key: Buffer, ...parts: Uint8Array[]): Buffer {
  const mac = createHmac('sha256', key);
  for (const part of parts) mac.update(part);
  return mac.digest();
}

function verifyHmac(keys: readonly Buffer[], mac: Uint8Array, ...parts: Uint8Array[]): boolean {
  return keys.some((key) => timingSafeEqual(computeHmac(key, ...parts), mac));
}

export function encodeHeader(header: DiskHeader, key: Buffer): Buffer {
  const { cluster, storageId, disk, disks, nodes, documentBytes, digests } = header;
  const text = Buffer.from(JSON.stringify({ cluster, storageId, disk, disks, nodes, documentBytes, digests }), 'utf8');
  const bytes = Buffer.alloc(HEADER_BYTES);
  HEADER_MAGIC.copy(bytes);
  bytes.writeUInt32BE(VERSION, 8);
  bytes.writeUInt32BE(text.length, 12);
  text.copy(bytes, TEXT_OFFSET);
  computeHmac(key, bytes.subarray(0, 16), bytes.subarray(TEXT_OFFSET)).copy(bytes, 16);
  return bytes;
}

export type DecodedHeader =
  | {
      is: 'ours';
      header: DiskHeader;
      /** Whether the header was signed with a key other than the one that is now used for writing (the first). */ old: boolean;
    }
  | { is: 'blank' }
  | ForeignDisk;

/** A disk that belongs to another cluster or holds data that is not baton's, and must not be overwritten. */
export interface ForeignDisk {
  is: 'foreign';
  text: string;
  /** The suggested fix. */
  fix: string;
}

export function foreignDiskResult(text: string): ForeignDisk {
  return {
    is: 'foreign',
    text,
    fix: 'configure a different disk or, if the data on this disk may be overwritten, run: baton arbiter init --force',
  };
}

const OTHER_KEY: ForeignDisk = {
  is: 'foreign',
  text: 'the arbiter disk was initialized with a different cluster key, or is damaged',
  fix: 'if the cluster that used this disk no longer exists, run on one node: baton arbiter clear, then baton arbiter init',
};

export function decodeHeader(bytes: Buffer, cluster: string, keys: readonly Buffer[]): DecodedHeader {
  if (isAllZeros(bytes)) return { is: 'blank' };
  if (!bytes.subarray(0, 8).equals(HEADER_MAGIC)) return foreignDiskResult('the disk is not a baton arbiter disk');
  const version = bytes.readUInt32BE(8);
  if (version !== VERSION) {
    return foreignDiskResult(
      `the arbiter disk has format version ${version}, which this release of baton does not support`,
    );
  }
  const header = parseHeaderJson(bytes);
  if (header !== null && header.cluster !== cluster) {
    return foreignDiskResult(`the disk is the arbiter of a different cluster, "${header.cluster}"`);
  }
  const parts = [bytes.subarray(0, 16), bytes.subarray(TEXT_OFFSET)];
  const mac = bytes.subarray(16, TEXT_OFFSET);
  if (header === null || !verifyHmac(keys, mac, ...parts)) return OTHER_KEY;
  return { is: 'ours', header, old: !verifyHmac(keys.slice(0, 1), mac, ...parts) };
}

/** Decodes a header without verifying its HMAC. Returns null if the bytes are not a header of this format version. */
export function decodeUnverifiedHeader(bytes: Buffer): DiskHeader | null {
  const isArbiter = bytes.subarray(0, 8).equals(HEADER_MAGIC) && bytes.readUInt32BE(8) === VERSION;
  return isArbiter ? parseHeaderJson(bytes) : null;
}

function parseHeaderJson(bytes: Buffer): DiskHeader | null {
  const length = bytes.readUInt32BE(12);
  if (length > HEADER_BYTES - TEXT_OFFSET) return null;
  let value: unknown;
  try {
    value = JSON.parse(bytes.toString('utf8', TEXT_OFFSET, TEXT_OFFSET + length));
  } catch {
    return null;
  }
  if (typeof value !== 'object' || value === null) return null;
  const { cluster, storageId, disk, disks, nodes, documentBytes, digests } = value as Record<string, unknown>;
  const isCount = (n: unknown, least: number, most: number): boolean =>
    Number.isInteger(n) && (n as number) >= least && (n as number) <= most;
  if (typeof cluster !== 'string' || typeof storageId !== 'string' || !/^[0-9a-f]{32}$/.test(storageId)) return null;
  if (!isCount(disk, 0, 1) || !isCount(disks, 1, 2) || !isCount(documentBytes, BLOCK_BYTES, 1 << 24)) return null;
  if (!Array.isArray(nodes) || nodes.length > MAX_NODE_SLOTS || !nodes.every((node) => typeof node === 'string')) {
    return null;
  }
  if (digests !== undefined && !Array.isArray(digests)) return null;
  return value as DiskHeader;
}

/**
 * Encodes a record as one disk block. During a key rotation it gets a second HMAC under the new key `next`, so that a
 * node with only that key can read it even if the writer dies before the rotation ends.
 */
export function encodeRecord(storageId: string, record: DiskRecord, key: Buffer, next?: Buffer): Buffer {
  const { node, block, place, length, digest } = record;
  const name = Buffer.from(node, 'utf8');
  const bytes = Buffer.alloc(BLOCK_BYTES);
  RECORD_MAGIC.copy(bytes);
  Buffer.from(storageId, 'hex').copy(bytes, 40);
  bytes.writeBigUInt64BE(BigInt(block.term), 56);
  bytes.writeUInt8(ROLES.indexOf(block.role), 64);
  bytes.writeUInt8(place, 65);
  bytes.writeUInt8(name.length, 66);
  bytes.writeBigUInt64BE(BigInt(block.beat), 72);
  bytes.writeBigUInt64BE(BigInt(block.writes), 80);
  bytes.writeBigUInt64BE(BigInt(block.version.term), 88);
  bytes.writeBigUInt64BE(BigInt(block.version.revision), 96);
  bytes.writeUInt32BE(length, 104);
  digest.copy(bytes, 112);
  Buffer.from(block.run, 'hex').copy(bytes, RUN_OFFSET);
  name.copy(bytes, NAME_OFFSET);
  if (next !== undefined) {
    computeHmac(next, bytes.subarray(0, 8), bytes.subarray(40, NEXT_MAC_OFFSET)).copy(bytes, NEXT_MAC_OFFSET);
  }
  computeHmac(key, bytes.subarray(0, 8), bytes.subarray(40, RECORD_BYTES)).copy(bytes, 8);
  return bytes;
}

export function expectedOwnerOfDiskSlot({ storageId, nodes, digests }: DiskHeader, place: number): RecordOwner {
  return { storageId, node: nodes[place]!, digest: digests?.[place] ?? null };
}

/**
 * Returns the record's SHA-256 if it is signed with one of `keys` other than the first (newest), and otherwise null.
 * The next header stores this digest, so that the record stays valid without the old key.
 */
export function digestForOldKeyRecord(bytes: Buffer, owner: RecordOwner, keys: readonly Buffer[]): string | null {
  const { storageId, node } = owner;
  const isValid = typeof decodeRecord(bytes, owner, keys) === 'object';
  const isValidUnderFirstKey = typeof decodeRecord(bytes, { storageId, node }, keys.slice(0, 1)) === 'object';
  return isValid && !isValidUnderFirstKey ? recordDigest(bytes) : null;
}

const recordDigest = (bytes: Buffer): string => sha256Digest(bytes.subarray(0, RECORD_BYTES)).toString('hex');

function isSigned(record: Buffer, keys: readonly Buffer[]): boolean {
  const magic = record.subarray(0, 8);
  if (verifyHmac(keys, record.subarray(8, 40), magic, record.subarray(40))) return true;
  return verifyHmac(keys, record.subarray(NEXT_MAC_OFFSET), magic, record.subarray(40, NEXT_MAC_OFFSET));
}

/**
 * Decodes one block of an arbiter disk. The result is `damaged` if the record was only partly written, or belongs to
 * another node or arbiter.
 */
export function decodeRecord(
  bytes: Buffer,
  { storageId, node, digest }: RecordOwner,
  keys: readonly Buffer[],
): DiskRecord | 'blank' | 'damaged' {
  const record = bytes.subarray(0, RECORD_BYTES);
  if (isAllZeros(record)) return 'blank';
  if (!record.subarray(0, 8).equals(RECORD_MAGIC)) return 'damaged';
  if (!isSigned(record, keys) && recordDigest(record) !== digest) return 'damaged';
  if (record.toString('hex', 40, 56) !== storageId) return 'damaged';
  if (record.toString('utf8', NAME_OFFSET, NAME_OFFSET + record.readUInt8(66)) !== node) return 'damaged';
  const number = (at: number): number => Number(record.readBigUInt64BE(at));
  const block = parseDiskBlock({
    term: number(56),
    role: ROLES[record.readUInt8(64)],
    beat: number(72),
    run: record.toString('hex', RUN_OFFSET, NAME_OFFSET),
    writes: number(80),
    version: { term: number(88), revision: number(96) },
  });
  const place = record.readUInt8(65);
  if (block === null || place > 1) return 'damaged';
  return { node, block, place, length: record.readUInt32BE(104), digest: Buffer.from(record.subarray(112, 144)) };
}

export function isAllZeros(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0);
}

/** Rounds a byte count up to a whole number of blocks. */
export const roundUpToBlocks = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;

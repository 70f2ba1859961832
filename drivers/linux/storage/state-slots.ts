/**
 * The file format of the durable record. Two equally sized slots are written alternately, so one of them always holds
 * the last synced record.
 *
 *   ┌ sector ─ sector ─ sector … ┐┌ sector ─ sector ─ sector … ┐
 *   └────────── slot 0 ──────────┘└────────── slot 1 ──────────┘
 *   sector: checksum 16 │ write 6 │ format 1 │ slot 1 │ index 4 │ text length 4 │ text checksum 16 │ text 464
 *
 * Each sector has its own checksum and the unique number of the write that produced it. Disks write whole sectors, so
 * an interrupted write leaves valid sectors from different writes. The other slot is then used, which is safe because
 * no message was sent based on the newer record. An invalid sector was damaged later, possibly in the newest record. In
 * that case the whole file is distrusted (rule P2), because falling back to the previous record would amount to a disk
 * rollback.
 */

import { sha256 } from '../native/crypto.js';

/** The sector size. Every disk writes this many bytes atomically. */
export const SECTOR_BYTES = 512;
const CHECKSUM_BYTES = 16;
const HEADER_BYTES = CHECKSUM_BYTES + 6 + 1 + 1 + 4 + 4 + CHECKSUM_BYTES;
const PAYLOAD_BYTES = SECTOR_BYTES - HEADER_BYTES;
const FORMAT = 1;
/** The minimum size of a slot in sectors. The size is doubled until the record fits. */
const SECTORS_MIN = 16;

/**
 * The size and use of the state file's two alternating slots, which determine the position and sequence number of the
 * next write.
 */
export interface StateFileSlotPosition {
  /** The size of one slot, in sectors. */
  sectors: number;
  /** The slot that holds the newest record. */
  newest: 0 | 1;
  /** The highest sequence number of any write to the file so far, whether or not it completed. */
  write: number;
}

export interface StateFileSlotWrite {
  /** The byte offset in the file. */
  at: number;
  bytes: Buffer;
  /** The state of the slots once this write is synced. */
  slots: StateFileSlotPosition;
}

/** Encodes a new state file. Of its two alternating slots, slot 0 holds the text, and slot 1 is valid but empty. */
export function encodeNewSlotFile(text: Buffer, write: number): StateFileSlotWrite {
  let sectors = SECTORS_MIN;
  while (sectors < sectorsFor(text)) sectors *= 2;
  const rest = Array.from({ length: sectors - sectorsFor(text) }, (_, i) => i + sectorsFor(text));
  const empty = Buffer.alloc(0);
  const bytes = [
    slotBytes(text, 0, write),
    ...rest.map((index) => sectorBytes(empty, 0, index, 0)),
    ...Array.from({ length: sectors }, (_, index) => sectorBytes(empty, 1, index, 0)),
  ];
  return { at: 0, bytes: Buffer.concat(bytes), slots: { sectors, newest: 0, write } };
}

/**
 * Returns the offset and bytes that store this text in the state file's older slot, or null if the text does not fit in
 * a slot.
 */
export function planSlotWrite(
  { sectors, newest, write }: StateFileSlotPosition,
  text: Buffer,
): StateFileSlotWrite | null {
  if (sectorsFor(text) > sectors) return null;
  const slot = newest === 0 ? 1 : 0;
  const next = { sectors, newest: slot, write: write + 1 } as const;
  return { at: slot * sectors * SECTOR_BYTES, bytes: slotBytes(text, slot, next.write), slots: next };
}

function sectorsFor(text: Buffer): number {
  return Math.max(1, Math.ceil(text.length / PAYLOAD_BYTES));
}

function slotBytes(text: Buffer, slot: number, write: number): Buffer {
  const sum = checksum(text);
  return Buffer.concat(Array.from({ length: sectorsFor(text) }, (_, i) => sectorBytes(text, slot, i, write, sum)));
}

function sectorBytes(text: Buffer, slot: number, index: number, write: number, sum = checksum(text)): Buffer {
  const bytes = Buffer.alloc(SECTOR_BYTES);
  let at = bytes.writeUIntBE(write, CHECKSUM_BYTES, 6);
  at = bytes.writeUInt8(FORMAT, at);
  at = bytes.writeUInt8(slot, at);
  at = bytes.writeUInt32BE(index, at);
  at = bytes.writeUInt32BE(text.length, at);
  at += sum.copy(bytes, at);
  text.subarray(index * PAYLOAD_BYTES, (index + 1) * PAYLOAD_BYTES).copy(bytes, at);
  checksum(bytes.subarray(CHECKSUM_BYTES)).copy(bytes);
  return bytes;
}

interface Sector {
  write: number;
  length: number;
  sum: Buffer;
  text: Buffer;
}

/** Decodes a sector. Returns null if its checksum or format is wrong, or if it belongs to a different position. */
function readSector(bytes: Buffer, slot: number, index: number): Sector | null {
  if (!checksum(bytes.subarray(CHECKSUM_BYTES)).equals(bytes.subarray(0, CHECKSUM_BYTES))) return null;
  const at = CHECKSUM_BYTES + 6;
  if (bytes[at] !== FORMAT || bytes[at + 1] !== slot || bytes.readUInt32BE(at + 2) !== index) return null;
  const sum = bytes.subarray(HEADER_BYTES - CHECKSUM_BYTES, HEADER_BYTES);
  return {
    write: bytes.readUIntBE(CHECKSUM_BYTES, 6),
    length: bytes.readUInt32BE(at + 6),
    sum,
    text: bytes.subarray(HEADER_BYTES),
  };
}

interface Slot {
  /** The slot's text, or null if the slot was never written or its last write was interrupted. */
  text: Buffer | null;
  /** The sequence number of the write that produced this text. */
  write: number;
  /** The highest write number in any of the slot's sectors. */
  highest: number;
}

/** Decodes a slot, or returns null if any of its sectors is damaged. */
function readSlot(bytes: Buffer, slot: number): Slot | null {
  const sectors: Sector[] = [];
  for (let index = 0; index * SECTOR_BYTES < bytes.length; index++) {
    const sector = readSector(bytes.subarray(index * SECTOR_BYTES, (index + 1) * SECTOR_BYTES), slot, index);
    if (sector === null) return null;
    sectors.push(sector);
  }
  const { write, length, sum } = sectors[0]!;
  const count = Math.max(1, Math.ceil(length / PAYLOAD_BYTES));
  const usedSectors = sectors.slice(0, count);
  const text = Buffer.concat(usedSectors.map((sector) => sector.text)).subarray(0, length);
  const isComplete = write > 0 && usedSectors.length === count && usedSectors.every((sector) => sector.write === write);
  const highest = Math.max(...sectors.map((sector) => sector.write));
  return { text: isComplete && checksum(text).equals(sum) ? text : null, write, highest };
}

export type SlotFileReadResult = { text: Buffer; slots: StateFileSlotPosition } | { wrong: string };

/** Decodes the whole file, and returns the newest complete record or the reason why the file is invalid. */
export function decodeSlotFile(bytes: Buffer): SlotFileReadResult {
  const sectors = bytes.length / (2 * SECTOR_BYTES);
  if (!Number.isInteger(sectors) || sectors < SECTORS_MIN) {
    return { wrong: `the file has an invalid size of ${bytes.length} bytes` };
  }
  const half = bytes.length / 2;
  const [first, second] = [readSlot(bytes.subarray(0, half), 0), readSlot(bytes.subarray(half), 1)];
  if (first === null || second === null) return { wrong: 'a checksum does not match' };
  const newest = (second.text ? second.write : 0) > (first.text ? first.write : 0) ? 1 : 0;
  const [found, other] = newest === 0 ? [first, second] : [second, first];
  if (found.text === null) return { wrong: 'the file contains no complete record' };
  // An interrupted write can only be newer than the newest complete record, and in the other slot. Any other pattern
  // means damage.
  const wasInterrupted = other.highest > found.write;
  if (found.highest > found.write || (other.text === null && other.highest > 0 && !wasInterrupted)) {
    return { wrong: 'the records in the file are out of sequence' };
  }
  return { text: found.text, slots: { sectors, newest, write: Math.max(found.write, other.highest) } };
}

function checksum(bytes: Buffer): Buffer {
  return Buffer.from(sha256(bytes)).subarray(0, CHECKSUM_BYTES);
}

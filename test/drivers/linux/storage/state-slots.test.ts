import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  encodeNewSlotFile,
  planSlotWrite,
  decodeSlotFile,
  SECTOR_BYTES,
  type StateFileSlotPosition,
  type StateFileSlotWrite,
} from '../../../../drivers/linux/storage/state-slots.js';

const textOf = (read: ReturnType<typeof decodeSlotFile>): string | null =>
  'text' in read ? read.text.toString() : null;
const readError = (read: ReturnType<typeof decodeSlotFile>): string | null => ('wrong' in read ? read.wrong : null);

/** Simulates a disk that writes each sector atomically, but in any order. */
class Disk {
  bytes: Buffer = Buffer.alloc(0);
  slots: StateFileSlotPosition = { sectors: 0, newest: 0, write: 0 };

  constructor(text: string) {
    const { bytes, slots } = encodeNewSlotFile(Buffer.from(text), 1);
    this.bytes = bytes;
    this.slots = slots;
  }

  planned(text: string): StateFileSlotWrite {
    return planSlotWrite(this.slots, Buffer.from(text))!;
  }

  /** Writes all sectors, or only those for which `has` returns true. */
  write({ at, bytes, slots }: StateFileSlotWrite, has: (sector: number) => boolean = () => true): void {
    for (let from = 0; from < bytes.length; from += SECTOR_BYTES) {
      if (has(from / SECTOR_BYTES)) bytes.copy(this.bytes, at + from, from, from + SECTOR_BYTES);
    }
    this.slots = slots;
  }

  store(text: string): void {
    this.write(this.planned(text));
  }
}

describe('the two slots of the state file', () => {
  it('a new state file has exactly the expected byte layout', () => {
    const { bytes, at, slots } = encodeNewSlotFile(Buffer.from('{"term":1}'), 0x010203);
    expect({ at, slots, length: bytes.length }).toEqual({
      at: 0,
      slots: { sectors: 16, newest: 0, write: 0x010203 },
      length: 16_384,
    });
    const head = bytes.subarray(0, 48 + 10).toString('hex');
    expect(head.match(/^(.{32})(.{12})(..)(..)(.{8})(.{8})(.{32})(.*)$/)!.slice(1)).toEqual([
      '8e9ab44dd56aa5cd80ffc649b3e43013',
      '000000010203',
      '01',
      '00',
      '00000000',
      '0000000a',
      '9d870ed9615af77b0715c3848dd80765',
      Buffer.from('{"term":1}').toString('hex'),
    ]);
    expect(bytes.subarray(58, SECTOR_BYTES)).toEqual(Buffer.alloc(SECTOR_BYTES - 58));
  });

  it('records are written to the two slots alternately, with increasing sequence numbers', () => {
    const disk = new Disk('a');
    const second = disk.planned('b');
    expect(second).toMatchObject({ at: 8192, slots: { sectors: 16, newest: 1, write: 2 } });
    expect(second.bytes.length).toBe(SECTOR_BYTES);
    disk.write(second);
    expect(disk.planned('c')).toMatchObject({ at: 0, slots: { newest: 0, write: 3 } });
    expect(decodeSlotFile(disk.bytes)).toEqual({ text: Buffer.from('b'), slots: { sectors: 16, newest: 1, write: 2 } });
  });

  it('the slot size is doubled for a record that does not fit', () => {
    const room = 16 * 464;
    expect(planSlotWrite(new Disk('').slots, Buffer.alloc(room))).not.toBeNull();
    expect(planSlotWrite(new Disk('').slots, Buffer.alloc(room + 1))).toBeNull();
    const { bytes, slots } = encodeNewSlotFile(Buffer.alloc(room + 1, 'x'), 9);
    expect(slots.sectors).toBe(32);
    expect(textOf(decodeSlotFile(bytes))).toBe('x'.repeat(room + 1));
  });

  it('P2: the state file is rejected if the newest record was damaged after it was synced, even if the other slot is intact', () => {
    const disk = new Disk('a');
    disk.store('b');
    disk.bytes[8192 + 300]! ^= 1;
    expect(readError(decodeSlotFile(disk.bytes))).toBe('a checksum does not match');
    disk.bytes.fill(0, 8192, 8192 + SECTOR_BYTES);
    expect(readError(decodeSlotFile(disk.bytes))).toBe('a checksum does not match');
  });

  it('P2: the state file is rejected if a sector is misplaced or is left over from an earlier write', () => {
    const long = (letter: string): string => letter.repeat(1000);
    const disk = new Disk(long('a'));
    disk.store(long('b'));
    const early = Buffer.from(disk.bytes);
    disk.store(long('c'));
    disk.store(long('d'));
    const swapped = Buffer.from(disk.bytes);
    disk.bytes.copy(swapped, 0, SECTOR_BYTES, 2 * SECTOR_BYTES);
    expect(readError(decodeSlotFile(swapped))).toBe('a checksum does not match');
    const crossed = Buffer.from(disk.bytes);
    disk.bytes.copy(crossed, 0, 8192, 8192 + SECTOR_BYTES);
    expect(readError(decodeSlotFile(crossed))).toBe('a checksum does not match');
    // Slot 0 loses part of the data that was synced before slot 1 was written.
    const lost = Buffer.from(disk.bytes);
    early.copy(lost, SECTOR_BYTES, SECTOR_BYTES, 2 * SECTOR_BYTES);
    expect(readError(decodeSlotFile(lost))).toBe('the records in the file are out of sequence');
    // Now both slots have lost data.
    early.copy(lost, 8192 + SECTOR_BYTES, 8192 + SECTOR_BYTES, 8192 + 2 * SECTOR_BYTES);
    expect(readError(decodeSlotFile(lost))).toBe('the file contains no complete record');
  });

  it('P2: the state file is rejected if any single byte is changed', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.string({ maxLength: 2000 }), { minLength: 1, maxLength: 5 }),
        fc.nat(16_383),
        fc.integer({ min: 1, max: 255 }),
        ([first, ...rest], at, by) => {
          const disk = new Disk(first!);
          for (const text of rest) disk.store(text);
          disk.bytes[at]! ^= by;
          expect(readError(decodeSlotFile(disk.bytes))).not.toBeNull();
        },
      ),
    );
  });

  it('P1: after repeated power losses during writes, the state file holds either the last synced record or the one being written', async () => {
    const write = fc.record({
      text: fc.string({ maxLength: 3000, size: 'max' }),
      // It is null if the write is synced. Otherwise it selects the sectors that are on the disk when the power fails.
      cut: fc.option(fc.array(fc.boolean(), { minLength: 1, maxLength: 8 })),
    });
    await fc.assert(
      fc.property(fc.string(), fc.array(write, { maxLength: 12 }), (first, writes) => {
        const disk = new Disk(first);
        let synced = first;
        for (const { text, cut } of writes) {
          disk.write(disk.planned(text), (sector) => cut === null || cut[sector % cut.length] === true);
          const read = decodeSlotFile(disk.bytes);
          expect([...(cut === null ? [] : [synced]), text]).toContain(textOf(read));
          synced = textOf(read)!;
          // The restarted daemon knows only what it reads from the disk.
          if (cut !== null) disk.slots = (read as { slots: StateFileSlotPosition }).slots;
        }
      }),
      { numRuns: 200 },
    );
  });

  it('P1: the state file stays readable and writable after a write fails partway through', async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(fc.boolean(), { minLength: 7, maxLength: 7 }), { maxLength: 5 }), (tries) => {
        const disk = new Disk('synced');
        for (const [i, has] of tries.entries()) {
          const { newest } = disk.slots;
          disk.write(disk.planned(String(i).repeat(3000)), (sector) => has[sector]!);
          if (has.every(Boolean)) return;
          // The write failed, so its sequence number is used up but its slot does not become the newest.
          disk.slots = { ...disk.slots, newest };
          expect(textOf(decodeSlotFile(disk.bytes))).toBe('synced');
        }
        disk.store('next');
        expect(textOf(decodeSlotFile(disk.bytes))).toBe('next');
      }),
    );
  });
});

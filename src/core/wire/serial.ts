/**
 * Frames messages for a serial line, on which bytes may be lost, corrupted or inserted anywhere:
 *
 *   0 · COBS(payload · big-endian CRC-32 of the payload) · 0
 *
 * Consistent overhead byte stuffing (Cheshire and Baker, 1999) removes all zeros from a frame, so a reader
 * resynchronizes at the next zero, whatever it has missed. The leading zero terminates any noise on the line. The
 * CRC-32 is the one from IEEE 802.3.
 */

import { numberAt, putNumber } from './octet.js';

/** The maximum payload length of a serial frame, in bytes. */
export const SERIAL_PAYLOAD_MAX = 1200;

const CRC_LENGTH = 4;
/** The longest run of nonzero bytes that a single COBS code byte can describe. */
const RUN_MAX = 254;
const DELIMITERS = 2;

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1;
  return crc;
});

export function crc32(bytes: Uint8Array): number {
  let crc = 0xffffffff;
  for (const byte of bytes) crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ byte) & 0xff]!;
  return ~crc >>> 0;
}

/** Returns the maximum number of bytes on the line for a payload of that length. */
export function serialFrameLength(payload: number): number {
  return DELIMITERS + stuffedLength(payload + CRC_LENGTH);
}

function stuffedLength(length: number): number {
  return length + Math.floor(length / RUN_MAX) + 1;
}

/** Encodes a frame for the serial line. `payload` must not exceed `SERIAL_PAYLOAD_MAX` bytes. */
export function encodeSerialFrame(payload: Uint8Array): Uint8Array {
  const checked = new Uint8Array(payload.length + CRC_LENGTH);
  checked.set(payload);
  putNumber(checked, payload.length, crc32(payload), CRC_LENGTH);
  return cobsEncode(checked);
}

function cobsEncode(bytes: Uint8Array): Uint8Array {
  const frame = new Uint8Array(DELIMITERS + stuffedLength(bytes.length));
  let codeAt = 1;
  let at = 2;
  for (const byte of bytes) {
    if (byte !== 0) frame[at++] = byte;
    if (byte === 0 || at - codeAt > RUN_MAX) {
      frame[codeAt] = at - codeAt;
      codeAt = at++;
    }
  }
  frame[codeAt] = at - codeAt;
  return frame.subarray(0, at + 1);
}

/** Reverses the byte stuffing. Returns null if the bytes are not valid COBS. */
function cobsDecode(bytes: Uint8Array): Uint8Array | null {
  const plain = new Uint8Array(bytes.length);
  let length = 0;
  for (let at = 0; at < bytes.length;) {
    const code = bytes[at]!;
    const end = at + code;
    if (code === 0 || end > bytes.length) return null;
    plain.set(bytes.subarray(at + 1, end), length);
    length += code - 1;
    at = end;
    if (code <= RUN_MAX && at < bytes.length) length++;
  }
  return plain.subarray(0, length);
}

/** Reassembles frames from the bytes of a serial line. Use a new reader each time the line is opened. */
export class SerialReader {
  readonly #bytes = new Uint8Array(stuffedLength(SERIAL_PAYLOAD_MAX + CRC_LENGTH));
  #length = 0;
  #tooLong = false;
  /** The number of byte sequences between two delimiters that were not valid frames. */
  damaged = 0;

  /**
   * Consumes bytes from the line, and returns the payloads of the frames that they complete. Frames with a bad checksum
   * are dropped.
   */
  read(bytes: Uint8Array): Uint8Array[] {
    const payloads: Uint8Array[] = [];
    for (const byte of bytes) {
      if (byte !== 0) {
        this.#add(byte);
      } else {
        const payload = this.#end();
        if (payload !== null) payloads.push(payload);
      }
    }
    return payloads;
  }

  #add(byte: number): void {
    if (this.#length === this.#bytes.length) this.#tooLong = true;
    else this.#bytes[this.#length++] = byte;
  }

  #end(): Uint8Array | null {
    const isEmpty = this.#length === 0;
    const checked = this.#tooLong ? null : cobsDecode(this.#bytes.subarray(0, this.#length));
    this.#length = 0;
    this.#tooLong = false;
    if (isEmpty) return null;
    const length = (checked?.length ?? 0) - CRC_LENGTH;
    if (
      checked !== null &&
      length > 0 &&
      crc32(checked.subarray(0, length)) === numberAt(checked, length, CRC_LENGTH)
    ) {
      return checked.subarray(0, length);
    }
    this.damaged++;
    return null;
  }
}

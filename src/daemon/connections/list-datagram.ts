/**
 * Encodes and decodes the UDP datagram that carries one page of a package's connection list. The columns are offset,
 * field and length in bytes. All numbers are big-endian.
 *
 *    0  "bc" · version 1 · key hint: first byte of the key ID          4   ┐ cleartext,
 *    4  sequence, incremented for each datagram to that receiver       6   ┘ authenticated
 *   10  encrypted:
 *         0  flags                                                     1
 *         1  index of the page · number of pages in the list       2 + 2
 *         5  package: length 1 · name
 *         .  connections, each: length 1 · `ConnectionKey`
 *         .  AES-256-GCM tag                                          16
 *
 * The encryption key is derived from the incarnations of both daemons, so a datagram is worthless once either restarts.
 */
import { KEY_BYTES, type ConnectionKey } from '../../../drivers/linux/connection-key.js';
import type { Cipher, KeyId } from '../../core/wire/crypto.js';
import { keyHintByte } from '../../core/wire/key-report.js';

const MAGIC = [0x62, 0x63] as const;
const VERSION = 1;
const HEADER_BYTES = 10;
const NAME_AT = 6;
const FLAG_FINAL = 1;

/** With the longest package name, a full page makes a datagram that is no longer than a heartbeat may be. */
export const PAGE_BYTES_MAX = 1100;
/** The most connections that a node shares, over all of its packages. */
export const SHARED_CONNECTIONS_MAX = 65_536;
/** This many pages hold `SHARED_CONNECTIONS_MAX` connections of either family. */
export const PAGES_MAX = 2400;

export interface ListPage {
  package: string;
  /** Whether the sender made the list after it gave up the package's addresses. */
  isFinal: boolean;
  index: number;
  count: number;
  /** The connections, as `encodeEntries` returns them. */
  entries: string;
}

/** One daemon run, identified by its node and its incarnation. */
export interface DaemonRun {
  node: string;
  incarnation: string;
}

export type ListDatagramDropReason = 'connections-version' | 'connections-unauthentic' | 'connections-malformed';

export function isListDatagram(bytes: Uint8Array): boolean {
  return bytes[1] === MAGIC[1] && bytes[0] === MAGIC[0];
}

/** Returns the string from which the cipher derives the key for one direction between two daemons. */
export function listChannel(cluster: string, from: DaemonRun, to: DaemonRun): string {
  return `connections/${VERSION}/${cluster}/${from.node}/${to.node}/${from.incarnation}/${to.incarnation}`;
}

export function entryBytes(key: ConnectionKey): number {
  return 1 + key.length;
}

export function encodeEntries(keys: Iterable<ConnectionKey>): string {
  return Array.from(keys, (key) => String.fromCharCode(key.length) + key).join('');
}

/** Splits entries that came from `encodeEntries` or `openListPage`. */
export function decodeEntries(entries: string): ConnectionKey[] {
  const keys: ConnectionKey[] = [];
  for (let at = 0; at < entries.length; at += 1 + entries.charCodeAt(at))
    keys.push(entries.slice(at + 1, at + 1 + entries.charCodeAt(at)));
  return keys;
}

export function sealListPage(page: ListPage, channel: string, sequence: number, cipher: Cipher, key: KeyId): Buffer {
  const header = Buffer.from([...MAGIC, VERSION, keyHintByte(key), 0, 0, 0, 0, 0, 0]);
  header.writeUIntBE(sequence, 4, 6);
  const plain = Buffer.allocUnsafe(NAME_AT + page.package.length + page.entries.length);
  plain[0] = page.isFinal ? FLAG_FINAL : 0;
  plain.writeUInt16BE(page.index, 1);
  plain.writeUInt16BE(page.count, 3);
  plain[5] = page.package.length;
  plain.write(page.package + page.entries, NAME_AT, 'latin1');
  return Buffer.concat([header, cipher.seal(channel, sequence, plain, header, key)]);
}

/** Authenticates and decodes a datagram with any of `keys`. Returns the reason if it must be dropped. */
export function openListPage(
  bytes: Uint8Array,
  channel: string,
  cipher: Cipher,
  keys: readonly KeyId[],
): { page: ListPage; sequence: number } | ListDatagramDropReason {
  if (bytes.length < HEADER_BYTES) return 'connections-malformed';
  if (bytes[2] !== VERSION) return 'connections-version';
  const header = Buffer.from(bytes.subarray(0, HEADER_BYTES));
  const sequence = header.readUIntBE(4, 6);
  for (const key of keys) {
    if (keyHintByte(key) !== header[3]) continue;
    const plain = cipher.open(channel, sequence, bytes.subarray(HEADER_BYTES), header, key);
    if (plain === null) continue;
    const page = decodePage(Buffer.from(plain.buffer, plain.byteOffset, plain.length));
    return page === null ? 'connections-malformed' : { page, sequence };
  }
  return 'connections-unauthentic';
}

function decodePage(plain: Buffer): ListPage | null {
  if (plain.length < NAME_AT) return null;
  const [index, count, entriesAt] = [plain.readUInt16BE(1), plain.readUInt16BE(3), NAME_AT + plain[5]!];
  if (index >= count || count > PAGES_MAX || plain.length - entriesAt > PAGE_BYTES_MAX) return null;
  let at = entriesAt;
  while (plain[at] === KEY_BYTES.ipv4 || plain[at] === KEY_BYTES.ipv6) at += 1 + plain[at]!;
  if (at !== plain.length) return null;
  return {
    package: plain.toString('latin1', NAME_AT, entriesAt),
    isFinal: (plain[0]! & FLAG_FINAL) !== 0,
    index,
    count,
    entries: plain.toString('latin1', entriesAt),
  };
}

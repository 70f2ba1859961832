/**
 * Encodes the messages between the membership stages of two nodes, each as one part of a heartbeat. Lengths are in
 * bytes, and all numbers are big-endian.
 *
 *   version    term + 1 (6) · revision (6)
 *   storageId  16
 *   time       microseconds (6)
 *
 *   append     term 6 · sequence 6 · committed 12 · enclosure
 *   answer     term 6 · echo: incarnation 8, sequence 6 · sequence 6 · storageId · version 12 · held: count 2, one bit a package
 *   grant      term 6 · echo: incarnation 8, sequence 6 · duration 6 · need 12 · committed 12 · enclosure
 *   ask        1 for a pre-vote · term 6 · version 12 · storageId · round 6
 *   reply      1 for a pre-vote · 1 for yes · term 6 · storageId · round 6 · age 6
 *   piece      1 if it founds the cluster · term 6 · version 12 · index 2 · count 2 · bytes
 *   early-ack  term 6 · echo: incarnation 8, sequence 6 · storageId
 *   transfer   term 6 · echo: incarnation 8, sequence 6 · version 12
 *   double-run the package's index 2 · the names of the nodes, separated by spaces
 *   enclosure  0: none · 1: the cluster state follows · 2: it is sent in chunks
 *
 * The cluster state is JSON with all characters above 0x7e escaped, so that each byte is one character.
 */

import { isListed } from '../../base/lookup.js';
import { hexAt, numberAt, putHex, putNumber } from './octet.js';
import { PART_KIND, PART_MAX_BYTES, type HeartbeatPart } from './part.js';

/** The version of a cluster state as it is sent. Versions are ordered by term, then by revision. */
export interface WireStateVersion {
  /** The election term. It is −1 for the initial, blank cluster state. */
  term: number;
  revision: number;
}

/** Identifies the message that is being answered, by its sender's daemon run and its sequence number. */
export interface AnsweredMessageId {
  /** The ID of the sender's daemon run, as 16 hex digits. */
  incarnation: string;
  sequence: number;
}

/**
 * The cluster state that accompanies a message: absent (`none`), included (`whole`), or sent separately in chunks
 * (`pieces`).
 */
export type ClusterStateAttachment = { how: 'none' } | { how: 'whole'; text: string } | { how: 'pieces' };

export interface AppendMessage {
  kind: 'append';
  term: number;
  sequence: number;
  committed: WireStateVersion;
  document: ClusterStateAttachment;
}

export interface AppendReplyMessage {
  kind: 'answer';
  term: number;
  /** Identifies the append message that this message answers. */
  echo: AnsweredMessageId;
  /** This reply also requests a lease, and this is the sequence number of that request. */
  sequence: number;
  storageId: string;
  /** The version of the cluster state that the sender has on disk. */
  version: WireStateVersion;
  /** The packages that have, or may have, a virtual IP in the sender's kernel. */
  held: string[];
}

export interface LeaseGrantMessage {
  kind: 'grant';
  term: number;
  /** Identifies the append reply that requested this lease. */
  echo: AnsweredMessageId;
  durationMs: number;
  /** The oldest version of the cluster state under which the lease may be used. */
  need: WireStateVersion;
  committed: WireStateVersion;
  document: ClusterStateAttachment;
}

export interface VoteRequestMessage {
  kind: 'ask';
  pre: boolean;
  term: number;
  /** The version of the candidate's cluster state. */
  version: WireStateVersion;
  storageId: string;
  /** The number of the voting round, which the reply repeats. */
  round: number;
}

export interface VoteReplyMessage {
  kind: 'reply';
  pre: boolean;
  yes: boolean;
  /** The voter's current term. */
  term: number;
  storageId: string;
  /** The voting round that this message answers, or 0 if it answers no vote request. */
  round: number;
  /** How long ago the voter last answered a coordinator. */
  ageMs: number;
}

export interface StateChunkMessage {
  kind: 'piece';
  /**
   * Whether the cluster state comes from a node that is forming or force-starting the cluster, rather than from a
   * coordinator.
   */
  isFounding: boolean;
  term: number;
  version: WireStateVersion;
  index: number;
  count: number;
  text: string;
}

export interface EarlyAckMessage {
  kind: 'early-ack';
  term: number;
  /** Identifies the append message that this message acknowledges. */
  echo: AnsweredMessageId;
  storageId: string;
}

export interface RoleTransferMessage {
  kind: 'transfer';
  term: number;
  /** Identifies the successor's latest append reply. */
  echo: AnsweredMessageId;
  /** The version of the newest cluster state, which is committed. */
  version: WireStateVersion;
}

/** Reports to the coordinator that an exclusive package may have run on these nodes at the same time. */
export interface DoubleRunMessage {
  kind: 'double-run';
  package: string;
  nodes: string[];
}

export type MembershipMessage =
  | AppendMessage
  | AppendReplyMessage
  | LeaseGrantMessage
  | VoteRequestMessage
  | VoteReplyMessage
  | StateChunkMessage
  | EarlyAckMessage
  | RoleTransferMessage
  | DoubleRunMessage;

export function isMembershipMessagePart({ kind }: HeartbeatPart): boolean {
  if (kind === PART_KIND.earlyAck || kind === PART_KIND.roleTransfer || kind === PART_KIND.doubleRun) return true;
  return kind >= PART_KIND.append && kind <= PART_KIND.piece;
}

/** The maximum size of a cluster state inside an append or grant message. A larger one is sent in chunks. */
export const INLINE_CLUSTER_STATE_MAX_BYTES = PART_MAX_BYTES - 80;
const CHUNK_HEADER_BYTES = 23;
const CHUNK_MAX_BYTES = PART_MAX_BYTES - CHUNK_HEADER_BYTES;
/** The maximum number of chunks from which a cluster state is reassembled. */
const MAX_CHUNKS = 900;
const TIME_MAX = 2 ** 48 - 1;

/**
 * A shared buffer in which one part at a time is encoded and then copied out. A new buffer per part would burden the
 * garbage collector.
 */
const scratchBuffer = new Uint8Array(PART_MAX_BYTES);

class Writer {
  readonly bytes = scratchBuffer;
  at = 0;

  number(value: number, length: number): this {
    this.at = putNumber(this.bytes, this.at, value, length);
    return this;
  }

  version({ term, revision }: WireStateVersion): this {
    return this.number(term + 1, 6).number(revision, 6);
  }

  hex(digits: string, length: number): this {
    this.at = putHex(this.bytes, this.at, digits, length);
    return this;
  }

  echo({ incarnation, sequence }: AnsweredMessageId): this {
    return this.hex(incarnation, 8).number(sequence, 6);
  }

  /**
   * Writes a duration in microseconds. It is rounded down, because understating a lease's length or a message's age is
   * the safe error.
   */
  time(ms: number): this {
    return this.number(Math.min(TIME_MAX, Math.max(0, Math.floor(ms * 1000))), 6);
  }

  text(text: string): this {
    for (let i = 0; i < text.length; i++) this.bytes[this.at++] = text.charCodeAt(i);
    return this;
  }

  enclosure(attachment: ClusterStateAttachment): this {
    if (attachment.how !== 'whole') return this.number(attachment.how === 'none' ? 0 : 2, 1);
    return this.number(1, 1).text(attachment.text);
  }

  /** Writes one bit per name, set if the name is in `chosen`. The first name is the highest bit of the first byte. */
  flags(names: readonly string[], chosen: readonly string[]): this {
    for (let first = 0; first < names.length; first += 8) {
      let bits = 0;
      for (let i = first; i < Math.min(names.length, first + 8); i++) {
        if (isListed(chosen, names[i]!)) bits |= 0x80 >> (i - first);
      }
      this.number(bits, 1);
    }
    return this;
  }

  part(kind: number): HeartbeatPart {
    return { kind, bytes: this.bytes.slice(0, this.at) };
  }
}

/** Reads the fields of a message in order. Reading past the end sets `broken`. */
class Reader {
  at = 0;
  broken = false;

  constructor(private readonly bytes: Uint8Array) {}

  get left(): number {
    return this.bytes.length - this.at;
  }

  private step(length: number): number {
    const at = this.at;
    this.at += length;
    if (this.at > this.bytes.length) this.broken = true;
    return at;
  }

  number(length: number): number {
    return numberAt(this.bytes, this.step(length), length);
  }

  version(): WireStateVersion {
    return { term: this.number(6) - 1, revision: this.number(6) };
  }

  hex(length: number): string {
    return hexAt(this.bytes, this.step(length), length);
  }

  echo(): AnsweredMessageId {
    return { incarnation: this.hex(8), sequence: this.number(6) };
  }

  time(): number {
    return this.number(6) / 1000;
  }

  flag(): boolean {
    const value = this.number(1);
    if (value > 1) this.broken = true;
    return value === 1;
  }

  /** Reads a bit set written by `flags`, and returns the chosen names. */
  flagged(names: readonly string[]): string[] {
    const chosen: string[] = [];
    let bits = 0;
    for (let i = 0; i < names.length; i++) {
      if (i % 8 === 0) bits = this.number(1);
      if ((bits & (0x80 >> (i % 8))) !== 0) chosen.push(names[i]!);
    }
    return chosen;
  }

  text(): string {
    let text = '';
    while (this.at < this.bytes.length) {
      const byte = this.bytes[this.at++]!;
      if (byte > 0x7e) this.broken = true;
      text += String.fromCharCode(byte);
    }
    return text;
  }

  enclosure(): ClusterStateAttachment {
    const how = this.number(1);
    if (how === 1) return { how: 'whole', text: this.text() };
    if (how !== 0 && how !== 2) this.broken = true;
    return { how: how === 2 ? 'pieces' : 'none' };
  }
}

/**
 * Encodes a membership message as a heartbeat part. `packages` lists all packages in configuration order. Both sides
 * have the same list, because messages from a node with a different configuration are ignored.
 */
export function encodeMembershipMessage(message: MembershipMessage, packages: readonly string[]): HeartbeatPart {
  const writer = new Writer();
  switch (message.kind) {
    case 'append':
      writer.number(message.term, 6).number(message.sequence, 6).version(message.committed);
      return writer.enclosure(message.document).part(PART_KIND.append);
    case 'answer':
      writer.number(message.term, 6).echo(message.echo).number(message.sequence, 6).hex(message.storageId, 16);
      writer.version(message.version).number(packages.length, 2);
      return writer.flags(packages, message.held).part(PART_KIND.answer);
    case 'grant':
      writer.number(message.term, 6).echo(message.echo).time(message.durationMs);
      writer.version(message.need).version(message.committed);
      return writer.enclosure(message.document).part(PART_KIND.grant);
    case 'ask':
      writer
        .number(message.pre ? 1 : 0, 1)
        .number(message.term, 6)
        .version(message.version);
      return writer.hex(message.storageId, 16).number(message.round, 6).part(PART_KIND.ask);
    case 'reply':
      writer
        .number(message.pre ? 1 : 0, 1)
        .number(message.yes ? 1 : 0, 1)
        .number(message.term, 6);
      return writer.hex(message.storageId, 16).number(message.round, 6).time(message.ageMs).part(PART_KIND.reply);
    case 'piece':
      writer
        .number(message.isFounding ? 1 : 0, 1)
        .number(message.term, 6)
        .version(message.version);
      return writer.number(message.index, 2).number(message.count, 2).text(message.text).part(PART_KIND.piece);
    case 'early-ack':
      return writer.number(message.term, 6).echo(message.echo).hex(message.storageId, 16).part(PART_KIND.earlyAck);
    case 'transfer':
      return writer.number(message.term, 6).echo(message.echo).version(message.version).part(PART_KIND.roleTransfer);
    case 'double-run':
      return writer
        .number(packages.indexOf(message.package), 2)
        .text(message.nodes.join(' '))
        .part(PART_KIND.doubleRun);
  }
}

/** Decodes a membership message. Returns null if the part is malformed or does not belong to the membership stage. */
export function decodeMembershipMessage(part: HeartbeatPart, packages: readonly string[]): MembershipMessage | null {
  const reader = new Reader(part.bytes);
  const message = readMessage(part.kind, reader, packages);
  return message === null || reader.broken || reader.left !== 0 ? null : message;
}

function readMessage(kind: number, reader: Reader, packages: readonly string[]): MembershipMessage | null {
  switch (kind) {
    case PART_KIND.append: {
      const [term, sequence, committed] = [reader.number(6), reader.number(6), reader.version()];
      return { kind: 'append', term, sequence, committed, document: reader.enclosure() };
    }
    case PART_KIND.answer: {
      const [term, echo, sequence] = [reader.number(6), reader.echo(), reader.number(6)];
      const [storageId, version] = [reader.hex(16), reader.version()];
      if (reader.number(2) !== packages.length) return null;
      return { kind: 'answer', term, echo, sequence, storageId, version, held: reader.flagged(packages) };
    }
    case PART_KIND.grant: {
      const [term, echo, durationMs] = [reader.number(6), reader.echo(), reader.time()];
      const [need, committed] = [reader.version(), reader.version()];
      return { kind: 'grant', term, echo, durationMs, need, committed, document: reader.enclosure() };
    }
    case PART_KIND.ask: {
      const [pre, term, version] = [reader.flag(), reader.number(6), reader.version()];
      return { kind: 'ask', pre, term, version, storageId: reader.hex(16), round: reader.number(6) };
    }
    case PART_KIND.reply: {
      const [pre, yes, term] = [reader.flag(), reader.flag(), reader.number(6)];
      const [storageId, round] = [reader.hex(16), reader.number(6)];
      return { kind: 'reply', pre, yes, term, storageId, round, ageMs: reader.time() };
    }
    case PART_KIND.piece: {
      const [isFounding, term, version] = [reader.flag(), reader.number(6), reader.version()];
      const [index, count] = [reader.number(2), reader.number(2)];
      if (count === 0 || count > MAX_CHUNKS || index >= count) return null;
      return { kind: 'piece', isFounding, term, version, index, count, text: reader.text() };
    }
    case PART_KIND.earlyAck:
      return { kind: 'early-ack', term: reader.number(6), echo: reader.echo(), storageId: reader.hex(16) };
    case PART_KIND.roleTransfer:
      return { kind: 'transfer', term: reader.number(6), echo: reader.echo(), version: reader.version() };
    case PART_KIND.doubleRun: {
      const name = packages[reader.number(2)];
      return name === undefined ? null : { kind: 'double-run', package: name, nodes: reader.text().split(' ') };
    }
    default:
      return null;
  }
}

/** Serializes the cluster state as JSON that contains only printable ASCII. */
export function serializeClusterState(document: unknown): string {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify(document).replace(/[\u007f-\uffff]/g, escape);
}

/** Splits the serialized cluster state into chunks that each fit in one heartbeat part. */
export function splitIntoStateChunks(
  text: string,
  head: Pick<StateChunkMessage, 'isFounding' | 'term' | 'version'>,
): StateChunkMessage[] {
  const count = Math.max(1, Math.ceil(text.length / CHUNK_MAX_BYTES));
  return Array.from({ length: count }, (_, index) => ({
    kind: 'piece',
    ...head,
    index,
    count,
    text: text.slice(index * CHUNK_MAX_BYTES, (index + 1) * CHUNK_MAX_BYTES),
  }));
}

/**
 * Accesses one disk of the arbiter. A node reads all nodes' blocks and writes its own (rule A7), but only after it has
 * verified that the header and its own record belong to this arbiter.
 */

import type { ArbiterFailureReason, ArbiterDiskBlock } from '../../../src/core/membership/arbiter/arbiter-record.js';
import {
  compareVersions,
  parseClusterState,
  type ClusterState,
} from '../../../src/core/membership/replication/cluster-state.js';
import { DirectIoDevice, DiskError } from './device.js';
import {
  BLOCK_BYTES,
  decodeHeader,
  decodeRecord,
  sha256Digest,
  requiredDiskBytes,
  clusterStateOffset,
  encodeRecord,
  HEADER_BYTES,
  roundUpToBlocks,
  expectedOwnerOfDiskSlot,
  recordOffset,
  type DiskRecord,
  type DiskHeader,
} from './layout.js';

/** A problem with the contents of an arbiter disk, as opposed to an I/O error. */
export class ArbiterDiskStateError extends DiskError {
  readonly why: ArbiterFailureReason;

  constructor(path: string, text: string, why: ArbiterFailureReason) {
    super(`${path}: ${text}`);
    this.why = why;
  }
}

export interface DiskContents {
  header: DiskHeader;
  /** The records by node name. A damaged record is null, and a blank one is absent. */
  records: Record<string, DiskRecord | null>;
}

export interface DiskNodeIdentity {
  cluster: string;
  node: string;
  /** The HMAC keys for the disk's header and records, as returned by `deriveDiskKey`. */
  keys: readonly Buffer[];
}

export class ArbiterDiskRecordStore {
  readonly #path: string;
  readonly #self: DiskNodeIdentity;
  #device: DirectIoDevice | null = null;
  #isLocked = false;
  /** The newest cluster state that was read from or written to this disk. */
  #cachedState: ClusterState | null = null;

  constructor(path: string, self: DiskNodeIdentity) {
    this.#path = path;
    this.#self = self;
  }

  /**
   * Reads the records and then the header. Reinitializing a disk writes the header first, so an unchanged header proves
   * that no record had been cleared. Throws `DiskError`.
   */
  readContents(): DiskContents {
    const device = this.#open();
    const count = this.#readHeader(device).nodes.length;
    const bytes = device.read(recordOffset(0), count * BLOCK_BYTES);
    const header = this.#readHeader(device);
    const records: DiskContents['records'] = {};
    for (const [place, node] of header.nodes.slice(0, count).entries()) {
      const found = decodeRecord(
        bytes.subarray(place * BLOCK_BYTES),
        expectedOwnerOfDiskSlot(header, place),
        this.#self.keys,
      );
      if (found !== 'blank') records[node] = found === 'damaged' ? null : found;
    }
    return { header, records };
  }

  /**
   * Writes this node's block, based on the contents read earlier. The cluster state is written first, followed by the
   * record that refers to it. Throws `DiskError`.
   */
  write({ header, records }: DiskContents, block: ArbiterDiskBlock, clusterState: ClusterState): void {
    const device = this.#open();
    const { node, keys } = this.#self;
    const own = records[node];
    const index = header.nodes.indexOf(node);
    if (index < 0) {
      throw new ArbiterDiskStateError(
        this.#path,
        `the arbiter disk has no slot for node ${node}. Run: baton arbiter init`,
        'unprepared',
      );
    }
    this.#lock(device, index);
    const text = Buffer.from(JSON.stringify(clusterState), 'utf8');
    if (text.length > header.documentBytes) {
      throw new DiskError(
        `${this.#path}: the cluster state needs ${text.length} bytes, but the arbiter disk reserves only ${header.documentBytes}`,
      );
    }
    const digest = sha256Digest(text);
    const isNamed = own !== undefined && own !== null && own.digest.equals(digest) && own.length === text.length;
    const isThere = isNamed && sha256Digest(this.#readStateBytes(device, header, own)).equals(digest);
    const place = isThere ? own.place : own?.place === 0 ? 1 : 0;
    if (!isThere) device.write(clusterStateOffset(header, index, place), text);
    const record = { node, block, place, length: text.length, digest };
    device.write(recordOffset(index), encodeRecord(header.storageId, record, keys[0]!, keys[1]));
    this.#cachedState = clusterState;
  }

  /**
   * Reads the cluster state that the record refers to. Returns null if it has been overwritten in the meantime. Throws
   * `DiskError`.
   */
  document(header: DiskHeader, record: DiskRecord): ClusterState | null {
    const { node, block, length, digest } = record;
    if (this.#cachedState !== null && compareVersions(this.#cachedState.version, block.version) === 0) {
      return this.#cachedState;
    }
    const device = this.#open();
    if (length > header.documentBytes) throw this.#damagedError(node);
    const text = this.#readStateBytes(device, header, record);
    if (!sha256Digest(text).equals(digest)) return null;
    const clusterState = storedClusterState(text);
    if (clusterState === null || compareVersions(clusterState.version, block.version) !== 0) {
      throw this.#damagedError(node);
    }
    this.#cachedState = clusterState;
    return clusterState;
  }

  #readStateBytes(device: DirectIoDevice, header: DiskHeader, { node, place, length }: DiskRecord): Buffer {
    return device
      .read(clusterStateOffset(header, header.nodes.indexOf(node), place), roundUpToBlocks(length))
      .subarray(0, length);
  }

  #damagedError(node: string): ArbiterDiskStateError {
    return new ArbiterDiskStateError(
      this.#path,
      `the cluster state that ${node} wrote to the arbiter disk is damaged`,
      'damaged',
    );
  }

  close(): void {
    this.#device?.close();
    this.#device = null;
    this.#isLocked = false;
    this.#cachedState = null;
  }

  /** Returns the open device, and reopens it if the path now refers to a different device. */
  #open(): DirectIoDevice {
    if (this.#device?.isStillAtPath === false) this.close();
    return (this.#device ??= new DirectIoDevice(this.#path));
  }

  /**
   * Locks this node's block, so that nothing is written to it while a write from an earlier process is still in
   * progress.
   */
  #lock(device: DirectIoDevice, index: number): void {
    if (!this.#isLocked) device.lock(recordOffset(index), BLOCK_BYTES);
    this.#isLocked = true;
  }

  #readHeader(device: DirectIoDevice): DiskHeader {
    const found = decodeHeader(device.read(0, HEADER_BYTES), this.#self.cluster, this.#self.keys);
    if (found.is === 'blank') {
      throw new ArbiterDiskStateError(
        this.#path,
        'the arbiter disk is not initialized. Run: baton arbiter init',
        'unprepared',
      );
    }
    if (found.is === 'foreign') throw new ArbiterDiskStateError(this.#path, `${found.text}; ${found.fix}`, 'foreign');
    const needed = requiredDiskBytes(found.header);
    if (device.bytes < needed) {
      throw new DiskError(
        `${this.#path}: the arbiter disk is truncated: it has ${device.bytes} bytes instead of ${needed}`,
      );
    }
    return found.header;
  }
}

function storedClusterState(text: Buffer): ClusterState | null {
  try {
    return parseClusterState(JSON.parse(text.toString('utf8')));
  } catch {
    return null;
  }
}

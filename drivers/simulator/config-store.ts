/** The cluster files of a simulated host: the one on its disk, and the texts and the record in its state directory. */
import { changeBetween, refusalsBetween } from '../../src/config/change.js';
import type { Cluster } from '../../src/config/cluster.js';
import { ClusterFileError } from '../../src/config/problem.js';
import type { FileReading, RunningFile, TextId } from '../../src/revision.js';
import {
  belongsOnDisk,
  diskState,
  firstRecord,
  idOf,
  startingFile,
  withRunning,
  type FileRecord,
} from '../../src/daemon/file-record.js';
import type { ClusterFiles } from './cluster-files.js';
import type { Disk } from './disk.js';
import type { Host } from './host.js';

export class FileKeeper {
  /** The cluster file itself. */
  onDisk: string;
  readonly #files: ClusterFiles;
  readonly #host: Host;
  readonly #disk: Disk;
  readonly #stored = new Map<TextId, string>();
  #storedRecord: FileRecord | null = null;
  /** What the daemon has in memory. */
  readonly #texts = new Map<TextId, string>();
  #record: FileRecord;

  constructor(files: ClusterFiles, host: Host, disk: Disk, onDisk: string) {
    this.#files = files;
    this.#host = host;
    this.#disk = disk;
    this.onDisk = onDisk;
    this.#record = firstRecord(idOf(onDisk));
  }

  /** Does the next daemon run what this one runs? */
  get isUnchanged(): boolean {
    const stored = this.#storedRecord ?? firstRecord(idOf(this.onDisk));
    return startingFile(stored, idOf(this.onDisk)).id === this.#record.running.id;
  }

  /** What a starting daemon runs. */
  start(): { cluster: Cluster; file: RunningFile } {
    this.#texts.clear();
    const diskId = this.hold(this.onDisk);
    const record = this.#storedRecord ?? firstRecord(diskId);
    const file = startingFile(record, diskId);
    this.#record = { ...record, running: file };
    return { cluster: this.clusterOf(file.id), file };
  }

  /** The state directory is empty. */
  lose(): void {
    this.#stored.clear();
    this.#storedRecord = null;
  }

  /** An operator hands it to the daemon. */
  hold(text: string): TextId {
    const id = idOf(text);
    this.#texts.set(id, text);
    return id;
  }

  clusterOf(id: TextId): Cluster {
    return this.#files.read(this.#textOf(id)!);
  }

  /** A parcel is the text itself here. */
  read(id: TextId, parcel: string | undefined, running: Cluster): FileReading | null {
    if (parcel !== undefined && idOf(parcel) === id) this.hold(parcel);
    const text = this.#textOf(id);
    if (text === undefined) return null;
    try {
      const cluster = this.#files.read(text);
      const problems = [...refusalsBetween(running, cluster), ...this.#missingNics(running, cluster)];
      if (!this.#store([id])) problems.push(`the state directory takes nothing: ${this.#disk.refusal!.text}`);
      return { parcel: text, problems, warnings: [], change: changeBetween(running, cluster) };
    } catch (error) {
      if (!(error instanceof ClusterFileError)) throw error;
      return { parcel: text, problems: [error.message], warnings: [], change: null };
    }
  }

  note(file: RunningFile): void {
    const before = this.#record.running.id;
    this.#record = withRunning(this.#record, file);
    if (!this.#store([before, file.id])) return;
    if (belongsOnDisk(file) && diskState(this.#record, idOf(this.onDisk)) !== 'edited') {
      this.onDisk = this.#textOf(file.id)!;
      this.#record.onDisk = file.id;
    }
    this.#storedRecord = this.#record;
  }

  #textOf(id: TextId): string | undefined {
    return this.#texts.get(id) ?? this.#stored.get(id);
  }

  #store(ids: readonly TextId[]): boolean {
    if (this.#disk.refusal === null) for (const id of ids) this.#stored.set(id, this.#textOf(id)!);
    return this.#disk.refusal === null;
  }

  #missingNics(running: Cluster, cluster: Cluster): string[] {
    const nicsIn = ({ nodes }: Cluster): string[] =>
      nodes
        .find(({ name }) => name === this.#host.name)
        ?.nets.flatMap(({ primary, standby }) => [primary, ...standby]) ?? [];
    const missing = nicsIn(cluster).filter((nic) => !this.#host.nics.has(nic) && !nicsIn(running).includes(nic));
    return missing.map((nic) => `there is no NIC ${nic}`);
  }
}

/**
 * Holds the configuration files of a simulated host: the file on its disk, and the stored texts and the record in its
 * state directory.
 */

import type { Cluster } from '../../../src/base/cluster.js';
import {
  shouldOverwriteConfigFile,
  classifyConfigFileOnDisk,
  initialRevisionRecord,
  configTextId,
  selectStartupConfig,
  withRunningConfig,
  type RevisionRecord,
} from '../../../src/base/configured/revision-record.js';
import type { ConfigReadResult, Draft, RunningConfig, ConfigTextId } from '../../../src/base/configured/revision.js';
import { computeConfigChange, whyChangeIsRefused } from '../../../src/config/change.js';
import { describeDraft, isChangedAlone } from '../../../src/config/draft.js';
import { ClusterFileError } from '../../../src/config/problem.js';
import type { SimulatedStateDisk } from '../host/disk.js';
import type { Host } from '../host/host.js';
import type { ScenarioConfigFiles } from './cluster-files.js';

export class SimulatedConfigStore {
  /** The text of the configuration file on disk. */
  onDisk: string;
  /** Whether a starting daemon prefers the configuration that the node last ran to an edited file (rule F8). */
  isDraft = false;
  #lastRun: string | null = null;
  readonly #files: ScenarioConfigFiles;
  readonly #host: Host;
  readonly #disk: SimulatedStateDisk;
  readonly #isArbiterUsable: (cluster: Cluster) => boolean;
  readonly #stored = new Map<ConfigTextId, string>();
  #storedRecord: RevisionRecord | null = null;
  /** The configuration texts that the daemon holds in memory. */
  readonly #texts = new Map<ConfigTextId, string>();
  #record: RevisionRecord;

  constructor(
    files: ScenarioConfigFiles,
    host: Host,
    disk: SimulatedStateDisk,
    onDisk: string,
    isArbiterUsable: (cluster: Cluster) => boolean,
  ) {
    this.#isArbiterUsable = isArbiterUsable;
    this.#files = files;
    this.#host = host;
    this.#disk = disk;
    this.onDisk = onDisk;
    this.#record = initialRevisionRecord(configTextId(onDisk));
  }

  /** Whether a restarted daemon would run the same configuration as the current one. */
  get isUnchanged(): boolean {
    if (this.isDraft) return true;
    const stored = this.#storedRecord ?? initialRevisionRecord(configTextId(this.onDisk));
    return selectStartupConfig(stored, configTextId(this.onDisk)).id === this.#record.running.id;
  }

  /** Returns the configuration that a starting daemon runs. */
  start(): { cluster: Cluster; file: RunningConfig } {
    this.#texts.clear();
    const active = this.isDraft ? this.#lastRun : null;
    const known = this.#storedRecord && [this.#storedRecord.onDisk, this.#storedRecord.rejected];
    const edited = active !== null && active !== this.onDisk && !known?.includes(configTextId(this.onDisk));
    const draft = edited ? this.#draftOf(this.#files.read(active)) : null;
    const diskId = this.addText(draft === null ? this.onDisk : active!);
    const record = this.#storedRecord ?? initialRevisionRecord(diskId);
    const file = selectStartupConfig(record, diskId);
    this.#record = { ...record, running: file };
    this.#lastRun = this.#textOf(file.id)!;
    return { cluster: this.clusterOf(file.id), file: { ...file, ...(draft && { draft }) } };
  }

  /** Empties the state directory. */
  lose(): void {
    this.#stored.clear();
    this.#storedRecord = null;
    this.#lastRun = null;
  }

  /** Keeps a configuration text that an operator passes to the daemon, and returns its ID. */
  addText(text: string): ConfigTextId {
    const id = configTextId(text);
    this.#texts.set(id, text);
    return id;
  }

  clusterOf(id: ConfigTextId): Cluster {
    return this.#files.read(this.#textOf(id)!);
  }

  /** Reads and validates a configuration. In the simulator, the transfer payload is the plain text of the file. */
  read(id: ConfigTextId, payload: string | undefined, running: Cluster): ConfigReadResult | null {
    if (payload !== undefined && configTextId(payload) === id) this.addText(payload);
    if (id === configTextId(this.onDisk)) this.addText(this.onDisk);
    const text = this.#textOf(id);
    if (text === undefined) return null;
    try {
      const cluster = this.#files.read(text);
      const liveOnly = whyChangeIsRefused(running, cluster);
      const problems = [...liveOnly, ...this.#hostProblems(running, cluster)];
      if (!this.#store([id])) problems.push(`cannot write to the state directory: ${this.#disk.refusal!.text}`);
      return {
        parcel: text,
        problems,
        warnings: [],
        change: computeConfigChange(running, cluster),
        ...(liveOnly.length > 0 && { liveOnly }),
      };
    } catch (error) {
      if (!(error instanceof ClusterFileError)) throw error;
      return { parcel: text, problems: [error.message], warnings: [], change: null };
    }
  }

  recordRunningFile(file: RunningConfig): void {
    const before = this.#record.running.id;
    this.#record = withRunningConfig(this.#record, file);
    if (!this.#store([before, file.id])) return;
    if (
      shouldOverwriteConfigFile(file) &&
      classifyConfigFileOnDisk(this.#record, configTextId(this.onDisk)) !== 'edited'
    ) {
      this.onDisk = this.#textOf(file.id)!;
      this.#record.onDisk = file.id;
    }
    this.#storedRecord = this.#record;
    this.#lastRun = this.#textOf(file.id)!;
  }

  #textOf(id: ConfigTextId): string | undefined {
    return this.#texts.get(id) ?? this.#stored.get(id);
  }

  #store(ids: readonly ConfigTextId[]): boolean {
    if (this.#disk.refusal === null) for (const id of ids) this.#stored.set(id, this.#textOf(id)!);
    return this.#disk.refusal === null;
  }

  #draftOf(active: Cluster): Draft | null {
    const edited = this.#files.read(this.onDisk);
    const draft = describeDraft(active, edited, configTextId(this.onDisk));
    if (!isChangedAlone(active, edited)) return draft;
    const problems = this.#hostProblems(active, edited);
    return problems.length === 0 ? null : { ...draft, problems };
  }

  /**
   * Only the arbiter of a draft is checked. A scenario that applies a file with a dead arbiter tests the rollback, as
   * if the arbiter had failed just after the check.
   */
  #hostProblems(running: Cluster, cluster: Cluster): string[] {
    const isDraft = this.isDraft && cluster.digest === this.#files.read(this.onDisk).digest;
    const lacksArbiter =
      isDraft && computeConfigChange(running, cluster).hasOtherArbiter && !this.#isArbiterUsable(cluster);
    return [...this.#missingNics(running, cluster), ...(lacksArbiter ? ['the arbiter cannot be reached'] : [])];
  }

  #missingNics(running: Cluster, cluster: Cluster): string[] {
    const nicsIn = ({ nodes }: Cluster): string[] =>
      nodes
        .find(({ name }) => name === this.#host.name)
        ?.nets.flatMap(({ primary, standby }) => [primary, ...standby]) ?? [];
    const missing = nicsIn(cluster).filter((nic) => !this.#host.nics.has(nic) && !nicsIn(running).includes(nic));
    return missing.map((nic) => `interface ${nic} does not exist`);
  }
}

/**
 * Records in the run directory which watchdog devices baton has armed in this boot. A device stays armed through a
 * restart of batond, whose new configuration may not name it, and opening a device that is not armed would arm it.
 */

import { join } from 'node:path';
import type { Cluster } from '../../../src/base/cluster.js';
import { readRegularFileSync } from '../../../src/config/reading/bounded-file.js';
import { STORED_FORMAT, whyFormatIsUnknown } from '../../../src/config/reading/stored-format.js';
import { replaceFileSync } from '../../../src/config/replace-file.js';

export type WatchdogSettings = NonNullable<Cluster['watchdog']>;

interface StoredRecord {
  format: number;
  boot: string;
  devices: WatchdogSettings[];
}

export class ArmedWatchdogs {
  readonly #path: string;
  readonly #boot: string;
  #devices: readonly WatchdogSettings[];

  constructor(runDir: string, boot: string) {
    this.#path = join(runDir, 'watchdog.json');
    this.#boot = boot;
    this.#devices = this.#read();
  }

  get devices(): readonly WatchdogSettings[] {
    return this.#devices;
  }

  has(device: string): boolean {
    return this.#devices.some((it) => it.device === device);
  }

  add(settings: WatchdogSettings): void {
    this.#write([...this.#devices.filter(({ device }) => device !== settings.device), settings]);
  }

  remove(device: string): void {
    this.#write(this.#devices.filter((it) => it.device !== device));
  }

  /** A missing or damaged record lists nothing, and so does that of another boot, which a container may keep. */
  #read(): WatchdogSettings[] {
    try {
      const record = JSON.parse(readRegularFileSync(this.#path).toString()) as StoredRecord;
      if (whyFormatIsUnknown(record) !== null || record.boot !== this.#boot) return [];
      return record.devices.filter(({ device, timeoutMs }) => typeof device === 'string' && timeoutMs > 0);
    } catch {
      return [];
    }
  }

  #write(devices: WatchdogSettings[]): void {
    this.#devices = devices;
    const record: StoredRecord = { format: STORED_FORMAT, boot: this.#boot, devices };
    try {
      replaceFileSync(this.#path, `${JSON.stringify(record)}\n`, { ignoreExisting: true, volatile: true });
    } catch {
      // A full run directory must not keep the watchdog from being fed.
    }
  }
}

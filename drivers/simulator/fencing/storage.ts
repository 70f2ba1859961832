/**
 * Tracks the actual state of each package's shared disk: which hosts have it mounted, in what order, and which hosts
 * can reach it.
 */

interface Mount {
  host: string;
  disk: string;
  /**
   * Whether another host has mounted the disk since. Any write by this host is then based on an outdated view of the
   * file system.
   */
  isOutdated: boolean;
}

export class SharedDiskMountTracker {
  /** Notifies the invariant checkers that a file system was corrupted, with the reason. */
  onHarm: (text: string) => void = () => {};
  #mounts: Mount[] = [];
  readonly #cut = new Set<string>();

  /** Returns the hosts that have the disk mounted, whether or not they can still reach it. */
  users(disk: string): string[] {
    return this.#mounts.filter((mount) => mount.disk === disk).map(({ host }) => host);
  }

  reaches(host: string): boolean {
    return !this.#cut.has(host);
  }

  /** Mounts the disk on the host. Returns false if the host cannot reach the disk. */
  mount(host: string, disk: string): boolean {
    if (!this.reaches(host)) return false;
    for (const other of this.#mounts.filter((mount) => mount.disk === disk && mount.host !== host)) {
      other.isOutdated = true;
      if (this.reaches(other.host)) {
        this.onHarm(`${host} mounted the disk of ${disk} while ${other.host} had it mounted`);
      }
    }
    if (!this.users(disk).includes(host)) this.#mounts.push({ host, disk, isOutdated: false });
    return true;
  }

  unmount(host: string, disk: string): void {
    this.#writeBack(host, disk);
    this.#mounts = this.#mounts.filter((mount) => mount.host !== host || mount.disk !== disk);
  }

  /** Cuts the host off from all disks, and returns a function that restores its access. */
  cut(host: string): () => void {
    this.#cut.add(host);
    return () => {
      this.#cut.delete(host);
      for (const { disk } of this.#mounts.filter((mount) => mount.host === host)) this.#writeBack(host, disk);
    };
  }

  powerOff(host: string): void {
    this.#mounts = this.#mounts.filter((mount) => mount.host !== host);
  }

  #writeBack(host: string, disk: string): void {
    if (this.reaches(host) && this.#mounts.some((it) => it.host === host && it.disk === disk && it.isOutdated)) {
      this.onHarm(`${host} wrote to the disk of ${disk} after another node had mounted it`);
    }
  }
}

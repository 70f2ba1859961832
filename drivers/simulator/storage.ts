/** The truth about the shared disk of each package: who has it mounted, since when, and who can reach it. */

interface Mount {
  host: string;
  disk: string;
  /** Another host has mounted the disk since: whatever this one writes, it writes by a picture that is out of date. */
  isOutdated: boolean;
}

export class Storage {
  /** For whoever judges: a file system is damaged, for that reason. */
  onHarm: (text: string) => void = () => {};
  #mounts: Mount[] = [];
  readonly #cut = new Set<string>();

  /** The hosts that have it mounted, whether they still reach it or not. */
  users(disk: string): string[] {
    return this.#mounts.filter((mount) => mount.disk === disk).map(({ host }) => host);
  }

  reaches(host: string): boolean {
    return !this.#cut.has(host);
  }

  /** False: the host does not reach the disk. */
  mount(host: string, disk: string): boolean {
    if (!this.reaches(host)) return false;
    for (const other of this.#mounts.filter((mount) => mount.disk === disk && mount.host !== host)) {
      other.isOutdated = true;
      if (this.reaches(other.host)) this.onHarm(`${host} mounts the disk of ${disk} while ${other.host} has it`);
    }
    if (!this.users(disk).includes(host)) this.#mounts.push({ host, disk, isOutdated: false });
    return true;
  }

  unmount(host: string, disk: string): void {
    this.#writeBack(host, disk);
    this.#mounts = this.#mounts.filter((mount) => mount.host !== host || mount.disk !== disk);
  }

  /** Returns what gives the disks back to that host. */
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
    if (this.reaches(host) && this.#mounts.some((it) => it.host === host && it.disk === disk && it.isOutdated))
      this.onHarm(`${host} writes to the disk of ${disk} after another node has mounted it`);
  }
}

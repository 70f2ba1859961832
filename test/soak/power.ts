/** The power supply of the servers, and the switch through which the fence agent controls it. */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, fstatSync, openSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import type { DebianMachine } from '../deb/machine.js';
import type { DebianTestSite } from '../deb/site.js';
import { MOUNT_POINT } from './setup.js';

/** The time that a server spends in its firmware before it boots. */
const FIRMWARE_MS = 3000;
/** The ioctl EXT4_IOC_SHUTDOWN with the flag NOLOGFLUSH, on standard input. */
const SHUT_DOWN_EXT4 = 'ioctl(STDIN, 0x8004587d, $flags = pack("L", 2)) or die $!';

/** Makes the shared file system discard unwritten data. Otherwise the kernel would unmount it cleanly when the machine ends. */
function discardUnwrittenData(machine: DebianMachine): void {
  const path = `/proc/${machine.init}/root${MOUNT_POINT}`;
  if (!existsSync(path)) return;
  const directory = openSync(path, 'r');
  try {
    // Comparing the device numbers guarantees that no other file system is ever shut down.
    if (fstatSync(directory).dev === statSync(machine.disks.get('shared')!).rdev) {
      execFileSync('perl', ['-e', SHUT_DOWN_EXT4], { stdio: [directory, 'ignore', 'inherit'] });
    }
  } finally {
    closeSync(directory);
  }
}

/** Boots a machine again whenever it has shut down or lost power. */
export class PowerSupply {
  readonly #site: DebianTestSite;
  readonly #machine: DebianMachine;
  readonly #timer: NodeJS.Timeout;
  /** The time of the next boot, or null while the machine is considered to be on. */
  #bootAt: number | null = null;
  #poweringOff: Promise<void> | null = null;
  boots = 0;

  constructor(site: DebianTestSite, machine: DebianMachine) {
    this.#site = site;
    this.#machine = machine;
    this.#timer = setInterval(() => this.#poll(), 100);
  }

  #poll(): void {
    if (this.#bootAt === null) {
      if (!this.#machine.isOn) void this.cut();
    } else if (this.#poweringOff === null && monotonicMs() >= this.#bootAt) {
      this.#bootAt = null;
      this.#site.resetNetwork(this.#machine);
      this.#machine.powerOn();
      this.boots++;
    }
  }

  /** Resolves when the machine has no process left. The machine stays off for at least `offMs`. */
  async cut(offMs = FIRMWARE_MS): Promise<void> {
    if (this.#bootAt === null) this.#poweringOff = this.#powerOff().then(() => void (this.#poweringOff = null));
    this.#bootAt = Math.max(this.#bootAt ?? 0, monotonicMs() + offMs);
    await this.#poweringOff;
  }

  #powerOff(): Promise<void> {
    if (this.#machine.init !== null) {
      // The machine must not be able to react while its disk and its cables are taken away.
      writeFileSync(`${this.#machine.controlGroup}/cgroup.freeze`, '1');
      discardUnwrittenData(this.#machine);
    }
    return this.#site.cutPower(this.#machine);
  }

  /** Stops booting the machine. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#poweringOff;
  }
}

/** Answers `POST /reboot/NODE` on a Unix socket once that node is off. */
export async function serveFenceRequests(
  socket: string,
  supplies: ReadonlyMap<string, PowerSupply>,
  onFence: (node: string) => void,
): Promise<Server> {
  const server = createServer((request, response) => {
    const [, action, node = ''] = request.url!.split('/');
    const supply = supplies.get(node);
    if (action !== 'reboot' || supply === undefined) return void response.writeHead(404).end();
    onFence(node);
    void supply.cut().then(() => response.end());
  });
  await once(server.listen(socket), 'listening');
  return server;
}

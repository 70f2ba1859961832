/**
 * Runs guest/nfs-client.c on two NFS clients, and judges a server only by what they experience. Both use the kernel of
 * the guest `client`. The second has its own namespaces, address and rpc.statd, so the server sees another host.
 */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitUntil } from '../../kit/wait.js';
import { guestFile } from '../image.js';
import { hostProgram } from '../kernel.js';
import { GUEST_PATIENCE, type LabHost } from './host.js';
import type { RecipeLab } from './lab.js';

const LOG = '/dev/shm/clients.log';
const ON_SECOND = 'nsenter --net=/run/netns/second --mount=/run/second.mnt --uts=/run/second.uts';
const ADD_SECOND = `
  ip netns add second
  ip link add link eth0 name inner netns second type macvlan mode bridge
  ip -n second address add 10.77.0.252/24 dev inner; ip -n second link set inner up; ip -n second link set lo up
  touch /run/second.mnt /run/second.uts; mount --make-private /run
  unshare --mount=/run/second.mnt --uts=/run/second.uts hostname second
  ${ON_SECOND} sh -ec 'mount -t tmpfs none /run; mount -t tmpfs none /var/lib/nfs
    mkdir -p /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak; chown _rpc /run/rpcbind; rpcbind; rpc.statd --no-notify' &> /dev/null`;

export type WorkerMode = 'append' | 'hold' | 'create' | 'rival';

interface Worker {
  /** The mount's label and the mode, such as `v3-hold`. */
  name: string;
  mode: WorkerMode;
  path: string;
  /** The time of each success, in seconds on the client's clock. */
  times: number[];
  /** The index in `times` from which the next pause is measured. */
  measuredTo: number;
}

export interface ClientFault {
  worker: string;
  kind: 'failed' | 'stolen' | 'lost';
  detail: string;
}

export class NfsClients {
  readonly faults: ClientFault[] = [];
  readonly #guest: LabHost;
  readonly #workers: Worker[] = [];
  #bytesRead = 0;

  private constructor(guest: LabHost) {
    this.#guest = guest;
  }

  static async create(lab: RecipeLab): Promise<NfsClients> {
    const guest = lab.host('client');
    const program = join(lab.folder, 'nfs-client');
    execFileSync(hostProgram('gcc'), ['-O', '-s', '-o', program, '-x', 'c', '-'], { input: guestFile('nfs-client.c') });
    await guest.write('/usr/local/bin/nfs-client', readFileSync(program), '755');
    await guest.run(ADD_SECOND);
    return new NfsClients(guest);
  }

  /** Runs the same commands on both clients. */
  async mount(script: string): Promise<void> {
    await this.#guest.run(`${script}\n${ON_SECOND} bash -e <<'END'\n${script}\nEND`);
  }

  /** Starts workers in a mounted folder. A rival runs on the second client, and must come after `hold`. */
  async start(label: string, folder: string, modes: readonly WorkerMode[]): Promise<void> {
    for (const mode of modes) {
      const path = `${folder}/${label}-${mode === 'rival' ? 'hold' : mode}`;
      const worker: Worker = { name: `${label}-${mode}`, mode, path, times: [], measuredTo: 0 };
      this.#workers.push(worker);
      await this.#guest.run(
        `${mode === 'rival' ? ON_SECOND : ''} nfs-client ${worker.name} ${mode} ${path} &>> ${LOG} 3>&- & echo $! > /dev/shm/${worker.name}.pid`,
      );
      await this.#waitForProgress([worker]);
    }
  }

  /** The number of records that the server has acknowledged. */
  get acknowledged(): number {
    return this.#writers.reduce((sum, { times }) => sum + times.length, 0);
  }

  get #writers(): Worker[] {
    return this.#workers.filter(({ mode }) => mode !== 'rival');
  }

  #take(lines: string): void {
    for (const line of lines.split('\n').filter((it) => it !== '')) {
      const [worker = '', time, kind, ...detail] = line.split(' ');
      if (kind === 'ok') {
        this.#workers.find(({ name }) => name === worker)?.times.push(Number(time));
      } else if (kind === 'failed' || kind === 'stolen' || kind === 'lost') {
        this.faults.push({ worker, kind, detail: detail.join(' ') });
      } else {
        throw new Error(`A client printed: ${line}`);
      }
    }
  }

  async #readLog(): Promise<void> {
    const { code, text } = await this.#guest.try(`tail -c +${this.#bytesRead + 1} ${LOG}`);
    if (code !== 0) throw new Error(`The clients' log is unreadable: ${text}`);
    const lines = text.slice(0, text.lastIndexOf('\n') + 1);
    this.#bytesRead += lines.length;
    this.#take(lines);
  }

  /** A worker needs two successes, because the first may have been on its way already. One with a fault has ended. */
  async #waitForProgress(workers: readonly Worker[]): Promise<void> {
    await this.#readLog();
    const goals = workers.map(({ times }) => times.length + 2);
    const isThrough = ({ name, times }: Worker, i: number): boolean =>
      times.length >= goals[i]! || this.faults.some(({ worker }) => worker === name);
    await waitUntil(
      `${workers.map(({ name }) => name).join(', ')} continue`,
      async () => {
        await this.#readLog();
        return workers.every(isThrough);
      },
      GUEST_PATIENCE,
    );
  }

  waitForWriters(): Promise<void> {
    return this.#waitForProgress(this.#writers);
  }

  /**
   * Waits until every worker has an answer from the current server, which for a rival is after the grace period.
   * Returns each worker's longest pause since the last call, in seconds.
   */
  async settle(): Promise<Record<string, number>> {
    await this.#waitForProgress(this.#workers);
    const pauses: Record<string, number> = {};
    for (const worker of this.#workers) {
      const times = worker.times.slice(worker.measuredTo);
      worker.measuredTo = Math.max(0, worker.times.length - 1);
      pauses[worker.name] = Math.max(0, ...times.slice(1).map((time, i) => time - times[i]!));
    }
    return pauses;
  }

  /** Reads every acknowledged record on the second client, which has none of them in its cache. */
  async verify(): Promise<void> {
    await this.#readLog();
    await this.#guest.run('echo 3 > /proc/sys/vm/drop_caches');
    for (const { name, mode, path, times } of this.#writers) {
      const action = mode === 'create' ? 'verify-created' : 'verify';
      this.#take(await this.#guest.run(`${ON_SECOND} nfs-client ${name}-reader ${action} ${path} ${times.length}`));
    }
  }

  /** Ends the holders, and waits until the rivals have the locks. This shows that they would have noticed a free lock. */
  async releaseLocks(): Promise<void> {
    const rivals = this.#workers.filter(({ mode }) => mode === 'rival');
    await this.#guest.run('kill $(cat /dev/shm/*-hold.pid)');
    await waitUntil(
      'the rivals get the released locks',
      async () => {
        await this.#readLog();
        return rivals.every(({ name }) => this.faults.some(({ worker, kind }) => worker === name && kind === 'stolen'));
      },
      GUEST_PATIENCE,
    );
  }
}

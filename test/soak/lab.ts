/** The servers of a soak run with their disks, power supplies and observers. */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { truncateSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { Control } from '../../src/client/control.js';
import { serviceStates } from '../../src/render/alarm/service-state.js';
import type { StatusDocument } from '../../src/render/status-document.js';
import type { AvailabilityReport } from '../../src/uptime/report.js';
import type { DebianMachine } from '../deb/machine.js';
import { DebianTestSite } from '../deb/site.js';
import { unresolvedNotifications, type ReceivedNotification } from './agreement.js';
import { SERVICES, type WriterSample, SERVICE_PACKAGES } from './judge.js';
import { PowerSupply, serveFenceRequests } from './power.js';
import type { ProbeResult } from './probe-process.js';
import { SoakRecorder } from './recorder.js';
import { SERVICE_ADDRESSES } from './setup.js';
import type { WatchedMachine } from './writer-process.js';

const DISK_BYTES = { shared: 1 << 29, arbiter: 1 << 23 };
/** The time allowed for recovery, which is twice the longest outage that `judgeSoakRun` can accept. */
const RECOVERY_MS = 150_000;
const VERDICT_EVERY_MS = 1000;
/** The time in which every monitor runs once more, and the nodes exchange their last uptime entries. */
const SETTLE_MS = 12_000;

const script = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export class SoakLab {
  readonly site: DebianTestSite;
  readonly machines: readonly DebianMachine[];
  readonly supplies = new Map<string, PowerSupply>();
  readonly recorder = new SoakRecorder();
  readonly #folder: string;
  readonly #observers: ChildProcess[] = [];
  readonly #zero = monotonicMs();
  #fenceServer: Server | undefined;
  #sampler: NodeJS.Timeout | undefined;
  #comparedSince = new Date();

  /** `folder/shared` is /srv/shared on both servers. */
  constructor(base: string, folder: string) {
    this.#folder = folder;
    this.site = new DebianTestSite(base, folder, join(folder, 'shared'));
    this.machines = [this.site.alpha, this.site.beta];
  }

  /** Milliseconds since the lab was created. The history uses this clock. */
  now(): number {
    return monotonicMs() - this.#zero;
  }

  /** Each machine gets loop devices of its own, and so has its own cache of the disks, as on a SAN. */
  attachDisks(): void {
    for (const [name, bytes] of Object.entries(DISK_BYTES)) {
      const image = join(this.#folder, `${name}.img`);
      writeFileSync(image, '');
      truncateSync(image, bytes);
      for (const { disks } of this.machines) {
        disks.set(name, execFileSync('losetup', ['--find', '--show', image], { encoding: 'utf8' }).trim());
      }
    }
  }

  /** Starts the observers and reboots both servers, so that ifupdown and systemd bring up the cluster. */
  async start(onFence: (node: string) => void): Promise<void> {
    const { history } = this.recorder;
    for (const machine of this.machines) this.supplies.set(machine.name, new PowerSupply(this.site, machine));
    this.#fenceServer = await serveFenceRequests(join(this.#folder, 'shared/power.sock'), this.supplies, (node) => {
      history.fences.push({ at: this.now(), node });
      onFence(node);
    });
    const watched = this.machines.map(({ name, controlGroup, disks }): WatchedMachine => ({
      name,
      controlGroup,
      device: disks.get('shared')!,
    }));
    this.#observe<WriterSample>([process.execPath, script('writer-process.js'), JSON.stringify(watched)], (writers) =>
      history.writers.push(writers),
    );
    const client = ['ip', 'netns', 'exec', this.site.lan.name, process.execPath];
    this.#observe<ProbeResult>([...client, script('probe-process.js')], (result) => this.recorder.addProbe(result));
    this.#observe<ReceivedNotification>([...client, script('pager-process.js')], (message) =>
      this.recorder.statements.notifications.push(message),
    );
    await Promise.all(this.machines.map((machine) => machine.tryAsync('reboot')));
  }

  /** Starts the period in which baton's statements are compared with the client. It excludes the cluster's first start. */
  async beginComparison(): Promise<void> {
    await sleep(SETTLE_MS);
    const { statements, failedRequests } = this.recorder;
    statements.notifications = statements.notifications.filter(({ severity }) => severity !== 'critical');
    for (const service of SERVICES) failedRequests[service] = 0;
    this.#comparedSince = new Date();
    this.#sampler = setInterval(() => {
      // A node that is off or restarting has no verdict.
      for (const machine of this.machines) this.#sampleVerdicts(machine).catch(() => undefined);
    }, VERDICT_EVERY_MS);
  }

  async #sampleVerdicts({ name: node, init }: DebianMachine): Promise<void> {
    if (init === null) return;
    const control = await Control.connect(`/proc/${init}/root/run/baton`);
    const { status } = await control.status().finally(() => control.close());
    for (const { name, state } of serviceStates(status)) {
      this.recorder.statements.verdicts.push({ at: status.now - this.#zero, node, package: name, state });
    }
  }

  /** Clears the failures as an operator would, waits for the recovery notifications, and reads each node's report. */
  async endComparison(): Promise<void> {
    const { statements } = this.recorder;
    for (const name of Object.values(SERVICE_PACKAGES)) {
      await this.site.alpha.tryAsync(`baton package reset-failed ${name}`);
    }
    const deadline = this.now() + RECOVERY_MS;
    do await sleep(SETTLE_MS);
    while (unresolvedNotifications(statements).length > 0 && this.now() < deadline);
    for (const machine of this.machines) {
      const text = await machine.runAsync(
        `baton report --json --since ${this.#comparedSince.toISOString().slice(0, 19)}`,
      );
      const { packages } = JSON.parse(text) as AvailabilityReport;
      const wallClockAtZero = Date.now() - this.now();
      statements.reports[machine.name] = Object.fromEntries(
        packages.map(({ name, outages }) => [
          name,
          outages.map(({ time, ...outage }) => ({ ...outage, from: Date.parse(time) - wallClockAtZero })),
        ]),
      );
    }
  }

  #observe<Report extends { at: number }>([program, ...args]: string[], record: (report: Report) => unknown): void {
    const child = spawn(program!, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    child.on('message', (report: Report) => record({ ...report, at: report.at - this.#zero }));
    this.#observers.push(child);
  }

  /** Returns why the node could not take over now, or null if it has booted and joined the cluster. */
  async #nodeProblem(machine: DebianMachine): Promise<string | null> {
    const { ok, text } = await machine.tryAsync('systemctl is-active haproxy batond >/dev/null; baton status --json');
    if (!ok) return `batond does not answer on ${machine.name}`;
    const { quorum, nodes } = JSON.parse(text) as StatusDocument;
    const hasJoined = quorum && nodes.every(({ state }) => state === 'alive');
    return hasJoined ? null : `${machine.name} has no quorum, or cannot reach its peer`;
  }

  /** Waits until both nodes are in the cluster and every service answers. Throws an Error if that does not happen. */
  async recover(): Promise<void> {
    const deadline = this.now() + RECOVERY_MS;
    for (;;) {
      if (this.#observers.some(({ connected }) => !connected)) throw new Error('an observer process has exited');
      const since = this.now();
      await sleep(1000);
      const down = () => this.recorder.unavailable(since).map((service) => `${service} is down`);
      const nodes = down().length > 0 ? [] : await Promise.all(this.machines.map((it) => this.#nodeProblem(it)));
      const problems = [...down(), ...nodes.filter((problem) => problem !== null)];
      if (problems.length === 0) return;
      if (this.now() > deadline) {
        throw new Error(`the cluster did not recover within ${RECOVERY_MS / 1000} s: ${problems.join('; ')}`);
      }
    }
  }

  /** Stops the observers, and completes the history with the rows that the database holds. */
  async finish(): Promise<void> {
    clearInterval(this.#sampler);
    for (const child of this.#observers) child.removeAllListeners('message').kill('SIGKILL');
    this.recorder.finish(this.now());
    const query = `PGCONNECT_TIMEOUT=5 psql -h ${SERVICE_ADDRESSES.postgresql} -U postgres -Atc 'SELECT id FROM soak'`;
    const { ok, text } = await (this.machines.find(({ isOn }) => isOn) ?? this.site.alpha).tryAsync(query);
    if (ok) this.recorder.history.stored = text.split('\n').map(Number);
  }

  /** Saves each machine's system journal of all boots, and baton's status and event log. */
  async saveLogs(out: string): Promise<void> {
    for (const machine of this.machines) {
      const journal = join(this.#folder, machine.name, 'upper/var/log/journal');
      await machine.tryAsync('journalctl --sync');
      // Reading from the host also works for a machine that is off.
      execFileSync('sh', [
        '-c',
        'journalctl -D "$1" -o short-iso-precise > "$2" 2>&1 || true',
        '-',
        journal,
        join(out, `${machine.name}-journal.log`),
      ]);
      const { text } = await machine.tryAsync(
        'set +e -x; baton status; baton report --all; baton events; cat /var/lib/baton/uptime.jsonl; ip address; ip route; tail -n 300 /var/log/postgresql/*.log',
      );
      writeFileSync(join(out, `${machine.name}-state.log`), `${text}\n`);
    }
  }

  async remove(): Promise<void> {
    for (const child of this.#observers) child.kill('SIGKILL');
    this.#fenceServer?.close().closeAllConnections();
    await Promise.all([...this.supplies.values()].map((supply) => supply.close()));
    await this.site.remove();
    for (const { disks } of this.machines) for (const device of disks.values()) execFileSync('losetup', ['-d', device]);
  }
}

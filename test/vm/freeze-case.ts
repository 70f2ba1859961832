/**
 * Freezes the active node as a whole machine, including its kernel and the clock that closes its gate. This is the only
 * timing-related exception to invariant S1. Two nodes on the host kernel take over, and then the machine resumes.
 *
 *     alpha (guest) ══ sw, hb ══ beta, gamma (namespaces of this kernel), watcher
 */

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import type { CommandResult } from '../../drivers/lab.js';
import { DaemonProcess } from '../../drivers/namespaces/daemon-process.js';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { runIpBatch } from '../../drivers/namespaces/shell.js';
import { duration } from '../../drivers/scenario/scenario.js';
import { leaseMs } from '../../src/base/lease-duration.js';
import { poll } from '../kit/wait.js';
import { assertThat, type VmCase, type VmFixture } from './case.js';
import { GuestDaemon } from './guest-daemon.js';
import type { VirtualMachine } from './machine.js';
import { guestNicMac, VmNetwork } from './segment.js';
import { SLOW_GUEST_TIMING } from './timing.js';

const KEY = 'ba'.repeat(32);
const ADDRESS = '10.77.0.100';
const NODES = ['alpha', 'beta', 'gamma'];
const HOLDER_WITHIN_MS = 120_000;
const FROZEN_MS = 25_000;

const CLUSTER = {
  timing: SLOW_GUEST_TIMING,
  nets: { public: { heartbeat: 'public' }, private1: { heartbeat: 'private' } },
  nodes: Object.fromEntries(
    NODES.map((name, i) => [
      name,
      {
        public: { primary: 'eth0', address: [`10.77.0.${i + 1}/24`] },
        private1: { primary: 'eth1', address: [`10.78.0.${i + 1}/24`] },
      },
    ]),
  ),
  packages: { web: { nodes: NODES, resources: [{ address: ADDRESS, net: 'public' }] } },
};

/** A resumed active node may keep answering for its lease plus the margin by which the gate may be late. */
const { nodeTimeout, margin } = SLOW_GUEST_TIMING;
const MARGIN_MS = duration.parse(margin);
const BOUND_MS = leaseMs({ nodeTimeoutMs: duration.parse(nodeTimeout), marginMs: MARGIN_MS }) + MARGIN_MS;
/**
 * The measurement tolerance: two probes of the watcher, plus the time for a QEMU monitor command to reach the emulated
 * clock.
 */
const MEASURED_WITHIN_MS = 100;

class Cluster {
  readonly beta: DaemonProcess;
  readonly gamma: DaemonProcess;
  readonly segment: VmNetwork;

  private constructor(segment: VmNetwork, beta: DaemonProcess, gamma: DaemonProcess) {
    this.segment = segment;
    this.beta = beta;
    this.gamma = gamma;
  }

  static async place(fixture: VmFixture, segment: VmNetwork): Promise<Cluster> {
    const key = join(fixture.folder, 'key');
    await writeFile(key, `${KEY}\n`, { mode: 0o600 });
    const config = join(fixture.folder, 'cluster.yaml');
    await writeFile(config, stringify({ cluster: 'drill', key, ...CLUSTER }));
    const place = async (node: string, i: number): Promise<DaemonProcess> => {
      const namespace = await segment.addNode(node, ['sw', 'hb']);
      await runIpBatch(namespace, [`address add 10.77.0.${i}/24 dev eth0`, `address add 10.78.0.${i}/24 dev eth1`]);
      const folder = join(fixture.folder, node);
      await mkdir(folder, { mode: 0o700 });
      return new DaemonProcess({ node, namespace, folder, config });
    };
    return new Cluster(segment, await place('beta', 2), await place('gamma', 3));
  }

  async untilHeldBy(who: string, holds: (mac: string) => boolean): Promise<void> {
    if (await poll(() => holds(this.segment.lastAnsweringMac(ADDRESS) ?? ''), { withinMs: HOLDER_WITHIN_MS })) return;
    throw new Error(`${who} does not answer for ${ADDRESS}; beta says:\n${this.beta.log().slice(-3000)}`);
  }

  async stop(): Promise<void> {
    await Promise.all([this.beta, this.gamma].map((daemon) => daemon.end('SIGKILL')));
  }
}

const isGuest = (mac: string): boolean => mac === guestNicMac(0);

/** Freezes the machine until another node serves, resumes it, and reports how long both answered at the same time. */
async function freeze(
  fixture: VmFixture,
  machine: VirtualMachine,
  cluster: Cluster,
  what: string,
  before?: string,
): Promise<void> {
  const { segment } = cluster;
  await cluster.untilHeldBy('alpha', isGuest);
  await sleep(3000);
  if (before !== undefined) await machine.runOrThrow(before);
  const frozenAt = monotonicMs();
  await machine.do('stop');
  await cluster.untilHeldBy('beta or gamma', (mac) => !isGuest(mac));
  const takenAt = segment.answers.findLast((one) => isGuest(one.mac))?.at ?? frozenAt;
  const firstOther = segment.answers.find((one) => one.at > takenAt && !isGuest(one.mac))!.at;
  await sleep(Math.max(0, frozenAt + FROZEN_MS - monotonicMs()));
  const thawedAt = monotonicMs();
  await machine.do('cont');
  await sleep(BOUND_MS + 3000);
  const late = segment.answers.filter((one) => isGuest(one.mac) && one.at > thawedAt);
  const lastMs = late.length === 0 ? 0 : late.at(-1)!.at - thawedAt;
  fixture.report(
    `${what}: taken over ${(firstOther - frozenAt).toFixed(0)} ms after the freeze; after the thaw alpha answered ${late.length} questions, the last after ${lastMs.toFixed(0)} ms (bound ${BOUND_MS.toFixed(0)} ms)`,
  );
  // A batond that is at work may close the gate before the first question arrives.
  if (before !== undefined) assertThat(late.length > 0, 'the lease of alpha had expired before the freeze');
  assertThat(lastMs <= BOUND_MS + MEASURED_WITHIN_MS, `alpha answered for ${lastMs.toFixed(0)} ms after the thaw`);
  assertThat(!isGuest(segment.lastAnsweringMac(ADDRESS)!), 'alpha still answers');
}

async function run(fixture: VmFixture): Promise<void> {
  const segment = await VmNetwork.build('freeze', ['sw', 'hb']);
  let cluster: Cluster | null = null;
  try {
    const machine = await fixture.boot('alpha', { namespace: segment.namespace, cards: VmNetwork.cards(2) });
    await machine.runOrThrow('ip link set eth0 up; ip link set eth1 up');
    await machine.runOrThrow('ip address add 10.77.0.1/24 dev eth0; ip address add 10.78.0.1/24 dev eth1');
    cluster = await Cluster.place(fixture, segment);
    await segment.watch('sw', '10.77.0.254/24', [ADDRESS]);
    const daemon = await GuestDaemon.start(machine, 'alpha', CLUSTER, KEY);
    await cluster.beta.start();
    await cluster.gamma.start();
    await daemon.until((line) => line.event === 'package' && line.to === 'running', 'serving', HOLDER_WITHIN_MS);
    await freeze(fixture, machine, cluster, 'its batond stopped just before', 'kill -STOP $(cat /tmp/batond.pid)');
    await machine.runOrThrow('kill -CONT $(cat /tmp/batond.pid)');
    const moved = await untilMoved(cluster.beta, machine);
    fixture.report(`moved back: ${moved}`);
    await freeze(fixture, machine, cluster, 'its batond at work');
  } finally {
    await cluster?.stop();
    await segment.destroy();
  }
}

/** Retries the move to alpha, because the resumed node must rejoin the cluster before a package can move there. */
async function untilMoved(beta: DaemonProcess, alpha: VirtualMachine): Promise<string> {
  const move = () => beta.runCommand(['package', 'move', 'web', '--to', 'alpha']);
  let last!: CommandResult;
  if (await poll(async () => (last = await move()).code === 0, { withinMs: HOLDER_WITHIN_MS, everyMs: 5000 })) {
    return last.stdout.trim();
  }
  const { text } = await alpha.run('cat /proc/loadavg; tail -n 30 /tmp/batond.log');
  throw new Error(`web cannot be moved to alpha: ${last.stderr}\nThe load and the log of alpha:\n${text}`);
}

export const FREEZE_CASE: VmCase = {
  name: 'freeze',
  title: 'an active node that is frozen with its kernel stops answering soon after it resumes',
  run,
};

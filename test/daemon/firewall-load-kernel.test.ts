/**
 * Loads a large set on an active node whose processor is shared with many other programs.
 * In CI, `test/drivers/linux/gate-kernel.test.ts` shows that the same load has no listener.
 *
 * @module-tag release
 */

import { execFile, execFileSync, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { plainNetwork } from '../bench/network.js';
import { waitUntil } from '../kit/wait.js';

const NODES = ['alpha', 'beta', 'gamma'];
const VIP = '10.77.0.100';
const NETWORKS = 40_000;
const BUSY_PROGRAMS = 24;

test.skipIf(kernelLabUnavailableReason())(
  `loading ${NETWORKS} networks beside ${BUSY_PROGRAMS} busy programs neither closes the gate nor moves the address`,
  { timeout: 300_000 },
  async () => {
    const lab = new NamespacesLab();
    onTestFinished(() => lab.destroy());
    const web = { nodes: NODES, resources: [{ address: VIP, net: 'public' }] };
    await lab.build(plainNetwork(NODES, [VIP], { packages: { web } }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await waitUntil('a node serves', () => lab.currentOwner(VIP) !== null);
    const active = lab.currentOwner(VIP)!;
    const inside = ['netns', 'exec', lab.namespaceOf(active)];
    const rules = (): string => execFileSync('ip', [...inside, 'nft', 'list', 'ruleset'], { encoding: 'utf8' });
    await waitUntil('the lease is renewed with packets', () => rules().includes('chain renew'));

    const networks = Array.from({ length: NETWORKS }, (_, i) => `100.${i >> 8}.${i & 255}.0/25`);
    const file = lab.pathOf(active, 'banned.nft');
    writeFileSync(
      file,
      `table inet other { set banned { type ipv4_addr; flags interval; elements = { ${networks.join()} }; }; }`,
    );
    const core = /^Cpus_allowed_list:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))![1]!;
    const pid = /"pid":(\d+)/.exec(lab.logs()[active]!)![1]!;
    execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', core, pid]);
    for (let i = 0; i < BUSY_PROGRAMS; i++) {
      const program = spawn('timeout', ['200', 'taskset', '--cpu-list', core, 'sh', '-c', 'while :; do :; done']);
      onTestFinished(() => void program.kill());
    }
    const begun = lab.now();
    await promisify(execFile)('ip', [...inside, 'taskset', '--cpu-list', core, 'nft', '-f', file]);
    await lab.runUntil(lab.now() + 2000);

    const changes = lab.journal().filter(({ event, at }) => ['gate', 'placed'].includes(event) && at > begun);
    expect([changes, lab.allOwners(VIP)]).toEqual([[], [active]]);
    // A busy machine delays some replies. A lease that has expired costs more.
    expect(lab.probes()[0]!.gaps.filter(({ fromMs, toMs }) => fromMs > begun && toMs - fromMs > 300)).toEqual([]);
  },
);

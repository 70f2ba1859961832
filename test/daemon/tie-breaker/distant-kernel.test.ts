/**
 * Two real daemons with the default timing, and a tie-breaker that runs as nobody in another subnet, 50 ms away.
 * `BATON_REPEAT=10 npx vitest run test/daemon/tie-breaker/distant-kernel` repeats each loss ten times.
 *
 * In CI, test/simulation/distant-tie-breaker-slow.test.ts and
 * test/cli/setup/join-running-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { runOrThrow } from '../../../drivers/namespaces/shell.js';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { printJournalOnFailure } from '../../journal-on-failure.js';
import { repetitions } from '../../repetitions.js';
import { DistantHost, NOBODY, TIE_BREAKER_ADDRESS } from './distant-host.js';

const ROUNDS = repetitions(1);
const ADDRESS = '10.77.0.100';
const NODES: Record<string, string> = { alpha: '10.77.0.1', beta: '10.77.0.2' };
/** After this time, every lease from before a fault has expired. */
const LEASES_OVER_MS = 1500;
const PATIENCE = { timeout: 20_000, interval: 50 };

const scenario = parseScenario(
  `
title: two nodes and a distant tie-breaker
topology:
  switches: [lan]
  nodes: { alpha: { eth0: lan }, beta: { eth0: lan } }
  routes: { alpha: [default via 10.77.0.254], beta: [default via 10.77.0.254] }
  clients: { router: { switch: lan, addresses: [10.77.0.254/24], probes: [${ADDRESS}] } }
cluster:
  nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  quorum: { arbiter: { baton: { address: ${TIE_BREAKER_ADDRESS} } } }
  packages: { web: { nodes: [alpha, beta], resources: [{ address: ${ADDRESS}, net: public }] } }
steps: []
until: 1s
`,
  'distant.yaml',
);

const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`two nodes and a distant tie-breaker ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  let host: DistantHost;
  let pid: number;
  type Heal = () => Promise<unknown>;

  const otherThan = (node: string): string => (node === 'alpha' ? 'beta' : 'alpha');

  /** Waits until all three machines vote, and returns the active node. */
  const healthy = (): Promise<string> =>
    vi.waitFor(async () => {
      for (const node of Object.keys(NODES)) {
        const { membership, alarms } = (await lab.status(node))!;
        expect(alarms.filter(({ what }) => /arbiter|quorum/.test(what))).toEqual([]);
        expect(membership).toMatchObject({ quorum: true, arbiter: { kind: 'baton', reachable: true } });
        expect(membership).not.toHaveProperty('previousVoters');
        expect(membership!.voters).toHaveLength(3);
        expect(membership!.committed).toBe(membership!.version);
        expect(membership!.leaseLeftMs).toBeGreaterThan(0);
      }
      expect(lab.currentOwner(ADDRESS)).not.toBeNull();
      return lab.currentOwner(ADDRESS)!;
    }, PATIENCE);

  /** Returns the nodes whose gate is open. */
  async function activeNodes(): Promise<string[]> {
    const statuses = await Promise.all(Object.keys(NODES).map((node) => lab.status(node)));
    return statuses.flatMap((status) => (status?.gate === 'open' ? [status.node] : []));
  }

  async function inject(...texts: string[]): Promise<Heal> {
    const faults = texts.map(parseFault);
    for (const fault of faults) await lab.injectFault(fault);
    return () => Promise.all(faults.map((fault) => lab.clearFault(fault)));
  }

  const cutOffFromTieBreaker = (node: string): Promise<Heal> =>
    host.drop(`ip saddr ${NODES[node]}`, `ip daddr ${NODES[node]}`);

  /** Returns the longest time since `from` during which no node answered for the address. */
  function longestGapMs(from: number): number {
    const intervals = lab.ownershipIntervals().filter(({ toMs }) => toMs >= from);
    return Math.max(0, ...intervals.slice(1).map((one, i) => one.fromMs - intervals[i]!.toMs));
  }

  beforeAll(async () => {
    host = new DistantHost();
    await lab.build(scenario);
    await host.connect(lab.namespaceOf('router'));
    await host.join((await lab.runCommand('alpha', ['arbiter', 'credentials'])).stdout);
    pid = host.start();
    await Promise.all(Object.keys(NODES).map((node) => lab.startDaemon(node)));
    lab.begin();
    await healthy();
  });

  afterAll(async () => {
    await host?.remove();
    await lab.destroy();
  });

  it('the tie-breaker has no privileges, and is at least 50 ms away', async () => {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    expect(status).toMatch(new RegExp(`^Uid:(\\t${NOBODY}){4}$`, 'm'));
    expect(status).toMatch(/^CapPrm:\t0+$/m);
    const ping = ['netns', 'exec', lab.namespaceOf('alpha'), 'ping', '-c', '1', '-w', '5', TIE_BREAKER_ADDRESS];
    expect(Number(/time=([\d.]+)/.exec(await runOrThrow('ip', ping))![1])).toBeGreaterThanOrEqual(50);
  });

  const LOSSES: Record<string, (active: string) => Promise<Heal>> = {
    // The cases after this one show that the tie-breaker votes again.
    async 'the tie-breaker and its disk'() {
      const reconnect = await host.drop('meta l4proto tcp');
      await host.kill();
      host.loseDisk();
      return async () => {
        host.start();
        await reconnect();
      };
    },
    'the link between the active node and the tie-breaker': cutOffFromTieBreaker,
    'the link between the standby node and the tie-breaker': (active) => cutOffFromTieBreaker(otherThan(active)),
    'the link between the nodes': () => inject('block alpha beta', 'block beta alpha'),
    'the standby node': (active) => inject(`power-off ${otherThan(active)}`),
    'the active node': (active) => inject(`power-off ${active}`),
  };

  it.each(Object.keys(LOSSES))(
    'losing %s leaves exactly one active node',
    async (loss) => {
      printJournalOnFailure(lab);
      const gaps: number[] = [];
      for (let round = 0; round < ROUNDS; round++) {
        const active = await healthy();
        const from = lab.now();
        const heal = await LOSSES[loss]!(active);
        await sleep(LEASES_OVER_MS);
        await vi.waitFor(async () => expect(await activeNodes()).toEqual([lab.currentOwner(ADDRESS)]), PATIENCE);
        if (loss === 'the active node') expect(lab.currentOwner(ADDRESS)).toBe(otherThan(active));
        expect(await lab.reaches('router', ADDRESS)).toBe(true);
        gaps.push(Math.round(longestGapMs(from)));
        await heal();
        await healthy();
        expect(lab.overlaps()).toEqual([]);
      }
      console.log(`losing ${loss}: no node answered for ${gaps.join(', ')} ms`);
    },
    60_000 * ROUNDS,
  );

  it(
    'the last node keeps its lease although 5 percent of the packets to and from the tie-breaker are lost',
    { timeout: 60_000 * ROUNDS },
    async () => {
      printJournalOnFailure(lab);
      const active = await healthy();
      await inject(`power-off ${otherThan(active)}`);
      await sleep(LEASES_OVER_MS);
      const from = lab.now();
      await host.drop('numgen random mod 100 < 5');
      await sleep(10_000 * ROUNDS);
      expect(await activeNodes()).toEqual([active]);
      expect(longestGapMs(from)).toBe(0);
    },
  );
});

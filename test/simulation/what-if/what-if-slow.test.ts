import { describe, expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { FaultError, SimulationError } from '../../../src/simulation/what-if/fault-error.js';
import { predictFaultImpact } from '../../../src/simulation/what-if/prediction.js';
import { buildWhatIfScenario } from '../../../src/simulation/what-if/simulation-run.js';
import { whatIfInputFromStatus, type WhatIfSituation } from '../../../src/simulation/what-if/situation.js';
import { collectAuditWarnings } from '../../../src/simulation/what-if/warnings.js';
import { buildLab } from '../../kit/simulator.js';
import { sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

const ask = (at: WhatIfSituation, ...faults: string[]) =>
  predictFaultImpact(
    at,
    faults.map((fault) => ({ at: 0, fault })),
    { rehearsals: 1 },
  );

/** Runs a cluster in a separate simulator and returns its situation as reported by beta's daemon. */
async function liveSituation(
  existingFaults: readonly string[],
  commands: readonly string[][] = [],
  noRelays: string[] = [],
): Promise<WhatIfSituation> {
  const lab = await buildLab(buildWhatIfScenario({ ...sampleSituation(), noRelays }, []).scenario, { seed: 7 });
  for (const node of ['alpha', 'beta']) await lab.startDaemon(node);
  await lab.runUntil(lab.now() + 5000);
  for (const command of commands) expect(await lab.runCommand('beta', command)).toMatchObject({ code: 0 });
  for (const existingFault of existingFaults) await lab.injectFault(parseFault(existingFault));
  await lab.runUntil(lab.now() + 5000);
  const status = (await lab.status('beta'))!;
  return whatIfInputFromStatus(TWO_SWITCH_CONFIG, 'cluster.yaml', status);
}

describe('what-if', () => {
  it('what-if predicts a failover, its outage and the new active node', async () => {
    const { packages, addresses, timeline, differs, drill } = await ask(sampleSituation(), 'power-off alpha');
    expect(drill.failures).toEqual([]);
    expect(differs).toEqual([]);
    expect(packages).toMatchObject([{ package: 'web', before: 'alpha', after: ['beta'], outage: { forGood: 0 } }]);
    expect(packages[0]!.outage.ms).toBeGreaterThan(700);
    expect(packages[0]!.outage.ms).toBeLessThan(1100);
    expect(addresses).toMatchObject([{ address: '10.77.0.1', node: 'alpha', outage: { forGood: 1 } }]);
    expect(timeline[0]).toEqual({ at: 0, what: 'fault', text: 'power-off alpha' });
    expect(timeline.some(({ text }) => /placed alpha → beta \(node-lost\)/.test(text))).toBe(true);
  });

  it(
    'what-if watches a lossy cable until its traffic has moved, and predicts no move for a saturated one',
    { tags: 'release' },
    async () => {
      const causesAfter = async (fault: string): Promise<string[]> =>
        (await ask(sampleSituation(), fault)).timeline.flatMap(({ entry }) =>
          entry?.event === 'switch-started' || entry?.event === 'alarm-raised' ? entry.cause : [],
        );
      expect(await causesAfter('loss 1% alpha.eth0 out')).toEqual(['lossy', 'link-degraded']);
      expect(await causesAfter('delay 40ms alpha.eth1')).toContain('path-slow');
      expect(await causesAfter('saturate out alpha.eth0')).toEqual([]);
    },
  );

  it(
    'what-if predicts a relayed move for an orderly stop, unless the status reports a fallback',
    { tags: 'release' },
    async () => {
      const isRelayed = async (noRelays: string[]): Promise<boolean> => {
        const { timeline } = await ask(await liveSituation([], [], noRelays), 'stop alpha');
        return timeline.some(({ text }) => text.includes('relay (switched)'));
      };
      expect([await isRelayed([]), await isRelayed(['alpha'])]).toEqual([true, false]);
    },
  );

  it('the downtime after a crash includes the time to detect it', async () => {
    const checked = sampleSituation(TWO_SWITCH_CONFIG, ['nodes: [alpha, beta]', '$&, checks: [{ tcp: 80 }]']);
    const { mostMs } = (await ask(checked, 'service-off alpha web')).packages[0]!.outage;
    expect(mostMs).toBeGreaterThan(600);
    expect(mostMs).toBeLessThan(1000);
  });

  it(
    'what-if predicts that a failed health check moves a package, unless it also fails on the other node',
    { tags: 'release' },
    async () => {
      const checked = sampleSituation(TWO_SWITCH_CONFIG, [
        'nodes: [alpha, beta]',
        '$&, checks: [{ tcp: 80, every: 200ms, timeout: 100ms }]',
      ]);
      const moved = await ask(checked, 'service-off alpha web');
      expect(moved.packages).toMatchObject([{ before: 'alpha', after: ['beta'] }]);
      expect(moved.timeline.map(({ text }) => text).join()).toContain('(check-failed)');
      const failingChecks = [{ node: 'beta', package: 'web', nth: 1, kind: 'optional' } as const];
      const ill = { ...checked, deviations: { ...checked.deviations, failingChecks } };
      expect((await ask(ill, 'service-off alpha web')).packages).toMatchObject([
        { after: ['alpha'], outage: { forGood: 1 }, onDeadService: true },
      ]);
      expect(collectAuditWarnings(ill, [])).toContain(
        'A health check of package web is failing on beta, so the package fails over there only as a last resort.',
      );
      await expect(ask(sampleSituation(), 'service-off alpha web')).rejects.toThrow(
        'no package in this cluster has health checks',
      );
    },
  );

  it('what-if injects two faults at different times, and the second acts on the result of the first', async () => {
    const { packages, timeline } = await predictFaultImpact(
      sampleSituation(),
      [
        { at: 2000, fault: 'cut alpha.eth1' },
        { at: 0, fault: 'cut alpha.eth0' },
      ],
      { rehearsals: 1 },
    );
    expect(timeline.filter(({ what }) => what === 'fault').map(({ at, text }) => [at, text])).toEqual([
      [0, 'cut alpha.eth0'],
      [2000, 'cut alpha.eth1'],
    ]);
    expect(packages[0]).toMatchObject({ before: 'alpha', after: ['beta'], outage: { forGood: 0 } });
  });

  it('what-if reports the range of outages over several simulation runs', { tags: 'release' }, async () => {
    const { packages, rehearsals } = await predictFaultImpact(
      sampleSituation(),
      [{ at: 0, fault: 'power-off alpha' }],
      {
        rehearsals: 3,
      },
    );
    expect(rehearsals).toBe(3);
    const { leastMs, mostMs } = packages[0]!.outage;
    expect(mostMs).toBeGreaterThan(leastMs);
  });

  it(
    'what-if predicts that killing a daemon causes an outage only from lease expiry until it is declared offline (C6b)',
    { tags: 'release' },
    async () => {
      const killed = await predictFaultImpact(sampleSituation(), [{ at: 0, fault: 'kill alpha' }], { rehearsals: 9 });
      expect(killed.packages).toMatchObject([{ before: 'alpha', after: ['beta'], outage: { forGood: 0 } }]);
      // The limit is half a heartbeat interval. Waiting for the next heartbeat would add a whole one.
      expect(killed.packages[0]!.outage.mostMs).toBeLessThan(100);
    },
  );

  it('what-if starts from the live state, including a moved package and a dead NIC on the other node', async () => {
    const live = await liveSituation(['drop both alpha.eth0'], [['package', 'move', 'web', '--to', 'beta']]);
    expect(live.deviations).toMatchObject({
      holders: { web: 'beta' },
      nics: { 'alpha.eth0': expect.any(String) as string },
      lost: [],
    });
    const { packages, differs, from, node } = await ask(live, 'power-off beta');
    expect([from, node, differs]).toEqual(['live', 'beta', []]);
    expect(packages).toMatchObject([{ before: 'beta', after: ['alpha'] }]);
  });

  it('what-if predicts a permanent outage if the live cluster has already lost its only standby', async () => {
    const live = await liveSituation(['power-off alpha']);
    expect(live.deviations).toMatchObject({ lost: ['alpha'], holders: { web: 'beta' } });
    const { packages, differs } = await ask(live, 'power-off beta');
    expect(differs).toEqual([]);
    expect(packages).toMatchObject([{ before: 'beta', after: [null], outage: { forGood: 1 } }]);
  });

  it(
    'what-if can start from the last of three nodes, after the others failed in turn and the voters shrank',
    { tags: 'release' },
    async () => {
      const three = sampleSituation(
        TWO_SWITCH_CONFIG,
        [
          'quorum:',
          `  gamma:\n    public: { primary: eth0, standby: [eth1], address: 10.77.0.3/24 }\n    private1: { primary: hb0, address: 10.78.0.3/24 }\nquorum:`,
        ],
        ['nodes: [alpha, beta]', 'nodes: [alpha, beta, gamma]'],
      );
      three.deviations = { ...three.deviations, lost: ['gamma', 'alpha'], holders: { web: 'beta' } };
      const { packages, addresses, differs } = await ask(three, 'cut beta.eth1', 'power-off alpha');
      expect(differs).toEqual([]);
      expect(packages).toMatchObject([{ before: 'beta', after: ['beta'], outage: { mostMs: 0 } }]);
      // Those addresses were already down before the fault.
      expect(addresses).toEqual([]);
    },
  );

  it.each<[string, ...[string | RegExp, string][]]>([
    ['has the address that the simulated client would use', ['10.77.0.9', '10.77.0.250']],
    [
      'is in another subnet and only one local address is free',
      ['10.77.0.9', '192.0.2.9'],
      ['10.77.0.254', '10.77.0.6'],
      ['10.77.0.1/24', '10.77.0.1/29'],
      ['10.77.0.2/24', '10.77.0.2/29'],
      ['{ address: 10.77.0.100,', '{ address: 10.77.0.4, net: public }, { address: 10.77.0.3,'],
    ],
  ])('what-if predicts a failover when the arbiter %s', { tags: 'release' }, async (_, ...changes) => {
    const { packages } = await ask(sampleSituation(TWO_SWITCH_CONFIG, ...changes), 'power-off alpha');
    expect(packages).toMatchObject([{ before: 'alpha', after: ['beta'], outage: { forGood: 0 } }]);
    expect(packages[0]!.outage.ms).toBeGreaterThan(700);
  });

  it('what-if takes into account that an operator has stopped a package', async () => {
    const live = await liveSituation([], [['package', 'halt', 'web']]);
    expect(live.deviations.stopped).toEqual(['web']);
    const { packages } = await ask(live, 'power-off alpha');
    expect(packages).toMatchObject([{ before: null, after: [null] }]);
  });

  it('what-if keeps a stopped package stopped even if its node is offline', async () => {
    const live = await liveSituation(['power-off alpha'], [['package', 'halt', 'web']]);
    const { packages, differs } = await ask(live, 'cut beta.eth0');
    expect(differs).toEqual([]);
    expect(packages).toMatchObject([{ before: null, after: [null] }]);
  });

  it.each([
    [
      'as surviving a node failure if one member is external',
      ['10.77.0.1', '10.77.0.2', '10.77.0.9'],
      'beta',
      /keep working even if the etcd members that run on cluster nodes fail/,
    ],
    ['as failing with a node if no member is external', ['10.77.0.1', '10.77.0.2'], null, /^((?!members).)*$/],
  ])(
    'what-if takes into account that etcd arbiter members on cluster nodes fail with those nodes, and models the arbiter %s',
    { tags: 'release' },
    async (_, hosts, successor, expected) => {
      const endpoints = `[${hosts.map((host) => `'http://${host}:2379'`).join(', ')}]`;
      const members = sampleSituation(TWO_SWITCH_CONFIG, ["['http://10.77.0.9:2379']", endpoints]);
      const { packages, assumed } = await ask(members, 'power-off alpha');
      expect(packages).toMatchObject([
        { before: 'alpha', after: [successor], outage: { forGood: successor === null ? 1 : 0 } },
      ]);
      expect(assumed.join()).toMatch(expected);
    },
  );

  it('what-if fails instead of guessing if it cannot simulate the cluster', async () => {
    const broken = sampleSituation();
    broken.wiring.segments[0]!.hub = 'nowhere';
    await expect(ask(broken, 'power-off alpha')).rejects.toThrow(SimulationError);
  });

  it('what-if predicts split brain for a partition with quorum: none', async () => {
    const none = sampleSituation(TWO_SWITCH_CONFIG, [/^quorum: .*$/m, 'quorum: none']);
    const { twoHolders } = await ask(none, 'split alpha|beta');
    expect(twoHolders).toMatchObject([{ address: '10.77.0.100', nodes: ['alpha', 'beta'] }]);
  });

  it('what-if rejects a fault on an unknown component before it simulates anything', async () => {
    await expect(ask(sampleSituation(), 'power-off alpha', 'cut alpha.eth9')).rejects.toThrow(FaultError);
  });
});

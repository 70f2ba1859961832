/** Tests what moves, and what does not, when a NIC answers pings but fails to carry another kind of traffic. */

import { describe, expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { ETHERTYPE_POLL } from '../../../../src/core/wire/ethernet.js';
import { scenario } from '../../../bench/network.js';
import { startLabAtOnce } from '../../../kit/simulator.js';

const VIP = '10.77.0.100';
const PAIR = { alpha: ['eth0'], beta: ['eth0'] };
const STANDBYS = { alpha: ['eth0', 'eth1'], beta: ['eth0', 'eth1'] };
const THREE = { ...PAIR, gamma: ['eth0'] };
const ALL_NICS = ['alpha.eth0', 'alpha.eth1', 'beta.eth0', 'beta.eth1'];

async function start(nodes: Record<string, string[]>) {
  const names = Object.keys(nodes);
  const each = (of: (nics: string[], n: number) => object) =>
    Object.fromEntries(names.map((name, i) => [name, of(nodes[name]!, i + 1)]));
  const topology = {
    switches: ['left'],
    nodes: each((nics) => Object.fromEntries(nics.map((nic) => [nic, 'left']))),
    clients: {
      client: { switch: 'left', addresses: ['10.77.0.50/24'], probes: [VIP] },
      router: { switch: 'left', addresses: ['10.77.0.254/24'] },
    },
  };
  const cluster = {
    nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'] } },
    nodes: each(([primary, ...standby], n) => ({ public: { primary, standby, address: `10.77.0.${n}/24` } })),
    ...(names.length === 2 && { quorum: 'none' }),
    packages: { web: { nodes: names, ports: [80], resources: [{ address: VIP, net: 'public' }] } },
  };
  const lab = await startLabAtOnce(scenario('impairment', topology, cluster));
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  await wait(8);
  const alarmsOf = async (node: string) =>
    ((await lab.status(node))?.alarms ?? []).flatMap(({ what }) =>
      /impaired|link-degraded/.test(what) ? `${node} ${what}` : [],
    );
  return {
    lab,
    wait,
    inject: async (faults: string[]) => {
      for (const fault of faults) await lab.injectFault(parseFault(fault));
    },
    heal: async (faults: string[]) => {
      for (const fault of faults) await lab.clearFault(parseFault(fault));
    },
    alarms: async () => (await Promise.all(names.map(alarmsOf))).flat(),
    moves: () =>
      lab.journal().flatMap(({ event, node, from, to, cause }) => {
        if (event === 'switch-done') return `${cause} ${node}.${to}`;
        return event === 'placed' && from && to !== 'halt' ? `${cause} ${to}` : [];
      }),
    blamed: () => [
      ...new Set(
        lab.journal().flatMap(({ event, node, nic, to }) => {
          return event === 'nic-health' && /impaired|small-frames|lossy/.test(to!) ? `${node}.${nic}` : [];
        }),
      ),
    ],
  };
}

interface Case {
  why: string;
  nodes: Record<string, string[]>;
  faults: string[];
  blamed?: string[];
  moves?: string[];
  alarms?: string[];
  isOutage?: true;
}

const CASES: Case[] = [
  {
    why: 'a third node shows who is deaf to multicast',
    nodes: THREE,
    faults: ['drop-multicast in alpha.eth0'],
    blamed: ['alpha.eth0'],
    moves: ['lossy-link beta'],
    alarms: ['alpha link-impaired'],
  },
  {
    why: 'a third node shows that storm control on a standby node is not the fault of the active one',
    nodes: THREE,
    faults: ['drop-multicast out beta.eth0'],
    blamed: ['beta.eth0'],
    alarms: ['beta link-impaired'],
  },
  {
    why: 'a standby that is deaf to multicast is only reported',
    nodes: STANDBYS,
    faults: ['drop-multicast in alpha.eth1'],
    blamed: ['alpha.eth1'],
    alarms: ['alpha link-impaired'],
  },
  {
    why: 'a plain pair cannot tell storm control from a deaf card',
    nodes: PAIR,
    faults: ['drop-multicast out beta.eth0'],
    alarms: ['alpha path-impaired'],
  },
  {
    why: 'all cards lose multicast together',
    nodes: STANDBYS,
    faults: ALL_NICS.map((nic) => `drop-multicast in ${nic}`),
    alarms: ['alpha path-impaired', 'beta path-impaired'],
  },
  { why: 'the peer dies', nodes: STANDBYS, faults: ['power-off beta'] },
  { why: 'the router dies', nodes: STANDBYS, faults: ['client-off router'] },
  {
    why: 'a firewall on the standby node blocks only heartbeats',
    nodes: STANDBYS,
    faults: ['close-port beta'],
  },
  { why: 'a firewall on the active node blocks only heartbeats', nodes: STANDBYS, faults: ['close-port alpha'] },
  {
    why: 'without a standby, wrong checksums are only reported',
    nodes: PAIR,
    faults: ['bad-checksums alpha.eth0'],
    isOutage: true,
    alarms: ['alpha path-impaired'],
  },
  {
    why: 'a standby that does not help is tried once',
    nodes: STANDBYS,
    faults: ['bad-checksums alpha.eth0', 'bad-checksums alpha.eth1'],
    isOutage: true,
    moves: ['standby-trial alpha.eth1', 'standby-trial alpha.eth0'],
    alarms: ['alpha path-impaired'],
  },
  {
    why: 'the target shows that the standby node loses large frames',
    nodes: PAIR,
    faults: ['small-frames beta.eth0'],
    blamed: ['beta.eth0'],
    alarms: ['beta link-degraded'],
  },
  { why: 'both cards lose large frames', nodes: PAIR, faults: ['small-frames alpha.eth0', 'small-frames beta.eth0'] },
  {
    why: 'the router ignores large pings',
    nodes: PAIR,
    faults: ['small-frames router.eth0', 'small-frames beta.eth0'],
  },
];

describe('a NIC that fails one kind of traffic', () => {
  test.each(CASES)('$why', async ({ nodes, faults, blamed = [], moves = [], alarms = [], isOutage = false }) => {
    const cluster = await start(nodes);
    await cluster.inject(faults);
    await cluster.wait(28);
    const seen = async () => ({ blamed: cluster.blamed(), moves: cluster.moves(), alarms: await cluster.alarms() });
    expect(await seen()).toEqual({ blamed, moves, alarms });
    const { packages } = (await cluster.lab.status('alpha'))!;
    expect(packages[0]!.reachability?.state === 'unreachable').toBe(isOutage);
    await cluster.heal(faults);
    await cluster.wait(10);
    expect(await seen()).toEqual({ blamed, moves, alarms: [] });
  });

  test('a router that limits pings does not shift the blame for large frames to the healthy node', async () => {
    const { inject, wait, blamed, moves, lab } = await start(PAIR);
    await inject(['limit-pings router 25', 'small-frames beta.eth0']);
    await wait(28);
    expect((await lab.status('alpha'))!.nets[0]!.quality.faults).not.toEqual([]);
    expect(blamed()).not.toContain('alpha.eth0');
    expect(moves()).toEqual([]);
  });

  test(
    'a primary that wrote wrong checksums gets the addresses back after five minutes',
    { tags: 'release' },
    async () => {
      const { inject, heal, wait, moves, alarms } = await start(STANDBYS);
      await inject(['bad-checksums alpha.eth0']);
      await wait(15);
      expect([moves(), await alarms()]).toEqual([['standby-trial alpha.eth1'], ['alpha link-impaired']]);
      await heal(['bad-checksums alpha.eth0']);
      await wait(305);
      expect([moves(), await alarms()]).toEqual([['standby-trial alpha.eth1', 'switch-back alpha.eth0'], []]);
    },
  );

  test('a repaired primary recovers although a filter has begun to drop all poll frames', async () => {
    const { lab, inject, heal, wait, moves } = await start(STANDBYS);
    for (const nic of ALL_NICS) {
      lab.network.ports
        .get(nic)!
        .cable!.droppedKinds.add({ towards: 1, matches: (it) => it.etherType === ETHERTYPE_POLL });
    }
    await inject(['cut alpha.eth0']);
    await wait(3);
    await heal(['cut alpha.eth0']);
    await wait(45);
    expect(moves()).toEqual(['carrier alpha.eth1', 'switch-back alpha.eth0']);
  });
});

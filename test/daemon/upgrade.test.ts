/** Daemons of the release and of today in one cluster on the kernel, upgraded node by node as docs/upgrading.md says. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NamespacesLab, refusal } from '../../drivers/namespaces/lab.js';
import { folderOf } from '../../drivers/namespaces/names.js';
import { replay } from '../../src/drill/replay/replay.js';
import { plainNetwork } from '../bench/network.js';
import { buildRelease, releaseRefusal } from '../release.js';
import { until } from './systemd.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';
const reason = refusal() ?? releaseRefusal();

describe.skipIf(reason)(`a cluster of baton 0.1.0 ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const holds = (node: string) => until(`${node} holds the address`, () => lab.holder(ADDRESS) === node);
  const operate = async (node: string, command: string) =>
    expect(await lab.operate(node, command.split(' ')), command).toMatchObject({ code: 0 });
  const arePeaceful = () =>
    until('all nodes have a quorum', async () => {
      const all = await Promise.all(NODES.map((node) => lab.status(node)));
      return all.every((it) => it?.membership?.quorum && it.peers.every(({ health }) => health === 'alive'));
    });
  const restartWith = async (node: string, program?: string) => {
    lab.install(node, program);
    await lab.inflict({ fault: 'restart', node });
    await arePeaceful();
  };

  beforeAll(async () => {
    const packages = { web: { nodes: NODES, movesMax: 100, resources: [{ address: ADDRESS, net: 'public' }] } };
    await lab.build(plainNetwork(NODES, [ADDRESS], { record: true, packages }));
    for (const node of NODES) lab.install(node, buildRelease());
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await arePeaceful();
    await operate('alpha', 'package move web --to alpha');
  });
  afterAll(() => lab.destroy());

  test('takes in a daemon of today, which opens its file, key, state and run directory', async () => {
    await restartWith('beta');
    await holds('alpha');
    const lost = lab.journal().filter(({ node, event }) => node === 'beta' && event === 'state-lost');
    // At its very first start.
    expect(lost).toHaveLength(1);
    expect((await lab.operate('beta', ['node', 'lock', 'gamma'])).code).toBe(1);
  });

  test('has left a recording that is replayed today', async () => {
    const state = join(folderOf(lab.namespaceOf('').slice(0, -1)), 'beta/state');
    const [first] = readdirSync(state).filter((name) => name.startsWith('recording-'));
    const { timeline } = await replay([join(state, first!)]);
    expect(timeline.map(({ entry }) => entry.event)).toContain('node-started');
  });

  test('moves the package both ways, and each version takes it from the other', async () => {
    await operate('alpha', 'package move web --to beta');
    await holds('beta');
    for (const [from, to] of [
      ['beta', 'alpha'],
      ['alpha', 'beta'],
    ] as const) {
      await lab.inflict({ fault: 'kill', node: from });
      await holds(to);
      await lab.heal({ fault: 'kill', node: from });
      await arePeaceful();
    }
    await operate('beta', 'package move web --to alpha');
    await holds('alpha');
  });

  test('is upgraded to the last node, and one goes back again', async () => {
    await restartWith('gamma');
    await restartWith('alpha');
    expect(readFileSync(lab.pathOf('alpha', 'log'), 'utf8')).not.toMatch(/gate cannot be made|is replaced, closed/);
    await restartWith('gamma', buildRelease());
    await operate('gamma', 'package move web --to gamma');
    await holds('gamma');
    expect(lab.overlaps()).toEqual([]);
  });
});

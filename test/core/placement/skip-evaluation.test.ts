import { beforeAll, describe, expect, it } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Node } from '../../../src/core/node.js';
import { scaleNetwork } from '../../bench/network.js';
import { startLabAtOnce } from '../../kit/simulator.js';

describe('an idle coordinator', () => {
  let lab: SimulatorLab;
  let node: Node;

  beforeAll(async () => {
    lab = await startLabAtOnce(scaleNetwork(3));
    await lab.runUntil(20_000);
    const nodes = [...lab.network.daemons.values()].map((daemon) => daemon.node!);
    node = nodes.find(({ state }) => state.membership.election.role === 'coordinator')!;
  });

  const wake = (): void => void node.step(node.state.membership.now, { kind: 'woke' });
  const staysIdle = (): boolean => {
    const { lookedAt } = node.state.placement;
    node.state.placement.lookedAt = -1;
    wake();
    const rested = node.state.placement.lookedAt === -1;
    node.state.placement.lookedAt = lookedAt;
    return rested;
  };

  it('an idle coordinator does not recompute placement because of requests that it has already answered', () => {
    expect(staysIdle()).toBe(true);
    const request = { ask: 'package-halt', package: node.options.cluster.packages[0]!.name, dryRun: true } as const;
    node.step(node.state.membership.now, { kind: 'operator-asked', id: 1, request });
    expect(Object.values(node.state.placement.tasks)).toMatchObject([{ answer: { ok: true } }]);
    wake();
    expect(staysIdle()).toBe(true);
  });

  it('an idle coordinator recomputes placement when the network state of a peer becomes unknown, as after its daemon restarts', () => {
    Object.values(node.state.health.peers)[0]!.nics = [];
    expect(staysIdle()).toBe(false);
  });
});

/** Tests which losses the explorer may inject while the remaining nodes can still recover without an operator. */

import { describe, expect, it, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { buildClusterFromSpec, type StrategyClusterSpec } from '../../../src/simulation/explorer/aim/fixture.js';
import { isSafeToInjectDiskLoss, wouldSurvivorsLoseMajority } from '../../../src/simulation/explorer/losses.js';
import { buildLab } from '../../kit/simulator.js';

const FOUR = ['alpha', 'beta', 'delta', 'gamma'];
const THREE = ['alpha', 'beta', 'gamma'];

describe('V1: a coordinator makes voters of nodes that later die, and omits a node that is still returning', () => {
  it.each<[string, string[], string[], string[], 'none' | 'dead' | 'there', boolean]>([
    [
      'two of the three reachable nodes die (seed 400770)',
      ['beta', 'alpha', 'delta'],
      ['beta', 'gamma'],
      FOUR,
      'there',
      true,
    ],
    ['two of the three reachable nodes survive', ['beta', 'gamma', 'delta'], ['beta', 'gamma'], FOUR, 'there', false],
    ['one node dies and the arbiter is up', ['beta', 'alpha'], ['beta', 'gamma'], THREE, 'there', false],
    ['one node dies and the arbiter is down', ['beta', 'alpha'], ['beta', 'gamma'], THREE, 'dead', true],
    ['one node dies and the third node returns', ['beta', 'alpha'], ['beta', 'gamma'], THREE, 'none', false],
    ['two of four nodes die', FOUR, ['beta', 'gamma'], FOUR, 'none', true],
    ['the coordinator is alone', ['beta'], ['beta', 'gamma'], THREE, 'none', false],
  ])(
    'the random fault generator detects whether the nodes that it is about to kill hold too many votes for the survivors to keep a quorum when %s',
    (_, heard, core, present, arbiter, is) => {
      expect(wouldSurvivorsLoseMajority(heard, core, present, arbiter)).toBe(is);
    },
  );
});

async function formed(ground: StrategyClusterSpec): Promise<{ lab: SimulatorLab; leader: string; others: string[] }> {
  const { scenario, nodes } = buildClusterFromSpec('losses', ground);
  const lab = await buildLab(scenario, { seed: 1 });
  for (const name of nodes) await lab.startDaemon(name);
  await lab.runUntil(5000);
  const leads = (name: string): boolean =>
    lab.network.daemons.get(name)!.node!.state.membership.election.role === 'coordinator';
  const leader = nodes.find(leads)!;
  return { lab, leader, others: nodes.filter((name) => name !== leader) };
}

test("V1: while the third node is being removed, the fault generator does not wipe the second node's disk, because that node is half of the next voters (seed 501340)", async () => {
  const { lab, leader, others } = await formed({ nodes: 3 });
  const [second, third] = others as [string, string];
  const voters = (): number =>
    lab.network.daemons.get(leader)!.node!.state.membership.record.document!.voters.next.length;
  await lab.injectFault(parseFault(`power-off ${third}`));
  await lab.runUntil(lab.now() + 2000);
  expect(isSafeToInjectDiskLoss(lab.network, second)).toBe(true);
  lab.startCommand(leader, ['node', 'remove', third]);
  await lab.runUntil(lab.now() + 100);
  expect(voters()).toBe(3);
  expect(isSafeToInjectDiskLoss(lab.network, second)).toBe(false);
});

test("with `quorum: none`, the fault generator may wipe the disk of the coordinator's peer, but not the coordinator's", async () => {
  const { lab, leader, others } = await formed({ nodes: 2, file: { quorum: 'none' } });
  expect(isSafeToInjectDiskLoss(lab.network, others[0]!)).toBe(true);
  expect(isSafeToInjectDiskLoss(lab.network, leader)).toBe(false);
});

/** What may be lost so that by the rules the others need nobody. */
import { describe, expect, it, test } from 'vitest';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { drawGround, type Ground } from '../../../src/drill/explorer/aim/ground.js';
import { canServe, mayLoseDisk, outvotes } from '../../../src/drill/explorer/losses.js';
import { parseFault } from '../../../src/drill/scenario.js';

const FOUR = ['alpha', 'beta', 'delta', 'gamma'];
const THREE = ['alpha', 'beta', 'gamma'];

describe('V1: a coordinator makes voters of those that die, and leaves out who is on his way back', () => {
  it.each<[string, string[], string[], string[], 'none' | 'dead' | 'there', boolean]>([
    ['two that die against it (seed 400770)', ['beta', 'alpha', 'delta'], ['beta', 'gamma'], FOUR, 'there', true],
    ['two of three that it hears live on', ['beta', 'gamma', 'delta'], ['beta', 'gamma'], FOUR, 'there', false],
    ['one that dies, and the arbiter', ['beta', 'alpha'], ['beta', 'gamma'], THREE, 'there', false],
    ['one that dies, and the arbiter is dead', ['beta', 'alpha'], ['beta', 'gamma'], THREE, 'dead', true],
    ['one that dies, and who comes back is the third', ['beta', 'alpha'], ['beta', 'gamma'], THREE, 'none', false],
    ['half of four', FOUR, ['beta', 'gamma'], FOUR, 'none', true],
    ['it is alone', ['beta'], ['beta', 'gamma'], THREE, 'none', false],
  ])('%s', (_, heard, core, present, arbiter, is) => {
    expect(outvotes(heard, core, present, arbiter)).toBe(is);
  });
});

async function formed(ground: Ground): Promise<{ lab: SimulatorLab; leader: string; others: string[] }> {
  const { scenario, nodes } = drawGround('losses', ground);
  const lab = new SimulatorLab({ seed: 1 });
  await lab.build(scenario);
  for (const name of nodes) await lab.startDaemon(name);
  await lab.runUntil(4000);
  const leads = (name: string): boolean =>
    lab.network.daemons.get(name)!.node!.state.membership.post.role === 'coordinator';
  const leader = nodes.find(leads)!;
  return { lab, leader, others: nodes.filter((name) => name !== leader) };
}

test('V1: once the third node is removed, the disk of the second is half of the voters to come (seed 501340)', async () => {
  const { lab, leader, others } = await formed({ nodes: 3 });
  const [second, third] = others as [string, string];
  const voters = (): number =>
    lab.network.daemons.get(leader)!.node!.state.membership.record.document!.voters.next.length;
  await lab.inflict(parseFault(`power-off ${third}`));
  await lab.runUntil(lab.now() + 2000);
  expect(mayLoseDisk(lab.network, second)).toBe(true);
  lab.ask(leader, ['node', 'remove', third]);
  await lab.runUntil(lab.now() + 100);
  expect(voters()).toBe(3);
  expect(mayLoseDisk(lab.network, second)).toBe(false);
  await lab.destroy();
});

test('with quorum none a coordinator makes no voters, and its peer may lose its disk', async () => {
  const { lab, leader, others } = await formed({ nodes: 2, file: { quorum: 'none' } });
  expect(mayLoseDisk(lab.network, others[0]!)).toBe(true);
  expect(mayLoseDisk(lab.network, leader)).toBe(false);
  await lab.destroy();
});

test('who can go on is asked of what nodes know, too: they store it once their disks let them (seed 1018330)', async () => {
  const { lab, leader, others } = await formed({ nodes: 3 });
  const core = [leader, others[0]!];
  expect(canServe(lab.network, core)).toBe(true);
  const { record } = lab.network.daemons.get(leader)!.node!.state.membership;
  const { version, voters } = record.document!;
  const next = voters.next.filter(({ name }) => !core.includes(name));
  record.document = {
    ...record.document!,
    version: { ...version, revision: version.revision + 1 },
    voters: { next, previous: voters.next },
  };
  expect(canServe(lab.network, core)).toBe(false);
});

test('a torn block of one that is no voter is not written again: without the disk nobody can count on it (seed 2015393)', async () => {
  const { lab, leader, others } = await formed({ nodes: 3, arbiter: 'disk' });
  const third = others[1]!;
  await lab.inflict(parseFault(`power-off ${third}`));
  await lab.runUntil(lab.now() + 3000);
  expect(canServe(lab.network, [leader, third])).toBe(true);
  await lab.inflict(parseFault(`arbiter-torn ${third}`));
  expect(canServe(lab.network, [leader, third])).toBe(false);
  await lab.destroy();
});

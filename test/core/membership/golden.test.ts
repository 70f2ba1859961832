/**
 * Compares message traces with golden files. Understand any difference first, and then regenerate the files with
 * `BATON_GOLDEN=1 npx vitest run test/core/membership/golden`. Repeated messages are shown only when they change, and times
 * are simulated milliseconds.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { ARBITER_VOTER_NAME } from '../../../src/core/membership/replication/cluster-state.js';
import type { SimNode } from './sim-node.js';
import { MembershipSimulation, type ClusterMode } from './simulation.js';

function golden(name: string, description: string, simulation: MembershipSimulation): void {
  const path = fileURLToPath(new URL(`golden/${name}.txt`, import.meta.url));
  const text = `${description}\n\n${simulation.log.join('\n')}\n`;
  if (process.env['BATON_GOLDEN'] === '1') writeFileSync(path, text);
  expect(text).toBe(readFileSync(path, 'utf8'));
}

function begin(mode: ClusterMode, tells = true): MembershipSimulation {
  return new MembershipSimulation(5, { mode, calm: true, packages: ['web'], tells });
}

/** Runs the cluster until the package is first placed, and discards the trace up to that point. */
function running(mode: ClusterMode): MembershipSimulation {
  const simulation = begin(mode);
  simulation.runUntil(4000);
  expect(simulation.runsAll()).toBe(true);
  simulation.log.length = 0;
  return simulation;
}

function cutOff(simulation: MembershipSimulation, name: string): void {
  for (const other of [...simulation.names, ARBITER_VOTER_NAME]) {
    if (other === name) continue;
    simulation.cut.add(`${name}>${other}`);
    simulation.cut.add(`${other}>${name}`);
  }
}

test('the initial formation and election of a three-node cluster match the golden trace', () => {
  const simulation = begin('n3');
  simulation.runUntil(1000);
  golden('formation', 'Three nodes with blank disks start together: formed, elected, the package placed.', simulation);
});

test('the formation of a two-node cluster with an arbiter matches the golden trace', () => {
  const simulation = begin('a2');
  simulation.runUntil(1000);
  golden('formation-arbiter', 'Two blank nodes and an arbiter without a key.', simulation);
});

test('the recovery after the coordinator loses power matches the golden trace', () => {
  const simulation = running('n3');
  simulation.logLine('the coordinator loses its power');
  simulation.coordinator()!.crash(true);
  simulation.runUntil(5600);
  golden('coordinator-dies', 'Three nodes run; the coordinator loses its power.', simulation);
  expect(simulation.runsAll()).toBe(true);
});

test('a planned move of a package matches the golden trace', () => {
  const simulation = running('n3');
  simulation.logLine('web is to move');
  simulation.coordinator()!.moves.add('web');
  simulation.runUntil(4600);
  golden('planned-move', 'Three nodes run; the package moves: halt, let go, run elsewhere.', simulation);
  expect(simulation.runsAll()).toBe(true);
});

test('a network partition that isolates the coordinator, and its repair, match the golden trace', () => {
  const simulation = running('n3');
  const lonely = simulation.coordinator()!;
  simulation.logLine(`${lonely.name}, the coordinator, is cut off`);
  cutOff(simulation, lonely.name);
  simulation.runUntil(7000);
  expect(simulation.runsAll()).toBe(true);
  simulation.logLine('the nets are whole again');
  simulation.cut.clear();
  simulation.runUntil(8000);
  golden('split-and-merger', 'Three nodes run; the coordinator is cut off for three seconds.', simulation);
  expect(simulation.runsAll()).toBe(true);
});

test('the coordinator keeps its role when the two nodes are partitioned but both reach the arbiter', () => {
  const simulation = running('a2');
  const before = simulation.coordinator()!.name;
  simulation.logLine('the nodes are cut from each other');
  simulation.cut.add('alpha>beta').add('beta>alpha');
  simulation.runUntil(6500);
  golden('split-with-arbiter', 'Two nodes and an arbiter; the nodes are cut from each other.', simulation);
  expect(simulation.coordinator()?.name).toBe(before);
  expect(simulation.runsAll()).toBe(true);
});

/** In the scenario with an arbiter, the requests to the arbiter are not traced. */
describe('voter changes', () => {
  /** Returns a node that is neither the coordinator nor the active node, so that losing it has no other effect. */
  function idle(simulation: MembershipSimulation): SimNode {
    const busy = [simulation.coordinator()!.name, simulation.holder('web')];
    return simulation.nodes.find(({ name }) => !busy.includes(name))!;
  }

  test('the voter set shrinks when one of four nodes goes offline, and grows when that node returns', () => {
    const simulation = running('n4');
    const lost = idle(simulation);
    simulation.logLine(`${lost.name} loses its power`);
    lost.crash(true);
    simulation.runUntil(6500);
    golden('voters-shrink', 'Four nodes run; one loses its power: the three others are the voters.', simulation);
    simulation.log.length = 0;
    simulation.logLine(`${lost.name} is back`);
    lost.start();
    simulation.runUntil(8500);
    golden('voters-grow', 'Three of four nodes are the voters; the fourth comes back.', simulation);
  });

  test("an operator's removal of an offline node from the voters matches the golden trace", () => {
    const simulation = running('n3');
    const lost = idle(simulation);
    lost.crash(true);
    simulation.runUntil(6500);
    simulation.log.length = 0;
    simulation.logLine(`${lost.name} is removed`);
    simulation.removed = [lost.name];
    simulation.runUntil(8500);
    golden('voters-remove', 'Two of three nodes run; the third is removed by an operator.', simulation);
  });

  test('a node that returns with an empty disk replaces its old identity in the voter set', () => {
    const simulation = running('n3');
    const lost = idle(simulation);
    simulation.logLine(`${lost.name} is replaced by an empty node of the same name`);
    lost.crash(true, true);
    simulation.after(300, () => lost.start());
    simulation.runUntil(6500);
    golden('voters-replace', 'Three nodes run; one is replaced: another storage id is another voter.', simulation);
  });

  test('a new node joins the voters after a rolling restart with a configuration file that includes it', () => {
    const simulation = running('n3');
    simulation.file([...simulation.names, 'delta']);
    simulation.logLine('delta starts with the new file');
    simulation.node('delta').start();
    const last = simulation.coordinator()!;
    for (const [i, node] of [
      idle(simulation),
      ...simulation.nodes.filter((it) => it !== last && it !== idle(simulation)),
      last,
    ].entries()) {
      if (node.name === 'delta') continue;
      simulation.after(200 + 2500 * i, () => {
        simulation.logLine(`${node.name} is restarted with the new file`);
        node.crash(false);
        node.cluster = simulation.cluster;
        simulation.after(100, () => node.start());
      });
    }
    simulation.runUntil(15_000);
    golden(
      'voters-join',
      'Three nodes run; one after another is restarted with a cluster file that has a fourth.',
      simulation,
    );
    expect(simulation.runsAll()).toBe(true);
  });

  test('a new coordinator completes the voter change that its predecessor began', () => {
    const simulation = running('n5');
    const first = simulation.coordinator()!;
    const lost = simulation.nodes
      .filter(({ name }) => name !== first.name && name !== simulation.holder('web'))
      .slice(0, 2);
    for (const node of lost) node.crash(true);
    simulation.atJoint = () =>
      simulation.after(3, () => {
        simulation.logLine(`${first.name}, the coordinator, loses its power`);
        first.crash(true);
        lost[0]!.start();
      });
    simulation.runUntil(9500);
    golden(
      'voters-finished',
      'Three of five nodes run; the coordinator dies as its joint document is under way.',
      simulation,
    );
    expect(simulation.coordinator()!.state.record.document!.voters.previous).toBeUndefined();
  });

  test('with `onArbiterLoss: keep`, the surviving node of two no longer needs the arbiter', () => {
    const simulation = running('k2');
    const lost = simulation.nodes.find((node) => node !== simulation.coordinator())!;
    simulation.logLine(`${lost.name} loses its power`);
    lost.crash(true);
    simulation.runUntil(7000);
    golden('voters-keep', 'Two nodes and an arbiter, onArbiterLoss keep; one node loses its power.', simulation);
    expect(simulation.runsAll()).toBe(true);
  });
});

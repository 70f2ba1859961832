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
import { Arena, type ClusterMode } from './arena.js';

function golden(name: string, description: string, arena: Arena): void {
  const path = fileURLToPath(new URL(`golden/${name}.txt`, import.meta.url));
  const text = `${description}\n\n${arena.log.join('\n')}\n`;
  if (process.env['BATON_GOLDEN'] === '1') writeFileSync(path, text);
  expect(text).toBe(readFileSync(path, 'utf8'));
}

function begin(mode: ClusterMode, tells = true): Arena {
  return new Arena(5, { mode, calm: true, packages: ['web'], tells });
}

/** Runs the cluster until the package is first placed, and discards the trace up to that point. */
function running(mode: ClusterMode): Arena {
  const arena = begin(mode);
  arena.runUntil(4000);
  expect(arena.runsAll()).toBe(true);
  arena.log.length = 0;
  return arena;
}

function cutOff(arena: Arena, name: string): void {
  for (const other of [...arena.names, ARBITER_VOTER_NAME]) {
    if (other === name) continue;
    arena.cut.add(`${name}>${other}`);
    arena.cut.add(`${other}>${name}`);
  }
}

test('the initial formation and election of a three-node cluster match the golden trace', () => {
  const arena = begin('n3');
  arena.runUntil(1000);
  golden('formation', 'Three nodes with blank disks start together: formed, elected, the package placed.', arena);
});

test('the formation of a two-node cluster with an arbiter matches the golden trace', () => {
  const arena = begin('a2');
  arena.runUntil(1000);
  golden('formation-arbiter', 'Two blank nodes and an arbiter without a key.', arena);
});

test('the recovery after the coordinator loses power matches the golden trace', () => {
  const arena = running('n3');
  arena.logLine('the coordinator loses its power');
  arena.coordinator()!.crash(true);
  arena.runUntil(5600);
  golden('coordinator-dies', 'Three nodes run; the coordinator loses its power.', arena);
  expect(arena.runsAll()).toBe(true);
});

test('a planned move of a package matches the golden trace', () => {
  const arena = running('n3');
  arena.logLine('web is to move');
  arena.coordinator()!.moves.add('web');
  arena.runUntil(4600);
  golden('planned-move', 'Three nodes run; the package moves: halt, let go, run elsewhere.', arena);
  expect(arena.runsAll()).toBe(true);
});

test('a network partition that isolates the coordinator, and its repair, match the golden trace', () => {
  const arena = running('n3');
  const lonely = arena.coordinator()!;
  arena.logLine(`${lonely.name}, the coordinator, is cut off`);
  cutOff(arena, lonely.name);
  arena.runUntil(7000);
  expect(arena.runsAll()).toBe(true);
  arena.logLine('the nets are whole again');
  arena.cut.clear();
  arena.runUntil(8000);
  golden('split-and-merger', 'Three nodes run; the coordinator is cut off for three seconds.', arena);
  expect(arena.runsAll()).toBe(true);
});

test('the coordinator keeps its role when the two nodes are partitioned but both reach the arbiter', () => {
  const arena = running('a2');
  const before = arena.coordinator()!.name;
  arena.logLine('the nodes are cut from each other');
  arena.cut.add('alpha>beta').add('beta>alpha');
  arena.runUntil(6500);
  golden('split-with-arbiter', 'Two nodes and an arbiter; the nodes are cut from each other.', arena);
  expect(arena.coordinator()?.name).toBe(before);
  expect(arena.runsAll()).toBe(true);
});

/** In the scenario with an arbiter, the requests to the arbiter are not traced. */
describe('voter changes', () => {
  /** Returns a node that is neither the coordinator nor the active node, so that losing it has no other effect. */
  function idle(arena: Arena): SimNode {
    const busy = [arena.coordinator()!.name, arena.holder('web')];
    return arena.nodes.find(({ name }) => !busy.includes(name))!;
  }

  test('the voter set shrinks when one of four nodes goes offline, and grows when that node returns', () => {
    const arena = running('n4');
    const lost = idle(arena);
    arena.logLine(`${lost.name} loses its power`);
    lost.crash(true);
    arena.runUntil(6500);
    golden('voters-shrink', 'Four nodes run; one loses its power: the three others are the voters.', arena);
    arena.log.length = 0;
    arena.logLine(`${lost.name} is back`);
    lost.start();
    arena.runUntil(8500);
    golden('voters-grow', 'Three of four nodes are the voters; the fourth comes back.', arena);
  });

  test("an operator's removal of an offline node from the voters matches the golden trace", () => {
    const arena = running('n3');
    const lost = idle(arena);
    lost.crash(true);
    arena.runUntil(6500);
    arena.log.length = 0;
    arena.logLine(`${lost.name} is removed`);
    arena.removed = [lost.name];
    arena.runUntil(8500);
    golden('voters-remove', 'Two of three nodes run; the third is removed by an operator.', arena);
  });

  test('a node that returns with an empty disk replaces its old identity in the voter set', () => {
    const arena = running('n3');
    const lost = idle(arena);
    arena.logLine(`${lost.name} is replaced by an empty node of the same name`);
    lost.crash(true, true);
    arena.after(300, () => lost.start());
    arena.runUntil(6500);
    golden('voters-replace', 'Three nodes run; one is replaced: another storage id is another voter.', arena);
  });

  test('a new node joins the voters after a rolling restart with a configuration file that includes it', () => {
    const arena = running('n3');
    arena.file([...arena.names, 'delta']);
    arena.logLine('delta starts with the new file');
    arena.node('delta').start();
    const last = arena.coordinator()!;
    for (const [i, node] of [
      idle(arena),
      ...arena.nodes.filter((it) => it !== last && it !== idle(arena)),
      last,
    ].entries()) {
      if (node.name === 'delta') continue;
      arena.after(200 + 2500 * i, () => {
        arena.logLine(`${node.name} is restarted with the new file`);
        node.crash(false);
        node.cluster = arena.cluster;
        arena.after(100, () => node.start());
      });
    }
    arena.runUntil(15_000);
    golden(
      'voters-join',
      'Three nodes run; one after another is restarted with a cluster file that has a fourth.',
      arena,
    );
    expect(arena.runsAll()).toBe(true);
  });

  test('a new coordinator completes the voter change that its predecessor began', () => {
    const arena = running('n5');
    const first = arena.coordinator()!;
    const lost = arena.nodes.filter(({ name }) => name !== first.name && name !== arena.holder('web')).slice(0, 2);
    for (const node of lost) node.crash(true);
    arena.atJoint = () =>
      arena.after(3, () => {
        arena.logLine(`${first.name}, the coordinator, loses its power`);
        first.crash(true);
        lost[0]!.start();
      });
    arena.runUntil(9500);
    golden(
      'voters-finished',
      'Three of five nodes run; the coordinator dies as its joint document is under way.',
      arena,
    );
    expect(arena.coordinator()!.state.record.document!.voters.previous).toBeUndefined();
  });

  test('with `onArbiterLoss: keep`, the surviving node of two no longer needs the arbiter', () => {
    const arena = running('k2');
    const lost = arena.nodes.find((node) => node !== arena.coordinator())!;
    arena.logLine(`${lost.name} loses its power`);
    lost.crash(true);
    arena.runUntil(7000);
    golden('voters-keep', 'Two nodes and an arbiter, onArbiterLoss keep; one node loses its power.', arena);
    expect(arena.runsAll()).toBe(true);
  });
});

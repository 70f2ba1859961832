/** Swarm testing: each seed injects its own mix of faults. Then all faults are healed, and every package must run again. */

import type { Ms } from '../../../src/base/time.js';
import { ARBITER_VOTER_NAME } from '../../../src/core/membership/replication/cluster-state.js';
import type { SimNode } from './sim-node.js';
import { MembershipSimulation, InvariantViolation, type ClusterMode } from './simulation.js';

const FURTHER = ['alpha', 'beta', 'gamma', 'delta', 'epsilon', 'zeta'];

const KINDS = [
  'pause',
  'pause',
  'kill',
  'crash',
  'part',
  'iso',
  'oneway',
  'move',
  'move',
  'lost',
  'disk-full',
  'arbiter-off',
  'arbiter-forgets',
  'cut-coordinator',
  'crash-coordinator',
  'pause-coordinator',
  'pause-holder',
  'split',
  'bounce',
  'split-then-cut',
  'kill-all',
  'cut-holder',
  'minority',
  'off',
  'off',
  'remove',
  'new-file',
  'arbiter-slow',
  'at-joint',
] as const;
type Kind = (typeof KINDS)[number];

const VOTER_FAULT_KINDS: Kind[] = [
  'off',
  'off',
  'off',
  'lost',
  'remove',
  'new-file',
  'at-joint',
  'at-joint',
  'crash-coordinator',
  'cut-coordinator',
  'cut-holder',
  'pause-holder',
  'arbiter-off',
  'arbiter-slow',
  'arbiter-forgets',
];

/** Runs one seed from cluster formation to recovery. Throws a `Violation` if an invariant is broken. */
export function runRandomFaults(seed: number, mode?: ClusterMode, verbose = false): MembershipSimulation {
  const simulation = new MembershipSimulation(seed, { ...(mode && { mode }), verbose });
  simulation.loss = simulation.pick([0, 0, 0.02, 0.1, 0.3]);
  simulation.duplication = simulation.pick([0, 0.05, 0.3]);
  simulation.slow = simulation.pick([0, 0, 0.05, 0.3]);
  simulation.slowDisks = simulation.pick([0, 0, 0.02, 0.2]);
  const microPauses = simulation.pick([0, 0, 0.0005, 0.003]);
  simulation.at(2500, () => (simulation.microPauses = microPauses));
  const endsAt = simulation.pick([15e3, 25e3, 40e3]);
  // Two such faults in quick succession wipe a majority of the disks, and then only a forced recovery helps.
  const isRare = (kind: Kind): boolean => kind === 'lost' || kind === 'arbiter-forgets';
  const kinds = KINDS.filter((kind) => simulation.random() < (isRare(kind) ? 0.3 : 0.5)).filter(
    (kind) => simulation.hasArbiter || !kind.startsWith('arbiter'),
  );
  // Half of the runs use longer gaps between faults, so that the cluster has time to change its voters repeatedly.
  const isOfVoters = simulation.random() < 0.5;
  const gap = isOfVoters ? simulation.pick([2500, 4000]) : simulation.pick([300, 800, 2000, 4000]);
  const changing = VOTER_FAULT_KINDS.filter((kind) => simulation.hasArbiter || !kind.startsWith('arbiter'));
  const candidates = isOfVoters ? changing : kinds.length > 0 ? kinds : (['crash', 'part'] as const);
  for (let t = 2500; t < endsAt; t -= Math.log(1 - simulation.random()) * gap) {
    const at = t;
    simulation.at(at, () => injectFault(simulation, simulation.pick(candidates)));
  }
  simulation.at(endsAt, () => heal(simulation));
  let runsAt: Ms | null = null;
  for (let t = endsAt + 20; t <= endsAt + 14_000; t += 20) {
    simulation.runUntil(t);
    if (runsAt === null && simulation.runsAll()) runsAt = t;
  }
  const runs = simulation.runsAll();
  const isHelpless = simulation.needsForce();
  if (!runs && !isHelpless) simulation.failInvariant('L1: not running after healing');
  // Rule E10: a node that needs the arbiter waits for a while after its host boots.
  const boundMs = simulation.hasArbiter ? 12_000 : 8000;
  if (runs && runsAt !== null && runsAt - endsAt > boundMs && !isHelpless) {
    simulation.failInvariant(`L1: took ${runsAt - endsAt} ms`);
  }
  if (runs && !isHelpless) simulation.checkVoters();
  if (runsAt === null) simulation.count('needs-force');
  else simulation.stat['heal-ms'] = runsAt - endsAt;
  return simulation;
}

function heal(simulation: MembershipSimulation): void {
  simulation.healed = true;
  simulation.cut.clear();
  simulation.microPauses = 0;
  simulation.arbiter.up = true;
  simulation.diskFullTill = 0;
  simulation.arbiterDelayTill = 0;
  simulation.removed = [];
  simulation.atJoint = null;
  for (const node of simulation.nodes) {
    node.unpause();
    applyNewestConfig(simulation, node);
    if (simulation.names.includes(node.name)) node.start();
  }
}

/**
 * Restarts the daemon with the newest configuration file if it has a different one. A node that is not listed in that
 * file stays off.
 */
function applyNewestConfig(simulation: MembershipSimulation, node: SimNode): void {
  if (node.cluster === simulation.cluster) return;
  const runs = node.up;
  const isIn = simulation.names.includes(node.name);
  if (runs) node.crash(!isIn);
  if (!isIn) return;
  node.cluster = simulation.cluster;
  if (runs) simulation.after(simulation.uniform(20, 600), () => node.start());
}

/** Switches the nodes one by one to a new configuration file that adds a node, removes one or keeps the same nodes. */
function changeFile(simulation: MembershipSimulation): void {
  const { names, nodes } = simulation;
  const next = simulation.pick(['more', 'less', 'same'] as const);
  const spare = nodes.find((node) => !names.includes(node.name))?.name ?? FURTHER[nodes.length];
  if (next === 'more' && spare !== undefined) simulation.file([...names, spare]);
  else if (next === 'less' && names.length > 3) simulation.file(names.filter((name) => name !== names.at(-1)));
  else simulation.file(names);
  const gap = simulation.pick([100, 800, 2500]);
  for (const [i, node] of simulation.nodes.entries()) {
    simulation.after(i * gap, () => {
      if (simulation.healed) return;
      applyNewestConfig(simulation, node);
      if (node.starts === 0 && simulation.names.includes(node.name)) node.start();
    });
  }
}

function pairs(simulation: MembershipSimulation, isCut: (a: string, b: string) => boolean): string[] {
  const all = simulation.hasArbiter ? [...simulation.names, ARBITER_VOTER_NAME] : simulation.names;
  return all.flatMap((a) => all.filter((b) => a !== b && isCut(a, b)).map((b) => `${a}>${b}`));
}

function cut(simulation: MembershipSimulation, links: string[], forMs: Ms): void {
  const fresh = links.filter((link) => !simulation.cut.has(link));
  for (const link of fresh) simulation.cut.add(link);
  simulation.after(forMs, () => fresh.forEach((link) => simulation.cut.delete(link)));
}

function chosen(simulation: MembershipSimulation, kind: Kind): SimNode {
  const any = simulation.pick(simulation.nodes);
  if (kind.endsWith('-coordinator') || kind === 'bounce' || kind === 'minority') return simulation.coordinator() ?? any;
  if (kind.endsWith('-holder')) {
    const holders = simulation.nodes.filter((node) => node.up && Object.keys(node.addresses).length > 0);
    return holders.length > 0 ? simulation.pick(holders) : any;
  }
  return any;
}

function injectFault(simulation: MembershipSimulation, kind: Kind): void {
  if (simulation.healed) return;
  const node = chosen(simulation, kind);
  const forMs = Math.exp(simulation.uniform(Math.log(30), Math.log(6000)));
  simulation.count(`fault ${kind}`);
  simulation.logLine(`FAULT ${kind} ${node.name} ${Math.round(forMs)} ms`);
  const others = simulation.nodes.filter((it) => it !== node);
  const back = (it: SimNode, ms: Ms): void =>
    simulation.after(ms, () => {
      if (simulation.names.includes(it.name) || it.cluster !== simulation.cluster) it.start();
    });
  switch (kind) {
    case 'pause':
    case 'pause-coordinator':
    case 'pause-holder':
      return node.pause(forMs);
    case 'kill':
    case 'crash':
    case 'crash-coordinator':
    case 'lost':
      if (!node.up) return;
      node.crash(kind === 'lost' ? simulation.random() < 0.5 : kind !== 'kill', kind === 'lost');
      return back(node, forMs);
    case 'part': {
      const group = new Set([...simulation.names, ARBITER_VOTER_NAME].filter(() => simulation.random() < 0.5));
      const links = pairs(simulation, (a, b) => group.has(a) !== group.has(b));
      return cut(simulation, links, forMs);
    }
    case 'iso':
    case 'cut-coordinator':
    case 'cut-holder': {
      const links = pairs(simulation, (a, b) => (a === node.name || b === node.name) && simulation.random() < 0.9);
      return cut(simulation, links, forMs);
    }
    case 'oneway': {
      const links = pairs(simulation, () => simulation.random() < 0.3);
      return cut(simulation, links, forMs);
    }
    case 'split': {
      const links = pairs(simulation, (a, b) => a !== ARBITER_VOTER_NAME && b !== ARBITER_VOTER_NAME);
      return cut(simulation, links, forMs);
    }
    case 'split-then-cut': {
      const links = pairs(simulation, (a, b) => a !== ARBITER_VOTER_NAME && b !== ARBITER_VOTER_NAME);
      cut(simulation, links, 4000);
      return simulation.after(simulation.uniform(500, 1800), () => injectFault(simulation, 'cut-coordinator'));
    }
    case 'bounce': {
      const links = pairs(simulation, (a, b) => a === node.name || b === node.name);
      cut(simulation, links, simulation.uniform(800, 4000));
      for (const other of others) {
        if (!other.up) continue;
        other.crash(false);
        back(other, simulation.uniform(5, 60));
      }
      return;
    }
    case 'minority': {
      const group = new Set([node.name]);
      const holders = others.filter((it) => Object.keys(it.addresses).length > 0);
      if (holders.length > 0) group.add(simulation.pick(holders).name);
      const links = pairs(simulation, (a, b) => group.has(a) !== group.has(b));
      return cut(simulation, links, simulation.uniform(1500, 4000));
    }
    case 'kill-all':
      for (const it of simulation.nodes) {
        if (!it.up || simulation.random() >= 0.8) continue;
        it.crash(false);
        back(it, simulation.uniform(5, 300));
      }
      return;
    case 'move':
      return void simulation.coordinator()?.moves.add(simulation.pick(simulation.packages));
    case 'disk-full':
      simulation.diskFull = node.name;
      simulation.diskFullTill = simulation.t + forMs;
      return;
    case 'arbiter-off':
      if (!simulation.arbiter.up) return;
      simulation.arbiter.up = false;
      return simulation.after(2 * forMs, () => (simulation.arbiter.up = true));
    case 'off':
      if (!node.up) return;
      node.crash(true);
      return back(node, simulation.uniform(1500, 9000));
    case 'remove': {
      const off = simulation.nodes.filter((it) => !it.up);
      if (off.length === 0) return;
      const { name } = simulation.pick(off);
      simulation.removed = [...new Set([...simulation.removed, name])];
      return simulation.after(simulation.uniform(1000, 8000), () => {
        simulation.removed = simulation.removed.filter((it) => it !== name);
      });
    }
    case 'new-file':
      if (simulation.mode === 'n1' || simulation.nodes.some((it) => it.up && it.cluster !== simulation.cluster)) return;
      return changeFile(simulation);
    case 'arbiter-slow':
      simulation.arbiterDelayTill = simulation.t + 2 * forMs;
      return;
    case 'at-joint': {
      const fault = simulation.pick(['crash', 'kill', 'pause', 'cut', 'arbiter', 'other'] as const);
      simulation.atJoint = (coordinator) =>
        simulation.after(simulation.uniform(0, 25), () => injectAtJoint(simulation, coordinator, fault, forMs));
      return;
    }
    case 'arbiter-forgets':
      if (simulation.random() < 0.5) simulation.arbiter.record = null;
      return;
  }
}

export function isViolation(error: unknown): error is InvariantViolation {
  return error instanceof InvariantViolation;
}

type JointFault = 'crash' | 'kill' | 'pause' | 'cut' | 'arbiter' | 'other';

/** Injects a fault during a voter change, between the joint cluster state and the final one. */
function injectAtJoint(simulation: MembershipSimulation, coordinator: SimNode, fault: JointFault, forMs: Ms): void {
  if (simulation.healed) return;
  const other = simulation.pick(simulation.nodes.filter((node) => node !== coordinator));
  simulation.count(`fault at-joint ${fault}`);
  simulation.logLine(`FAULT at the joint document of ${coordinator.name}: ${fault}`);
  const struck = fault === 'other' ? other : coordinator;
  switch (fault) {
    case 'crash':
    case 'kill':
    case 'other':
      if (!struck.up) return;
      struck.crash(fault !== 'kill');
      return simulation.after(forMs, () => struck.start());
    case 'pause':
      return coordinator.pause(forMs);
    case 'cut':
      return cut(
        simulation,
        pairs(simulation, (a, b) => a === coordinator.name || b === coordinator.name),
        forMs,
      );
    case 'arbiter':
      simulation.arbiter.up = false;
      return simulation.after(2 * forMs, () => (simulation.arbiter.up = true));
  }
}

/** Defines strategies in which an operator follows the procedures of the manual, and makes only true statements. */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { ARBITER } from '../../invariant/voter-conditions.js';
import { chance, pick, pickWeighted, randomDuration, shuffled } from '../sampling.js';
import type { FaultInjectionStrategy, GeneratedClusterAndSchedule } from './fixture.js';
import { Site, START_MS, VOTERS_SETTLE_MS, SERVICE_DUE_MS } from './site.js';

/** The time in which the nodes notice a failure and change the voters. */
const FAILOVER_MS: Ms = 2500;

/** Returns between one and `most` of the names, in random order. */
function someOf(random: Random, names: readonly string[], most = names.length): string[] {
  return shuffled(random, names).slice(0, 1 + Math.floor(random.unit() * most));
}

/** Shuts down every voter that runs, in any order and at any pace. */
function shutDownSite(random: Random, site: Site): void {
  const paceMs = pick(random, [20, 300, 1000, 2500]);
  for (const name of shuffled(random, site.running)) {
    if (name !== ARBITER) site.shutDown(name);
    else if (chance(random, 0.6)) site.powerOff(name);
    site.wait(random.between(0.5, 1.5) * paceMs);
  }
  site.wait(600);
}

/** Boots the voters in the given order. Some find that their switch port forwards late, or has no link at first. */
function bootWithLateLinks(random: Random, site: Site, names: readonly string[]): void {
  const paceMs = pick(random, [0, 300, 1500]);
  let lateMs = 0;
  for (const name of names) {
    if (name !== ARBITER && chance(random, 0.3)) {
      const forMs = START_MS + randomDuration(random, [200, 3000]);
      site.inject(`${pick(random, ['cut', 'drop both'])} ${name}.eth0`, forMs);
      lateMs = Math.max(lateMs, forMs);
    }
    site.boot(name);
    site.wait(random.unit() * paceMs);
  }
  site.wait(Math.max(START_MS, lateMs));
}

/** Fails voters until the rest needs every vote, and patches a node then. */
function haltWithoutSpareVote(random: Random, site: Site): void {
  const standbys = shuffled(random, site.voters.slice(1));
  const failing = standbys.slice(0, site.nodes.length === 5 && chance(random, 0.7) ? 2 : 1);
  for (const name of failing) site.powerOff(name);
  site.wait(randomDuration(random, [800, FAILOVER_MS]));
  const patched = site.running.filter((name) => name !== ARBITER);
  for (const name of someOf(random, patched, patched.length - 1).slice(0, patched.length - 1)) {
    site.command(`node halt ${name}`).wait(700);
    site.shutDown(name).wait(randomDuration(random, [500, 1500]));
  }
}

function siteShutdown(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'));
  shutDownSite(random, site);
  const booting = chance(random, 0.6) ? shuffled(random, site.nodes).slice(1) : someOf(random, site.nodes);
  const arbiter = site.off.includes(ARBITER) && chance(random, 0.7) ? [ARBITER] : [];
  bootWithLateLinks(random, site, shuffled(random, [...booting, ...arbiter]));
  // The recovery phase starts the arbiter, so nodes that must do without it get their time now.
  if (site.off.includes(ARBITER)) site.wait(SERVICE_DUE_MS);
  return site.finish();
}

function tieBreakerOnNode(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'), { nodes: 3, hasTieBreakerOnNode: true });
  shutDownSite(random, site);
  bootWithLateLinks(random, site, site.nodes.slice(0, -1));
  return site.finish();
}

function patching(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'));
  haltWithoutSpareVote(random, site);
  if (chance(random, 0.3)) site.inject(`restart ${site.running[0]!}`).wait(1000);
  const borrowers = site.running.filter((name) => name !== ARBITER);
  const returning = shuffled(random, site.off);
  // In half of the runs, the last voter returns only after the further failure.
  const late = returning.length > 1 && chance(random, 0.5) ? returning.splice(-1) : [];
  bootWithLateLinks(random, site, returning);
  site.wait(1500).endMaintenance();
  site.wait(chance(random, 0.8) ? VOTERS_SETTLE_MS : randomDuration(random, [100, 3000]));
  site.powerOff(pick(random, borrowers)).wait(randomDuration(random, [50, 1000]));
  bootWithLateLinks(random, site, late);
  return site.finish();
}

/** Upgrades or kills batond on the last node of two, which has kept serving without the arbiter. */
function lastNodeUpgrade(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'), { nodes: 2, onArbiterLoss: 'keep', isExclusive: false });
  const [last, other] = shuffled(random, site.nodes) as [string, string];
  site.powerOff(other).wait(VOTERS_SETTLE_MS).powerOff(ARBITER).wait(300);
  if (chance(random, 0.5)) site.inject(`restart ${last}`);
  else site.inject(`${pick(random, ['kill', 'stop'])} ${last}`, randomDuration(random, [10, 1000]));
  return site.wait(1000 + START_MS + SERVICE_DUE_MS).finish();
}

function forcedQuorum(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'));
  const hasLoan = chance(random, 0.3);
  if (hasLoan) haltWithoutSpareVote(random, site);
  const last = site.running[0]!;
  if (chance(random, 0.8)) shutDownSite(random, site);
  else for (const name of site.running) site.powerOff(name);
  const candidates = site.nodes.filter((name) => name !== (hasLoan ? last : site.lastShutDown));
  const forced = someOf(random, candidates, chance(random, 0.7) ? site.nodes.length >> 1 : candidates.length - 1);
  site.wait(200);
  for (const name of [...forced, ...(chance(random, 0.35) ? [ARBITER] : [])]) site.boot(name);
  site.wait(START_MS + 1500);
  // baton refuses on every node but the one with the newest cluster state.
  for (const name of forced) site.command('cluster run --force', name).wait(300);
  site.wait(700).endMaintenance().confirmFenced().wait(1500);

  const missing = site.off.filter((name) => name !== ARBITER);
  const repaired = chance(random, 0.7) ? missing : someOf(random, missing);
  if (chance(random, 0.15)) site.inject(`disk-lost ${repaired[0]!}`);
  const cutOffMs = START_MS + randomDuration(random, [1500, 4000]);
  const arbiterSide = site.voters.includes(ARBITER) ? pick(random, ['forced', 'repaired', 'both']) : 'both';
  const side = (names: string[], name: string): string => [...names, ...(arbiterSide === name ? [ARBITER] : [])].join();
  const cuts = pickWeighted(random, [
    [6, [`split ${side(forced, 'forced')}|${side(repaired, 'repaired')}`]],
    [3, repaired.map((name) => `${pick(random, ['cut', 'drop both'])} ${name}.eth0`)],
    [1, []],
  ]);
  for (const fault of cuts) site.inject(fault, cutOffMs);
  for (const name of [...repaired, ARBITER]) site.boot(name);
  site.wait(cutOffMs + 500);
  for (const name of site.off) site.boot(name);
  return site.wait(START_MS).finish();
}

/**
 * The power fails again after a force. The other voters then boot first and know nothing of it, or one of them is forced
 * too. The first forced node may lose its switch port around the first contact, or later.
 */
function secondPowerCut(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'), { nodes: pick(random, [2, 3]), isExclusive: true });
  const forced = pick(random, site.nodes);
  for (const name of site.running) site.powerOff(name);
  const bootAndForce = (name: string): Site => {
    site.wait(200).boot(name).wait(START_MS + 1500); // prettier-ignore
    return site.command('cluster run --force', name).wait(1000).confirmFenced().wait(1500);
  };
  bootAndForce(forced).powerOff(forced);
  const others = site.off.filter((name) => name !== forced);
  const variant = random.stream('variant');
  if (chance(variant, 0.4)) {
    bootAndForce(
      pick(
        variant,
        others.filter((name) => name !== ARBITER),
      ),
    );
  } else // prettier-ignore
  {
    for (const name of others) site.boot(name);
  }
  site.wait(randomDuration(random, [10, 5000])).boot(forced);
  if (chance(variant, 0.6)) {
    const forMs = randomDuration(variant, [500, 3000]);
    site.wait(START_MS + variant.between(-50, chance(variant, 0.7) ? 250 : FAILOVER_MS));
    site.inject(`drop both ${forced}.eth0`, forMs).wait(forMs);
  }
  for (const name of site.off) site.boot(name);
  return site.wait(START_MS + FAILOVER_MS).finish();
}

/** Rolls a standby back, sometimes past an election, and then makes the cluster depend on it. */
function snapshotRollback(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'), { isExclusive: false });
  const [active, ...standbys] = site.nodes as [string, ...string[]];
  const restored = pick(random, standbys);
  site.inject(`snapshot ${restored}`).wait(500);
  if (chance(random, 0.5)) site.inject(`restart ${active}`);
  site.wait(randomDuration(random, [1000, 30_000])).inject(`roll-back ${restored}`);
  if (chance(random, 0.3)) site.wait(1000).inject('replay left');
  site.wait(randomDuration(random, [300, FAILOVER_MS])).powerOff(active);
  return site.wait(SERVICE_DUE_MS).finish();
}

function nodeReplacement(random: Random): GeneratedClusterAndSchedule {
  const site = new Site(random.stream('site'));
  const [replaced, other] = shuffled(random, site.nodes) as [string, string];
  if (chance(random, 0.5)) site.powerOff(replaced);
  else site.shutDown(replaced);
  site.wait(randomDuration(random, [1200, FAILOVER_MS])).confirmFenced();
  if (chance(random, 0.6)) {
    site
      .wait(300)
      .command(`node remove ${replaced}`)
      .wait(randomDuration(random, [300, FAILOVER_MS]));
  }
  site.inject(`disk-lost ${replaced}`);
  bootWithLateLinks(random, site, [replaced]);
  site.wait(1500).endMaintenance().wait(VOTERS_SETTLE_MS);
  if (chance(random, 0.6)) return site.powerOff(other).finish();
  shutDownSite(random, site);
  bootWithLateLinks(
    random,
    site,
    site.off.filter((name) => name !== other),
  );
  return site.finish();
}

export const PROCEDURE_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'site-shutdown': {
    tries: 'a site shuts down in any order and at any pace, and some of its nodes boot again with late links',
    share: 0.04,
    draw: siteShutdown,
  },
  'forced-quorum': {
    tries: 'an operator forces a quorum while the missing nodes are off, and they boot later, cut off at first',
    share: 0.05,
    draw: forcedQuorum,
  },
  'tie-breaker-on-node': {
    tries: 'three nodes shut down, and the one that also runs the tie-breaker does not boot again',
    share: 0.01,
    draw: tieBreakerOnNode,
  },
  'second-power-cut': {
    tries:
      'the power fails again after a forced quorum, and the forced node returns to a second quorum or a second forced node',
    share: 0.015,
    draw: secondPowerCut,
  },
  'snapshot-rollback': {
    tries: 'a standby is rolled back to a snapshot with memory, and the active node fails afterwards',
    share: 0.015,
    draw: snapshotRollback,
  },
  patching: {
    tries: 'a node is halted and rebooted while another voter is down, the voters return, and another node fails',
    share: 0.04,
    draw: patching,
  },
  'last-node-upgrade': {
    tries: 'batond restarts on the only voter while the other node and the arbiter are down',
    share: 0.005,
    draw: lastNodeUpgrade,
  },
  'node-replacement': {
    tries: 'a node is replaced by one with an empty state directory, and another node fails afterwards',
    share: 0.015,
    draw: nodeReplacement,
  },
};

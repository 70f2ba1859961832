/** Tests fencing (rules C6c, C4): when a node is fenced, and which packages that releases. */

import { describe, expect, test } from 'vitest';
import type { FenceAgent } from '../../../../src/base/cluster.js';
import type { Action } from '../../../../src/core/action.js';
import type { AgentOutcome } from '../../../../src/core/input.js';
import * as member from '../../../../src/core/membership/membership.js';
import type { ClusterState } from '../../../../src/core/membership/replication/cluster-state.js';
import { makeClusterState, webPlacedOn, MembershipBench, makeVersion } from '../bench.js';
import {
  fenceAgent,
  ADDRESS_RESOURCE,
  FIRST_AGENT,
  SECOND_AGENT,
  AGENT_SUCCEEDED,
  AGENT_FAILED,
  type FencingFixtureOptions,
  fencingFixture,
  type RunAgentAction,
  agentRuns,
  isWebReleased,
  countGrantsToBeta,
  fencingEvents,
  runWithSilentNode,
  finishAgent,
} from '../fencing-fixture.js';

describe('when a node is fenced', () => {
  test('C6c: a node is fenced only once it is offline, and only if it has packages', () => {
    expect(agentRuns(runWithSilentNode(fencingFixture(), 900))).toEqual([]);
    const one = runWithSilentNode(fencingFixture(), 1200);
    expect(agentRuns(one).map(({ command }) => command)).toEqual([['/sbin/first', 'off', 'beta']]);
    const idle = fencingFixture();
    runWithSilentNode(idle, 2000, 'gamma');
    expect(agentRuns(idle)).toEqual([]);
  });

  test('a node whose heartbeat arrived recently is not fenced, even if it has not answered the coordinator for longer', () => {
    const one = runWithSilentNode(fencingFixture(), 900);
    one.health.peers['beta']!.health = 'alive';
    expect(agentRuns(runWithSilentNode(one, 900))).toEqual([]);
  });

  test('a node that pauses just after a heartbeat is not fenced, although its last answer is older than nodeTimeout', () => {
    const one = runWithSilentNode(fencingFixture({ fence: 'none' }), 400);
    runWithSilentNode(one, 900);
    one.receiveHeader('beta', { version: makeVersion(1, 2) });
    expect(agentRuns(runWithSilentNode(one, 100))).toEqual([]);
    expect(agentRuns(runWithSilentNode(one, 1200))).toHaveLength(1);
  });

  test('S27: after a pause that was too short to be reported, the coordinator gives a node nodeTimeout to answer', () => {
    const one = fencingFixture({ fence: 'none' });
    const hearWithoutAnswers = (forMs: number): void => {
      for (const until = one.now + forMs; one.now < until; runWithSilentNode(one, 100)) {
        one.receiveHeader('beta', { version: makeVersion(1, 2) });
      }
    };
    hearWithoutAnswers(100);
    one.setTime(one.now + 500);
    hearWithoutAnswers(900);
    expect(agentRuns(one)).toEqual([]);
    hearWithoutAnswers(200);
    expect(agentRuns(one)).toHaveLength(1);
  });

  test('after its own stall, the coordinator reads the waiting heartbeats before it runs an agent again', () => {
    const one = finishAgent(runWithSilentNode(fencingFixture(), 1200), AGENT_FAILED);
    runWithSilentNode(one, 1900).setTime(one.now + 300);
    one.handleInput({ kind: 'stalled', forMs: 300 });
    one.receiveHeader('beta', { version: makeVersion(1, 2) });
    one.wakeUntil(one.now + 100);
    expect(fencingEvents(one)).toEqual(['fencing begun', 'fencing failed', 'fencing given-up', 'unfencing begun']);
    expect(agentRuns(one).map(({ command }) => command[1])).toEqual(['off', 'on']);
  });

  test('a node that recently sent heartbeats with a different configuration is not fenced while the new file is being rolled out', () => {
    const one = fencingFixture();
    one.health.peers['beta']!.otherFileAt = one.now + 500;
    expect(agentRuns(runWithSilentNode(one, 5000))).toEqual([]);
    expect(agentRuns(runWithSilentNode(one, 6000))).toHaveLength(1);
  });

  test('C6c: only a coordinator with a majority fences a node', () => {
    const one = fencingFixture();
    one.health.peers['beta']!.health = 'lost';
    one.health.peers['gamma']!.health = 'lost';
    one.wakeUntil(one.now + 5000);
    expect(one.role).not.toBe('coordinator');
    expect(agentRuns(one)).toEqual([]);
  });

  test('a coordinator that may have a successor fences no node until a majority confirms it (seed 672139)', () => {
    const one = runWithSilentNode(fencingFixture(), 500);
    one.wakeUntil(one.now + 500).health.peers['beta']!.health = 'lost';
    one.wakeUntil(one.now + 100);
    expect([one.role, agentRuns(one)]).toEqual(['coordinator', []]);
    expect(agentRuns(runWithSilentNode(one, 400))).toHaveLength(1);
  });

  test('a node that announced its shutdown is not fenced', () => {
    const one = fencingFixture();
    one.health.peers['beta']!.health = 'left';
    for (let i = 0; i < 20; i++) {
      one.wakeUntil(one.now + 100);
      one.receiveAnswer('gamma', 100 + i, makeVersion(1, 2));
    }
    expect(agentRuns(one)).toEqual([]);
    expect(isWebReleased(one)).toBe(true);
  });

  test('a node that sends heartbeats but does not answer the coordinator is fenced only if its package needs fencing to fail over', () => {
    const mute = (options: FencingFixtureOptions): MembershipBench => {
      const one = fencingFixture(options);
      for (let i = 0; i < 15; i++) {
        one.wakeUntil(one.now + 100);
        one.receiveAnswer('gamma', 100 + i, makeVersion(1, 2));
      }
      return one;
    };
    expect(agentRuns(mute({}))).toEqual([]);
    expect(agentRuns(mute({ fence: 'none' }))).toHaveLength(1);
  });

  test('a node that returns after a clean shutdown is not fenced for the answers that it missed', () => {
    const one = fencingFixture({ fence: 'none' });
    one.health.peers['beta']!.health = 'left';
    for (let i = 0; i < 20; i++) {
      one.wakeUntil(one.now + 100);
      one.receiveAnswer('gamma', 100 + i, makeVersion(1, 2));
    }
    one.receiveHeader('beta', { version: makeVersion(1, 2) });
    one.wakeUntil(one.now + 100);
    expect(agentRuns(one)).toEqual([]);
  });

  /**
   * Returns a node that gamma elected just after it started. The package web is on beta, from which no heartbeat has
   * arrived.
   */
  const started = (clusterState: Partial<ClusterState>, mode?: 's2'): MembershipBench => {
    const one = new MembershipBench({
      ...(mode && { mode }),
      record: {
        term: 1,
        document: { ...makeClusterState(makeVersion(1, 2), webPlacedOn('beta', makeVersion(1, 2))), ...clusterState },
      },
      change: (cluster) => ({ ...cluster, fence: 'none', fenceAgents: [FIRST_AGENT] }),
    });
    one.health.reaches = true;
    one.wakeUntil(2300);
    if (mode === undefined) {
      one.receiveVoteReply('gamma', { pre: true, term: 1 });
      one.receiveVoteReply('gamma', { term: 2, ageMs: 0 });
    }
    return one;
  };
  const led = (one: MembershipBench, until: number): MembershipBench => {
    for (let sequence = 1; one.now < until; sequence++) {
      one.receiveAnswer('gamma', sequence, one.state.durable!.document!.version);
      one.wakeUntil(one.now + 100);
    }
    return one;
  };

  test('a node that has never been seen is given time to start before it is fenced', () => {
    const one = led(started({}), 10_900);
    expect(agentRuns(one)).toEqual([]);
    expect(agentRuns(led(one, 11_500))).toHaveLength(1);
  });

  test('a node that the previous coordinator was about to fence is fenced without a startup grace period', () => {
    const one = led(started({ fences: { beta: { state: 'due' } } }), 4000);
    expect(agentRuns(one)).toHaveLength(1);
  });

  test.each([
    ['is suspect', 'suspect', 1000, 0],
    ['is offline, but the other voter has just answered it', 'lost', 0, 0],
    ['is offline, and the old leases have expired', 'lost', 1000, 1],
  ] as const)('C6c: a new coordinator whose predecessor %s', (_, health, ageMs, runs) => {
    const one = new MembershipBench({
      record: { term: 1, document: makeClusterState(makeVersion(1, 2), webPlacedOn('beta', makeVersion(1, 2))) },
      change: (cluster) => ({ ...cluster, fenceAgents: [FIRST_AGENT] }),
    });
    one.setTime(1700).receiveAppend('beta', 1, 5, undefined, makeVersion(1, 2));
    one.wakeUntil(2300);
    one.health.peers['beta']!.health = health;
    one.receiveVoteReply('gamma', { pre: true, term: 1 });
    one.receiveVoteReply('gamma', { term: 2, ageMs });
    expect(agentRuns(led(one, 3100))).toHaveLength(runs);
    expect(isWebReleased(one)).toBe(runs > 0);
    one.health.peers['beta']!.health = 'lost';
    expect(agentRuns(led(one, 3500))).toHaveLength(1);
  });

  test('a node that was removed from the cluster is not fenced, and its fence record is deleted', () => {
    const orders = { clusterHalted: false, haltedNodes: [], removedNodes: ['beta'], packages: {} };
    const one = led(started({ placements: {}, orders, fences: { beta: { state: 'due' } } }), 4000);
    expect(agentRuns(one)).toEqual([]);
    expect(one.state.record.document?.fences).toBeUndefined();
  });

  test('with `quorum: none`, a node does not fence a peer that it has never seen, because it may itself have just been fenced', () => {
    const one = started({ alone: true }, 's2').wakeUntil(30_000);
    expect(one.role).toBe('coordinator');
    expect(agentRuns(one)).toEqual([]);
    expect(member.findFenceWait(one.env, one.state, one.now, 'web')).toEqual({
      code: 'never-seen',
      node: 'beta',
      needsConfirmation: true,
    });
  });

  test("a node's fence agents are tried in configuration order until one succeeds", () => {
    const one = fencingFixture({
      agents: [fenceAgent('/sbin/other', { nodes: ['gamma'] }), FIRST_AGENT, SECOND_AGENT],
    });
    finishAgent(runWithSilentNode(one, 1200), AGENT_FAILED, 'no route to host');
    expect(agentRuns(one).map(({ command }) => command[0])).toEqual(['/sbin/first', '/sbin/second']);
    finishAgent(one, AGENT_SUCCEEDED);
    expect(fencingEvents(one)).toEqual(['fencing begun', 'fencing failed', 'fencing done']);
    expect(runWithSilentNode(one, 300).state.record.document?.fences).toEqual({ beta: { state: 'done', by: 2 } });
  });

  test('when all fence agents fail, an alarm is raised and fencing is retried with exponential backoff', () => {
    const one = fencingFixture();
    const at: number[] = [];
    runWithSilentNode(one, 1200);
    for (let i = 0; i < 4; i++) {
      at.push(one.now);
      finishAgent(one, AGENT_FAILED, 'usage\nno route to host\n');
      const before = agentRuns(one).length;
      while (agentRuns(one).length === before) runWithSilentNode(one, 100);
    }
    expect(one.state.alarms['fencing-failed']?.text).toMatch(/first exited with code 1: no route to host/);
    const waits = at.slice(1).map((moment, i) => moment - at[i]!);
    expect(waits[0]).toBeGreaterThanOrEqual(2000);
    expect(waits[1]).toBeGreaterThanOrEqual(4000);
    expect(waits[2]).toBeGreaterThanOrEqual(8000);
    finishAgent(one, AGENT_SUCCEEDED);
    expect(one.state.alarms['fencing-failed']).toBeUndefined();
  });

  test('a fence agent that never reports a result is treated as timed out, and the next agent runs', () => {
    const one = runWithSilentNode(fencingFixture({ agents: [FIRST_AGENT, SECOND_AGENT] }), 1200);
    runWithSilentNode(one, 11_700);
    expect(agentRuns(one)).toHaveLength(1);
    runWithSilentNode(one, 500);
    expect(agentRuns(one)).toHaveLength(2);
  });
});

describe('agents from the fence-agents package', () => {
  const packaged = (name: string, change: Partial<FenceAgent> = {}): FenceAgent =>
    fenceAgent('', { run: { agent: name, parameters: {}, plugs: {} }, ...change });
  const PING = packaged('fence_heuristics_ping');
  const SCSI = packaged('fence_scsi');
  const names = (one: MembershipBench): string[] =>
    agentRuns(one).map(({ command }) => command[0]!.replace(/^.*\//, ''));

  test.each<[string, FenceAgent[], AgentOutcome[], string[], boolean]>([
    [
      'a successful heuristic agent alone does not fence the node',
      [PING],
      [AGENT_SUCCEEDED],
      ['fence_heuristics_ping'],
      false,
    ],
    [
      'a successful heuristic agent lets the next fence agent run',
      [PING, FIRST_AGENT],
      [AGENT_SUCCEEDED, AGENT_SUCCEEDED],
      ['fence_heuristics_ping', 'first'],
      true,
    ],
    [
      'a failed heuristic agent prevents the next fence agent from running',
      [PING, FIRST_AGENT],
      [AGENT_FAILED],
      ['fence_heuristics_ping'],
      false,
    ],
    [
      'a failed heuristic agent skips only the next fence agent, not later ones',
      [PING, FIRST_AGENT, SECOND_AGENT],
      [AGENT_FAILED, AGENT_SUCCEEDED],
      ['fence_heuristics_ping', 'second'],
      true,
    ],
    [
      'two consecutive heuristic agents guard the same single fence agent',
      [PING, PING, FIRST_AGENT, SECOND_AGENT],
      [AGENT_FAILED, AGENT_SUCCEEDED],
      ['fence_heuristics_ping', 'second'],
      true,
    ],
    [
      'storage fencing alone does not release a package, because the node can still answer on the network',
      [SCSI],
      [AGENT_SUCCEEDED],
      ['fence_scsi'],
      false,
    ],
    [
      'a failed storage fence agent does not prevent the next agent from running',
      [SCSI, FIRST_AGENT],
      [AGENT_FAILED, AGENT_SUCCEEDED],
      ['fence_scsi', 'first'],
      true,
    ],
  ])(
    'C6c: a node counts as fenced only after an agent that really isolates it has succeeded (case: %s)',
    (_, agents, outcomes, expected, isFree) => {
      const one = runWithSilentNode(fencingFixture({ agents, fence: 'none' }), 1200);
      for (const outcome of outcomes) finishAgent(one, outcome);
      one.wakeUntil(one.now + 10);
      expect(names(one)).toEqual(expected);
      expect(isWebReleased(one)).toBe(isFree);
      expect(one.state.alarms['fencing-failed'] === undefined).toBe(isFree);
    },
  );

  test("a fence agent's metadata determines its action and timeout, but a configured timeout takes precedence", () => {
    const traits = { opensItself: false, needsMs: { off: 31_000, on: 51_000, reboot: 60_000, monitor: 11_000 } };
    const told = (known: string[], change: Partial<FenceAgent>): string => {
      const one = fencingFixture({ agents: [packaged('fence_x', change)] });
      one.handleInput({ kind: 'agents-described', agents: [{ ...traits, actions: known }] });
      const { stdin, withinMs } = agentRuns(runWithSilentNode(one, 1200))[0]!;
      return `${stdin.trim()} ${withinMs}`;
    };
    expect(told(['off', 'on'], { mayTakeLonger: true })).toBe('action=off 31000');
    expect(told(['off', 'on'], {})).toBe('action=off 10000');
    expect(told(['reboot'], { mayTakeLonger: true })).toBe('action=reboot 60000');
    expect(told(['off', 'on'], { action: 'reboot' })).toBe('action=off 10000');
  });
});

describe('packages released by fencing', () => {
  test('C6c: successful fencing lets a package fail over immediately, and lease expiry suffices without fence agents or for an address-only package', () => {
    expect(isWebReleased(runWithSilentNode(fencingFixture({ agents: [] }), 1200))).toBe(true);
    expect(isWebReleased(runWithSilentNode(fencingFixture(), 1200))).toBe(true);
    const waiting = runWithSilentNode(fencingFixture({ fence: 'none' }), 5000);
    expect(isWebReleased(waiting)).toBe(false);
    expect(isWebReleased(finishAgent(waiting, AGENT_SUCCEEDED))).toBe(true);
  });

  test.each<[string, FencingFixtureOptions]>([
    ['fence: lifetime', { fence: 'lifetime' }],
    ['fence: none', { fence: 'none' }],
    ['a virtual MAC', { resources: [{ ...ADDRESS_RESOURCE, mac: '02:00:5e:00:01:64' }] }],
  ])('with %s, failover waits until the node is fenced', (_, options) => {
    const one = runWithSilentNode(fencingFixture(options), 3000);
    expect(isWebReleased(one)).toBe(false);
    expect(member.findFenceWait(one.env, one.state, one.now, 'web')).toEqual({
      code: 'awaits-fence',
      node: 'beta',
      agents: ['/sbin/first'],
    });
    expect(isWebReleased(finishAgent(one, AGENT_SUCCEEDED))).toBe(true);
  });

  test("when fencing fails, a package that its node's firewall blocks at lease expiry fails over then, and any other needs an operator's confirmation", () => {
    const mac = runWithSilentNode(
      fencingFixture({ resources: [{ ...ADDRESS_RESOURCE, mac: '02:00:5e:00:01:64' }] }),
      1200,
    );
    expect(isWebReleased(finishAgent(mac, AGENT_FAILED))).toBe(true);
    const bare = runWithSilentNode(fencingFixture({ fence: 'none' }), 1200);
    expect(isWebReleased(finishAgent(bare, AGENT_FAILED))).toBe(false);
    expect(isWebReleased(runWithSilentNode(bare, 60_000))).toBe(false);
    const out: Action[] = [];
    expect(member.confirmNodePoweredOff(bare.env, bare.state, bare.now, 'beta', out)).toBeNull();
    expect(isWebReleased(bare)).toBe(true);
  });

  test("C6c: an operator's confirmation that a node is fenced is valid only in that term, even without fence agents", () => {
    const one = runWithSilentNode(fencingFixture({ agents: [] }), 500);
    expect(isWebReleased(one)).toBe(false);
    expect(member.confirmNodePoweredOff(one.env, one.state, one.now, 'beta', [])).toBeNull();
    expect(isWebReleased(one)).toBe(true);
    // Beta is powered on again, and gamma grants it leases until this moment.
    one.receiveAppend('gamma', 2, 5);
    one.wakeUntil(one.now + 700);
    one.receiveVoteReply('gamma', { pre: true, term: 2 });
    one.receiveVoteReply('gamma', { term: 3, ageMs: 0 });
    one.receiveAnswer('gamma', 200, makeVersion(3, 3));
    expect(one.role).toBe('coordinator');
    expect(isWebReleased(one)).toBe(false);
  });

  test("the fence record from an operator's confirmation is removed when the node returns, if there are no fence agents", () => {
    const one = runWithSilentNode(fencingFixture({ agents: [] }), 1500);
    member.confirmNodePoweredOff(one.env, one.state, one.now, 'beta', []);
    runWithSilentNode(one, 500);
    expect(one.state.record.document?.fences).toEqual({ beta: { state: 'done' } });
    one.receiveHeader('beta', { version: one.state.record.document!.version });
    for (let sequence = 300; sequence < 310; sequence++) {
      one.wakeUntil(one.now + 100);
      for (const node of ['beta', 'gamma']) one.receiveAnswer(node, sequence, one.state.record.document!.version);
      one.receiveHeader('beta', {
        version: one.state.record.document!.version,
        jobs: { web: { state: 'halted', epoch: null, held: false } },
      });
    }
    expect(one.state.record.document?.fences).toBeUndefined();
  });

  test('C6c: a new coordinator cancels the fencing that its predecessor had scheduled against it', () => {
    const clusterState = {
      ...makeClusterState(makeVersion(1, 2), webPlacedOn('beta', makeVersion(1, 2))),
      fences: { alpha: { state: 'due' as const } },
    };
    const one = new MembershipBench({
      record: { term: 1, document: clusterState },
      change: (cluster) => ({ ...cluster, fenceAgents: [FIRST_AGENT] }),
    });
    one.wakeUntil(2300);
    one.receiveVoteReply('gamma', { pre: true, term: 1 });
    one.receiveVoteReply('gamma', { term: 2, ageMs: 0 });
    one.receiveAnswer('gamma', 1, makeVersion(2, 3));
    one.wakeUntil(one.now + 150);
    expect(one.role).toBe('coordinator');
    expect(one.state.record.document?.fences).toBeUndefined();
  });
});

describe('lease grants and fencing', () => {
  test('C4, C6c: no lease is granted to a node while it is being fenced', () => {
    const one = runWithSilentNode(fencingFixture({ fence: 'none' }), 1200);
    const before = countGrantsToBeta(one);
    one.receiveAnswer('beta', 5000, makeVersion(1, 2), ['web']);
    expect(countGrantsToBeta(one)).toBe(before);
    expect(isWebReleased(finishAgent(one, AGENT_SUCCEEDED))).toBe(true);
  });

  test('C4: a node that reappears during fencing is still reported as being fenced, so that no package is placed on it (seed 204080)', () => {
    const one = runWithSilentNode(fencingFixture({ fence: 'none' }), 1200);
    one.health.peers['beta']!.health = 'alive';
    const isBeingShut = (): boolean =>
      member.buildCoordinatorViewOfNode(one.env, one.state, one.now, 'beta').isBeingShut;
    expect(isBeingShut()).toBe(true);
    finishAgent(one, AGENT_FAILED);
    expect(isBeingShut()).toBe(false);
  });

  test('C6c: earlier successful fencing no longer permits a failover once the node has been granted a newer lease', () => {
    const one = runWithSilentNode(
      finishAgent(runWithSilentNode(fencingFixture({ fence: 'none' }), 1200), AGENT_SUCCEEDED),
      1000,
    );
    expect(isWebReleased(one)).toBe(true);
    const before = countGrantsToBeta(one);
    one.receiveAnswer('beta', 5000, makeVersion(1, 2), ['web']);
    expect(countGrantsToBeta(one)).toBe(before + 1);
    expect(isWebReleased(one)).toBe(false);
  });

  test('C4, C6c: no lease is granted for an answer that arrives right after fencing, because the node may have sent it before', () => {
    const one = finishAgent(runWithSilentNode(fencingFixture({ fence: 'none' }), 1200), AGENT_SUCCEEDED);
    const before = countGrantsToBeta(one);
    one.receiveAnswer('beta', 5000, makeVersion(1, 2), ['web']);
    expect(countGrantsToBeta(one)).toBe(before);
    expect(isWebReleased(one)).toBe(true);
  });

  test('C6c: a fenced node that gets a new lease and goes offline again is fenced again', () => {
    const one = runWithSilentNode(
      finishAgent(runWithSilentNode(fencingFixture({ fence: 'none' }), 1200), AGENT_SUCCEEDED),
      1000,
    );
    one.receiveAnswer('beta', 5000, makeVersion(1, 2), ['web']);
    runWithSilentNode(one, 3000);
    expect(agentRuns(one)).toHaveLength(2);
    expect(isWebReleased(one)).toBe(false);
  });

  test('fencing is abandoned if the node returns before any fence agent has succeeded', () => {
    const one = finishAgent(runWithSilentNode(fencingFixture(), 1200), AGENT_FAILED);
    runWithSilentNode(one, 300);
    one.receiveAnswer('beta', 5000, makeVersion(1, 2), ['web']);
    for (let i = 0; i < 60; i++) {
      one.wakeUntil(one.now + 100);
      for (const node of ['beta', 'gamma']) one.receiveAnswer(node, 6000 + i, one.state.durable!.document!.version);
    }
    expect(agentRuns(one).filter(({ command }) => command.includes('off'))).toHaveLength(1);
    expect(fencingEvents(one)).toContain('fencing given-up');
  });
});

describe('fencing across a change of coordinator', () => {
  test('a running fence agent is terminated when the coordinator loses its role', () => {
    const one = runWithSilentNode(fencingFixture({ fence: 'none' }), 1200);
    one.receiveAppend('gamma', 2, 1);
    const [{ id }] = agentRuns(one) as [RunAgentAction];
    expect(one.actions.filter(({ kind }) => kind === 'end-agent')).toEqual([{ kind: 'end-agent', id }]);
    finishAgent(one, AGENT_SUCCEEDED);
    expect(one.state.dropped).toMatchObject({ 'agent-unknown': 1 });
  });

  test("a new coordinator restarts pending fencing, even if the node's packages have already moved", () => {
    const clusterState = {
      ...makeClusterState(makeVersion(1, 3), webPlacedOn('alpha', makeVersion(1, 3))),
      fences: { beta: { state: 'due' as const } },
    };
    const one = MembershipBench.coordinator({
      record: { term: 0, document: clusterState },
      change: (cluster) => ({ ...cluster, fenceAgents: [FIRST_AGENT] }),
    });
    one.health.peers['beta'] = { health: 'lost', since: 0, heardAt: 0, incarnation: 'beta-1' };
    runWithSilentNode(one, 2000, 'beta');
    expect(agentRuns(one)).toHaveLength(1);
  });
});

/** Tests when and how a fenced node is unfenced. */

import { describe, expect, test } from 'vitest';
import type { FenceAgent } from '../../../src/base/cluster.js';
import type { Action } from '../../../src/core/action.js';
import * as member from '../../../src/core/membership/membership.js';
import { makeClusterState, webPlacedOn, MembershipBench, makeVersion } from './bench.js';
import {
  fenceAgent,
  FIRST_AGENT,
  SECOND_AGENT,
  AGENT_SUCCEEDED,
  AGENT_FAILED,
  fencingFixture,
  agentRuns,
  isWebReleased,
  fencingEvents,
  runWithSilentNode,
  finishAgent,
} from './fencing-fixture.js';

describe('unfencing', () => {
  /**
   * Returns a cluster in which web is on alpha, and beta has returned after being fenced. `held` is whether beta
   * reports that it still holds web.
   */
  function back(mark: { state: 'due' | 'done'; by?: number }, agents: FenceAgent[], held: boolean): MembershipBench {
    const clusterState = {
      ...makeClusterState(makeVersion(0, 3), webPlacedOn('alpha', makeVersion(0, 3))),
      fences: { beta: mark },
    };
    const one = MembershipBench.coordinator({
      record: { document: clusterState },
      change: (cluster) => ({ ...cluster, fenceAgents: agents }),
    });
    const epoch = makeVersion(0, 2);
    one.receiveHeader('beta', { jobs: { web: { state: held ? 'running' : 'halted', epoch, held } } });
    for (let i = 0; i < 10; i++) {
      one.wakeUntil(one.now + 100);
      one.receiveAnswer('beta', 100 + i, one.state.durable!.document!.version);
    }
    return one;
  }

  test('a node fenced with `off` is unfenced with `on` once it has returned and released all its packages', () => {
    expect(agentRuns(back({ state: 'done', by: 0 }, [FIRST_AGENT], true))).toEqual([]);
    const one = back({ state: 'done', by: 0 }, [FIRST_AGENT], false);
    expect(agentRuns(one).map(({ command }) => command)).toEqual([['/sbin/first', 'on', 'beta']]);
    finishAgent(one, AGENT_SUCCEEDED);
    one.wakeUntil(one.now + 300);
    expect(one.state.record.document?.fences).toBeUndefined();
    expect(fencingEvents(one)).toEqual(['unfencing begun', 'unfencing done']);
  });

  test.each(['off', 'reboot'] as const)(
    'C6c: the fence action %s runs only once if the node reappears while the action is in progress',
    (action) => {
      const one = runWithSilentNode(fencingFixture({ agents: [fenceAgent('/sbin/slow', { action })] }), 1200);
      one.health.peers['beta']!.health = 'alive';
      for (let i = 0; i < 10; i++) {
        one.wakeUntil(one.now + 100);
        for (const node of ['beta', 'gamma']) one.receiveAnswer(node, 6000 + i, one.state.durable!.document!.version);
      }
      one.receiveHeader('beta', { jobs: { web: { state: 'halted', epoch: makeVersion(1, 2), held: false } } });
      finishAgent(one, AGENT_SUCCEEDED);
      runWithSilentNode(one, 3000);
      expect(agentRuns(one)).toHaveLength(1);
      expect(fencingEvents(one)).toEqual(['fencing begun', 'fencing done']);
    },
  );

  test('a rebooted node needs no unfencing, and `unfence: manual` waits for an operator', () => {
    const rebooted = back({ state: 'done', by: 0 }, [fenceAgent('/sbin/first', { action: 'reboot' })], false);
    rebooted.wakeUntil(rebooted.now + 300);
    expect(agentRuns(rebooted)).toEqual([]);
    expect(rebooted.state.record.document?.fences).toBeUndefined();
    const manual = back({ state: 'done', by: 0 }, [fenceAgent('/sbin/first', { unfence: 'manual' })], false);
    expect(agentRuns(manual)).toEqual([]);
    const out: Action[] = [];
    expect(member.unfenceNode(manual.env, manual.state, manual.now, 'beta', out)).toBeNull();
    expect(out.filter(({ kind }) => kind === 'run-agent')).toHaveLength(1);
  });

  test('C6c: a node that an operator unfenced gets time to boot, and is fenced sooner only if it came back and failed again', () => {
    const opened = (): MembershipBench => {
      const one = runWithSilentNode(finishAgent(runWithSilentNode(fencingFixture(), 1200), AGENT_SUCCEEDED), 1000);
      expect(member.unfenceNode(one.env, one.state, one.now, 'beta', one.actions)).toBeNull();
      return runWithSilentNode(finishAgent(one, AGENT_SUCCEEDED), 3000);
    };
    const fences = (one: MembershipBench): string[] => fencingEvents(one).filter((word) => word === 'fencing begun');
    const booting = opened();
    expect(booting.state.record.document?.fences).toBeUndefined();
    expect(fences(booting)).toHaveLength(1);
    expect(fences(runWithSilentNode(booting, 301_000))).toHaveLength(2);
    const back = opened();
    back.health.peers['beta'] = { health: 'alive', since: back.now, heardAt: back.now, incarnation: 'beta-2' };
    for (let i = 0; i < 10; i++) {
      back.wakeUntil(back.now + 100);
      for (const node of ['beta', 'gamma']) back.receiveAnswer(node, 9000 + i, back.state.durable!.document!.version);
    }
    expect(fences(runWithSilentNode(back, 2000))).toHaveLength(2);
  });

  test('unfencing also runs the agents that failed, since they may have taken effect, and fails if the agent that fenced the node cannot undo it', () => {
    const one = back({ state: 'done', by: 1 }, [FIRST_AGENT, SECOND_AGENT], false);
    finishAgent(one, AGENT_FAILED);
    expect(agentRuns(one).map(({ command }) => command[0])).toEqual(['/sbin/first', '/sbin/second']);
    finishAgent(one, AGENT_FAILED);
    one.wakeUntil(one.now + 10);
    expect(one.state.alarms['unfencing-failed']?.text).toMatch(/^beta could not be unfenced/);
    expect(one.state.record.document?.fences).toBeDefined();
  });

  test('the coordinator does not run an `on` action that must run on the fenced node itself', () => {
    const scsi = fenceAgent('', { run: { agent: 'fence_scsi', parameters: {}, plugs: {} } });
    const one = back({ state: 'done', by: 1 }, [scsi, FIRST_AGENT], false);
    finishAgent(one, AGENT_SUCCEEDED);
    expect(agentRuns(one).map(({ command }) => command)).toEqual([['/sbin/first', 'on', 'beta']]);
  });
});

test('with `quorum: none`, the node that runs more packages fences its unreachable peer immediately, and the other node waits', () => {
  const lone = (placed: string): MembershipBench => {
    const one = new MembershipBench({
      mode: 's2',
      record: {
        term: 2,
        document: makeClusterState(makeVersion(2, 3), webPlacedOn(placed, makeVersion(2, 3)), ['alpha']),
      },
      change: (cluster) => ({ ...cluster, fenceAgents: [fenceAgent('/sbin/first', { nodes: ['alpha', 'beta'] })] }),
    });
    one.health.reaches = true;
    one.health.peers['beta'] = { health: 'alive', since: 0, heardAt: one.now, incarnation: 'beta-1' };
    one.wakeUntil(one.now + 10);
    one.health.peers['beta'].health = 'lost';
    return one.wakeUntil(one.now + 4000);
  };
  expect(agentRuns(lone('alpha'))).toHaveLength(1);
  const second = lone('beta');
  expect(agentRuns(second)).toEqual([]);
  expect(isWebReleased(second)).toBe(false);
  second.wakeUntil(second.now + 3000);
  expect(agentRuns(second)).toHaveLength(1);
  expect(isWebReleased(finishAgent(second, AGENT_SUCCEEDED))).toBe(true);
});

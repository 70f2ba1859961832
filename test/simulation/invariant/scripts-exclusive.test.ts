/**
 * Checks that invariant S11 detects two active nodes for a package and two agents for one node, and accepts what is
 * allowed.
 */

import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/core/action.js';
import { OneScriptAtATimeInvariant } from '../../../src/simulation/invariant/scripts-exclusive.js';
import { fakeAddress, FakeFacts, createStateMachine, eventFrom } from './fake-facts.js';

const FLOATING = '10.77.0.100';

describe('S11 scripts exclusive', () => {
  const fixture = () => {
    const facts = new FakeFacts();
    const rule = new OneScriptAtATimeInvariant(facts);
    const become = (node: string, from: string, to: string): void =>
      rule.journalled(
        eventFrom(facts, node, { event: 'package', package: 'web', from, to }),
        createStateMachine(facts),
      );
    return { facts, rule, become };
  };

  it('S11: the invariant checker reports a package that starts while it is still stopping', () => {
    const { facts, become } = fixture();
    for (const [from, to] of ['halted starting', 'starting running', 'running halting'].map((x) => x.split(' '))) {
      become('alpha', from!, to!);
    }
    expect(facts.violations).toEqual([]);
    become('alpha', 'halting', 'starting');
    expect(facts.violations).toEqual([
      'S11: package web on alpha made a forbidden transition from halting to starting (test)',
    ]);
  });

  it('S11: the invariant checker reports a package start while another node runs it under a lease', () => {
    const { facts, become } = fixture();
    become('alpha', 'halted', 'starting');
    become('alpha', 'starting', 'running');
    facts.host('alpha').open.add(FLOATING);
    become('beta', 'halted', 'starting');
    expect(facts.violations).toEqual([
      'S11: beta started package web while it was running on alpha with a valid lease',
    ]);
  });

  const run = (id: string, node = 'beta', action = 'off', command = '/lab/pdu'): Action => {
    const environment = { BATON_NODE: node, BATON_ACTION: action };
    return { kind: 'run-agent', id, command: [command], environment } as unknown as Action;
  };

  it.each([
    ['that an agent has fenced', 'off', 0, undefined, 0],
    ['for which only a ping heuristic ran', 'off', 0, '/usr/sbin/fence_heuristics_ping', 1],
    ['that no agent could fence', 'off', 1, undefined, 1],
    ['that an agent has unfenced', 'on', 0, undefined, 1],
  ])(
    "S11: starting a package during another node's lease is a violation unless that node was really fenced (a node %s)",
    (_, action, code, command, violations) => {
      const { facts, rule, become } = fixture();
      become('alpha', 'halted', 'starting');
      become('alpha', 'starting', 'running');
      facts.host('alpha').open.add(FLOATING);
      rule.stepped('beta', { kind: 'woke' }, [run('fence 1', 'alpha', action, command)], createStateMachine(facts));
      rule.stepped(
        'beta',
        { kind: 'agent-exited', id: 'fence 1', outcome: { how: 'exited', code }, output: '', tookMs: 50 },
        [],
        createStateMachine(facts),
      );
      become('beta', 'halted', 'starting');
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it.each([
    ['that was fenced, before its old lease has expired', 'off', 0, 899, 0],
    ['that was fenced, after its old lease has expired', 'off', 0, 900, 2],
    ['that no agent could fence', 'off', 1, 0, 2],
    ['that an agent has unfenced', 'on', 0, 0, 2],
  ])(
    'S11: starting a package while another node is active is tolerated only on a fenced node whose old lease still runs (a node %s, seed 1005657)',
    (_, action, code, afterMs, violations) => {
      const { facts, rule, become } = fixture();
      become('alpha', 'halted', 'starting');
      become('alpha', 'starting', 'suspended');
      rule.stepped('beta', { kind: 'woke' }, [run('fence 1', 'alpha', action)], createStateMachine(facts));
      facts.pass(100);
      const outcome = { how: 'exited', code } as const;
      rule.stepped(
        'beta',
        { kind: 'agent-exited', id: 'fence 1', outcome, output: '', tookMs: 100 },
        [],
        createStateMachine(facts),
      );
      become('beta', 'halted', 'starting');
      facts.host('beta').open.add(FLOATING);
      facts.host('beta').on['eth0'] = [fakeAddress(FLOATING)];
      facts.pass(afterMs);
      become('alpha', 'suspended', 'starting');
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it('S11: the invariant checker allows a package start while a fenced node continues under its old lease', () => {
    const { facts, rule, become } = fixture();
    become('alpha', 'halted', 'starting');
    become('alpha', 'starting', 'suspended');
    rule.stepped('beta', { kind: 'woke' }, [run('fence 1', 'alpha')], createStateMachine(facts));
    const outcome = { how: 'exited', code: 0 } as const;
    rule.stepped(
      'beta',
      { kind: 'agent-exited', id: 'fence 1', outcome, output: '', tookMs: 50 },
      [],
      createStateMachine(facts),
    );
    become('alpha', 'suspended', 'starting');
    facts.host('alpha').open.add(FLOATING);
    become('beta', 'halted', 'starting');
    expect(facts.violations).toEqual([]);
  });

  it('S11: the invariant checker reports two fence agents running against the same node', () => {
    const { facts, rule } = fixture();
    rule.stepped('alpha', { kind: 'woke' }, [run('fence 1'), run('fence 2')], createStateMachine(facts));
    expect(facts.violations).toEqual(['S11: alpha ran the agent "fence 2" on beta while "fence 1" was still running']);
  });
});

/** S11 sees two holders of a package and two agents at one node, and takes what is allowed for no harm. */
import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/action.js';
import { ScriptsExclusive } from '../../../src/drill/invariant/scripts-exclusive.js';
import { address, FakeFacts, machineOf, told } from './fake-facts.js';

const FLOATING = '10.77.0.100';

describe('S11 scripts exclusive', () => {
  const stand = () => {
    const facts = new FakeFacts();
    const rule = new ScriptsExclusive(facts);
    const become = (node: string, from: string, to: string): void =>
      rule.journalled(told(facts, node, { event: 'package', package: 'web', from, to }), machineOf(facts));
    return { facts, rule, become };
  };

  it('a start beside a halt', () => {
    const { facts, become } = stand();
    for (const [from, to] of ['halted starting', 'starting running', 'running halting'].map((x) => x.split(' ')))
      become('alpha', from!, to!);
    expect(facts.violations).toEqual([]);
    become('alpha', 'halting', 'starting');
    expect(facts.violations).toEqual(['S11: web on alpha goes from halting to starting: test']);
  });

  it('a start while another node runs it under a lease', () => {
    const { facts, become } = stand();
    become('alpha', 'halted', 'starting');
    become('alpha', 'starting', 'running');
    facts.host('alpha').open.add(FLOATING);
    become('beta', 'halted', 'starting');
    expect(facts.violations).toEqual(['S11: beta starts web, which is running on alpha under a lease']);
  });

  const run = (id: string, node = 'beta', action = 'off', command = '/lab/pdu'): Action => {
    const environment = { BATON_NODE: node, BATON_ACTION: action };
    return { kind: 'run-agent', id, command: [command], environment } as unknown as Action;
  };

  it.each([
    ['that an agent has shut', 'off', 0, undefined, 0],
    ['that an agent has looked for', 'off', 0, '/usr/sbin/fence_heuristics_ping', 1],
    ['that no agent could shut', 'off', 1, undefined, 1],
    ['that an agent has opened', 'on', 0, undefined, 1],
  ])('a start while the lease of a node runs %s', (_, action, code, command, violations) => {
    const { facts, rule, become } = stand();
    become('alpha', 'halted', 'starting');
    become('alpha', 'starting', 'running');
    facts.host('alpha').open.add(FLOATING);
    rule.stepped('beta', { kind: 'woke' }, [run('fence 1', 'alpha', action, command)], machineOf(facts));
    rule.stepped(
      'beta',
      { kind: 'agent-exited', id: 'fence 1', outcome: { how: 'exited', code }, output: '', tookMs: 50 },
      [],
      machineOf(facts),
    );
    become('beta', 'halted', 'starting');
    expect(facts.violations).toHaveLength(violations);
  });

  it.each([
    ['that was shut, before its old lease is surely over', 'off', 0, 899, 0],
    ['that was shut, when its old lease is surely over', 'off', 0, 900, 2],
    ['that no agent could shut', 'off', 1, 0, 2],
    ['that an agent has opened', 'on', 0, 0, 2],
  ])('a start beside the new holder, at a node %s (seed 1005657)', (_, action, code, afterMs, violations) => {
    const { facts, rule, become } = stand();
    become('alpha', 'halted', 'starting');
    become('alpha', 'starting', 'suspended');
    rule.stepped('beta', { kind: 'woke' }, [run('fence 1', 'alpha', action)], machineOf(facts));
    facts.pass(100);
    const outcome = { how: 'exited', code } as const;
    rule.stepped(
      'beta',
      { kind: 'agent-exited', id: 'fence 1', outcome, output: '', tookMs: 100 },
      [],
      machineOf(facts),
    );
    become('beta', 'halted', 'starting');
    facts.host('beta').open.add(FLOATING);
    facts.host('beta').on['eth0'] = [address(FLOATING)];
    facts.pass(afterMs);
    become('alpha', 'suspended', 'starting');
    expect(facts.violations).toHaveLength(violations);
  });

  it('a start beside a shut node that goes on under its old lease', () => {
    const { facts, rule, become } = stand();
    become('alpha', 'halted', 'starting');
    become('alpha', 'starting', 'suspended');
    rule.stepped('beta', { kind: 'woke' }, [run('fence 1', 'alpha')], machineOf(facts));
    const outcome = { how: 'exited', code: 0 } as const;
    rule.stepped(
      'beta',
      { kind: 'agent-exited', id: 'fence 1', outcome, output: '', tookMs: 50 },
      [],
      machineOf(facts),
    );
    become('alpha', 'suspended', 'starting');
    facts.host('alpha').open.add(FLOATING);
    become('beta', 'halted', 'starting');
    expect(facts.violations).toEqual([]);
  });

  it('two agents at one node', () => {
    const { facts, rule } = stand();
    rule.stepped('alpha', { kind: 'woke' }, [run('fence 1'), run('fence 2')], machineOf(facts));
    expect(facts.violations).toEqual(['S11: alpha runs fence 2 on beta beside fence 1']);
  });
});

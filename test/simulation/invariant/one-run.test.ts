/**
 * Tests the invariants for a single daemon run: how it handles bad input (S5) and the state that the previous run left
 * (S13).
 */

import { describe, expect, it } from 'vitest';
import { macvlanName } from '../../../src/base/macvlan.js';
import type { Action } from '../../../src/core/action.js';
import type { Input } from '../../../src/core/input.js';
import { HitlessRestartInvariant } from '../../../src/simulation/invariant/hitless-restart.js';
import { InvalidInputIgnoredInvariant } from '../../../src/simulation/invariant/inert-input.js';
import { fakeAddress, FakeFacts, createStateMachine, startedInput, eventFrom } from './fake-facts.js';

const FLOATING = '10.77.0.100';
const MAC = '02:00:5e:00:01:10';

describe('S5 bad input has no effect', () => {
  const datagram: Input = { kind: 'datagram-received', nic: 'eth0', to: '', from: '', bytes: new Uint8Array(80) };
  const fixture = () => {
    const facts = Object.assign(new FakeFacts(), { lab: {} }) as FakeFacts;
    const rule = new InvalidInputIgnoredInvariant(facts);
    const machine = createStateMachine(facts);
    const deliver = (input: Input, actions: Action[], harm: () => void): string[] => {
      rule.stepping('alpha', input, machine, -1);
      if ('bytes' in input) machine.step(-1, { ...input, bytes: new Uint8Array(0) });
      harm();
      rule.stepped('alpha', input, actions, machine);
      return facts.violations;
    };
    return { facts, machine, take: deliver };
  };

  it('S5: the invariant checker allows a forged datagram to increment a drop counter', () => {
    const { machine, take } = fixture();
    expect(take(datagram, [], () => (machine.state.health.dropped['heartbeat-seal'] = 1))).toEqual([]);
  });

  it('S5: the invariant checker reports a forged datagram that changes the state or is answered', () => {
    const { machine, take } = fixture();
    expect(take(datagram, [], () => machine.state.random.seed++)).toEqual([
      expect.stringMatching(
        /^S5: an input that should have been ignored \(forged datagram-received\) changed the state of alpha/,
      ),
    ]);
    const answer: Action = { kind: 'send-datagram', nic: 'eth0', from: '', to: '', bytes: new Uint8Array(1) };
    expect(fixture().take(datagram, [answer], () => {})).toEqual([
      'S5: alpha reacted to an input that it should have ignored (forged datagram-received; actions: send-datagram)',
    ]);
  });

  // As far as the checker knows, this heartbeat was sent by the current incarnation of alpha's daemon.
  const ofItself = () => {
    const bytes = new Uint8Array(80);
    const { machine, take } = fixture();
    take(startedInput(), [{ kind: 'send-datagram', nic: 'eth0', from: '', to: '', bytes }], () => {});
    return { machine, take, beat: { ...datagram, bytes } };
  };

  it('S5: the invariant checker reports a state change from a replayed heartbeat that was accepted the first time', () => {
    const { machine, take, beat } = ofItself();
    take(beat, [], () => machine.state.random.seed++);
    expect(take(beat, [], () => machine.state.random.seed++)).toEqual([
      expect.stringMatching(/^S5: an input that should have been ignored \(replayed datagram-received\) changed/),
    ]);
  });

  it('S5: the invariant checker allows a heartbeat to be processed once more if its key was unknown the first time, but not a third time', () => {
    const { machine, take, beat } = ofItself();
    take(beat, [], () => (machine.state.health.dropped['heartbeat-key'] = 1));
    expect(take(beat, [], () => machine.state.random.seed++)).toEqual([]);
    expect(take(beat, [], () => machine.state.random.seed++)).toHaveLength(1);
  });
});

describe('S13 restart is hitless', () => {
  const fixture = (timing = 'default', more = '', protocol = 183) => {
    const facts = new FakeFacts((file) => `${file.replace(FLOATING, `$&${more}`)}timing: ${timing}\n`);
    const rule = new HitlessRestartInvariant(facts);
    const alpha = facts.host('alpha');
    alpha.on['eth0']!.push({ ...fakeAddress(FLOATING), protocol });
    alpha.open.add(FLOATING);
    alpha.leaseLeftMs = 500;
    const machine = createStateMachine(facts);
    const placements = { web: { node: 'alpha', state: 'run' } };
    Object.assign(machine.state.membership.record, { document: { placements } });
    const restart = (): void => rule.stepping('alpha', startedInput({ durable: {} }), machine);
    restart();
    return { facts, rule, alpha, restart };
  };

  it('S13: the invariant checker reports a firewall that blocks a virtual IP during the lease, but not one that blocks it at lease expiry', () => {
    const early = fixture();
    early.facts.pass(100);
    early.alpha.open.clear();
    early.rule.changed();
    expect(early.facts.violations).toEqual([
      expect.stringMatching(/^S13: batond on alpha was restarted with a valid lease, but closed/),
    ]);
    const due = fixture();
    due.facts.pass(500);
    due.alpha.open.clear();
    due.rule.changed();
    expect(due.facts.violations).toEqual([]);
  });

  it('S13: the check that a daemon restart is seamless does not apply to a node that lost power, even if it returns immediately', () => {
    const { facts, rule, alpha } = fixture();
    facts.pass(100);
    alpha.open.clear();
    alpha.powerLosses++;
    rule.changed();
    expect(facts.violations).toEqual([]);
  });

  it('S13: the invariant checker reports a restarted daemon that removes an address or starts a package again', () => {
    const { facts, rule, alpha } = fixture();
    alpha.on['eth0']!.length = 0;
    rule.made('alpha', { do: 'delete-address', nic: 'eth0', address: fakeAddress(FLOATING) });
    expect(facts.violations).toEqual([expect.stringMatching(/removed 10\.77\.0\.100 /)]);
    const anew = fixture();
    anew.rule.journalled(
      eventFrom(anew.facts, 'alpha', { event: 'package', package: 'web', to: 'running', cause: 'takeover' }),
    );
    expect(anew.facts.violations).toEqual([
      'S13: alpha started package web again (takeover) instead of adopting it, although its lease was still valid',
    ]);
  });

  it('S13: the invariant checker allows a restarted daemon to remove the address of a package that the cluster moved away in the meantime (seed 3100479)', () => {
    const takesOff = (placed: string): unknown[] => {
      const { facts, rule, alpha } = fixture();
      rule.journalled(eventFrom(facts, 'beta', { event: 'committed', evidence: { placed: { web: placed } } }));
      alpha.on['eth0']!.length = 0;
      rule.made('alpha', { do: 'delete-address', nic: 'eth0', address: fakeAddress(FLOATING) });
      return facts.violations;
    };
    expect(takesOff('alpha halt 1.3')).toEqual([]);
    expect(takesOff('beta run 1.3')).toEqual([]);
    expect(takesOff('beta halt 1.3')).toHaveLength(1);
    expect(takesOff('alpha run 1.3')).toHaveLength(1);
  });

  it('S13: the invariant checker allows a restarted daemon to remove an address that another program added in the meantime (seed 3002659)', () => {
    const { facts, rule, alpha } = fixture('default', '', 0);
    alpha.on['eth0']!.length = 0;
    rule.made('alpha', { do: 'delete-address', nic: 'eth0', address: fakeAddress(FLOATING) });
    expect(facts.violations).toEqual([]);
  });

  it.each([
    ['before the own address', [FLOATING, '10.77.0.1'], 0],
    ['after the own address', ['10.77.0.1', FLOATING], 1],
    ['before only an IPv6 address', ['10.77.0.1', FLOATING, 'fd77::1'], 1],
  ])(
    "S13: a restarted daemon may remove a virtual IP only to put it behind the node's own address (found %s, seed 227638932)",
    (_, order, violations) => {
      const { facts, rule, alpha } = fixture();
      alpha.on['eth0'] = order.map((local) => ({ ...fakeAddress(local), family: local.includes(':') ? 6 : 4 }));
      rule.stepped('alpha', startedInput(), []);
      alpha.on['eth0'] = alpha.on['eth0'].filter(({ local }) => local !== FLOATING);
      rule.made('alpha', { do: 'delete-address', nic: 'eth0', address: fakeAddress(FLOATING) });
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it.each([
    // With a margin of 20 ms, the daemon releases after 280 ms whatever it cannot know to be under a lease.
    ['{ poll: 600ms, heartbeat: 50ms, nodeTimeout: 300ms, margin: 20ms }', 281, 0],
    ['{ poll: 600ms, heartbeat: 50ms, nodeTimeout: 300ms, margin: 20ms }', 260, 1],
    ['default', 281, 1],
  ])(
    'S13: a restarted daemon may remove an address during an older 500 ms lease only once the lease of its new timing has passed (timing %s, removed after %i ms)',
    (timing, ms, violations) => {
      const { facts, rule, alpha } = fixture(timing);
      facts.pass(ms);
      alpha.on['eth0']!.length = 0;
      rule.made('alpha', { do: 'delete-address', nic: 'eth0', address: fakeAddress(FLOATING) });
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it.each([
    ['a virtual MAC from the previous NIC', `, mac: '${MAC}'`, macvlanName('eth0', MAC), 0, 0],
    ['a virtual MAC from the new NIC', `, mac: '${MAC}'`, macvlanName('eth1', MAC), 0, 1],
    ['a virtual MAC from a NIC it left before a power loss', `, mac: '${MAC}'`, macvlanName('eth0', MAC), 1, 1],
    ["the NIC's MAC, which is on the other NIC first", '', 'eth0', 0, 1],
  ])(
    'S13: a restarted daemon may remove an address only to finish moving it to another NIC (an address with %s, seed 218604)',
    (_, mac, nic, powerLosses, violations) => {
      const { facts, rule, alpha, restart } = fixture('default', mac);
      rule.journalled(eventFrom(facts, 'alpha', { event: 'switch-started', net: 'public', from: 'eth0', to: 'eth1' }));
      alpha.powerLosses += powerLosses;
      restart();
      alpha.on['eth0']!.length = 0;
      rule.made('alpha', { do: 'delete-address', nic, address: fakeAddress(FLOATING) });
      expect(facts.violations).toHaveLength(violations);
    },
  );
});

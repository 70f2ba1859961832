/** Checks that each invariant checker detects the violation that it is meant for, and accepts what is allowed. */

import { describe, expect, it } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { KernelNetworkChange } from '../../../src/core/action.js';
import type { Input } from '../../../src/core/input.js';
import { BATON_ADDRESS_PROTOCOL } from '../../../src/core/takeover/nic-config/identity.js';
import { MatchingConfigInvariant } from '../../../src/simulation/invariant/config-guard.js';
import { FailoverBackOffInvariant } from '../../../src/simulation/invariant/damped-failover.js';
import { UnownedStateUntouchedInvariant } from '../../../src/simulation/invariant/foreign-state.js';
import { HealthyTargetInvariant } from '../../../src/simulation/invariant/healthy-target.js';
import { NoFlappingInvariant } from '../../../src/simulation/invariant/no-flapping.js';
import { NoQuorumNoServiceInvariant } from '../../../src/simulation/invariant/no-quorum-no-service.js';
import { PlannedMoveInvariant } from '../../../src/simulation/invariant/planned-move.js';
import { RoutesPreservedInvariant } from '../../../src/simulation/invariant/routes-kept.js';
import { StationaryAddressInvariant } from '../../../src/simulation/invariant/stationary-stays.js';
import { makeClusterState, webPlacedOn, makeVersion } from '../../core/membership/bench.js';
import { fakeAddress, FakeFacts, createStateMachine, startedInput, eventFrom } from './fake-facts.js';

const ALPHA = new Set(['alpha']);
const BOTH = new Set(['alpha', 'beta']);
const FLOATING = '10.77.0.100';

const READ_ONLY = { code: 'EROFS', text: 'Read-only file system' };

describe("S3 a node's own addresses stay on it", () => {
  const fixture = () => {
    const facts = new FakeFacts();
    const rule = new StationaryAddressInvariant(facts);
    facts.host('alpha').on['eth0']!.push(fakeAddress('10.77.0.1'));
    facts.host('beta').on['eth0']!.push(fakeAddress('10.77.0.2'));
    rule.changed(BOTH);
    return { facts, rule, alpha: facts.host('alpha') };
  };
  const add: KernelNetworkChange = { do: 'add-address', nic: 'eth1', address: fakeAddress('10.77.0.1') };
  const take: KernelNetworkChange = { do: 'delete-address', nic: 'eth0', address: fakeAddress('10.77.0.1') };

  it("S3: the invariant checker reports a node that has another node's address", () => {
    const { facts, rule } = fixture();
    facts.host('beta').on['eth1']!.push(fakeAddress('10.77.0.1'));
    rule.changed(BOTH);
    expect(facts.violations).toEqual(['S3: 10.77.0.1 belongs to alpha, but is configured on beta.eth1']);
  });

  it('S3: the invariant checker allows an address on two NICs only briefly during an interface failover', () => {
    const { facts, rule, alpha } = fixture();
    alpha.on['eth1']!.push(fakeAddress('10.77.0.1'));
    rule.made('alpha', add);
    rule.changed(ALPHA);
    facts.pass(100);
    expect(facts.violations).toEqual([]);
    facts.pass(1000);
    expect(facts.violations).toEqual([
      'S3: 10.77.0.1 must be on exactly one interface of alpha, but is on eth0 and eth1',
    ]);
  });

  it("S3: the time for which an address may be on two NICs is extended by the time for which the kernel delays the failover's calls (seed 20894)", () => {
    const { facts, rule, alpha } = fixture();
    alpha.on['eth1']!.push(fakeAddress('10.77.0.1'));
    rule.made('alpha', add);
    rule.changed(ALPHA);
    for (let call = 1; call <= 5; call++) {
      alpha.heldMs += 200;
      facts.pass(200);
    }
    expect(facts.violations).toEqual([]);
    facts.pass(1000);
    expect(facts.violations).toEqual([
      'S3: 10.77.0.1 must be on exactly one interface of alpha, but is on eth0 and eth1',
    ]);
  });

  it('S3: the invariant checker reports an address that baton removed from every NIC', () => {
    const { facts, rule, alpha } = fixture();
    alpha.on['eth0']!.length = 0;
    rule.made('alpha', take);
    rule.changed(ALPHA);
    facts.pass(1000);
    expect(facts.violations).toEqual(['S3: 10.77.0.1 must be on exactly one interface of alpha, but is on none']);
  });

  it("S3: the check of a node's own addresses ignores changes by other programs and changes that a frozen daemon cannot repair", () => {
    const { facts, rule, alpha } = fixture();
    alpha.on['eth1']!.push(fakeAddress('10.77.0.1'));
    rule.changed(ALPHA);
    facts.pass(5000);
    alpha.on['eth0']!.length = 0;
    alpha.on['eth1']!.length = 0;
    alpha.awakeSince = Infinity;
    rule.made('alpha', take);
    rule.changed(ALPHA);
    facts.pass(5000);
    expect(facts.violations).toEqual([]);
  });
});

describe('S6 foreign state untouched', () => {
  const fixture = () => {
    const facts = new FakeFacts();
    const rule = new UnownedStateUntouchedInvariant(facts);
    const alpha = facts.host('alpha');
    alpha.on['eth0']!.push(fakeAddress('10.77.0.1'), fakeAddress('192.0.2.9'));
    alpha.settings['ipv4/conf/eth0/arp_ignore'] = '0';
    rule.stepping('alpha', startedInput(), createStateMachine(facts));
    rule.changed(ALPHA);
    return { facts, rule, alpha };
  };
  const setting = (name: string, value: string): KernelNetworkChange => ({
    do: 'set-sysctl',
    nic: 'eth0',
    name,
    value,
  });

  it.each<[string, KernelNetworkChange]>([
    [
      'an address on a NIC that is not in the cluster file',
      { do: 'add-address', nic: 'eth9', address: fakeAddress('192.0.2.1') },
    ],
    ['an unrelated sysctl', setting('ipv4/conf/eth0/forwarding', '1')],
    ['a NIC to admin down', { do: 'set-link', nic: 'eth0', up: false }],
    ['the MAC on a network without mac: follow', { do: 'set-mac', nic: 'eth0', mac: '02:00:00:00:00:01' }],
  ])(
    'S6: the invariant checker reports a violation if baton changes host configuration that it did not add (%s)',
    (_, step) => {
      const { facts, rule } = fixture();
      rule.made('alpha', step);
      expect(facts.violations).toHaveLength(1);
    },
  );

  it('S6: the invariant checker allows an interface failover to move an address that baton did not add, but not to lose it', () => {
    const { facts, rule, alpha } = fixture();
    alpha.on['eth1'] = alpha.on['eth0']!.splice(0);
    rule.made('alpha', { do: 'delete-address', nic: 'eth0', address: fakeAddress('192.0.2.9') });
    rule.changed(ALPHA);
    facts.pass(1000);
    expect(facts.violations).toEqual([]);
    alpha.on['eth1'] = [fakeAddress('10.77.0.1')];
    rule.made('alpha', { do: 'delete-address', nic: 'eth1', address: fakeAddress('192.0.2.9') });
    rule.changed(ALPHA);
    facts.pass(1000);
    expect(facts.violations).toEqual([expect.stringMatching(/removed 192\.0\.2\.9\/24 from alpha/)]);
  });

  it('S6: the invariant checker reports a sysctl that a graceful stop does not restore', () => {
    const { facts, rule, alpha } = fixture();
    const name = 'ipv4/conf/eth0/arp_ignore';
    alpha.settings[name] = '1';
    rule.made('alpha', setting(name, '1'));
    rule.stepping('alpha', { kind: 'stop-asked', how: 'stop' }, createStateMachine(facts));
    rule.stepped('alpha', { kind: 'woke' }, [{ kind: 'exit', code: 0 }]);
    expect(facts.violations).toEqual([`S6: alpha stopped and left ${name} set to 1 instead of restoring 0`]);
  });

  it.each([
    ['on its primary NIC', 'eth0', '10.77.0.1'],
    ['on the standby after an interface failover', 'eth1', '192.0.2.9'],
  ])('S6: the invariant checker reports a floating address that a graceful stop leaves %s', (_, nic, home) => {
    const { facts, rule, alpha } = fixture();
    alpha.on['eth0'] = [fakeAddress(home)];
    alpha.on[nic]!.push(fakeAddress(FLOATING, BATON_ADDRESS_PROTOCOL));
    rule.stepping('alpha', { kind: 'stop-asked', how: 'stop' }, createStateMachine(facts));
    rule.stepped('alpha', { kind: 'woke' }, [{ kind: 'exit', code: 0 }]);
    expect(facts.violations).toEqual([`S6: alpha stopped and left ${FLOATING} on ${nic}`]);
  });

  it('S6: the invariant checker allows changed sysctls to remain while a network is on its standby NIC, even if another program re-added the address (seed 206016)', () => {
    const stopped = (back: boolean): string[] => {
      const { facts, rule, alpha } = fixture();
      const name = 'ipv4/conf/eth0/arp_ignore';
      alpha.settings[name] = '1';
      rule.made('alpha', setting(name, '1'));
      rule.made('alpha', { do: 'delete-address', nic: 'eth0', address: fakeAddress('10.77.0.1') });
      if (back) rule.made('alpha', { do: 'add-address', nic: 'eth0', address: fakeAddress('10.77.0.1') });
      rule.stepping('alpha', { kind: 'stop-asked', how: 'stop' }, createStateMachine(facts));
      rule.stepped('alpha', { kind: 'woke' }, [{ kind: 'exit', code: 0 }]);
      return facts.violations;
    };
    expect(stopped(false)).toEqual([]);
    expect(stopped(true)).toHaveLength(1);
  });
});

describe('S7 routes kept', () => {
  const DEFAULT = 'default via 10.77.0.254 dev';
  const OTHER = '10.9.0.0/16 via 10.77.0.253 dev';
  const fixture = () => {
    const facts = new FakeFacts();
    const rule = new RoutesPreservedInvariant(facts);
    const alpha = facts.host('alpha');
    alpha.route(`${DEFAULT} eth0`, `${OTHER} eth0`);
    rule.changed(ALPHA);
    facts.pass(1000);
    alpha.dark.add('eth0');
    rule.changed(ALPHA);
    rule.journalled(eventFrom(facts, 'alpha', { event: 'switch-started', net: 'public' }));
    rule.stepped('alpha', { kind: 'woke' }, [{ kind: 'change-host', id: 1, steps: [] }]);
    const moved = (...routes: string[]): void => {
      alpha.route(...routes);
      rule.made('alpha');
      rule.changed(ALPHA);
    };
    const reportDone = (): void =>
      rule.journalled(eventFrom(facts, 'alpha', { event: 'switch-done', net: 'public', to: 'eth1' }));
    const completeChange = (): void => rule.stepped('alpha', { kind: 'host-changed', id: 1, undone: false }, []);
    const end = (...routes: string[]): string[] => {
      moved(...routes);
      completeChange();
      reportDone();
      return facts.violations;
    };
    return { facts, rule, alpha, moved, reportDone, completeChange, end };
  };

  it.each([
    { why: 'arrives with that change', routes: [`${DEFAULT} eth1`, `${OTHER} eth1`], violations: 0 },
    { why: 'is still missing after that change', routes: [`${DEFAULT} eth1`], violations: 1 },
  ])(
    'S7: the invariant checker waits for a kernel change in progress, and the route $why',
    ({ routes, violations }) => {
      const { facts, moved, reportDone, completeChange } = fixture();
      moved(`${DEFAULT} eth1`);
      reportDone();
      expect(facts.violations).toEqual([]);
      moved(...routes);
      completeChange();
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it('S7: the invariant checker accepts an interface failover that leaves the same routes on another device', () => {
    expect(fixture().end(`${DEFAULT} eth1`, `${OTHER} eth1`)).toEqual([]);
  });

  it('S7: the invariant checker reports a route that an interface failover lost or added', () => {
    const where = 'S7: after the interface failover of network public to eth1, alpha';
    expect(fixture().end(`${DEFAULT} eth1`)).toEqual([`${where} is missing the route ${OTHER} *`]);
    expect(fixture().end(`${DEFAULT} eth1`, `${OTHER} eth1`, '10.8.0.0/16 dev eth1')).toEqual([
      `${where} has a new route 10.8.0.0/16 dev *`,
      `${where} has 3 routes, but had 2 before`,
    ]);
  });

  describe('after an interface failover that a daemon exit interrupted', () => {
    const LOST = `S7: after an interrupted interface failover, alpha is missing the route ${OTHER} *`;
    const restarted = () => {
      const { facts, rule, alpha, moved } = fixture();
      moved(`${DEFAULT} eth1`, `${OTHER} eth0`);
      facts.pass(500);
      rule.stepped('alpha', startedInput(), []);
      const later = (): string[] => {
        facts.pass(2000);
        return facts.violations;
      };
      return { facts, rule, alpha, moved, later };
    };

    it('S7: the invariant checker accepts an interrupted interface failover that ends with the same routes on another device', () => {
      const { moved, later } = restarted();
      moved(`${DEFAULT} eth1`, `${OTHER} eth1`);
      expect(later()).toEqual([]);
    });

    it('S7: the invariant checker reports a route that an interrupted interface failover lost', () => {
      const { moved, later } = restarted();
      moved(`${DEFAULT} eth1`);
      expect(later()).toEqual([LOST]);
    });

    it('S7: the route check skips an interrupted interface failover if the next run logs a reason, the node lost power or another program interfered', () => {
      for (const entry of [
        { event: 'switch-failed', net: 'public' },
        { event: 'switch-refused', net: 'public' },
        { event: 'adopted', net: 'public', cause: 'record-of-other-file' },
      ] as const) {
        const { facts, rule, moved, later } = restarted();
        moved(`${DEFAULT} eth1`);
        rule.journalled(eventFrom(facts, 'alpha', entry));
        expect(later(), entry.event).toEqual([]);
      }
      const off = restarted();
      off.alpha.powerLosses++;
      off.moved(`${DEFAULT} eth1`);
      expect(off.later()).toEqual([]);
      const otherProgram = restarted();
      otherProgram.alpha.dark.delete('eth0');
      otherProgram.alpha.route(`${DEFAULT} eth1`);
      otherProgram.rule.changed(ALPHA);
      expect(otherProgram.later()).toEqual([]);
    });
  });

  it('S7: the invariant checker reports routes with the same key whose order has changed', () => {
    const facts = new FakeFacts();
    const rule = new RoutesPreservedInvariant(facts);
    const alpha = facts.host('alpha');
    const [one, two] = ['default via 10.77.0.254 dev', 'default via 10.77.0.253 dev'];
    alpha.route(`${one} eth0`, `${two} eth0`);
    rule.changed(ALPHA);
    facts.pass(1000);
    rule.journalled(eventFrom(facts, 'alpha', { event: 'switch-started' }));
    rule.stepped('alpha', { kind: 'woke' }, [{ kind: 'change-host', id: 1, steps: [] }]);
    alpha.route(`${two} eth1`, `${one} eth1`);
    rule.made('alpha');
    rule.changed(ALPHA);
    rule.journalled(eventFrom(facts, 'alpha', { event: 'switch-done', net: 'public', to: 'eth1' }));
    expect(facts.violations.length).toBeGreaterThan(0);
  });
});

describe('S12 config guard', () => {
  it.each([
    ['the same file and key', 'same', []],
    [
      'another file',
      'other',
      [
        'S12: alpha, acting as coordinator, counted the vote of beta, which has a different cluster key or configuration',
      ],
    ],
  ])(
    "S12: a coordinator that counts a vote is a violation only if the voter's configuration or cluster key differs (a voter with %s)",
    (_, digest, violations) => {
      const facts = new FakeFacts();
      const rule = new MatchingConfigInvariant(facts);
      const alpha = createStateMachine(facts, 'alpha', 'same');
      rule.stepped('alpha', startedInput(), [], alpha);
      rule.stepped('beta', startedInput(), [], createStateMachine(facts, 'beta', digest));
      const acked = { 'beta/00': { sentAt: 5, version: { term: 1, revision: 1 } } };
      const election = {
        role: 'coordinator',
        acked,
      };
      Object.assign(alpha.state.membership, { election });
      rule.stepped(
        'alpha',
        { kind: 'datagram-received', nic: '', to: '', from: '', bytes: new Uint8Array() },
        [],
        alpha,
      );
      expect(facts.violations).toEqual(violations);
    },
  );

  // Beta has a different configuration from 2000 ms on. Alpha's own clock is ahead.
  describe.each([
    ['pre-candidate', (since: number) => ({ role: 'pre-candidate', round: 1, since, yes: { 'beta/00': true } })],
    ['candidate', (since: number) => ({ role: 'candidate', since, votes: { 'beta/00': 5 }, askedArbiter: false })],
    ['coordinator', (sentAt: number) => ({ role: 'coordinator', since: 0, acked: { 'beta/00': { sentAt } } })],
  ])('a %s that was frozen reads a reply late', (role, postOf) => {
    it.each([
      ['requested before the voter changed its configuration (seed 1011662)', 1900, []],
      [
        'requested after the voter changed its configuration',
        2100,
        [`S12: alpha, acting as ${role}, counted the vote of beta, which has a different cluster key or configuration`],
      ],
    ])(
      'S12: counting a late vote is a violation only if the voter already had a different configuration when asked (a vote %s)',
      (_, askedAt, violations) => {
        const ahead = 70_000;
        const facts = new FakeFacts();
        const rule = new MatchingConfigInvariant(facts);
        const alpha = createStateMachine(facts, 'alpha', 'same');
        rule.stepped('alpha', startedInput(), [], alpha);
        rule.stepped('beta', startedInput(), [], createStateMachine(facts, 'beta', 'same'));
        facts.pass(1000);
        rule.stepped('beta', startedInput(), [], createStateMachine(facts, 'beta', 'other'));
        facts.pass(10_000);
        // Beta starts once more, which must not make the checker forget its earlier configuration.
        rule.stepped('beta', startedInput(), [], createStateMachine(facts, 'beta', 'other'));
        Object.assign(alpha.state.membership, { election: postOf(ahead + askedAt) });
        const input: Input = { kind: 'datagram-received', nic: '', to: '', from: '', bytes: new Uint8Array() };
        rule.stepping('alpha', input, alpha, ahead + facts.now());
        rule.stepped('alpha', input, [], alpha);
        expect(facts.violations).toEqual(violations);
      },
    );
  });
});

describe('L4 planned move', () => {
  it.each([
    [900, 0, []],
    [1500, 0, [`L4: ${FLOATING} was unreachable for 1000 ms during the planned move of package web to beta`]],
    // Another fault was active during the move.
    [1500, 1100, []],
  ])(
    'L4: the invariant checker limits the outage of a planned move unless another fault is active (outage %i ms, fault-free since %i)',
    (outageMs, calm, violations) => {
      const facts = new FakeFacts();
      const rule = new PlannedMoveInvariant(facts);
      rule.journalled(
        eventFrom(facts, 'alpha', { event: 'placed', package: 'web', from: 'alpha', to: 'beta', cause: 'operator' }),
        createStateMachine(facts),
      );
      facts.calm = calm;
      rule.changed();
      facts.pass(outageMs);
      facts.host('beta').on['eth0']!.push(fakeAddress(FLOATING));
      facts.host('beta').open.add(FLOATING);
      rule.changed();
      facts.pass(3000);
      expect(facts.violations).toEqual(violations);
    },
  );
});

describe('L6 no flapping', () => {
  /** Moves the package back and forth for these causes, each after its delay, and returns the violations. */
  function move(
    rule: typeof NoFlappingInvariant | typeof FailoverBackOffInvariant,
    moves: readonly (readonly [string, number])[],
  ): string[] {
    const facts = new FakeFacts();
    const judge = new rule(facts);
    const machine = createStateMachine(facts);
    for (const [i, [cause, afterMs]] of moves.entries()) {
      const [from, to] = i % 2 === 0 ? ['alpha', 'beta'] : ['beta', 'alpha'];
      facts.pass(afterMs);
      if (judge instanceof FailoverBackOffInvariant) judge.stepping('alpha', startedInput(), machine);
      judge.journalled(eventFrom(facts, 'alpha', { event: 'placed', package: 'web', from, to, cause }), machine);
    }
    return facts.violations;
  }

  it.each([
    ['allows any number of failovers', 'node-lost node-lost node-lost node-lost node-lost', 0],
    ['allows a failback after two moves', 'node-lost node-lost failback', 0],
    ['reports a failback after three moves', 'node-lost failback node-lost failback', 1],
    ['counts again after a move by an operator', 'node-lost failback node-lost operator failback', 0],
  ])('L6: the check that a package does not keep moving back and forth %s', (_, causes, violations) => {
    const moves = causes.split(' ').map((cause) => [cause, 60_000] as const);
    expect(move(NoFlappingInvariant, moves)).toHaveLength(violations);
  });

  it.each([
    ['allows failovers that wait for a doubling back-off', 'check-failed', [0, 1000, 2000, 4000], 0],
    ['reports a back-off that does not double', 'check-failed', [0, 1000, 1000], 1],
    ['expects the first step again after a stable minute', 'check-failed', [0, 1000, 63_000, 1000], 0],
    ['expects no back-off when an address leaves a dead node', 'node-lost', [0, 10, 10], 0],
  ])('L6: the check that repeated failovers wait for a growing delay %s', (_, cause, delays, violations) => {
    const moves = delays.map((afterMs) => [cause, afterMs] as const);
    expect(move(FailoverBackOffInvariant, moves)).toHaveLength(violations);
  });
});

describe('L6 nothing moves to an unfit destination', () => {
  const FAST = 'timing: { poll: 600ms, heartbeat: 50ms, nodeTimeout: 300ms, margin: 20ms }';

  it.each([
    ['with the common timing', '', 1],
    ['with the newer timing of the coordinator', FAST, 0],
  ])(
    "L6: a failback to a node that has been up for only 2 s is a violation unless the coordinator's timing settings allow it (%s)",
    (_, line, violations) => {
      const facts = new FakeFacts();
      const decides = createStateMachine(new FakeFacts((file) => `${file}${line}\n`), 'alpha');
      facts.pass(1000);
      const entry = { event: 'placed', package: 'web', from: 'alpha', to: 'beta', cause: 'failback' } as const;
      new HealthyTargetInvariant(facts).journalled(eventFrom(facts, 'alpha', entry), decides);
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it('L6: the invariant checker allows a failback to a node whose daemon exited too recently to be noticed', () => {
    const facts = new FakeFacts();
    facts.host('beta').runsSince = Infinity;
    const entry = { event: 'placed', package: 'web', from: 'alpha', to: 'beta', cause: 'failback' } as const;
    new HealthyTargetInvariant(facts).journalled(eventFrom(facts, 'alpha', entry), createStateMachine(facts, 'alpha'));
    expect(facts.violations).toEqual([]);
  });

  it.each([
    ['that its daemon slept through', 50, 0],
    ['that its daemon could have seen', 5000, 1],
  ])(
    'L6: a failover to a NIC that just lost its carrier for a second is a violation only if the daemon could have noticed (a loss %s)',
    (_, awakeMs, violations) => {
      const facts = new FakeFacts();
      const rule = new HealthyTargetInvariant(facts);
      facts.hosts['alpha']!.dark.add('eth1');
      rule.changed(ALPHA);
      facts.pass(1000);
      facts.hosts['alpha']!.awakeSince = facts.now() - awakeMs;
      const entry = { event: 'switch-started', net: 'public', from: 'eth0', to: 'eth1', cause: 'carrier' } as const;
      rule.journalled(eventFrom(facts, 'alpha', entry), createStateMachine(facts));
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it('L6: the invariant checker allows an interface failover at the exact moment that the carrier returns (seed 20403)', () => {
    const facts = new FakeFacts();
    const rule = new HealthyTargetInvariant(facts);
    const { dark } = facts.hosts['alpha']!;
    dark.add('eth1');
    rule.changed(ALPHA);
    facts.pass(1000);
    dark.delete('eth1');
    const entry = { event: 'switch-started', net: 'public', from: 'eth0', to: 'eth1', cause: 'carrier' } as const;
    rule.journalled(eventFrom(facts, 'alpha', entry), createStateMachine(facts));
    expect(facts.violations).toEqual([]);
  });
});

it.each([
  ['whose disk has just become read-only', READ_ONLY, 400, 0],
  ['whose disk became read-only long ago', READ_ONLY, 2000, 1],
  ['whose disk works', undefined, 2000, 0],
])(
  'L6: placing a package on a faulty node is a violation only if the cluster had time to notice the fault (a node %s)',
  (_, failed, afterMs, violations) => {
    const facts = new FakeFacts();
    const rule = new HealthyTargetInvariant(facts);
    rule.stepping('beta', { kind: 'persisted', id: 1, ...(failed && { failed }) });
    facts.pass(afterMs);
    rule.journalled(
      eventFrom(facts, 'alpha', { event: 'placed', package: 'web', to: 'beta' }),
      createStateMachine(facts),
    );
    expect(facts.violations).toHaveLength(violations);
  },
);

describe('S2 a node without a quorum does not answer', () => {
  it.each([
    ['the common nodeTimeout', 'default', true],
    ['a longer nodeTimeout from its newer configuration', '{ nodeTimeout: 3s }', false],
  ])(
    'S2: a node that still serves 2 s after losing its peer is a violation unless its own nodeTimeout allows that (with %s)',
    (_, timing, isViolated) => {
      const { facts, rule, beta } = quorate(timing);
      beta.awake = false;
      rule.changed();
      facts.pass(2000);
      rule.changed();
      expect(facts.violations.length > 0).toBe(isViolated);
    },
  );

  it.each([
    [100, false],
    [1500, true],
  ])(
    'S2: the time for which a node may serve without a quorum is measured from when its mostly frozen peer last ran, %i ms ago (seed 213673)',
    (agoMs, isViolated) => {
      const { facts, rule, beta } = quorate('default');
      beta.awake = false;
      rule.changed();
      facts.pass(900);
      rule.stepped('beta', { kind: 'woke' }, [], createStateMachine(facts));
      facts.pass(agoMs);
      rule.changed();
      expect(facts.violations.length > 0).toBe(isViolated);
    },
  );

  it.each([
    [200, false],
    [1500, true],
  ])(
    'S2: the time for which a node may serve without a quorum is measured from the reply that a frozen arbiter gave on waking, %i ms ago (seed 2007906)',
    (agoMs, isViolated) => {
      const disk = { isResponsive: false, isWired: true, reaches: () => disk.isWired };
      const { facts, rule, beta } = quorate('default', disk);
      beta.awake = false;
      rule.changed();
      facts.pass(900);
      disk.isWired = false;
      rule.changed();
      disk.isResponsive = true;
      rule.changed();
      facts.pass(agoMs);
      rule.changed();
      expect(facts.violations.length > 0).toBe(isViolated);
    },
  );
});

/**
 * Builds a world in which alpha and beta are connected, running voters, with an optional shared disk. Alpha answers for
 * the address.
 */
function quorate(timing: string, sharedDisk: object | null = null) {
  const facts = new FakeFacts();
  const node = createStateMachine(new FakeFacts((file) => `${file}timing: ${timing}\n`));
  const voters = ['alpha', 'beta', ...(sharedDisk === null ? [] : ['@arbiter'])];
  const disk = {
    text: JSON.stringify({
      document: makeClusterState(makeVersion(1, 1), webPlacedOn('alpha', makeVersion(1, 1)), voters),
    }),
  };
  const alpha = { awake: true, disk, node };
  const beta = { ...alpha, node: null };
  const network = {
    daemons: new Map(Object.entries({ alpha, beta })),
    hosts: new Map(['alpha', 'beta'].map((name) => [name, { gate: { isInstalled: true } }])),
    serial: { isConnected: true },
    arbiter: null,
    sharedDisk,
  };
  const watcher = { addresses: [FLOATING], answering: () => ['alpha'] };
  const rule = new NoQuorumNoServiceInvariant(facts, { network, watcher } as unknown as SimulatorLab);
  rule.changed();
  return { facts, rule, beta };
}

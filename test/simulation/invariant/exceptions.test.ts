/**
 * Tests the exceptions to invariant S1 as they apply to S8 and S9. Each one must allow what it is meant to, and nothing
 * more.
 */

import { describe, expect, it } from 'vitest';
import type { MacLocationInterval } from '../../../drivers/lab.js';
import type { Node } from '../../../src/core/node.js';
import { gratuitousArpRequest } from '../../../src/core/wire/arp.js';
import { MonotonicEpochInvariant } from '../../../src/simulation/invariant/epochs-rise.js';
import { OwnerAnnouncesLastInvariant } from '../../../src/simulation/invariant/last-announcement.js';
import { NoFalseFailoverInvariant } from '../../../src/simulation/invariant/no-false-move.js';
import { MacOnOnePortInvariant } from '../../../src/simulation/invariant/one-port.js';
import { fakeAddress, FakeFacts, eventFrom } from './fake-facts.js';

const FLOATING = '10.77.0.100';
const MAC = '02:00:5e:00:01:10';
const own = (file: string): string => file.replace(/quorum: .*/, 'quorum: none');
const withMac = (file: string): string => file.replace(/(10\.77\.0\.100, net: public)/, `$1, mac: '${MAC}'`);
const gateless = (file: string): string => `${file}fence: none\n`;

function hold(facts: FakeFacts, ...nodes: string[]): void {
  for (const node of facts.nodes) {
    const host = facts.host(node);
    host.open.clear();
    host.on['eth0'] = [];
  }
  for (const node of nodes) {
    facts.host(node).open.add(FLOATING);
    facts.host(node).on['eth0'] = [fakeAddress(FLOATING)];
  }
}

const stay = (node: string, fromMs: number, nic = 'eth0', mac = MAC): MacLocationInterval => ({
  mac,
  node,
  nic,
  fromMs,
  toMs: fromMs,
});

describe('S8 one port per MAC: two active nodes, with quorum: none or without a gate', () => {
  const fixture = (...files: ((file: string) => string)[]) => {
    const facts = new FakeFacts((file) => files.reduce((text, write) => write(text), withMac(file)));
    return { facts, rule: new MacOnOnePortInvariant(facts) };
  };

  it.each([own, gateless])(
    'S8: the duplicate-MAC check allows two active nodes to alternate a MAC in a split brain, but not the loser to use it after the winner takes it back',
    (file) => {
      const { facts, rule } = fixture(file);
      const stays = [stay('alpha', 0), stay('beta', 10), stay('alpha', 20), stay('beta', 30)] as const;
      hold(facts, 'alpha', 'beta');
      rule.macMoved(stays[0], stays[1]);
      hold(facts, 'alpha');
      rule.macMoved(stays[1], stays[2]);
      expect(facts.violations).toEqual([]);
      rule.macMoved(stays[2], stays[3]);
      expect(facts.violations).toEqual([expect.stringMatching(/^S8: .* from beta\.eth0 at 30 ms/)]);
    },
  );

  it('S8: the duplicate-MAC check allows the winner of a split brain to use a MAC right after the other active node releases it', () => {
    const { facts, rule } = fixture(own);
    hold(facts, 'alpha', 'beta');
    rule.changed();
    hold(facts, 'beta');
    rule.macMoved(stay('alpha', 0), stay('beta', 10));
    expect(facts.violations).toEqual([]);
  });

  it.each([
    [own, 0],
    [(file: string) => file, 1],
  ])(
    'S8: the duplicate-MAC check allows the active node to use a MAC that another node is testing only with `quorum: none` (seed 215906)',
    (file, violations) => {
      const { facts, rule } = fixture(file);
      const evidence = { mac: MAC };
      rule.journalled({ at: 10, event: 'mac-taken', node: 'beta', nic: 'eth0', cause: 'placed', evidence });
      hold(facts, 'alpha');
      rule.macMoved(stay('beta', 10), stay('alpha', 11));
      expect(facts.violations).toHaveLength(violations);
    },
  );

  describe('a node keeps testing a MAC that another node has since taken (seed 1011060)', () => {
    const logMacEvent = (
      facts: FakeFacts,
      rule: MacOnOnePortInvariant,
      node: string,
      event: 'mac-taken' | 'mac-tested',
      nic = 'eth0',
    ) => rule.journalled(eventFrom(facts, node, { event, nic, evidence: { mac: MAC } }));

    it.each([
      ['quorum: none', own, 'eth0', 100, false, 0],
      ['a majority decides', (file: string) => file, 'eth0', 100, false, 1],
      ['a majority decides, without a gate', gateless, 'eth0', 100, false, 1],
      ['its test is over', own, 'eth0', 100, true, 1],
      ['it tests another NIC', own, 'eth1', 100, false, 1],
      ['it took the MAC a second ago', own, 'eth0', 1000, false, 1],
    ])(
      'S8: the duplicate-MAC check allows a node to keep testing a MAC only briefly, on the same NIC and with `quorum: none` (%s)',
      (_, file, nic, afterMs, isOver, violations) => {
        const { facts, rule } = fixture(file);
        logMacEvent(facts, rule, 'alpha', 'mac-taken', nic);
        if (isOver) logMacEvent(facts, rule, 'alpha', 'mac-tested', nic);
        logMacEvent(facts, rule, 'beta', 'mac-taken');
        hold(facts, 'beta');
        facts.pass(afterMs);
        rule.macMoved(stay('beta', facts.now() - 10), stay('alpha', facts.now()));
        expect(facts.violations).toHaveLength(violations);
      },
    );

    it('S8: the duplicate-MAC check allows the new active node to use a MAC right after the other node has tested it', () => {
      const { facts, rule } = fixture(own);
      for (const node of ['alpha', 'beta']) logMacEvent(facts, rule, node, 'mac-taken');
      hold(facts, 'beta');
      facts.pass(100);
      rule.macMoved(stay('alpha', facts.now() - 10), stay('beta', facts.now()));
      expect(facts.violations).toEqual([]);
    });
  });

  it('S8: the duplicate-MAC check allows the active node to share a MAC only briefly with a node whose firewall rules were flushed', () => {
    const { facts, rule } = fixture();
    facts.host('alpha').gateStands = false;
    rule.changed();
    facts.host('alpha').gateStands = true;
    hold(facts, 'beta');
    rule.macMoved(stay('alpha', 0), stay('beta', 10));
    expect(facts.violations).toEqual([]);
    facts.pass(2000);
    rule.macMoved(stay('alpha', 2000), stay('beta', 2010));
    expect(facts.violations).toHaveLength(1);
  });

  it('S8: with the virtual IP firewall disabled, the duplicate-MAC check allows the active node to use a MAC right after a node that tests it', () => {
    const { facts, rule } = fixture(gateless);
    hold(facts, 'beta');
    rule.macMoved(stay('alpha', 0), stay('beta', 10));
    expect(facts.violations).toEqual([]);
  });

  it('S8: with the virtual IP firewall disabled, the duplicate-MAC check allows a node to test a MAC that it took from a dead active node', () => {
    const { facts, rule } = fixture(gateless);
    hold(facts, 'alpha');
    const taken = { at: -5, event: 'mac-taken', node: 'beta', nic: 'eth0', evidence: { mac: stay('beta', 0).mac } };
    rule.journalled(taken as never);
    rule.macMoved(stay('alpha', 0), stay('beta', 10));
    expect(facts.violations).toEqual([]);
  });

  it.each([
    ['to a node that is not active', own, ['alpha']],
    ['from a node that is not active', own, ['beta']],
    ['to a node that is not active, without a gate', gateless, ['alpha']],
    ['between two active nodes under a majority quorum', (file: string) => file, ['alpha', 'beta']],
  ])('S8: the duplicate-MAC check reports a violation for a MAC that moves %s', (_, file, holders) => {
    const { facts, rule } = fixture(file);
    hold(facts, ...holders);
    rule.macMoved(stay('alpha', 0), stay('beta', 10));
    expect(facts.violations).toHaveLength(1);
  });

  it('S8: the duplicate-MAC check reports a move of a MAC that does not belong to the address that both nodes hold', () => {
    const { facts, rule } = fixture(own);
    hold(facts, 'alpha', 'beta');
    const other = '02:00:5e:00:01:11';
    rule.macMoved(stay('alpha', 0, 'eth0', other), stay('beta', 10, 'eth0', other));
    expect(facts.violations).toHaveLength(1);
  });

  it('S8: the duplicate-MAC check reports a MAC that is used from two NICs of the same node', () => {
    const { facts, rule } = fixture(own);
    hold(facts, 'alpha', 'beta');
    rule.macMoved(stay('alpha', 0), stay('alpha', 10, 'eth1'));
    facts.pass(2000);
    expect(facts.violations).toHaveLength(1);
  });
});

describe('S8 one port per MAC: a node whose gate rules were flushed', () => {
  const fixture = (...files: ((file: string) => string)[]) => {
    const facts = new FakeFacts((file) => files.reduce((text, write) => write(text), withMac(file)));
    return { facts, rule: new MacOnOnePortInvariant(facts) };
  };

  it('S8: the duplicate-MAC check allows a node with flushed firewall rules to use a MAC and the active node to take it back, but not after the rules are restored', () => {
    const { facts, rule } = fixture();
    hold(facts, 'beta');
    facts.host('alpha').gateStands = false;
    rule.macMoved(stay('beta', 0), stay('alpha', 10));
    facts.host('alpha').gateStands = true;
    rule.macMoved(stay('alpha', 10), stay('beta', 20));
    expect(facts.violations).toEqual([]);
    rule.macMoved(stay('beta', 20), stay('alpha', 30));
    expect(facts.violations).toHaveLength(1);
  });

  it('S8: the duplicate-MAC check reports an inactive node that takes a MAC from a node with flushed firewall rules', () => {
    const { facts, rule } = fixture();
    hold(facts);
    facts.host('alpha').gateStands = false;
    rule.macMoved(stay('alpha', 0), stay('beta', 10));
    expect(facts.violations).toHaveLength(1);
  });

  it('S8: the duplicate-MAC check reports a MAC used from two NICs of a node even if its firewall rules were flushed', () => {
    const { facts, rule } = fixture();
    hold(facts, 'alpha');
    facts.host('alpha').gateStands = false;
    rule.macMoved(stay('alpha', 0), stay('alpha', 10, 'eth1'));
    facts.pass(2000);
    expect(facts.violations).toHaveLength(1);
  });

  it('S8: the duplicate-MAC check makes no exception for flushed rules if the virtual IP firewall is disabled', () => {
    const { facts, rule } = fixture(gateless);
    hold(facts, 'beta');
    facts.host('alpha').gateStands = false;
    rule.macMoved(stay('beta', 0), stay('alpha', 10));
    expect(facts.violations).toHaveLength(1);
  });
});

describe('S9 last announcement', () => {
  const arpAnnouncement = gratuitousArpRequest(MAC, FLOATING);
  const fixture = (file?: (text: string) => string) => {
    const facts = new FakeFacts(file);
    return { facts, rule: new OwnerAnnouncesLastInvariant(facts) };
  };

  it.each([
    ['while another node is active under a majority quorum', undefined, ['alpha', 'beta'], null, 1],
    ['while another node is active under quorum: none', own, ['alpha', 'beta'], null, 0],
    ['while another node has flushed rules', undefined, ['alpha', 'beta'], 'beta', 0],
    ['without lease', undefined, [], null, 1],
    ['without a lease under quorum: none', own, [], null, 1],
    ['without a lease while another node has flushed rules', undefined, ['beta'], 'beta', 1],
    ['from a node whose rules were flushed', undefined, ['beta'], 'alpha', 0],
  ])(
    'S9: announcing a virtual IP that another node serves is a violation unless a known exception applies (an announcement %s)',
    (_, file, holders, flushed, violations) => {
      const { facts, rule } = fixture(file);
      hold(facts, ...holders);
      if (flushed !== null) facts.host(flushed).gateStands = false;
      rule.spoken('alpha', arpAnnouncement);
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it.each([
    [-15, 0],
    [-40, 1],
  ])(
    'S9: the invariant checker tolerates an address announcement only briefly after the firewall blocks the address at lease expiry (lease left: %i ms)',
    (leaseLeftMs, violations) => {
      const { facts, rule } = fixture();
      facts.host('alpha').leaseLeftMs = leaseLeftMs;
      rule.spoken('alpha', arpAnnouncement);
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it.each([
    ['a majority decides', undefined],
    ['quorum is none', own],
  ])(
    'S9: the invariant checker reports a virtual IP whose last announcement did not come from the active node, where %s',
    (_, file) => {
      const { facts, rule } = fixture(file);
      hold(facts, 'alpha');
      rule.spoken('alpha', arpAnnouncement);
      hold(facts, 'beta');
      rule.ended();
      expect(facts.violations).toEqual([
        `S9: the last announcement of ${FLOATING} came from alpha, but the active node is beta`,
      ]);
    },
  );
});

describe('S4 epochs only increase', () => {
  const fixture = (file?: (text: string) => string) => {
    const facts = new FakeFacts(file);
    const rule = new MonotonicEpochInvariant(facts);
    const become = (node: string, to: string, term: number): void => {
      const machine = {
        state: { membership: { record: {} }, jobs: { web: { state: to, epoch: { term, revision: 1 } } } },
      };
      rule.journalled(eventFrom(facts, node, { event: 'package', package: 'web', to }), machine as unknown as Node);
    };
    return { facts, rule, become };
  };

  it.each([
    { why: 'a recording can begin after the start to which it belongs', to: 'halting', violations: 0 },
    { why: 'it uses the outdated assignment', to: 'starting', violations: 1 },
  ])('S4: `$to` after a newer start elsewhere gives $violations violations, because $why', ({ to, violations }) => {
    const { facts, become } = fixture();
    become('beta', 'starting', 2);
    become('alpha', to, 1);
    expect(facts.violations).toHaveLength(violations);
  });

  it.each([
    ['before its old lease is surely over', 900, 0],
    ['after its old lease is over', 1100, 1],
  ])(
    'S4: a fenced node that starts a package under an outdated assignment is a violation only once its old lease has ended (a start %s)',
    (_, at, violations) => {
      const { facts, rule, become } = fixture();
      become('alpha', 'starting', 1);
      const environment = { BATON_NODE: 'alpha', BATON_ACTION: 'off' };
      rule.stepped('beta', { kind: 'woke' }, [
        { kind: 'run-agent', id: 'fence 1', command: ['/lab/pdu'], environment } as never,
      ]);
      const outcome = { how: 'exited', code: 0 };
      rule.stepped('beta', { kind: 'agent-exited', id: 'fence 1', outcome, output: '', tookMs: 50 } as never, []);
      become('beta', 'starting', 2);
      facts.pass(at);
      become('alpha', 'starting', 1);
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it.each([
    ['with quorum: none, where each counts its own terms', own, 0],
    ['with a majority quorum, which forbids it', undefined, 1],
  ])(
    'S4: two active nodes with the same package assignment number are a violation only if the cluster uses a quorum (case: %s)',
    (_, file, violations) => {
      const { facts, become } = fixture(file);
      for (const node of ['alpha', 'beta']) become(node, 'starting', 2);
      expect(facts.violations).toHaveLength(violations);
    },
  );

  it.each([
    ['may still stop a package from an older epoch', 'halting', []],
    [
      'may not restart a package in an older epoch',
      'starting',
      [
        'S4: alpha started a package under the outdated assignment web 1.1, although the newer assignment 2.1 had already been used',
      ],
    ],
  ])(
    'S4: the invariant checker forbids starting, but not stopping, a package under an outdated assignment (epoch): a node %s',
    (_, to, violations) => {
      const { facts, become } = fixture();
      become('alpha', 'starting', 1);
      become('alpha', 'suspended', 1);
      become('alpha', 'starting', 1);
      become('beta', 'starting', 2);
      become('alpha', to, 1);
      expect(facts.violations).toEqual(violations);
    },
  );
});

it.each([
  ['failback', 0],
  ['operator', 0],
  ['gives-way', 0],
  ['depends-on', 0],
  ['net-down', 1],
  ['node-lost', 1],
])(
  'S10: under mild packet loss and delay, the invariant checker allows only planned moves (cause: %s)',
  (cause, violations) => {
    const facts = new FakeFacts();
    const rule = new NoFalseFailoverInvariant(facts);
    rule.arm();
    rule.journalled({ at: 1, event: 'placed', node: 'alpha', package: 'web', to: 'beta', cause } as never);
    expect(facts.violations).toHaveLength(violations);
  },
);

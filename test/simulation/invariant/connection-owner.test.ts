/** Tests what invariant S19 lets a draining node send. */

import { describe, expect, it } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Packet } from '../../../drivers/simulator/wire.js';
import type { GateRelay } from '../../../src/core/io/relay.js';
import { ConnectionOwnerInvariant } from '../../../src/simulation/invariant/connection-owner.js';
import { FakeFacts } from './fake-facts.js';

const FLOATING = '10.77.0.100';

function request(more: Partial<Packet>): Packet {
  const trace = { answered: () => {}, chance: null, counted: [] };
  return { family: 4, source: '10.77.0.50', destination: FLOATING, what: 'echo', trace, ...more };
}

const segment = (flag: 'syn' | 'data'): Partial<Packet> => ({
  what: 'segment',
  segment: { connection: 'client:1', flag, isFromServer: false },
});

describe('S19: a draining node sends only for what it drains', () => {
  it.each<[string, 'before' | 'after' | 'never', Partial<Packet>, boolean]>([
    ['a connection that it accepted before the switch', 'before', segment('syn'), false],
    ['a connection that was forwarded to it', 'after', { ...segment('syn'), isForwarded: true }, false],
    ['a request that was forwarded to it', 'after', { isForwarded: true }, false],
    ["another node's connection whose segment it has accepted", 'after', segment('data'), true],
    ['a connection that it has never seen', 'never', segment('data'), true],
    ['a request that it has never seen', 'never', {}, true],
  ])('an answer for %s', (_, accepted, content, isViolation) => {
    const facts = new FakeFacts();
    const host = { gate: { isDraining: () => true, keepsConnection: () => false } };
    const each = <T>(value: T): Map<string, T> => new Map(facts.nodes.map((node) => [node, value]));
    const lab = { network: { hosts: each(host), daemons: each({ cluster: facts.cluster }) } };
    const rule = new ConnectionOwnerInvariant(facts, lab as unknown as SimulatorLab);
    const packet = request(content);
    if (accepted === 'before') rule.traffic({ kind: 'accepted', host: 'alpha', packet });
    facts.host('alpha').relays = [{ step: 'forwarding', drains: true, addresses: [FLOATING] } as unknown as GateRelay];
    rule.changed();
    facts.pass(1000);
    if (accepted === 'after') rule.traffic({ kind: 'accepted', host: 'alpha', packet });
    rule.traffic({ kind: 'sent', host: 'alpha', packet: { ...packet, source: FLOATING, destination: packet.source } });
    expect(facts.violations).toEqual(isViolation ? [expect.stringMatching(/^S19: alpha sent a packet/)] : []);
  });
});

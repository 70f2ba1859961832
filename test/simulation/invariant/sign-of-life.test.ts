/** Tests invariant S1 with `quorum: none`: two nodes that can reach each other must not both serve. */

import { expect, it } from 'vitest';
import type { Action } from '../../../src/core/action.js';
import { SplitBrainResolvesInvariant } from '../../../src/simulation/invariant/sign-of-life.js';
import { fakeAddress, FakeFacts, createStateMachine, startedInput } from './fake-facts.js';

const FLOATING = '10.77.0.100';
const BOTH = [`S1: alpha and beta both answer for ${FLOATING}, although they can reach each other`];

/** Lets both nodes answer for ten seconds, while each node in `hearers` receives a frame from the other every 100 ms. */
function serve(hearers: readonly string[], digest?: string): string[] {
  const facts = new FakeFacts((file) => file.replace(/quorum: .*/, 'quorum: none'));
  const rule = new SplitBrainResolvesInvariant(facts);
  for (const node of facts.nodes) {
    facts.host(node).open.add(FLOATING);
    facts.host(node).on['eth0'] = [fakeAddress(FLOATING)];
    rule.stepping(node, startedInput());
    rule.stepped(node, startedInput(), [], createStateMachine(facts, node, node === 'beta' ? digest : undefined));
  }
  rule.changed();
  for (let n = 0; n < 100; n++) {
    facts.pass(100);
    for (const node of hearers) {
      const other = node === 'alpha' ? 'beta' : 'alpha';
      const sent: Action = { kind: 'send-frame', nic: 'eth0', bytes: new Uint8Array(60) };
      rule.stepped(other, { kind: 'woke' }, [sent], createStateMachine(facts, other));
      rule.stepping(node, { kind: 'frame-received', nic: 'eth0', bytes: sent.bytes });
    }
  }
  return facts.violations;
}

it.each([
  ['each receives from the other', ['alpha', 'beta'], undefined, BOTH],
  ['only one receives from the other', ['alpha'], undefined, []],
  ['neither receives from the other', [], undefined, []],
  ['their configurations differ', ['alpha', 'beta'], 'other', []],
])(
  'S1: with `quorum: none`, two nodes that answer for one address are a violation only if they are in contact both ways (case: %s)',
  (_, hearers, digest, violations) => {
    expect(serve(hearers, digest)).toEqual(violations);
  },
);

/** S1 with quorum none: two that know of each other do not both serve. */
import { expect, it } from 'vitest';
import type { Action } from '../../../src/action.js';
import { SignOfLife } from '../../../src/drill/invariant/sign-of-life.js';
import { address, FakeFacts, machineOf, started } from './fake-facts.js';

const FLOATING = '10.77.0.100';
const BOTH = [`S1: alpha and beta answer for ${FLOATING}, and hear each other`];

/** Both answer for ten seconds, and `hearers` hear the other each 100 ms. */
function serve(hearers: readonly string[], digest?: string): string[] {
  const facts = new FakeFacts((file) => file.replace(/quorum: .*/, 'quorum: none'));
  const rule = new SignOfLife(facts);
  for (const node of facts.nodes) {
    facts.host(node).open.add(FLOATING);
    facts.host(node).on['eth0'] = [address(FLOATING)];
    rule.stepping(node, started());
    rule.stepped(node, started(), [], machineOf(facts, node, node === 'beta' ? digest : undefined));
  }
  rule.changed();
  for (let n = 0; n < 100; n++) {
    facts.pass(100);
    for (const node of hearers) {
      const other = node === 'alpha' ? 'beta' : 'alpha';
      const sent: Action = { kind: 'send-frame', nic: 'eth0', bytes: new Uint8Array(60) };
      rule.stepped(other, { kind: 'woke' }, [sent], machineOf(facts, other));
      rule.stepping(node, { kind: 'frame-received', nic: 'eth0', bytes: sent.bytes });
    }
  }
  return facts.violations;
}

it.each([
  ['each hears the other', ['alpha', 'beta'], undefined, BOTH],
  ['one hears the other', ['alpha'], undefined, []],
  ['neither hears the other', [], undefined, []],
  ['each hears one with another cluster file', ['alpha', 'beta'], 'other', []],
])('two answer for one address, and %s', (_, hearers, digest, violations) => {
  expect(serve(hearers, digest)).toEqual(violations);
});

/** Tests invariant S9: baton must notice another host that uses one of its addresses. */

import { expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { ConflictDetectedInvariant } from '../../../src/simulation/invariant/conflict-detected.js';
import { fakeAddress, FakeFacts, eventFrom } from './fake-facts.js';

const FLOATING = '10.77.0.100';
const CLAIM = `claim-silently router ${FLOATING}`;

it.each([
  ['no node notices the conflict', [CLAIM], false, 1],
  ['the active node notices the conflict', [CLAIM], true, 0],
  ['another fault is also active', [CLAIM, 'cut alpha.eth0'], false, 0],
  ['there is no conflict', [], false, 0],
])(
  'S9: the invariant checker reports an address conflict only if the active node should have noticed it and did not (case: %s)',
  (_, faults, isNoticed, violations) => {
    const facts = new FakeFacts();
    facts.host('alpha').open.add(FLOATING);
    facts.host('alpha').on['eth0'] = [fakeAddress(FLOATING)];
    const rule = new ConflictDetectedInvariant(facts, {
      activeFaults: faults.map(parseFault),
    } as unknown as SimulatorLab);
    rule.changed();
    facts.pass(5000);
    if (isNoticed) rule.journalled(eventFrom(facts, 'alpha', { event: 'address-conflict', address: FLOATING }));
    facts.pass(20_000);
    expect(facts.violations).toHaveLength(violations);
  },
);

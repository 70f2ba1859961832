/** Tests which faults excuse a blamed interface (S26), and which oblige baton to leave one (L13). */

import { describe, expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { JournalEntry } from '../../../src/core/status.js';
import { LossyLinkLeftInvariant } from '../../../src/simulation/invariant/lossy-link-left.js';
import { NoFalseBlameInvariant } from '../../../src/simulation/invariant/no-false-blame.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { createStateMachine, eventFrom, FakeFacts } from './fake-facts.js';

/** Builds two nodes with eth0 on the switch `left` and eth1 on `right`. No daemon runs, so nothing ever moves. */
async function fixture(): Promise<{ facts: FakeFacts; lab: SimulatorLab }> {
  const lab = new SimulatorLab({ seed: 1 });
  const scenario = loadScenario('lossy-cable');
  await lab.build({ ...scenario, topology: { ...scenario.topology, clients: {} } });
  const facts = Object.assign(new FakeFacts(), { cluster: lab.clusterOf('alpha') });
  facts.pass(60_000);
  return { facts, lab };
}

const BLAME = { event: 'nic-health', net: 'public', nic: 'eth0', to: 'up lossy' } as const;
const SWITCH = { event: 'switch-started', net: 'public', from: 'eth0', to: 'eth1', cause: 'lossy' } as const;
const MOVE = { event: 'placed', package: 'web', from: 'alpha', to: 'beta', cause: 'lossy-link' } as const;

function isAllowed(rule: NoFalseBlameInvariant, facts: FakeFacts, entry: Partial<JournalEntry>): boolean {
  const before = facts.violations.length;
  rule.journalled(eventFrom(facts, 'alpha', entry as JournalEntry), createStateMachine(facts));
  return facts.violations.length === before;
}

describe('S26: no healthy interface is blamed or left', () => {
  it.each([
    [['loss 5% alpha.eth0 out'], true, true],
    [['loss 5% beta.eth0'], false, false],
    [['loss 5%'], false, false],
    [['saturate out alpha.eth0'], false, false],
    [['loss 50% alpha.eth0 for 1s'], false, false],
    [['loss 50% alpha.eth0 for 1s', 'loss 60% alpha.eth0 for 1s'], true, true],
    [['loss 50% alpha.eth0 for 1s every 5s'], true, true],
    [['loss 20% left-right'], false, true],
    [['loss 20% left-right', 'cut beta.eth0'], true, true],
  ])("after %j, alpha's eth0 may be blamed: %s, and left: %s", async (faults, mayBlame, mayLeave) => {
    const { facts, lab } = await fixture();
    const rule = new NoFalseBlameInvariant(facts, lab);
    for (const fault of faults) rule.faulted(parseFault(fault), true);
    const allowed = [BLAME, SWITCH, MOVE].map((entry) => isAllowed(rule, facts, entry));
    expect(allowed).toEqual([mayBlame, mayLeave, mayLeave]);
  });

  it('a healed fault excuses the blame for two minutes', async () => {
    const { facts, lab } = await fixture();
    const rule = new NoFalseBlameInvariant(facts, lab);
    for (const isInjected of [true, false]) rule.faulted(parseFault('loss 5% alpha.eth0'), isInjected);
    await lab.runUntil(lab.now() + 119_000);
    expect(isAllowed(rule, facts, BLAME)).toBe(true);
    await lab.runUntil(lab.now() + 2000);
    expect(isAllowed(rule, facts, BLAME)).toBe(false);
  });
});

describe('L13: a lossy interface is left', () => {
  it.each([
    [['loss 5% alpha.eth0 in'], 1],
    [['loss 0.1%', 'loss 30% alpha.eth0 out large', 'duplicate 10%'], 1],
    [['loss 4% alpha.eth0'], 0],
    [['loss 20% alpha.eth1'], 0],
    [['loss 20% alpha.eth0 for 1s'], 0],
    [['loss 20% alpha.eth0', 'loss 20% alpha.eth1'], 0],
    [['cut alpha.eth1', 'loss 20% alpha.eth0'], 0],
  ])('staying on eth0 after %j causes %i violations', async (faults, violations) => {
    const { facts, lab } = await fixture();
    const rule = new LossyLinkLeftInvariant(facts, lab);
    for (const fault of faults) rule.faulted(parseFault(fault), true);
    facts.pass(15_000);
    expect(facts.violations).toEqual([]);
    facts.pass(600_000);
    expect(facts.violations).toHaveLength(violations);
  });
});

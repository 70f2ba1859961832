import { expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { isDecisionShown, statesItsCause } from '../../../src/render/events/decision.js';
import { eventSentence, type LoggedEvent } from '../../../src/render/events/sentence.js';
import { isDetailEvent } from '../../../src/render/events/verbosity.js';
import { noColors } from '../../../src/render/text/colors.js';
import { decisionText } from '../../../src/render/text/events-text.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { startLab } from '../../kit/simulator.js';

/** Returns what the node logs and decides in the 3 s after the fault. */
async function afterFault(fault: string, node: string): Promise<{ events: LoggedEvent[]; status: NodeStatus }> {
  const lab = await startLab(loadScenario('node-off'));
  await lab.runUntil(5000);
  const before = lab.journal().length;
  await lab.injectFault(parseFault(fault));
  await lab.runUntil(8000);
  const events = lab.journal().slice(before);
  return { events: events.filter((it) => it.node === node), status: (await lab.status(node))! };
}

const whyText = (status: NodeStatus, subject: string): string =>
  status.decisions
    .filter((it) => it.subject === subject && isDecisionShown(it, status, false))
    .flatMap((it) => decisionText(it, status.now, noColors, false, statesItsCause(it, status)))
    .join('\n');

test('a node failover takes five lines, and its decision gives the cause once', async () => {
  const { events, status } = await afterFault('power-off alpha', 'beta');
  expect(events.length).toBeGreaterThan(15);
  const shown = events.filter((it) => !isDetailEvent(it)).map(({ event }) => event);
  expect(shown.sort()).toEqual(['alarm-raised', 'announced', 'package', 'peer-health', 'placed']);
  expect(whyText(status, 'web')).toMatch(
    /^web moves from alpha to beta: alpha is offline .*\[node-lost\]\nweb is starting/m,
  );
});

test('an interface failover shows the fault and every action, and `why` omits the routine steps', async () => {
  const { events, status } = await afterFault('cut alpha.eth0', 'alpha');
  const shown = events.filter((it) => !isDetailEvent(it)).map(({ event }) => event);
  expect(new Set(shown)).toEqual(new Set(['nic-health', 'switch-started', 'switch-done', 'announced']));
  expect(whyText(status, 'eth0')).toMatch(/to down \(no carrier\) .*\[carrier\]$/);
  expect(whyText(status, 'eth0')).not.toContain('only just begun');
  expect(whyText(status, 'public')).toMatch(/^public: the addresses move .*\n {2}cause: the interface lost carrier/);
  const verbose = status.decisions.filter((it) => it.subject === 'public' && isDecisionShown(it, status, true));
  expect(verbose.map(({ cause }) => cause)).toContain('observed');
});

test.each<[string, Partial<LoggedEvent>, boolean]>([
  ['a lost lease', { event: 'lease', from: 'valid', to: 'over' }, false],
  ['a lost coordinator', { event: 'coordinator', from: 'alpha', to: '' }, false],
  ['the return of a lost node', { event: 'peer-health', from: 'lost', to: 'alive' }, false],
  ['a late heartbeat', { event: 'peer-health', from: 'suspect', to: 'alive' }, true],
  ['removed nftables rules', { event: 'gate', cause: 'flushed' }, false],
  ['a lost voter', { event: 'voters', from: 'alpha, beta with alpha, beta, gamma', to: 'alpha, beta' }, false],
  ['the voter of a pair without a quorum', { event: 'voters', from: 'alpha', to: 'beta' }, true],
  [
    'the first sight of an interface',
    { event: 'nic-health', from: 'suspect waiting', to: 'up unproven', cause: 'observed' },
    true,
  ],
  ['a repaired interface', { event: 'nic-health', from: 'suspect waiting', to: 'up', cause: 'up-delay-over' }, false],
  ['a start on this node', { event: 'service', node: 'beta', peer: 'beta', from: 'starting', to: 'served' }, false],
  ['a start on another node', { event: 'service', node: 'beta', peer: 'alpha', from: 'starting', to: 'served' }, false],
  ['a recovery in place', { event: 'service', node: 'beta', peer: 'beta', from: 'down', to: 'served' }, false],
  ['an event of a newer version', { event: 'future' as LoggedEvent['event'] }, false],
])('%s (%j) needs --verbose: %s', (_why, fields, isDetail) => {
  expect(isDetailEvent({ event: 'clash', cause: 'heard', ...fields })).toBe(isDetail);
});

test("an operator's command is quoted with its subject", () => {
  const evidence = { asked: 'beta', by: 'root (uid 0)', done: true, text: 'alpha is out of service' };
  expect(eventSentence({ event: 'operator', cause: 'node-halt', peer: 'alpha', evidence })).toBe(
    'root (uid 0) on beta ran "node halt alpha": alpha is out of service',
  );
});

/** Runs a scenario on the simulator with a notifier on each node, which gets the same input as in the companion process. */
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { networksDown } from '../../../src/render/alarm/service-state.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { openScenarioBackend } from '../../../src/simulation/labs.js';
import { loadScenario } from '../../../src/simulation/load.js';
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import { emptyOutbox } from '../../../src/companion/notify/outbox.js';
import type { Receiver } from '../../../src/companion/notify/receiver.js';
import type { NotifyState } from '../../../src/companion/notify/store.js';
import { emptyReporterState } from '../../../src/companion/notify/event-reporter.js';

const POLL_INTERVAL_MS = 250;
/** After a failed attempt, the next one is made some seconds later. */
const RETRIES_MS = 8000;
/** The wall-clock time at which the scenario run begins. */
const EPOCH = Date.parse('2030-01-01T00:00:00Z');
const RECEIVERS: Receiver[] = [
  { name: 'person', kind: 'mail', to: ['admin@example.com'], from: 'baton@example.com', server: 'mail' },
  { name: 'program', kind: 'exec', command: ['/bin/true'] },
];

type TimedMessage = NotificationMessage & { at: number };

/**
 * Returns the notifications that were sent, with `at` in scenario time. The simulation continues for `moreMs` after the
 * scenario ends.
 */
export async function notificationsInScenario(name: string, moreMs: number): Promise<TimedMessage[]> {
  return (await deliveriesInScenario(loadScenario(name), moreMs)).program;
}

/**
 * Returns what a mail receiver and a command got. Mail needs the node's public network; the command is local. At the end, the wall
 * clock jumps by `skipsMs`, which is much faster than simulating a quiet cluster for that time.
 */
export async function deliveriesInScenario(
  scenario: Scenario,
  moreMs: number,
  skipsMs = 0,
): Promise<{ person: TimedMessage[]; program: TimedMessage[] }> {
  const lab = (await openScenarioBackend('simulator', scenario)) as SimulatorLab;
  const emptyState = (): NotifyState => ({
    cursor: null,
    book: emptyReporterState(),
    outboxes: { person: emptyOutbox() },
  });
  const nodes = Object.keys(scenario.topology.nodes).map((node) => ({
    node,
    read: 0,
    boots: 0,
    offlineAt: -Infinity,
    state: emptyState(),
    notifier: null as Notifier | null,
    status: null as NodeStatus | null,
  }));
  const delivered = { person: [] as TimedMessage[], program: [] as TimedMessage[] };
  let epoch = EPOCH;
  const poll = async (): Promise<void> => {
    const [journal, at] = [lab.journal(), lab.now()];
    for (const one of nodes) {
      // The companion process reports the last events of a stopping daemon with the last status that it got.
      const fresh = await lab.status(one.node);
      const status = fresh ?? one.status;
      one.status = fresh;
      if (status === null) continue;
      const lines = journal.filter(({ node }) => node === one.node).slice(one.read);
      one.read += lines.length;
      if (one.notifier === null || lines.some(({ event }) => event === 'node-started')) {
        one.state = JSON.parse(JSON.stringify(one.state)) as NotifyState;
        const { nodeTimeoutMs } = lab.clusterOf(one.node).timing;
        const origin = { cluster: 'shop', sender: one.node };
        one.notifier = new Notifier(one.state, { origin, receivers: RECEIVERS, nodeTimeoutMs, boot: `${one.boots}` });
      }
      const timed = lines.map((line) => ({ ...line, time: new Date(epoch + line.at).toISOString() }));
      const { person = [], program = [] } = one.notifier.update(timed, status, epoch + at, fresh !== null);
      const { waiting } = one.state.outboxes['person']!;
      waiting.push(...person);
      if (networksDown(status).includes('public')) one.offlineAt = at;
      if (at - one.offlineAt >= RETRIES_MS) delivered.person.push(...waiting.splice(0).map((it) => ({ ...it, at })));
      delivered.program.push(...program.map((it) => ({ ...it, at })));
    }
  };
  const [runUntil, destroy, inflict] = [lab.runUntil.bind(lab), lab.destroy.bind(lab), lab.injectFault.bind(lab)];
  let pollAt = POLL_INTERVAL_MS;
  lab.injectFault = (fault) => {
    if (fault.fault === 'power-off') nodes.find(({ node }) => node === fault.node)!.boots++;
    return inflict(fault);
  };
  lab.runUntil = async (end) => {
    for (; pollAt <= end; pollAt += POLL_INTERVAL_MS) await runUntil(Math.max(pollAt, lab.now())).then(poll);
    await runUntil(end);
  };
  lab.destroy = async () => {
    await lab.runUntil(lab.now() + moreMs);
    epoch += skipsMs;
    if (skipsMs > 0) await poll();
    await destroy();
  };
  await runScenario(scenario, lab);
  return delivered;
}

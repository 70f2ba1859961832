/** Runs a notifier on each node of a simulated cluster, with the same input as in the companion process. */
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { emptyReporterState } from '../../../src/companion/notify/event-reporter.js';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import { emptyOutbox } from '../../../src/companion/notify/outbox.js';
import type { Receiver } from '../../../src/companion/notify/receiver.js';
import type { NotifyState } from '../../../src/companion/notify/store.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { networksDown } from '../../../src/render/alarm/service-state.js';
import { openScenarioBackend } from '../../../src/simulation/labs.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';

const POLL_INTERVAL_MS = 250;
/** The wall-clock time at which the scenario run begins. */
const EPOCH = Date.parse('2030-01-01T00:00:00Z');
const RECEIVERS: Receiver[] = [
  { name: 'person', kind: 'mail', to: ['admin@example.com'], from: 'baton@example.com', server: 'mail' },
  { name: 'program', kind: 'exec', command: ['/bin/true'] },
  { name: 'pager', kind: 'webhook', url: 'https://pager.example.com/', format: 'pagerduty', routingKey: 'key' },
];

/** `at` is the time of delivery in scenario time. */
export type TimedMessage = NotificationMessage & { at: number };
export type Deliveries = Record<'person' | 'program' | 'pager', TimedMessage[]>;
export type NotifierClass = new (...args: ConstructorParameters<typeof Notifier>) => Pick<Notifier, 'update'>;

interface Companion {
  node: string;
  linesRead: number;
  boots: number;
  state: NotifyState;
  version: NotifierClass;
  notifier: Pick<Notifier, 'update'> | null;
  status: NodeStatus | null;
}

/** Polls the notifiers whenever the lab runs. Mail needs the node's public network, and the other receivers are local. */
export class SimulatedNotifiers {
  readonly delivered: Deliveries = { person: [], program: [], pager: [] };
  isMailServerUp = true;
  readonly #lab: SimulatorLab;
  readonly #companions: Companion[];
  #epoch = EPOCH;

  constructor(lab: SimulatorLab, nodes: readonly string[], version: NotifierClass = Notifier) {
    this.#lab = lab;
    this.#companions = nodes.map((node) => {
      const state = { cursor: null, book: emptyReporterState(), outboxes: { person: emptyOutbox() } };
      return { node, linesRead: 0, boots: 0, state, version, notifier: null, status: null };
    });
    const [runUntil, injectFault] = [lab.runUntil.bind(lab), lab.injectFault.bind(lab)];
    lab.injectFault = (fault) => {
      if (fault.fault === 'power-off') this.#companionOf(fault.node).boots++;
      return injectFault(fault);
    };
    let pollAt = POLL_INTERVAL_MS;
    lab.runUntil = async (end) => {
      for (; pollAt <= end; pollAt += POLL_INTERVAL_MS) {
        if (pollAt < lab.now()) continue;
        await runUntil(pollAt);
        await this.#poll();
      }
      await runUntil(end);
    };
  }

  /** Moves the wall clock forward, which is much faster than simulating a quiet cluster for that time. */
  async skip(ms: number): Promise<void> {
    this.#epoch += ms;
    await this.#poll();
  }

  /** Restarts the notifier of a node from its stored state. */
  restart(node: string, version: NotifierClass = Notifier): void {
    Object.assign(this.#companionOf(node), { version, notifier: null });
  }

  #companionOf(node: string): Companion {
    return this.#companions.find((it) => it.node === node)!;
  }

  async #poll(): Promise<void> {
    const [journal, at] = [this.#lab.journal(), this.#lab.now()];
    for (const companion of this.#companions) {
      const { node } = companion;
      // The companion process reports the last events of a stopping daemon with the last status that it got.
      const fresh = await this.#lab.status(node);
      const status = fresh ?? companion.status;
      companion.status = fresh;
      if (status === null) continue;
      const lines = journal.filter((it) => it.node === node).slice(companion.linesRead);
      companion.linesRead += lines.length;
      if (companion.notifier === null || lines.some(({ event }) => event === 'node-started')) {
        companion.state = JSON.parse(JSON.stringify(companion.state)) as NotifyState;
        companion.notifier = new companion.version(companion.state, {
          origin: { cluster: 'shop', sender: node },
          receivers: RECEIVERS,
          nodeTimeoutMs: this.#lab.clusterOf(node).timing.nodeTimeoutMs,
          boot: `${companion.boots}`,
        });
      }
      const timed = lines.map((line) => ({ ...line, time: new Date(this.#epoch + line.at).toISOString() }));
      const messages = companion.notifier.update(timed, status, this.#epoch + at, fresh !== null);
      const outbox = companion.state.outboxes['person']!;
      const queued = [...(outbox.sending ? [outbox.sending] : []), ...outbox.waiting, ...messages['person']!];
      const canMail = this.isMailServerUp && !networksDown(status).includes('public');
      messages['person'] = canMail ? queued.splice(0) : [];
      Object.assign(outbox, { sending: queued.shift() ?? null, waiting: queued });
      for (const [name, received] of Object.entries(this.delivered))
        received.push(...messages[name]!.map((it) => ({ ...it, at })));
    }
  }
}

/** Returns what a command got. The simulation continues for `moreMs` after the scenario ends. */
export async function notificationsInScenario(name: string, moreMs: number): Promise<TimedMessage[]> {
  return (await deliveriesInScenario(loadScenario(name), moreMs)).program;
}

/** Returns what each receiver got. At the end, the wall clock jumps by `skipsMs`. */
export async function deliveriesInScenario(scenario: Scenario, moreMs: number, skipsMs = 0): Promise<Deliveries> {
  const lab = (await openScenarioBackend('simulator', scenario)) as SimulatorLab;
  const notifiers = new SimulatedNotifiers(lab, Object.keys(scenario.topology.nodes));
  const destroy = lab.destroy.bind(lab);
  lab.destroy = async () => {
    await lab.runUntil(lab.now() + moreMs);
    if (skipsMs > 0) await notifiers.skip(skipsMs);
    await destroy();
  };
  await runScenario(scenario, lab);
  return notifiers.delivered;
}

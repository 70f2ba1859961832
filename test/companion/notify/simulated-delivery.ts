/** Runs a notifier on each node of a simulated cluster, with the same input as in the companion process. */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { SLOW_DELIVERY_MS } from '../../../src/companion/notify/dispatcher.js';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { Notifier, type MessagesByReceiver } from '../../../src/companion/notify/notifier.js';
import { emptyOutbox, nextAlertToSend } from '../../../src/companion/notify/outbox.js';
import type { Receiver } from '../../../src/companion/notify/receiver.js';
import { emptySingleEventState } from '../../../src/companion/notify/single-events.js';
import type { NotifyState } from '../../../src/companion/notify/store.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { openScenarioBackend } from '../../../src/simulation/labs.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { withCurrentVersions } from './current-versions.js';

const POLL_INTERVAL_MS = 250;
/** The time of the third failed attempt. */
const FAILING_AFTER_MS = 3000;
/** The wall-clock time at which the scenario run begins. */
const EPOCH = Date.parse('2030-01-01T00:00:00Z');
const RECEIVERS: Receiver[] = [
  { name: 'person', kind: 'mail', to: ['admin@example.com'], from: 'baton@example.com', server: 'mail' },
  { name: 'program', kind: 'exec', command: ['/bin/true'] },
  { name: 'pager', kind: 'webhook', url: 'https://pager.example.com/', format: 'pagerduty', routingKey: 'key' },
];

/** `at` is the time of delivery. Both times are in scenario time. */
export type TimedMessage = NotificationMessage & { at: number; queuedAt: number };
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
  /** The last time at which no message was queued, and whether batond has the alarm `notify`. */
  deliveredAt: number;
  isFailing: boolean;
  /** For each receiver, the time since which a message is being sent, and the message that awaits its answer. */
  attempts: Record<string, { since: number | null; message: NotificationMessage | null }>;
}

/** Polls the notifiers whenever the lab runs. The remote receivers are on the host `client`. */
export class SimulatedNotifiers {
  readonly delivered: Deliveries = { person: [], program: [], pager: [] };
  isMailServerUp = true;
  answersAfterMs = 0;
  remote: readonly string[] = ['person'];
  /** The nodes whose connections the remote receivers refuse. */
  readonly refused = new Set<string>();
  readonly #lab: SimulatorLab;
  readonly #companions: Companion[];
  #epoch = EPOCH;

  constructor(lab: SimulatorLab, nodes: readonly string[], version: NotifierClass = Notifier) {
    this.#lab = lab;
    this.#companions = nodes.map((node) => {
      const state = {
        cursor: null,
        book: emptySingleEventState(),
        outboxes: Object.fromEntries(RECEIVERS.map(({ name }) => [name, emptyOutbox()])),
      };
      return {
        node,
        linesRead: 0,
        boots: 0,
        state,
        version,
        notifier: null,
        status: null,
        deliveredAt: 0,
        isFailing: false,
        attempts: {},
      };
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

  /** Returns whether a packet gets from the remote receivers to the node and back. */
  canReach(node: string): boolean {
    const { clients, daemons } = this.#lab.network;
    const address = `10.77.0.${[...daemons.keys()].indexOf(node) + 1}`;
    return !this.refused.has(node) && clients.get('client')?.reaches(address) === true;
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
        Object.assign(companion, { deliveredAt: at, isFailing: false, attempts: {} });
        companion.state = JSON.parse(JSON.stringify(companion.state)) as NotifyState;
        companion.notifier = new companion.version(companion.state, {
          origin: { cluster: 'shop', sender: node },
          receivers: RECEIVERS,
          nodeTimeoutMs: this.#lab.clusterOf(node).timing.nodeTimeoutMs,
          boot: `${companion.boots}`,
        });
      }
      const timed = lines.map((line) => ({ ...line, time: new Date(this.#epoch + line.at).toISOString() }));
      const messages = companion.notifier.update(timed, withCurrentVersions(status), this.#epoch + at, fresh !== null);
      this.#deliver(companion, messages, at);
    }
  }

  #deliver(companion: Companion, messages: MessagesByReceiver, at: number): void {
    const { node, state } = companion;
    for (const [name, received] of Object.entries(this.delivered)) {
      const outbox = state.outboxes[name]!;
      outbox.waiting.push(...messages[name]!.map((it) => ({ ...it, queuedAt: at })));
      const isUp = (name !== 'person' || this.isMailServerUp) && (!this.remote.includes(name) || this.canReach(node));
      const attempt = (companion.attempts[name] ??= { since: null, message: null });
      // The receiver has got the message when the attempt began, and only its answer takes time.
      while (!attempt.message || at - attempt.since! >= this.answersAfterMs) {
        if (attempt.message) Object.assign(outbox, { sending: null, trouble: null });
        if (attempt.message || outbox.sending === null) attempt.since = null;
        attempt.message = null;
        const message = nextAlertToSend(outbox) as TimedMessage | null;
        attempt.since = message && (attempt.since ?? at);
        if (!isUp && at - (attempt.since ?? at) >= FAILING_AFTER_MS) outbox.trouble = 'the receiver is unreachable';
        if (message === null || !isUp) break;
        received.push({ ...message, at });
        Object.assign(outbox.notes?.[message.id] ?? {}, { wasTried: true });
        Object.assign(attempt, { since: at, message });
      }
    }
    const isAnswering = Object.values(companion.attempts).every(({ since, message }) => since === null || message);
    if (isAnswering) companion.deliveredAt = at;
    const isFailing = at - companion.deliveredAt >= SLOW_DELIVERY_MS;
    const daemon = this.#lab.network.daemons.get(node)!;
    if (isFailing === companion.isFailing || !daemon.awake) return;
    companion.isFailing = isFailing;
    daemon.handleMainThreadInput({ kind: 'delivery-changed', isFailing });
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

/**
 * The companion service for `notify`. It follows the event log and the status, asks the notifier which messages to
 * send, and dispatches them.
 */

import { readFileSync } from 'node:fs';
import type { Package } from '../../base/cluster.js';
import { Control } from '../../client/control.js';
import type { CompanionEvent } from '../../core/reporting/daemon-status.js';
import type { NodeStatus } from '../../core/status.js';
import { consoleUrls } from '../console/address.js';
import type { CompanionContext, CompanionService } from '../service.js';
import { NotificationDispatcher } from './dispatcher.js';
import { EventFeed } from './event-feed.js';
import { Notifier } from './notifier.js';
import { namedReceivers } from './receiver.js';
import { isRecentEnoughToNotify, NotifyStateStore } from './store.js';

type LatestStatus = Pick<NodeStatus, 'packages'>;

const BUSY_POLL_MS = 250;
/** A problem can begin with a fault on another node, for which this node logs no event. */
const IDLE_POLL_MS = 2000;

export const runCompanionService: CompanionService = async (context) => {
  // Use a separate connection. An event subscription ends only with its connection, so the shared one would leak a
  // subscription each time this service fails.
  const control = await Control.connect(context.runDir);
  const note = (it: CompanionEvent): void => void control.note(it).catch(() => undefined);
  const store = new NotifyStateStore(context.stateDir);
  const damage = await store.load();
  if (damage !== null) {
    note({
      event: 'notify',
      cause: 'begun-anew',
      evidence: { text: `${damage}, so any notifications that were queued in it are lost` },
    });
  }
  const latest: LatestStatus = { packages: [] };
  const isStandbyOf = ({ name, nodes }: Package): boolean =>
    nodes.includes(context.node) && latest.packages.some((it) => it.name === name && it.node !== context.node);
  const dispatcher = new NotificationDispatcher(namedReceivers(context.cluster.notify), {
    store,
    note,
    alarm: context.alarm,
    standbyOf: () => context.cluster.packages.filter(isStandbyOf),
  });
  try {
    await watch({ ...context, control }, store, dispatcher, latest);
  } finally {
    await dispatcher.close();
    control.close();
  }
};

async function watch(
  { cluster, node, control, signal }: CompanionContext,
  { state }: NotifyStateStore,
  dispatcher: NotificationDispatcher,
  latest: LatestStatus,
): Promise<void> {
  const notifier = new Notifier(state, {
    origin: { cluster: cluster.name, sender: node, ...consoleLink({ cluster, node }) },
    receivers: namedReceivers(cluster.notify),
    nodeTimeoutMs: cluster.timing.nodeTimeoutMs,
    boot: bootId(),
  });
  const feed = new EventFeed(control, signal);
  await feed.open(state.cursor, ({ time }) => isRecentEnoughToNotify(time, state.cursor, Date.now()));
  let { status } = await control.status();
  for (;;) {
    const lines = feed.drain();
    // Tolerate a failed status request, because a stopping daemon no longer answers it but its last events must still
    // be reported.
    const fresh = await feed.unlessEnded(control.status().catch(() => null));
    status = fresh?.status ?? status;
    latest.packages = status.packages;
    if (lines.length > 0) state.cursor = lines.at(-1)!;
    state.cursor ??= { time: new Date().toISOString() };
    dispatcher.dispatch(notifier.update(lines, status, Date.now(), fresh !== null), () => notifier.firingAlerts());
    if (feed.isOver) return;
    await feed.wait(notifier.isBusy ? BUSY_POLL_MS : IDLE_POLL_MS);
  }
}

/** Returns the address of this node's web console. A link to the loopback address works through the SSH tunnel that `baton console` suggests. */
export function consoleLink({ cluster, node }: Pick<CompanionContext, 'cluster' | 'node'>): { console?: string } {
  if (cluster.console === undefined) return {};
  const addresses = consoleUrls(cluster, cluster.console);
  return { console: addresses[cluster.nodes.findIndex(({ name }) => name === node)] ?? addresses[0]! };
}

function bootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  } catch {
    return '';
  }
}

/** Configuration files and messages for the notification tests. */

import { onTestFinished, vi } from 'vitest';
import type { NotifyEvent } from '../../../src/base/model/notify-events.js';
import { NotificationDispatcher } from '../../../src/companion/notify/dispatcher.js';
import { createMessage, type NotificationMessage } from '../../../src/companion/notify/message.js';
import { namedReceivers, type Receiver } from '../../../src/companion/notify/receiver.js';
import { NotifyStateStore } from '../../../src/companion/notify/store.js';
import { parseCluster } from '../../../src/config/parse.js';
import { TWO_NODE_CONFIG } from '../../config/two-nodes.js';

export const configWithReceivers = (...entries: string[]): string =>
  `${TWO_NODE_CONFIG}notify:\n${entries.map((it) => `  - ${it}\n`).join('')}`;

export const parseReceivers = (...entries: string[]): Receiver[] =>
  namedReceivers(parseCluster(configWithReceivers(...entries)).notify);

let count = 0;

export function makeMessage(event: NotifyEvent, text: string = event, at = 0): NotificationMessage {
  const rest = { id: `id${++count}`, time: new Date(at).toISOString(), state: 'raised' } as const;
  return createMessage({ cluster: 'shop', sender: 'beta' }, { event, text }, rest);
}

export const soon = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 30_000, interval: 10 });

export async function openDispatcher(folder: string, ...entries: string[]) {
  const [store, alarms, notes] = [new NotifyStateStore(folder), [] as (string | null)[], [] as string[]];
  await store.load();
  const office = new NotificationDispatcher(
    parseReceivers(...entries),
    { store, alarm: (text) => alarms.push(text), note: ({ cause }) => notes.push(cause) },
    [20],
  );
  onTestFinished(() => office.close());
  return { office, alarms, notes, store };
}

/** Moves the wall clock for the rest of the test. The clock keeps running, and timers are not affected. */
export function shiftWallClock(offsetMs: number): void {
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => new Date().getTime() + offsetMs);
  onTestFinished(() => clock.mockRestore());
}

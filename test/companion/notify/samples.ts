/** Configuration files and messages for the notification tests. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { NotifyEvent } from '../../../src/config/model/notify-events.js';
import { parseCluster } from '../../../src/config/parse.js';
import { createMessage, type NotificationMessage } from '../../../src/companion/notify/message.js';
import { namedReceivers, type Receiver } from '../../../src/companion/notify/receiver.js';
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

/** Creates a temporary folder that is removed after the test. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-notify-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

/** Cluster files and messages for the tests of notifications. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { NotifyEvent } from '../../src/config/notify-events.js';
import { parseCluster } from '../../src/config/parse.js';
import { messageOf, type Message } from '../../src/notify/message.js';
import { receiversOf, type Receiver } from '../../src/notify/receiver.js';
import { TWO_NODES } from '../config/two-nodes.js';

export const fileWith = (...entries: string[]): string =>
  `${TWO_NODES}notify:\n${entries.map((it) => `  - ${it}\n`).join('')}`;

export const receivers = (...entries: string[]): Receiver[] => receiversOf(parseCluster(fileWith(...entries)).notify);

let count = 0;

export function message(event: NotifyEvent, text: string = event, at = 0): Message {
  const rest = { id: `id${++count}`, time: new Date(at).toISOString(), state: 'raised' } as const;
  return messageOf({ cluster: 'shop', sender: 'beta' }, { event, text }, rest);
}

/** It is removed after the test. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-notify-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

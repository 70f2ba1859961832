/** Continues from a notify.json that a release wrote after it had seen `FAULTY` for five seconds. 0.1.0 had no notifications. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import { nextMessageToSend } from '../../../src/companion/notify/outbox.js';
import { NotifyStateStore } from '../../../src/companion/notify/store.js';
import { mailSubject } from '../../../src/companion/notify/transport/mail.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { statusOf, type Observation } from './observation.js';
import { parseReceivers } from './samples.js';

const ORIGIN = { cluster: 'shop', sender: 'alpha' };
const HEALTHY: Observation = { coordinator: 'alpha' };
/** The releases took the key of this alarm from the package that its text happens to name. */
const FAULTY: Observation = { ...HEALTHY, lost: ['gamma'], alarms: [['keeper', 'the keeper of web has died']] };

describe('the notification state of a release', () => {
  test.each(['0.2.0', '0.3.0', '0.4.0'])('%s keeps its queue, and its open problems end once', async (release) => {
    const stateDir = directoryForTest('notify');
    const text = readFileSync(new URL(`released-state/${release}.json`, import.meta.url), 'utf8');
    writeFileSync(join(stateDir, 'notify.json'), text);
    let now = 5000;
    const seconds = (count: number, step: () => NotificationMessage[]): NotificationMessage[] =>
      Array.from({ length: count }, () => ((now += 1000), step())).flat();
    const receivers = parseReceivers('exec: [/bin/true]');
    const { name } = receivers[0]!;
    const queued = (JSON.parse(text) as Pick<NotifyStateStore, 'state'>).state.outboxes[name]!.waiting;
    expect(queued.map(({ event }) => event)).toEqual(['node-lost', 'keeper']);

    const store = new NotifyStateStore(stateDir);
    expect(await store.load()).toBeNull();
    expect(store.state.outboxes[name]!.waiting).toEqual(queued);
    expect(mailSubject(nextMessageToSend(store.state.outboxes[name]!, {}, now)!)).toMatch(/^\[shop\] \w+ gamma is /);
    const notifier = new Notifier(store.state, { origin: ORIGIN, receivers, nodeTimeoutMs: 1000, boot: '' });
    const sees = (sight: Observation): NotificationMessage[] => {
      const status = statusOf('alpha', now, 0, sight);
      return notifier.update([], { ...status, alarms: status.alarms.map((it) => ({ ...it, about: {} })) }, now)[name]!;
    };
    expect(seconds(20, () => sees(FAULTY))).toEqual([]);
    expect(seconds(20, () => sees(HEALTHY)).map(({ ends }) => ends)).toEqual(queued.map(({ id }) => id));
  });
});

/** Lets each release write a notify.json with its own code, and continues from that file. 0.1.0 had no notifications. */

import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import { emptyOutbox, nextMessageToSend } from '../../../src/companion/notify/outbox.js';
import { NotifyStateStore } from '../../../src/companion/notify/store.js';
import { mailSubject } from '../../../src/companion/notify/transport/mail.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { buildRelease, whyReleasesUnavailable, type Release } from '../../release.js';
import { statusOf, type Observation } from './observation.js';
import { parseReceivers } from './samples.js';

const ORIGIN = { cluster: 'shop', sender: 'alpha' };
const HEALTHY: Observation = { coordinator: 'alpha' };
/** The releases took the key of this alarm from the package that its text happens to name. */
const FAULTY: Observation = { ...HEALTHY, lost: ['gamma'], alarms: [['keeper', 'the keeper of web has died']] };
const reason = whyReleasesUnavailable();

type Reporter = Record<string, (status: NodeStatus, wall: number) => NotificationMessage[]>;

/** The names of the classes differ between the releases, but each module exports only one. */
async function classIn<T>(release: Release, path: string): Promise<new (...args: unknown[]) => T> {
  const file = join(dirname(buildRelease(release)), '../dist/src', path);
  const exported = Object.values((await import(pathToFileURL(file).href)) as object) as unknown[];
  return exported.find((it) => String(it).startsWith('class ')) as new (...args: unknown[]) => T;
}

describe.skipIf(reason)(`the notification state of a release ${reason ?? ''}`, () => {
  test.each([
    ['0.2.0', 'notify', 'teller.js', 'look'],
    ['0.3.0', 'companion/notify', 'event-reporter.js', 'update'],
    ['0.4.0', 'companion/notify', 'event-reporter.js', 'update'],
  ] as const)('%s keeps its queue, and its open problems end once', async (release, folder, file, update) => {
    const stateDir = directoryForTest('notify');
    const old = new (await classIn<NotifyStateStore>(release, `${folder}/store.js`))(stateDir);
    const reporter = new (await classIn<Reporter>(release, `${folder}/${file}`))(old.state.book, ORIGIN, 1000);
    let now = 0;
    const seconds = (count: number, step: () => NotificationMessage[]): NotificationMessage[] =>
      Array.from({ length: count }, () => ((now += 1000), step())).flat();
    const queued = seconds(5, () => reporter[update]!(statusOf('alpha', now, 0, FAULTY), now));
    expect(queued.map(({ event }) => event)).toEqual(['node-lost', 'keeper']);
    const receivers = parseReceivers('exec: [/bin/true]');
    const { name } = receivers[0]!;
    old.state.outboxes[name] = { ...emptyOutbox(), waiting: queued };
    await old.save();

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

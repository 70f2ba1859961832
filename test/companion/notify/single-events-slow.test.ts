import { describe, expect, test } from 'vitest';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { isSubscribedTo } from '../../../src/companion/notify/outbox.js';
import { emptySingleEventState, type SingleEventState } from '../../../src/companion/notify/single-events.js';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import { singleEventsOf, statusOf, type Observation } from './observation.js';

/** Creates a node that saw no problem during its first second, unless `book` already records one. */
function nodeCalled(node: string, book: SingleEventState = emptySingleEventState()) {
  const show = singleEventsOf(node, book);
  let now = 0;
  const sees = (sight: Observation, forMs: number): NotificationMessage[] => {
    const [since, sent] = [now, [] as NotificationMessage[]];
    for (; now < since + forMs; now += 250) {
      const status = statusOf(node, now, since, sight);
      sent.push(...show(status));
    }
    return sent;
  };
  const reads = (
    event: JournalLine['event'],
    cause: string,
    text: string,
    more: Partial<JournalLine> = {},
  ): NotificationMessage[] => {
    const line = { at: now, time: new Date(now).toISOString(), node, event, cause, evidence: { text }, ...more };
    return show(statusOf(node, now, 0, {}), [line]);
  };
  sees({ coordinator: 'alpha' }, Object.keys(book.troubles).length > 0 ? 0 : 1000);
  return { sees, reads, stored: () => JSON.parse(JSON.stringify(book)) as SingleEventState };
}

const words = (sent: NotificationMessage[]): string[] =>
  sent.map(({ event, node, state }) => `${event} ${node ?? '-'} ${state}`);

describe('problems that several nodes observe', () => {
  const gammaLost = { coordinator: 'alpha', lost: ['gamma'] };
  const bothLost = { coordinator: 'beta', lost: ['gamma', 'alpha'] };

  test('a problem is reported again under the same ID if the coordinator dies just as the report is due', () => {
    const [first] = nodeCalled('alpha').sees(gammaLost, 2500);
    const beta = nodeCalled('beta');
    expect(beta.sees(gammaLost, 3000)).toEqual([]);
    const sent = beta.sees(bothLost, 5000);
    expect(words(sent)).toEqual(['node-lost gamma raised', 'node-lost alpha raised']);
    expect(sent[0]!.id).toBe(first!.id);
  });

  test('a new coordinator does not repeat a problem that was reported long ago, but reports its end', () => {
    const [first] = nodeCalled('alpha').sees(gammaLost, 2500);
    const beta = nodeCalled('beta');
    beta.sees(gammaLost, 10_000);
    expect(words(beta.sees(bothLost, 5000))).toEqual(['node-lost alpha raised']);
    expect(beta.sees({ coordinator: 'beta', lost: ['alpha'] }, 5000)).toMatchObject([
      { ends: first!.id, summary: 'gamma is online again after 15 s.', severity: 'warning' },
    ]);
  });

  test('in a cluster without packages, the first remaining node reports a lost node', () => {
    expect(words(nodeCalled('beta').sees({ lost: ['alpha'] }, 5000))).toEqual(['node-lost alpha raised']);
    expect(nodeCalled('gamma').sees({ lost: ['alpha'] }, 5000)).toEqual([]);
  });

  test('each occurrence of a problem gets a new ID', () => {
    const alpha = nodeCalled('alpha');
    const sent = [gammaLost, { coordinator: 'alpha' }, gammaLost].flatMap((sight) => alpha.sees(sight, 2500));
    expect(new Set(sent.map(({ id }) => id)).size).toBe(3);
  });

  test('a restart neither repeats an open problem nor reports it as resolved', () => {
    const alpha = nodeCalled('alpha');
    const down: Observation = { ...gammaLost, alarms: [['package-down', 'web is down: it did not start']] };
    expect(alpha.sees(down, 5000)).toHaveLength(2);
    const again = nodeCalled('alpha', alpha.stored());
    expect(again.sees({ coordinator: 'alpha', unheard: ['gamma'] }, 4000)).toEqual([]);
    expect(again.sees({ ...down, alarms: [['package-down', 'web is down: for another reason']] }, 20_000)).toEqual([]);
    expect(words(nodeCalled('alpha', again.stored()).sees(gammaLost, 20_000))).toEqual(['package-down - over']);
  });

  test('a node that has never been seen is reported as lost after a minute', () => {
    const sight = { coordinator: 'alpha', unheard: ['gamma'] };
    expect(nodeCalled('alpha').sees(sight, 60_000)).toEqual([]);
    expect(words(nodeCalled('alpha').sees(sight, 70_000))).toEqual(['node-lost gamma raised']);
  });

  test('a follower that cannot reach the arbiter reports it once, after ten minutes', () => {
    const beta = nodeCalled('beta');
    const sight: Observation = {
      coordinator: 'alpha',
      alarms: [['arbiter-unreachable', 'the arbiter is unreachable']],
    };
    expect(beta.sees(sight, 590_000)).toEqual([]);
    expect(beta.sees(sight, 60_000)).toMatchObject([{ summary: 'beta reports: the arbiter is unreachable.' }]);
  });
});

test('an alarm that was reported as a warning is reported again when clients become affected', () => {
  const show = singleEventsOf('beta');
  const alarms: Observation['alarms'] = [['gate-refused', 'nftables refused the rules']];
  const sent = Array.from({ length: 30 }, (_, second) => {
    const status = statusOf('beta', second * 1000, 0, { coordinator: 'alpha', alarms: second < 20 ? alarms : [] });
    const packages = status.packages.map((pkg) => ({ ...pkg, addresses: ['10.0.0.100'] }));
    const gate = second >= 10 && second < 20 ? 'closed' : 'open';
    const gated = { ...status, packages, gate } as const;
    return show(gated);
  }).flat();
  expect(sent.map(({ severity, state }) => `${severity} ${state}`)).toEqual([
    ...['warning raised', 'critical raised'],
    ...['warning over', 'critical over'],
  ]);
  expect(sent.slice(2).map(({ ends }) => ends)).toEqual(sent.slice(0, 2).map(({ id }) => id));
});

test('the same alarm for two packages produces two messages, and an alarm that clears at once produces none', () => {
  const alpha = nodeCalled('alpha');
  const alarms: Observation['alarms'] = ['web', 'db'].map((name) => ['package-down', `${name} is down`]);
  expect(alpha.sees({ coordinator: 'alpha', alarms }, 1000)).toEqual([]);
  expect(alpha.sees({ coordinator: 'alpha' }, 5000)).toEqual([]);
  expect(alpha.sees({ coordinator: 'alpha', alarms }, 5000).map((it) => it.package)).toEqual(['web', 'db']);
});

test.each([
  ['drill', 'announced', ['drill-announced info']],
  ['drill', 'failed', ['drill-failed warning']],
  ['copy', 'drift', ['copy-drift warning']],
  ['console', 'package-move', ['console-action info']],
  ['copy', 'done', []],
  ['copy', 'unknown', []],
  ['notify', 'sent', []],
] as const)(
  "a background service's event log entry causes a notification only if its type and cause call for one (service %s, cause %s)",
  (event, cause, expected) => {
    const sent = nodeCalled('beta').reads(event, cause, 'one\r\nBcc: two\u001b[2J');
    expect(sent.map((it) => `${it.event} ${it.severity}`)).toEqual(expected);
    for (const { text } of sent) expect(text).toBe('one\\r\\nBcc: two\\x1b[2J');
  },
);

test('a copy failure that is both logged and raised as an alarm is reported once, followed by its resolution', () => {
  const beta = nodeCalled('beta');
  const [failed] = beta.reads('copy', 'failed', 'web is not copied');
  expect(beta.sees({ alarms: [['copy', 'web is not copied']] }, 5000)).toEqual([]);
  const ended = beta.sees({}, 5000);
  expect(ended).toMatchObject([{ state: 'over', ends: failed!.id }]);
  for (const event of ['copy', 'copy-failed'] as const) {
    expect([failed!, ...ended].map((it) => isSubscribedTo({ events: [event] }, it))).toEqual([true, true]);
  }
  expect(beta.reads('copy', 'done', '', { evidence: { ends: 'failed' } })).toMatchObject([{ event: 'copy-done' }]);
});

test('an action in the web console is reported once, with the name of the user', () => {
  const beta = nodeCalled('beta');
  expect(beta.reads('console', 'package-move', '', { to: 'asked', evidence: { by: 'ann' } })).toEqual([]);
  const sent = beta.reads('console', 'package-move', '', { to: 'done', evidence: { by: 'ann', text: 'it goes' } });
  expect(sent).toMatchObject([{ text: 'ann used the web console on beta: it goes' }]);
});

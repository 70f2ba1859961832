/** Tests the exchange of uptime entries over a lossy link, and the report that is computed from them. */

import { expect, test } from 'vitest';
import { takeUnitFact } from '../../drivers/keeper/systemd-unit.js';
import type { ProgramRun } from '../../src/core/input.js';
import { UPTIME_DATAGRAM } from '../../src/daemon/logging/uptime-sharing.js';
import { computeReport } from '../../src/uptime/compute-report.js';
import { UptimeExchange, type ExchangeMessage } from '../../src/uptime/exchange.js';
import { RecoveryWithoutFailoverTracker } from '../../src/uptime/repairs.js';
import type { AvailabilityChangeEntry } from '../../src/uptime/service.js';
import type { UptimeLogEntry } from '../../src/uptime/uptime-file.js';

/** Maps a second to the node that serves the package from then on, or to null for an outage. */
type History = Record<number, string | null>;
const END_MS = 120_000;

/** Returns the downtime that alpha and beta report. They are connected from second 60 on, and lose one message in five. */
function downtimes(...histories: [History, History]): number[] {
  let [now, sent, lastSentAt] = [0, 0, 0];
  const stamp = (node: string) => ({ node, at: now, time: new Date(now).toISOString() });
  const nodes = ['alpha', 'beta'].map((node, i, names) => {
    const log: UptimeLogEntry[] = [];
    const send = (_: string, message: ExchangeMessage): void => {
      const bytes = UPTIME_DATAGRAM.encode(message);
      expect(bytes.length).toBeLessThan(1150);
      lastSentAt = now;
      if (++sent % 5 !== 2) nodes[1 - i]!.exchange.receive(now, node, 'run', UPTIME_DATAGRAM.decode(bytes)!);
    };
    const peers = () => (now < 60_000 ? [] : [{ node: names[1 - i]!, session: '' }]);
    const exchange = new UptimeExchange({ peers, send, store: (entry) => log.push({ ...entry, ...stamp(node) }) });
    return { node, log, exchange, history: histories[i]! };
  });
  for (; now < END_MS; now += 250) {
    for (const { node, log, exchange, history } of nodes) {
      const peer = history[now / 1000];
      const state = peer ? ({ to: 'served', peer } as const) : ({ to: 'down' } as const);
      const entry: AvailabilityChangeEntry = {
        at: now,
        event: 'service',
        package: 'web',
        cause: 'placed',
        evidence: {},
        ...state,
      };
      if (peer !== undefined) log.push({ ...entry, ...stamp(node) });
      exchange.observeStep(now, peer === undefined ? [] : [entry]);
    }
  }
  expect(lastSentAt, 'the exchange never came to rest').toBeLessThan(70_000);
  return nodes.map(
    ({ node, log }) =>
      computeReport([...log, { event: 'alive', ...stamp(node) }], { from: 0, to: now, now }).packages[0]!.outMs,
  );
}

const FLAPPING = Object.fromEntries(Array.from({ length: 51 }, (_, i) => [i, i % 2 ? null : 'alpha']));

test.each<[string, History, History, number]>([
  ['outages that only the active node saw', FLAPPING, { 0: 'alpha' }, 25_000],
  ['no outage that only a standby node saw', { 0: 'alpha' }, { 0: 'alpha', 10: null, 40: 'alpha' }, 0],
  [
    'a failover from its first sign until the new node served',
    { 0: 'alpha', 10: null, 40: 'beta' },
    { 0: 'alpha', 12: null, 13: 'beta' },
    3000,
  ],
])('both nodes count %s', (_, alpha, beta, ms) => expect(downtimes(alpha, beta)).toEqual([ms, ms]));

test.each(['', 'null', '7', '{}', '{"batch":null}', '{"batch":{"first":0,"entries":[null]}}'])(
  'the message "%s" is dropped',
  (text) => expect(UPTIME_DATAGRAM.decode(Buffer.from(text))).toBeNull(),
);

test("the outage of a systemd unit is dated by systemd's own timestamps", () => {
  const tracker = new RecoveryWithoutFailoverTracker();
  const monitor = (line: string) => {
    const run = { kind: 'systemd', package: 'db', name: 'redis' } as ProgramRun;
    expect([takeUnitFact({ run }, line), takeUnitFact({ run }, 'active')]).toEqual([true, false]);
    return tracker.readMonitor(run, 9000);
  };
  expect(monitor('inactive-period 2000000 3500000')).toMatchObject({ cause: 'restart', since: 2000, until: 3500 });
  expect(monitor('inactive-period 5000000 3500000')).toBeNull();
  const evidence = { program: 'redis' };
  tracker.read({ at: 9000, event: 'program', package: 'db', to: 'failed', cause: 'failed', evidence }, () => 9000);
  expect(tracker.programsFailedAt('db')).toEqual([5000]);
});

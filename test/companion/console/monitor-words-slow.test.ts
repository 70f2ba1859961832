/** Nothing can fail over in a cluster without packages and standby interfaces, so its console must not speak of it. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { eventsView } from '../../../src/companion/console/view/events.js';
import { liveView } from '../../../src/companion/console/view/live.js';
import { timelineView } from '../../../src/companion/console/view/timeline.js';
import type { Alarm } from '../../../src/core/status.js';
import { alarmWords } from '../../../src/render/alarm/catalog.js';
import { describeAlarm } from '../../../src/render/alarm/describe.js';
import { startLab } from '../../kit/simulator.js';
import { monitorScenario } from './network.js';
import { snapshotOf } from './simulated-page.js';

const FAILOVER_WORDS =
  /.{0,40}(standby|primary|surrender|fail(s|ed)? ?over|package|quorum|\blease|split brain|virtual IP|moves? |traffic (stays|is still)).{0,40}/gi;
const HOSTS = { 'sw-a': ['h1', 'h2'], 'sw-b': ['h3'] };

test.each([
  ['cut h1.eth0', 'eth0 on h1 is down'],
  ['loss 10% h1.eth0 out', 'eth0 on h1 loses'],
  ['loss 20% client.eth0', 'path loses frames'],
  ['power-off h3', 'h3 is offline'],
])('after "%s", the console of a link monitor has no words about failover', async (fault, problem) => {
  const lab = await startLab(monitorScenario({}, HOSTS));
  await lab.runUntil(3000);
  await lab.injectFault(parseFault(fault));
  await lab.runUntil(25_000);
  const status = (await lab.status('h1'))!;
  const snapshot = snapshotOf(lab.clusterOf('h1'), status);
  const { regions } = liveView(snapshot, false, []);
  expect(regions.verdict).toContain(problem);

  const events = lab
    .journal()
    .filter(({ node }) => node === 'h1')
    .map((line, i) => ({ ...line, id: i + 1, at: line.at + status.now - lab.now() }));
  const range = { spanMs: 60_000, until: status.now, widthPx: 800, zoneMs: 0, isAll: true, find: '' };
  // The style sheet hides the panel of packages, and the elements with the class `failover`.
  const shown = [...Object.values({ ...regions, packages: '' }), timelineView(snapshot, events, range)];
  const page = [...shown, eventsView(events, range, status.now)].join('').replaceAll('class="failover"', '');
  expect(page.match(FAILOVER_WORDS)).toBeNull();
});

test('the alarms about the default route and the clock have no words about failover in a link monitor', async () => {
  const lab = await startLab(monitorScenario({}, HOSTS));
  const [cluster, status] = [lab.clusterOf('h1'), (await lab.status('h1'))!];
  const place = { cluster, self: cluster.nodes[0]! };
  const route = { address: undefined, family: 4, via: ['10.77.0.254'], isLost: true };
  const words = {
    'no-way-out': alarmWords('no-way-out', route, place),
    'clock-rate': alarmWords('clock-rate', { node: 'h2', leastPpm: 3000, mostPpm: 4000, limitPpm: 2000 }, place),
  };
  for (const [what, text] of Object.entries(words)) {
    const alarm: Alarm = { ...text, what, since: 0, details: {}, about: {} };
    const { problem, effect, action } = describeAlarm(alarm, status);
    expect(`${problem} ${effect} ${action}`.match(FAILOVER_WORDS)).toBeNull();
  }
});

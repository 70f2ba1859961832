/** Tests which events reach the web console of another node, with a real server and poller on loopback. */

import { expect, onTestFinished, test } from 'vitest';
import { EventHistory } from '../../../src/companion/console/event-history.js';
import { PeerPoller } from '../../../src/companion/console/peer-poller.js';
import type { JournalEvent } from '../../../src/core/event-catalog.js';
import { createChangeFixture } from '../../core/reconfig/fixture.js';
import { startSimulatedConsole } from './simulated-page.js';

test('the web console receives the events that only another node knows of, including unknown ones', async () => {
  const { lab, status } = await createChangeFixture({});
  const page = await startSimulatedConsole(lab, 'alpha');
  onTestFinished(() => page.close());
  const sent = ['program', 'hook', 'relay', 'provider', 'connections-reset', 'from-a-later-version'];
  for (const event of [...sent, 'committed', 'output'] as JournalEvent[]) {
    page.others['beta']!.past.addLogLine({
      time: new Date(0).toISOString(),
      at: 0,
      node: 'beta',
      event,
      cause: 'done',
    });
  }

  const history = new EventHistory();
  new PeerPoller({ cluster: page.cluster, node: 'alpha' }, history).pollDuePeers(await status('alpha'));
  await expect.poll(() => history.all, { timeout: 10_000 }).not.toEqual([]);
  expect(history.all.map(({ node, event }) => `${node} ${event}`)).toEqual(sent.map((event) => `beta ${event}`));
});

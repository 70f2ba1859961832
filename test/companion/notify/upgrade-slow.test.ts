/** Runs the notifiers of released versions on the simulator, and replaces them while problems are open. */

import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import { plainNetwork } from '../../bench/network.js';
import { buildRelease, whyReleasesUnavailable, type Release } from '../../release.js';
import { ADDRESS } from '../../render/diagnosis/outages.js';
import { Mailbox } from './mailbox.js';
import type { NotifierClass, TimedMessage } from './simulated-delivery.js';

const NODES = ['alpha', 'beta', 'gamma'];
const reason = whyReleasesUnavailable();

async function notifierOf(version: Release | 'current'): Promise<NotifierClass> {
  if (version === 'current') return Notifier;
  const path = join(dirname(buildRelease(version)), '../dist/src/companion/notify/notifier.js');
  return ((await import(pathToFileURL(path).href)) as { Notifier: NotifierClass }).Notifier;
}

/** Only alpha can run web, so its failing check is an outage. gamma's loss is an unrelated warning. */
const FAULTS = ['power-off gamma', 'service-off alpha web'];

function openCluster(version: NotifierClass): Promise<Mailbox> {
  const web = { nodes: ['alpha'], resources: [ADDRESS], checks: [{ tcp: 80, every: '500ms' }] };
  return Mailbox.open(plainNetwork(NODES, [], { cluster: 'shop', packages: { web } }), version);
}

function expectPaired(messages: readonly TimedMessage[], idOf: (message: TimedMessage) => string | undefined): void {
  const ids = (state: string) => messages.flatMap((it) => (it.state === state ? idOf(it) : [])).sort();
  expect(ids('raised').length).toBeGreaterThanOrEqual(2);
  expect(new Set(ids('raised')).size).toBe(ids('raised').length);
  expect(ids('over')).toEqual(ids('raised'));
}

describe.skipIf(reason)(`a change of version ${reason ?? ''}`, () => {
  const CHANGES = [
    ['0.3.0', 'current', NODES],
    ['0.4.0', 'current', NODES],
    ['0.4.0', 'current', ['beta']],
    ['0.5.0', 'current', NODES],
    ['0.5.0', 'current', ['alpha']],
    ['current', '0.5.0', NODES],
    ['current', '0.4.0', NODES],
  ] as const;
  for (const [from, to, nodes] of CHANGES) {
    test(
      `from ${from} to ${to} on ${nodes.join(', ')} neither repeats nor loses a notification`,
      { tags: [from, to].includes('0.5.0') ? [] : ['release'] },
      async () => {
        const mailbox = await openCluster(await notifierOf(from));
        const { delivered } = mailbox.notifiers;
        const raised = await mailbox.after([FAULTS[0]!, 'wait 8', 'quiet', FAULTS[1]!, 'wait 10']);
        expect(raised.map(({ severity }) => severity)).toEqual(['warning', 'critical']);
        const before = Object.values(delivered).flat().length;
        for (const node of nodes) mailbox.notifiers.restart(node, await notifierOf(to));
        await mailbox.after(['wait 11', 'quiet']);
        expect(Object.values(delivered).flat()).toHaveLength(before);
        await mailbox.after([...FAULTS.map((fault) => `heal ${fault}`), 'wait 12', 'quiet']);
        expectPaired(delivered.person, ({ id, ends }) => ends ?? id);
        expectPaired(delivered.program, ({ id, ends }) => ends ?? id);
        expectPaired(delivered.pager, ({ alert }) => alert);
      },
    );
  }

  test('programs get the events, IDs and alert keys that 0.5.0 sent', async () => {
    const run = async (version: Release | 'current'): Promise<string[]> => {
      const mailbox = await openCluster(await notifierOf(version));
      await mailbox.after([...FAULTS, 'wait 6', ...FAULTS.map((fault) => `heal ${fault}`), 'wait 7']);
      await mailbox.after(['cut alpha.eth0', 'wait 7', 'heal cut alpha.eth0', 'wait 7']);
      return mailbox.notifiers.delivered.pager
        .map((it) => [it.sender, it.event, it.state, it.severity, it.node, it.package, it.id, it.alert].join(' '))
        .sort();
    };
    const released = await run('0.5.0');
    expect(released.length).toBeGreaterThan(8);
    expect(await run('current')).toEqual(released);
  });
});

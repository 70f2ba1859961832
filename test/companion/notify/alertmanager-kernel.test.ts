/** Tests the format `alertmanager` against a real server on loopback. The nodes' clocks are moved instead of waiting. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { statusOf, type Observation } from './observation.js';
import { openDispatcher, parseReceivers, shiftWallClock, soon } from './samples.js';

const SERVER = '/usr/bin/prometheus-alertmanager';
const reason = existsSync(SERVER) ? '' : '(needs the Debian package prometheus-alertmanager)';

interface Alert {
  labels: Record<string, string>;
  annotations: Record<string, string>;
  endsAt: string;
}

async function startAlertmanager(): Promise<string> {
  const folder = directoryForTest('notify');
  writeFileSync(join(folder, 'config.yml'), '{ route: { receiver: none }, receivers: [{ name: none }] }');
  const files = ['--config.file=config.yml', '--storage.path=.'];
  const server = spawn(SERVER, [...files, '--web.listen-address=127.0.0.1:0', '--cluster.listen-address='], {
    cwd: folder,
  });
  const closed = once(server, 'close');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await closed;
  });
  let log = '';
  server.stderr.on('data', (data) => (log += String(data)));
  const address = /address=(127\.0\.0\.1:[1-9]\d*)\s/;
  await soon(() => expect(log).toMatch(address));
  return `http://${address.exec(log)![1]}/api/v2/alerts`;
}

/** Returns a function that shows the node an observation for ten seconds of its daemon's clock. */
async function startNode(sender: string, url: string): Promise<(sight: Observation) => void> {
  const entry = `webhook: { url: '${url}', format: alertmanager }`;
  const { office, store } = await openDispatcher(directoryForTest('notify'), entry);
  const origin = { cluster: 'shop', sender, console: `http://${sender}:7780/` };
  const notifier = new Notifier(store.state, {
    origin,
    receivers: parseReceivers(entry),
    nodeTimeoutMs: 1000,
    boot: '',
  });
  let now = 0;
  return (sight) => {
    for (const since = now; now < since + 10_000; now += 1000) {
      const status = statusOf(sender, now, since, sight);
      office.dispatch(notifier.update([], status, Date.now()), () => notifier.firingAlerts());
    }
  };
}

describe.skipIf(reason)(`a real Alertmanager ${reason}`, () => {
  test('an alert keeps firing, also after its sender has failed, and is resolved by another node', async () => {
    const url = await startAlertmanager();
    const [alpha, beta] = [await startNode('alpha', url), await startNode('beta', url)];
    const observeUntil = (node: typeof alpha, sight: Observation, expected: string[]): Promise<void> => {
      const validUntil = Date.now() + 290_000;
      const check = async (): Promise<void> => {
        node(sight);
        const alerts = (await (await fetch(url)).json()) as Alert[];
        const names = alerts.map(
          ({ labels, annotations }) => `${labels['alertname']} ${labels['node']} from ${annotations['sender']}`,
        );
        expect(names.sort()).toEqual(expected);
        // The time comes from the moved clock, so only an alert that was repeated lasts that long.
        for (const { endsAt } of alerts) expect(Date.parse(endsAt)).toBeGreaterThan(validUntil);
      };
      return vi.waitFor(check, { timeout: 30_000 });
    };
    const gammaLost = { coordinator: 'alpha', lost: ['gamma'] };
    for (const offsetMs of [-240_000, -180_000]) {
      shiftWallClock(offsetMs);
      await observeUntil(alpha, gammaLost, ['node-lost gamma from alpha']);
    }
    // beta dates the problem differently, and so gives its messages other IDs.
    beta(gammaLost);
    shiftWallClock(-120_000);
    await observeUntil(beta, { coordinator: 'beta', lost: ['alpha', 'gamma'] }, [
      'node-lost alpha from beta',
      'node-lost gamma from beta',
    ]);
    shiftWallClock(-60_000);
    await observeUntil(beta, { coordinator: 'beta', lost: ['alpha'] }, ['node-lost alpha from beta']);
    await observeUntil(beta, { coordinator: 'beta' }, []);
    shiftWallClock(0);
    await observeUntil(beta, { coordinator: 'beta', lost: ['gamma'] }, ['node-lost gamma from beta']);
  });
});

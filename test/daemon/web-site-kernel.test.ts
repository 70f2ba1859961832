/**
 * Tests Debian's HAProxy and nginx behind a virtual IP, with real daemons on the kernel, some under a real
 * systemd.
 *
 * In CI, test/daemon/program-crash-kernel.test.ts and test/daemon/real-clients/table-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import {
  runHaproxyScenario,
  NGINX_RESOURCE_KINDS,
  nginxResource,
  writeNginxConfig,
  runNginxScenario,
} from '../bench/web-scenarios.js';
import { missingProgramHint, SITE_RESOURCE, withWebSite } from '../bench/web-site.js';
import { waitUntil } from '../kit/wait.js';
import { repetitions } from '../repetitions.js';
import { hasSystemd } from './systemd.js';

const RESTARTS = repetitions(1);
const noHaproxy = kernelLabUnavailableReason() ?? missingProgramHint('haproxy', 'haproxy');
const noNginx = kernelLabUnavailableReason() ?? missingProgramHint('nginx', 'nginx-light');
const noSystemd = noNginx ?? (hasSystemd ? null : 'needs control groups v2, and systemd: apt-get install systemd');

test.skipIf(noHaproxy)(
  `the other node takes over when HAProxy is killed, hangs or loses its back end ${noHaproxy ?? ''}`,
  () =>
    withWebSite(async (site) => {
      await runHaproxyScenario(site);
      const failures = site.lab.journal().filter(({ event, to }) => event === 'check' && to === 'fails');
      const reasons = failures.map(({ node, evidence }) => `${node}: ${evidence!['text'] as string}`);
      expect(reasons).toEqual(['alpha: ECONNREFUSED', 'beta: no answer within 500 ms', 'alpha: HTTP status 503']);
      expect(site.lab.overlaps()).toEqual([]);
    }),
);

for (const kind of NGINX_RESOURCE_KINDS) {
  const reason = kind === 'systemd' ? noSystemd : noNginx;
  test.skipIf(reason)(
    `with nginx as ${kind}, the other node takes over after a kill, a planned move and a power loss ${reason ?? ''}`,
    () =>
      withWebSite(async (site) => {
        await runNginxScenario(site, kind);
        const steps = (await site.journal()).filter(
          ({ node, event, to }) => node === 'beta' && event === 'program' && /^(?:start|halt)ing$/.test(to!),
        );
        expect(steps.map(({ to }) => to)).toEqual(['starting', 'halting', 'starting']);
        expect(steps.slice(0, 2).map(({ cause }) => cause)).toEqual(['program-failed', 'operator']);
        expect(site.lab.overlaps()).toEqual([]);
      }),
  );
}

test.skipIf(noSystemd)(
  `killing, restarting or upgrading batond runs no script and loses no packet, and stopping it leaves no process ${noSystemd ?? ''}`,
  { timeout: 90_000 + RESTARTS * 30_000 },
  () =>
    withWebSite(async (site) => {
      const calls = join(site.folder, 'calls');
      const note = ['/bin/sh', '-c', `echo $BATON_NODE $BATON_ACTION >> ${calls}`];
      const resources = [
        SITE_RESOURCE,
        { exec: { start: note, stop: note } },
        nginxResource(site, writeNginxConfig(site), 'service').resource,
      ];
      await site.build({ exclusive: false, resources }, { nodeTimeout: '8s' });
      await site.start('');
      const alpha = site.machines.get('alpha')!;
      const daemon = () => site.ask('alpha', (control) => control.status());
      const lost = () => site.lab.probes().reduce((sum, { sent, answered }) => sum + sent - answered, 0);
      const before = { nginx: await site.processes('alpha', 'nginx'), at: site.lab.now() };
      await site.lab.runUntil(before.at + 500);
      const lostBefore = lost();
      for (let n = 1; n <= RESTARTS; n++) {
        for (const how of ['kill', 'restart', 'upgrade']) {
          const { pid } = (await daemon())!;
          if (how === 'upgrade') site.install(`99.0.${n}`);
          alpha.run('systemctl', ...(how === 'kill' ? ['kill', '--signal=KILL'] : ['restart', '--no-block']), 'batond');
          await waitUntil(`batond adopts the package after ${how} ${n}`, async () => {
            const now = await daemon();
            return now?.pid !== pid && now?.status.gate === 'open';
          });
        }
      }
      expect((await daemon())!.version).toBe(`99.0.${RESTARTS}`);
      expect(await site.processes('alpha', 'nginx')).toEqual(before.nginx);
      expect(readFileSync(calls, 'utf8')).toBe('alpha start\n');
      // A probe may be in flight while the probes are counted.
      await waitUntil('every probe is answered', () => lost() <= lostBefore);

      alpha.run('systemctl', 'stop', 'batond');
      await site.waitUntilServedBy('beta');
      expect(readFileSync(calls, 'utf8')).toBe('alpha start\nalpha halt\nbeta start\n');
      expect(await site.processes('alpha', 'nginx')).toEqual([]);
      await waitUntil('the keeper ends', async () => (await site.processes('alpha', 'baton-keeper')).length === 0);
    }),
);

test.skipIf(noSystemd)(
  `X5: an exclusive unit is confirmed stopped during a move, and its route and rule move with it ${noSystemd ?? ''}`,
  () =>
    withWebSite(async (site) => {
      const { resource, prepare } = nginxResource(site, writeNginxConfig(site), 'systemd');
      const routing = [{ route: '10.88.0.0/16 via 10.77.0.254 table 100' }, { rule: 'from 10.77.0.100 table 100' }];
      await site.build({ exclusive: true, resources: [SITE_RESOURCE, resource, ...routing] });
      await site.start(prepare);
      await site.move('beta');
      const routes = (node: string) =>
        String(execFileSync('ip', ['-n', site.lab.namespaceOf(node), 'route', 'show', 'table', 'all']));
      expect(['alpha', 'beta'].filter((node) => routes(node).includes('10.88.0.0/16'))).toEqual(['beta']);
      await waitUntil(
        'both have the same unit',
        async () => (await site.lab.runCommand('gamma', ['check', '--cluster'])).code === 0,
      );
    }),
);

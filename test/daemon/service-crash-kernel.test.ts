/** Reloads, restarts and kills real servers that run as another user, with batond in the sandbox of its shipped unit. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { PLAIN_HAPROXY, README_CHECK } from '../bench/web-scenarios.js';
import { missingProgramHint, SITE_RESOURCE, withWebSite } from '../bench/web-site.js';
import { hasSystemd } from './systemd.js';

const unavailable =
  kernelLabUnavailableReason() ??
  missingProgramHint('haproxy', 'haproxy') ??
  missingProgramHint('nginx', 'nginx-light') ??
  (hasSystemd ? null : 'needs control groups v2, and systemd: apt-get install systemd');

const SERVERS = {
  haproxy: {
    config: PLAIN_HAPROXY,
    unit: 'Type=notify\nExecStart=/usr/sbin/haproxy -Ws -f /run/site.conf\nExecReload=/bin/kill -USR2 $MAINPID',
  },
  nginx: {
    config:
      'user nobody nogroup; error_log stderr; events {} http { access_log off; server { listen 80; return 200; } }',
    unit: 'Type=forking\nPIDFile=/run/nginx.pid\nExecStart=/usr/sbin/nginx -c /run/site.conf\nExecReload=/bin/kill -HUP $MAINPID',
  },
};

test.skipIf(unavailable).for([
  ['haproxy', README_CHECK],
  ['nginx', { tcp: 'localhost:80' }],
  ['haproxy', { process: 'haproxy' }],
] as const)(
  '%s with the check %j stays after reloads and restarts, and fails over after a crash',
  { tags: 'release' },
  ([server, check]) =>
    withWebSite(async (site) => {
      const { config, unit } = SERVERS[server];
      await site.build({ checks: [check], resources: [SITE_RESOURCE] });
      await site.start(`echo '${config}' > /run/site.conf; cd /run/systemd/system
echo '[Unit]\nDefaultDependencies=no\nStartLimitIntervalSec=0\n[Service]\nStandardOutput=null\nKillMode=mixed\n${unit}' > site.service
echo '[Unit]\nWants=site.service\nAfter=site.service' > batond.service.d/site.conf`);
      const systemctl = async (...words: string[]): Promise<void> =>
        expect(await site.machines.get('alpha')!.exec('systemctl', ...words, 'site')).toMatchObject({ code: 0 });
      const failures = async (): Promise<string[]> =>
        (await site.journal()).filter(({ event }) => event === 'check').map(({ node, to }) => `${node} ${to}`);

      for (const verb of ['reload', 'restart', 'reload', 'restart', 'restart']) {
        await systemctl(verb);
        await sleep(1100);
      }
      expect(await failures()).toEqual([]);
      expect(site.lab.currentOwner(SITE_RESOURCE.address)).toBe('alpha');

      // Three regular attempts take four seconds, so only crash detection can fail the check before the server is back.
      await site.measure('beta', async () => {
        await systemctl('kill', '--signal=KILL');
        await sleep(2000);
        await systemctl('start');
      });
      expect(await failures()).toContain('alpha fails');
    }),
);

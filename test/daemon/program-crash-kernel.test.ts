/** Reloads, upgrades, restarts and kills Debian's nginx as a program, with batond in the sandbox of its shipped unit. */

import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { buildNginxCluster, KILL_NGINX, PREPARE_DEBIAN_NGINX, runOnNode } from '../bench/debian-nginx.js';
import { missingProgramHint, SITE_RESOURCE, withWebSite, type WebSiteFixture } from '../bench/web-site.js';
import { waitUntil } from '../kit/wait.js';
import { buildLastRelease, whyReleasesUnavailable } from '../release.js';
import { hasSystemd } from './systemd.js';

const unavailable =
  kernelLabUnavailableReason() ??
  missingProgramHint('nginx', 'nginx-light') ??
  (existsSync('/usr/lib/ocf/resource.d/heartbeat/nginx') ? null : 'needs resource-agents') ??
  (hasSystemd ? null : 'needs control groups v2, and systemd: apt-get install systemd');

const UNIT = { systemd: 'nginx.service' };
const AGENT = { ocf: { agent: 'ocf:heartbeat:nginx' } };
const EXEC = {
  exec: {
    start: '/usr/sbin/nginx',
    stop: ['/bin/sh', '-c', 'nginx -s stop || true'],
    monitor: ['/bin/sh', '-c', 'kill -0 $(cat /run/nginx.pid)'],
  },
};
/** Debian's package runs this command when it is upgraded. */
const UPGRADE = 'old=$(cat /run/nginx.pid); /etc/init.d/nginx upgrade; [ $old != $(cat /run/nginx.pid) ]';
/** Every kill comes more than this long before the next regular monitor, which therefore cannot explain a pass. */
const EARLY_MS = 4000;

const dropIn = (lines: string): string =>
  `${PREPARE_DEBIAN_NGINX}\nmkdir /run/systemd/system/nginx.service.d; echo '[Service]\n${lines}' > /run/systemd/system/nginx.service.d/own.conf`;

async function expectNoFailure(site: WebSiteFixture, ...commands: string[]): Promise<void> {
  for (const command of commands) {
    await runOnNode(site, 'alpha', command);
    await sleep(1500);
    await site.waitUntilServedBy('alpha');
    const failures = (await site.journal()).filter(({ event, to }) => event === 'program' && to === 'failed');
    expect(failures, command).toEqual([]);
  }
}

async function restartDaemon(site: WebSiteFixture, meanwhile = ':'): Promise<void> {
  const daemon = () => site.ask('alpha', (control) => control.status());
  const { pid } = (await daemon())!;
  await runOnNode(site, 'alpha', `${meanwhile}; systemctl restart batond`);
  await waitUntil('batond adopts the package', async () => {
    const now = await daemon();
    return now?.pid !== pid && now?.status.gate === 'open';
  });
  await sleep(1000);
}

async function expectEarlyFailover(site: WebSiteFixture): Promise<void> {
  const { detect } = await site.measure('beta', () => runOnNode(site, 'alpha', KILL_NGINX));
  expect(detect).toBeLessThan(EARLY_MS);
  expect(await site.processes('alpha', 'nginx')).toEqual([]);
}

describe.skipIf(unavailable)(`a program with the default interval ${unavailable ?? ''}`, () => {
  test("Debian's unit stays after a reload, a binary upgrade and restarts, and fails over early after a crash", () =>
    withWebSite(async (site) => {
      await buildNginxCluster(site, UNIT);
      await site.start(PREPARE_DEBIAN_NGINX);
      await expectNoFailure(site, 'systemctl reload nginx', 'systemctl restart nginx');
      await restartDaemon(site);
      await expectNoFailure(site, UPGRADE);
      await expectEarlyFailover(site);
    }));

  test(
    'a unit stays after a slow restart and a quick stop and start, and fails over after a stop',
    { tags: 'release' },
    () =>
      withWebSite(async (site) => {
        await buildNginxCluster(site, UNIT);
        await site.start(dropIn('ExecStartPre=/bin/sleep 2\nExecStopPost=/bin/sleep 1'));
        await expectNoFailure(
          site,
          'systemctl restart nginx',
          'systemctl stop nginx; systemctl start nginx',
          'systemctl daemon-reexec',
        );
        await site.measure('beta', () => runOnNode(site, 'alpha', 'systemctl stop nginx'));
      }),
  );

  test('Restart= gets its delay and a slow start twice, and the third crash is a crash loop', { tags: 'release' }, () =>
    withWebSite(async (site) => {
      await buildNginxCluster(site, UNIT);
      await site.start(
        dropIn('Restart=on-failure\nRestartSec=2\nExecStartPre=/bin/sleep 1\nExecStopPost=/bin/sleep 0.5'),
      );
      await expectNoFailure(site, ':', KILL_NGINX, ':', KILL_NGINX, ':');
      await site.measure('beta', () => runOnNode(site, 'alpha', KILL_NGINX));
      const failure = (await site.journal()).find(({ event, to }) => event === 'program' && to === 'failed');
      expect(failure!.evidence!['text']).toContain('crash loop');
    }),
  );

  test.for([
    ['an exec program', EXEC],
    ['an OCF agent', AGENT],
  ] as const)(
    '%s stays after a reload and a binary upgrade, and fails over early after a crash',
    { tags: 'release' },
    ([, program]) =>
      withWebSite(async (site) => {
        await buildNginxCluster(site, program);
        await site.start(PREPARE_DEBIAN_NGINX);
        await expectNoFailure(site, 'nginx -s reload');
        await restartDaemon(site);
        await expectNoFailure(site, UPGRADE);
        await expectEarlyFailover(site);
      }),
  );

  test("an OCF agent's program stays after a restart by hand", { tags: 'release' }, () =>
    withWebSite(async (site) => {
      await buildNginxCluster(site, AGENT);
      await site.start(PREPARE_DEBIAN_NGINX);
      await expectNoFailure(site, ':', 'nginx -s stop; sleep 0.3; nginx > /dev/null 2>&1');
    }),
  );

  test.skipIf(whyReleasesUnavailable()).for([
    ['a unit', UNIT],
    ['an OCF agent', AGENT],
  ] as const)(
    '%s that the last release started fails over early under its keeper',
    { tags: 'release' },
    ([, program]) =>
      withWebSite(async (site) => {
        const released = '/run/systemd/system/batond.service.d/z-released.conf';
        // A keeper without any process would exit during the upgrade.
        await buildNginxCluster(site, { service: ['/bin/sleep', 'infinity'] }, program);
        await site.start(`${PREPARE_DEBIAN_NGINX}
sed 's|[^ ]*/bin/baton.js|${buildLastRelease()}|' /run/systemd/system/batond.service.d/test.conf > ${released}`);
        await restartDaemon(site, `rm ${released}; systemctl daemon-reload`);
        expect(await runOnNode(site, 'alpha', 'readlink /proc/$(pgrep -x baton-keeper)/exe')).toContain(
          '.cache/baton-',
        );
        await expectEarlyFailover(site);
      }),
  );
});

test.skipIf(unavailable)('a unit with an explicit every is monitored only at that interval', { tags: 'release' }, () =>
  withWebSite(async (site) => {
    await buildNginxCluster(site, { systemd: { unit: 'nginx.service', every: '1m' } });
    await site.start(PREPARE_DEBIAN_NGINX);
    await expectNoFailure(site, ':', `${KILL_NGINX}; sleep 3; systemctl start nginx`);
    expect(site.lab.currentOwner(SITE_RESOURCE.address)).toBe('alpha');
  }),
);

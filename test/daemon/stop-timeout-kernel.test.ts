/** Stops batond in its shipped unit while a program reloads systemd, as the nfsserver agent does. */

import { expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { buildNginxCluster, PREPARE_DEBIAN_NGINX, runOnNode } from '../bench/debian-nginx.js';
import { missingProgramHint, withWebSite } from '../bench/web-site.js';
import { hasSystemd } from './systemd.js';

const unavailable =
  kernelLabUnavailableReason() ??
  missingProgramHint('nginx', 'nginx-light') ??
  (hasSystemd ? null : 'needs control groups v2, and systemd: apt-get install systemd');

/** One reload comes before the unit's TimeoutStopSec of 15 s has passed, and one after it. */
const SLOW_STOP = 'systemctl daemon-reload; sleep 17; systemctl daemon-reload; sleep 1; nginx -s stop';
const NGINX = {
  exec: {
    start: '/usr/sbin/nginx',
    stop: ['/bin/sh', '-c', `[ ! -e /run/nginx.pid ] || { ${SLOW_STOP}; }`],
    monitor: ['/bin/sh', '-c', 'kill -0 $(cat /run/nginx.pid)'],
  },
};

test.skipIf(unavailable)(
  'a slow stop survives systemctl daemon-reload, and leaves no drop-in',
  { tags: 'release' },
  () =>
    withWebSite(async (site) => {
      await buildNginxCluster(site, NGINX);
      await site.start(PREPARE_DEBIAN_NGINX);
      const dropIns = () => runOnNode(site, 'alpha', 'ls /run/systemd/system/batond.service.d');
      const before = await dropIns();
      const result = await runOnNode(site, 'alpha', 'systemctl stop batond; systemctl show -P Result batond');
      expect(result.trim()).toBe('success');
      expect(await dropIns()).toBe(before);
      await site.waitUntilServedBy('beta');
    }),
);

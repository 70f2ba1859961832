/** Runs batond in its shipped unit, beside the units and drop-ins that an administrator may add. */

import { expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { PREPARE_DEBIAN_NGINX, runOnNode } from '../bench/debian-nginx.js';
import { missingProgramHint, SITE_RESOURCE, withWebSite } from '../bench/web-site.js';
import { hasSystemd } from './systemd.js';

const unavailable =
  kernelLabUnavailableReason() ??
  missingProgramHint('nginx', 'nginx-light') ??
  (hasSystemd ? null : 'needs control groups v2, and systemd: apt-get install systemd');

const NGINX = { exclusive: false, resources: [SITE_RESOURCE, { systemd: 'nginx.service' }] };

/** Returns a shell command that writes a unit or a drop-in. */
function writeUnit(name: string, ...lines: string[]): string {
  const path = `/run/systemd/system/${name}`;
  return `mkdir -p $(dirname ${path}); printf '%s\\n' '${lines.join("' '")}' > ${path}`;
}

test.skipIf(unavailable)('a reboot moves a package whose unit stops another unit', () =>
  withWebSite(async (site) => {
    const stopsAtShutdown = ['[Unit]', 'Conflicts=shutdown.target', 'Before=shutdown.target'];
    await site.build({ ...NGINX, ports: [80] });
    await site.start(
      [
        PREPARE_DEBIAN_NGINX,
        writeUnit('worker.service', ...stopsAtShutdown, '[Service]', 'ExecStart=/bin/sleep infinity'),
        writeUnit('nginx.service.d/worker.conf', '[Service]', 'ExecStopPost=/bin/systemctl stop worker.service'),
        writeUnit('batond.service.d/shutdown.conf', ...stopsAtShutdown),
        writeUnit('multi-user.target', ...stopsAtShutdown, 'DefaultDependencies=no', 'After=worker.service'),
        writeUnit('down.target', '[Unit]', 'DefaultDependencies=no', 'Requires=shutdown.target'),
      ].join('\n'),
    );
    await runOnNode(site, 'alpha', 'systemctl start worker.service multi-user.target');
    await runOnNode(site, 'alpha', 'systemctl start --no-block --job-mode=replace-irreversibly down.target');
    await site.waitUntilServedBy('beta');
    // A deadlock would end only when the unit's stop times out.
    expect(await runOnNode(site, 'alpha', 'systemctl show -P Result nginx')).toMatch(/^success/);
  }),
);

test.skipIf(unavailable)('NoExecPaths= for batond alone fails no check, and leaves the standby ready', () =>
  withWebSite(async (site) => {
    const program = { exec: { start: '/run/site/ok', stop: '/run/site/ok' } };
    const checks = [{ command: '/run/site/ok', required: true }];
    await site.build({ ...NGINX, resources: [...NGINX.resources, program], checks });
    await site.start(
      [
        PREPARE_DEBIAN_NGINX,
        'chmod 755 /run; install -D /bin/true /run/site/ok',
        writeUnit('batond.service.d/hardening.conf', '[Service]', 'NoExecPaths=/run/site'),
      ].join('\n'),
    );
    const mounts = await runOnNode(site, 'alpha', 'cat /proc/$(systemctl show -P MainPID batond)/mounts');
    expect(mounts).toMatch(/ \/run\/site \S+ \S*noexec/);
    await site.move('beta');
    await site.waitUntilServedBy('beta');
  }),
);

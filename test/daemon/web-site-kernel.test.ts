/** HAProxy and nginx of Debian behind a floating address. Real daemons on the kernel, some under a real systemd. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { refusal } from '../../drivers/namespaces/lab.js';
import { lacking, SITE, withSite } from '../bench/web-site.js';
import { haproxyStory, NGINX_KINDS, nginxAs, nginxConfig, nginxStory } from '../bench/web-stories.js';
import { hasSystemd, until } from './systemd.js';

const RESTARTS = Number(process.env['BATON_RESTARTS'] ?? 1);
const noHaproxy = refusal() ?? lacking('haproxy', 'haproxy');
const noNginx = refusal() ?? lacking('nginx', 'nginx-light');
const noSystemd = noNginx ?? (hasSystemd ? null : 'needs control groups v2, and systemd: apt-get install systemd');

test.skipIf(noHaproxy)(`HAProxy killed, hung, and without its back end: the other node serves ${noHaproxy ?? ''}`, () =>
  withSite(async (site) => {
    await haproxyStory(site);
    const failures = site.lab.journal().filter(({ event, to }) => event === 'check' && to === 'fails');
    const said = failures.map(({ node, evidence }) => `${node}: ${evidence!['text'] as string}`);
    expect(said).toEqual(['alpha: ECONNREFUSED', 'beta: no answer within 500 ms', 'alpha: status 503']);
    expect(site.lab.overlaps()).toEqual([]);
  }),
);

for (const kind of NGINX_KINDS) {
  const reason = kind === 'systemd' ? noSystemd : noNginx;
  test.skipIf(reason)(`nginx as ${kind} killed, moved, and without power: the other node serves ${reason ?? ''}`, () =>
    withSite(async (site) => {
      await nginxStory(site, kind);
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
  `batond killed, restarted and upgraded: no script is run, no packet lost; stopped, it leaves nothing ${noSystemd ?? ''}`,
  { timeout: 90_000 + RESTARTS * 30_000 },
  () =>
    withSite(async (site) => {
      const calls = join(site.folder, 'calls');
      const note = ['/bin/sh', '-c', `echo $BATON_NODE $BATON_ACTION >> ${calls}`];
      const resources = [
        SITE,
        { exec: { start: note, stop: note } },
        nginxAs(site, nginxConfig(site), 'service').resource,
      ];
      await site.build({ exclusive: false, resources }, { nodeTimeout: '8s' });
      await site.start('');
      const alpha = site.machines.get('alpha')!;
      const daemon = () => site.ask('alpha', (control) => control.status());
      const lost = () => site.lab.probes().reduce((sum, { sent, answered }) => sum + sent - answered, 0);
      const before = { nginx: await site.processes('alpha', 'nginx'), at: site.lab.now() };
      await site.lab.runUntil(before.at + 500);
      const lostBefore = lost();
      for (let n = 1; n <= RESTARTS; n++)
        for (const how of ['kill', 'restart', 'upgrade']) {
          const { pid } = (await daemon())!;
          if (how === 'upgrade') site.install(`0.1.${n}`);
          alpha.run('systemctl', ...(how === 'kill' ? ['kill', '--signal=KILL'] : ['restart', '--no-block']), 'batond');
          await until(`batond adopts the package after ${how} ${n}`, async () => {
            const now = await daemon();
            return now?.pid !== pid && now?.status.gate === 'open';
          });
        }
      expect((await daemon())!.version).toBe(`0.1.${RESTARTS}`);
      expect(await site.processes('alpha', 'nginx')).toEqual(before.nginx);
      expect(readFileSync(calls, 'utf8')).toBe('alpha start\n');
      // A probe may be on its way while they are counted.
      await until('every probe is answered', () => lost() <= lostBefore);

      alpha.run('systemctl', 'stop', 'batond');
      await site.served('beta');
      expect(readFileSync(calls, 'utf8')).toBe('alpha start\nalpha halt\nbeta start\n');
      expect(await site.processes('alpha', 'nginx')).toEqual([]);
      await until('the keeper ends', async () => (await site.processes('alpha', 'baton-keeper')).length === 0);
    }),
);

test.skipIf(noSystemd)(
  `X5: an exclusive unit is seen gone, and its route and rule move with it ${noSystemd ?? ''}`,
  () =>
    withSite(async (site) => {
      const { resource, prepare } = nginxAs(site, nginxConfig(site), 'systemd');
      const routing = [{ route: '10.88.0.0/16 via 10.77.0.254 table 100' }, { rule: 'from 10.77.0.100 table 100' }];
      await site.build({ exclusive: true, resources: [SITE, resource, ...routing] });
      await site.start(prepare);
      await site.move('beta');
      const routes = (node: string) =>
        String(execFileSync('ip', ['-n', site.lab.namespaceOf(node), 'route', 'show', 'table', 'all']));
      expect(['alpha', 'beta'].filter((node) => routes(node).includes('10.88.0.0/16'))).toEqual(['beta']);
      await until(
        'both have the same unit',
        async () => (await site.lab.operate('gamma', ['check', '--cluster'])).code === 0,
      );
    }),
);

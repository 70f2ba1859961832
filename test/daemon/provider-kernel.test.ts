/**
 * Runs real daemons and the real hcloud against an imitation of the Hetzner Cloud API that is slow, fails, limits the
 * rate and applies claims late. Each test continues from the last.
 */

import { existsSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { currentConditions } from '../../src/companion/notify/conditions.js';
import type { AvailabilityReport } from '../../src/uptime/report.js';
import { plainNetwork } from '../bench/network.js';
import { FakeHetznerApi, HETZNER_TOKEN } from '../drivers/provider/hetzner-api.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { repetitions } from '../repetitions.js';

const NODES = ['alpha', 'beta', 'gamma'];
const IDS = { alpha: 4711, beta: 4712 };
const ADDRESS = '203.0.113.10';
const PATIENCE = { timeout: 60_000, interval: 50 };
const reason = kernelLabUnavailableReason() ?? (existsSync('/usr/bin/hcloud') ? null : 'needs hcloud-cli');

const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);

type Active = keyof typeof IDS;

describe.skipIf(reason !== null)(`an address that a provider moves ${reason ?? ''}`, { timeout: 120_000 }, () => {
  const lab = new NamespacesLab();
  const api = new FakeHetznerApi([ADDRESS]);
  let folder: string;
  /** The nodes on which the test has asked for the package, by a command or by a fault. */
  const wanted: Active[] = ['alpha'];

  const events = (event: string) => lab.journal().filter((entry) => entry.event === event);
  const causes = (node: string) => events('provider').flatMap((it) => (it.node === node ? it.cause : []));
  const alarms = async (node: string) => (await lab.status(node))!.alarms.map(({ what }) => what);
  const baton = (node: string, line: string) => lab.runCommand(node, line.split(' '));
  const report = async (node: string) =>
    (JSON.parse((await baton(node, 'report --json')).stdout) as AvailabilityReport).packages[0]!;
  const expectState = (node: Active, state: string, seenBy = NODES) =>
    vi.waitFor(async () => {
      for (const viewer of seenBy) {
        expect((await lab.status(viewer))?.packages[0]).toMatchObject({ node, state: 'running', provider: { state } });
      }
      if (state !== 'waiting') expect(api.servers[ADDRESS]).toBe(IDS[node]);
    }, PATIENCE);
  /** The command returns only when the provider has confirmed the address, or the move has failed. */
  const forceMove = (to: Active) => {
    wanted.push(to);
    return baton('gamma', `package move web --to ${to} --force`);
  };

  beforeAll(async () => {
    folder = createTempDirectory('provider', '/var/lib');
    const environmentFile = `${folder}/hetzner.env`;
    const web = {
      nodes: Object.keys(IDS),
      resources: [{ address: ADDRESS, net: 'public' }],
      providerAddresses: [
        { address: ADDRESS, provider: 'hetzner-floating-ip', ids: IDS, environmentFile, verifyEvery: '2s' },
      ],
    };
    const nets = { public: { heartbeat: 'public', routed: true, upDelay: '200ms' } };
    lab.watchOnly([]);
    await lab.build(plainNetwork(NODES, [], { nets, packages: { web } }));
    await api.listen(lab.namespaceOf('client'), '10.77.0.254', folder);
    api.holdsFor = IDS.alpha;
    api.locks = 1;
    api.delayMs = 100;
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  }, 120_000);
  afterAll(async () => {
    await api.close();
    await lab.destroy();
    removeDirectory(folder);
  });

  it('a locked and slow API: every node shows the wait, until the accepted claim has taken effect', async () => {
    await vi.waitUntil(() => api.held.length > 0, PATIENCE);
    await expectState('alpha', 'waiting');
    expect((await baton('beta', 'status')).stdout).toMatch(/web +waiting for the provider/);
    expect(await baton('beta', 'status --check')).toMatchObject({
      code: 5,
      stderr: matching(/critical: .*waiting for the provider/),
    });
    expect((await report('beta')).outages).toMatchObject([{ cause: 'provider-unconfirmed', lasts: true }]);
    expect(currentConditions((await lab.status('beta'))!)).toContainEqual(
      expect.objectContaining({ event: 'package-down', delayMs: 15_000 }),
    );
    api.delayMs = 0;
    api.applyHeld();
    await expectState('alpha', 'confirmed');
    expect(causes('alpha')).toEqual(['claiming', 'failed', 'confirmed']);
    expect(await baton('beta', 'status --check')).toMatchObject({ code: 0 });
  });

  it(
    'a failing API raises an alarm, and neither it nor a daemon restart is an outage',
    { tags: 'release' },
    async () => {
      api.failure = 'server_error';
      await lab.injectFault({ fault: 'restart', node: 'alpha' });
      await expectState('alpha', 'unverified');
      expect(await alarms('alpha')).toContain('provider-failing');
      expect(await baton('beta', 'status --check')).toMatchObject({
        code: 5,
        stderr: matching(/^baton: warning: .*cannot verify/),
      });
      for (const node of ['alpha', 'beta']) expect((await report(node)).outages).toHaveLength(1);
      expect(causes('alpha').filter((cause) => cause === 'claiming')).toHaveLength(1);
    },
  );

  it('a rate limit delays the claim after a move for as long as the command says', { tags: 'release' }, async () => {
    api.failure = 'rate_limit_exceeded';
    expect(await baton('gamma', 'package move web')).toMatchObject({ code: 1, stderr: matching(/API.*--force/) });
    const moved = forceMove('beta');
    await vi.waitUntil(() => causes('beta').includes('rate-limited'), PATIENCE);
    api.failure = null;
    const refusedAt = events('provider').findLast(({ node, cause }) => node === 'beta' && cause === 'rate-limited')!.at;
    expect(await alarms('beta')).toContain('provider-failing');
    await expectState('beta', 'confirmed');
    expect(events('provider').findLast(({ node }) => node === 'beta')!.at - refusedAt).toBeGreaterThan(5900);
    expect(await moved).toMatchObject({ code: 0 });
    await expect.poll(async () => (await lab.status('beta'))!.packages[0]!.ready?.why, PATIENCE).toEqual([]);
    for (const node of NODES) expect(await alarms(node)).toEqual([]);
    expect((await report('gamma')).outages.at(-1)!.ms).toBeGreaterThan(5900);
  });

  it('a drill waits for the provider, and counts that time', { tags: 'release' }, async () => {
    api.delayMs = 600;
    wanted.push('alpha', 'beta');
    const drill = await baton('beta', 'drill web --json');
    api.delayMs = 0;
    expect(api.servers[ADDRESS], drill.stdout).toBe(IDS.beta);
    const outages = [...drill.stdout.matchAll(/"outageMs": ?([\d.]+)/g)].map(([, ms]) => Number(ms) > 2400);
    expect(outages, drill.stdout).toEqual([true, true]);
  });

  it.each(Array.from({ length: repetitions(1) }, (_, i) => i + 1))(
    'a late claim from a node that has lost power is detected and undone (%i)',
    { tags: 'release' },
    async (round) => {
      const fault = { fault: 'power-off', node: 'alpha' } as const;
      if (round > 1) {
        await lab.clearFault(fault);
        await vi.waitUntil(async () => (await lab.status('gamma'))!.packages[0]!.ready?.ok, PATIENCE);
      }
      api.holdsFor = IDS.alpha;
      const moved = forceMove('alpha');
      await vi.waitUntil(() => api.held.length > 0, PATIENCE);
      wanted.push('beta');
      await lab.injectFault(fault);
      await expectState('beta', 'confirmed', ['beta', 'gamma']);
      await moved;
      api.applyHeld();
      expect(api.servers[ADDRESS]).toBe(IDS.alpha);
      await vi.waitUntil(() => causes('beta').filter((cause) => cause === 'taken-away').length === round, PATIENCE);
      await expectState('beta', 'confirmed', ['beta', 'gamma']);
      expect((await baton('beta', 'events')).stdout).toContain(`directs ${ADDRESS} of package web to alpha`);
    },
  );

  it('the package never moved because of the API, and no log holds the token', { tags: 'release' }, () => {
    const started = events('package').filter(({ to, cause }) => to === 'starting' && cause === 'placed');
    expect(started.map(({ node }) => node)).toEqual(wanted);
    expect(JSON.stringify([lab.logs(), lab.journal()])).not.toContain(HETZNER_TOKEN);
  });
});

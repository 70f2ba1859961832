/** Runs `baton daemon --clean-up` on the active node of a real cluster, and asks the client whether the address answers. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { batonExecutablePath } from '../../../src/config/version.js';
import { takeoverNetwork } from '../../bench/network.js';
import { takeoverTimings } from '../../bench/takeover.js';

const VIP = '10.77.0.100';
const NODES = ['alpha', 'beta', 'gamma'];
const PATIENTLY = { timeout: 60_000 };
let lab: NamespacesLab;

function onAlpha(script: string): string {
  const args = ['netns', 'exec', lab.namespaceOf('alpha'), 'sh', '-ec', `exec 2>&1; ${script}`];
  return spawnSync('ip', args, { encoding: 'utf8' }).stdout;
}

/** The command sees `interfaces` as /etc/network/interfaces. Without a file, it has to use the stored configuration. */
function cleanUp(interfaces = ''): string {
  const path = (name: string): string => lab.pathOf('alpha', name);
  mkdirSync(path('etc/network'), { recursive: true });
  writeFileSync(path('etc/network/interfaces'), interfaces);
  const flags = `--run-dir ${path('run')} --state-dir ${path('state')}`;
  return onAlpha(
    `mount --bind ${path('etc')} /etc; ${process.execPath} ${batonExecutablePath()} daemon --clean-up ${flags}`,
  );
}

async function killAll(): Promise<void> {
  await Promise.all(NODES.map((node) => lab.injectFault({ fault: 'kill', node })));
}

describe.skipIf(kernelLabUnavailableReason() !== null)('the removal of baton', { timeout: 120_000 }, () => {
  beforeEach(async () => {
    lab = new NamespacesLab();
    await lab.build(takeoverNetwork(takeoverTimings()[1]!, [VIP, 'fd77::100']));
    for (const node of NODES) await lab.startDaemon(node);
    lab.begin();
    await expect.poll(() => lab.currentOwner(VIP), PATIENTLY).toBe('alpha');
  }, 120_000);
  afterEach(() => lab.destroy());

  it('frees the addresses only when neither batond nor the host holds them', async () => {
    expect(cleanUp()).toContain('still running');
    expect(await lab.reaches('client', VIP)).toBe(true);
    await killAll();

    expect(cleanUp(`address ${VIP}/24\n`)).toMatch(/was deleted[^]*was kept.*\/etc\/network\/interfaces/);
    expect(onAlpha('ip address')).not.toMatch(/(0\.|::)100\//);
    onAlpha(`ip address add ${VIP} dev eth0`);
    expect(cleanUp()).toMatch(/was kept.*configured on eth0/);
    await expect.poll(() => lab.reaches('client', VIP), PATIENTLY).toBe(false);

    onAlpha(`ip address delete ${VIP}/32 dev eth0; nft add table inet own`);
    cleanUp();
    expect(onAlpha('nft list tables')).toBe('table inet own\n');
    onAlpha(`ip address add ${VIP} dev eth0`);
    expect(cleanUp()).toBe('');
    for (const address of [VIP, '10.77.0.1']) {
      await expect.poll(() => lab.reaches('client', address), PATIENTLY).toBe(true);
    }
  });

  it('leaves the addresses in service in maintenance mode', async () => {
    await expect
      .poll(async () => (await lab.runCommand('alpha', ['cluster', 'halt', '--keep-packages'])).code, PATIENTLY)
      .toBe(0);
    await expect.poll(() => onAlpha('ip address'), PATIENTLY).toMatch(/valid_lft \d{8}sec/);
    await killAll();
    expect(cleanUp()).toContain('maintenance mode');
    expect(await lab.reaches('client', VIP)).toBe(true);
  });
});

/**
 * Tests in a real browser that the web console stays true when the cluster changes behind its back: a dry run is outdated
 * before its confirmation, or the node that serves the page has missed a failover. The tests run in sequence.
 */

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { parseFault } from '../../../drivers/scenario/fault.js';
import type { NodeStatus } from '../../../src/core/status.js';
import type { AvailabilityReport } from '../../../src/uptime/report.js';
import { CHROMIUM_PATH, launchBrowser, openPage, waitForText } from './browser.js';
import { consoleScenario, numberedPackageConfig } from './network.js';

const NODES = ['alpha', 'beta', 'gamma'];
const PATIENCE = { timeout: 60_000, interval: 300 };
const lacks = kernelLabUnavailableReason() ?? (CHROMIUM_PATH === undefined ? 'needs chromium' : null);

describe.skipIf(lacks !== null)(`a web console that is overtaken by events (${lacks ?? 'root'})`, () => {
  const lab = new NamespacesLab();
  let browser: Browser;
  let page: Page;

  const run = async (node: string, words: string): Promise<string> => {
    const result = await lab.runCommand(node, words.split(' '));
    expect(result, words).toMatchObject({ code: 0 });
    return result.stdout;
  };
  const statusOf = async (node: string): Promise<NodeStatus> => (await lab.status(node))!;
  const waitUntilOn = (node: string): Promise<void> =>
    vi.waitFor(async () => {
      expect((await statusOf('gamma')).packages[0]).toMatchObject({ node, state: 'running' });
    }, PATIENCE);
  const openDialog = async (title: string, dryRun: RegExp): Promise<void> => {
    await page.getByRole('button', { name: title, exact: true }).click();
    await waitForText(page, '#outcome', dryRun);
  };
  const expectRefusal = async (): Promise<void> => {
    await page.click('#confirm');
    await waitForText(page, '#step', /Done|Failed/);
    expect(await page.textContent('#outcome')).toMatch(/^Nothing was changed, because the cluster has changed/);
  };

  beforeAll(async () => {
    const cluster = {
      timing: { nodeTimeout: '2s' },
      console: { listen: '0.0.0.0:7780', control: true },
      packages: { vip: numberedPackageConfig(['alpha', 'beta'], 0) },
    };
    await lab.build(consoleScenario(NODES, cluster));
    [browser] = await Promise.all([
      launchBrowser(lab.namespaceOf('client')),
      ...NODES.map((it) => lab.startDaemon(it)),
    ]);
    lab.begin();
    const { steer } = JSON.parse(await run('alpha', 'console --json')) as { steer: { urls: string[] } };
    ({ page } = await vi.waitFor(() => openPage(browser, steer.urls[0]!), PATIENCE));
    await waitForText(page, '#verdict h2', 'Healthy');
    await page.fill('#name', 'Ann');
    await page.locator('#name').blur();
  });

  afterEach(() => page.keyboard.press('Escape'));

  afterAll(async () => {
    await browser?.close();
    await lab.destroy();
  });

  test('a move that somebody else has made is not confirmed into the way back', async () => {
    await openDialog('Move vip', /from alpha to beta/);
    await run('gamma', 'package move vip');
    await expectRefusal();
    await waitUntilOn('beta');
    await run('gamma', 'package move vip --to alpha');
  });

  test('neither is an interface switch', async () => {
    await openDialog('Switch interface (public) on this node', /from eth0 to eth1/);
    await run('alpha', 'link switch --net public');
    await expectRefusal();
    expect((await statusOf('alpha')).nets[0]).toMatchObject({ carrier: 'eth1' });
    await run('alpha', 'link switch --net public --to eth0');
  });

  test('a lock of two days is shown with its date, and a double click confirms it without closing the dialog', async () => {
    await openDialog('Lock vip', /would be locked by Ann/);
    await page.fill('#lasts', '2d');
    await waitForText(page, '#outcome', /would be locked .* for 48h/);
    await page.dblclick('#confirm');
    await waitForText(page, '#step', 'Done');
    await waitForText(page, '#packages', /Locked by.*until \d{4}-\d\d-\d\d \d\d:\d\d/s);
  });

  test('an unlock leaves a newer lock alone', async () => {
    await openDialog('Unlock vip', /locked by Ann .* would be unlocked/);
    await run('gamma', 'package unlock vip');
    await run('gamma', 'package lock vip --owner Bob');
    await expectRefusal();
    expect((await statusOf('gamma')).locks).toMatchObject([{ owner: 'Bob' }]);
    await run('gamma', 'package unlock vip');
  });

  test('another fragment keeps the user signed in, and a young history says how little of a long range it covers', async () => {
    await page.evaluate(`location.hash = 'packages'`);
    await page.selectOption('#path-span', { label: '90 days' });
    await waitForText(page, '#path-chart', /show only the last \d/);
    await page.reload();
    await waitForText(page, '#verdict h2', 'Healthy');
  });

  test('a repaired node shows the failover that it has missed, with the age and the outage that its report has', async () => {
    const cuts = ['eth0', 'eth1', 'hb0'].map((nic) => parseFault(`cut alpha.${nic}`));
    for (const fault of cuts) await lab.injectFault(fault);
    await waitUntilOn('beta');
    await lab.runUntil(lab.now() + 8000);
    const repairedAt = (await statusOf('alpha')).now;
    // If eth0 returned first, the move of the addresses to it would be a later failover.
    for (const fault of cuts.toReversed()) await lab.clearFault(fault);
    await waitForText(page, '#facts', /Last failover.*vip: alpha → beta/s);

    const ageOn = async (node: string): Promise<number> => {
      const { now, packages } = await statusOf(node);
      return now - packages[0]!.since;
    };
    await vi.waitFor(async () => {
      const upSince = await page.getAttribute('#packages [data-key=vip] .note [data-since]', 'data-since');
      expect(Number(upSince)).toBeLessThan(repairedAt - 5000);
    }, PATIENCE);
    const report = JSON.parse(await run('alpha', 'report --json')) as AvailabilityReport;
    const { time, ms } = report.packages[0]!.outages.at(-1)!;
    const isAgeReported = async (): Promise<void> =>
      expect(Math.abs(Date.now() - (await ageOn('alpha')) - Date.parse(time) - ms)).toBeLessThan(1500);
    await vi.waitFor(isAgeReported, PATIENCE);
    await waitForText(page, '#lanes', /beta, as recorded by (beta|gamma)/);

    await lab.injectFault(parseFault('restart alpha'));
    await vi.waitFor(
      async () => expect((await statusOf('alpha')).packages[0]).toMatchObject({ state: 'running' }),
      PATIENCE,
    );
    await vi.waitFor(isAgeReported, PATIENCE);
    await vi.waitFor(() => page.reload(), PATIENCE);
    await waitForText(page, '#facts', /Last failover.*vip: alpha → beta/s);
  });

  test('the time of the last information stands still while batond does not respond', { tags: 'release' }, async () => {
    await lab.injectFault(parseFault('freeze alpha'));
    await waitForText(page, '#verdict h2', 'not responding');
    const shown = await page.textContent('#verdict time');
    await lab.runUntil(lab.now() + 3000);
    await lab.injectFault(parseFault('power-off alpha'));
    await waitForText(page, '#why', `The information below is from ${shown}`);
  });
});

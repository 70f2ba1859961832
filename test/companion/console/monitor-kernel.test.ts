/**
 * Tests the console of a link monitor with real daemons, LLDP and a real browser, on six hosts and three switches. With
 * BATON_PICTURES=docs/pictures it collects a few minutes of history, and takes the screenshots.
 *
 * In CI, test/companion/console/link-views.test.ts and test/companion/console/page-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { existsSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { LLDPD, startLldpd } from '../../daemon/lldpd.js';
import {
  CHROMIUM_PATH,
  accessibilityViolations,
  DESKTOP_VIEWPORT,
  launchBrowser,
  openPage,
  pageOverflowPx,
  PHONE_VIEWPORT,
  saveScreenshot,
  SCREENSHOT_FOLDER,
  waitForText,
} from './browser.js';
import { MONITOR_HOSTS, monitorScenario } from './network.js';

const lacks = kernelLabUnavailableReason() ?? (CHROMIUM_PATH && existsSync(LLDPD) ? null : 'needs chromium and lldpd');
const PICTURE_HISTORY_MS = { before: 75_000, after: 50_000 };

const CASES = [
  {
    name: 'lossy-optic',
    fault: 'loss 5% h3.eth0 out',
    state: 'lossy',
    mark: '.port[data-key="h3/eth0"] .patch',
    verdict: /h3 loses [\d.]+% of the frames that it sends \(switch sw-b, port Gi1\/0\/\d/,
    chart: /^h3\/eth0 →/,
  },
  {
    name: 'cut-trunk',
    fault: 'trunk b-c',
    state: 'dead',
    mark: '.stop[data-key=sw-c] .uplink',
    verdict: /sw-c/,
    chart: /h[56]\/eth0/,
  },
  {
    name: 'slow-trunk',
    fault: 'delay 40ms b-c',
    state: 'slow',
    mark: '.stop[data-key=sw-c] .uplink',
    verdict: /sw-c/,
    chart: /h[56]\/eth0/,
  },
];

async function openMonitor(): Promise<{ lab: NamespacesLab; page: Page; complaints: string[] }> {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  await lab.build(monitorScenario({ timing: { nodeTimeout: '2s' }, console: { listen: '0.0.0.0:7780' } }));
  const portNames = [1, 2, 3, 4, 5].map((port) => `ports p${port} lldp portidsubtype local Gi1/0/${port}`);
  for (const name of Object.keys(MONITOR_HOSTS)) startLldpd(lab.namespaceOf(name.replace('sw-', '')), name, portNames);
  const browser = await launchBrowser(lab.namespaceOf('client'));
  onTestFinished(() => browser.close());
  await Promise.all(Object.values(MONITOR_HOSTS).flatMap((hosts) => hosts.map((host) => lab.startDaemon(host))));
  lab.begin();
  const { watch } = JSON.parse((await lab.runCommand('h1', ['console', '--json'])).stdout) as {
    watch: { urls: string[] };
  };
  const opened = await vi.waitFor(() => openPage(browser, watch.urls[0]!), { timeout: 60_000, interval: 500 });
  return { lab, ...opened };
}

describe.skipIf(lacks !== null)(`a link monitor in the kernel lab (${lacks ?? 'root'})`, { timeout: 600_000 }, () => {
  test.each(CASES)('the console locates and charts a $name', async ({ name, fault, state, mark, verdict, chart }) => {
    const { lab, page, complaints } = await openMonitor();
    await page.locator('.large-chart .median').first().waitFor({ state: 'attached' });
    await expect.poll(() => page.locator('.port-name', { hasText: 'Gi1/0/' }).count(), { timeout: 60_000 }).toBe(6);
    await waitForText(page, '#verdict h2', 'Healthy');
    if (SCREENSHOT_FOLDER) await lab.runUntil(PICTURE_HISTORY_MS.before);

    await lab.injectFault(parseFault(fault));
    await page.locator(`${mark}.${state} .flag-label`).waitFor();
    await waitForText(page, '#verdict', verdict);
    await page.locator(`.matrix td.${state}`).first().waitFor();
    await page.locator(`.large-chart .chip.${state}`).waitFor();
    expect(await page.locator('.path-head b').textContent()).toMatch(chart);
    expect(await page.locator('.small-charts button').first().getAttribute('class')).toBe(state);
    if (state !== 'slow') await page.locator(`.large-chart .shade.${state}`).waitFor();
    expect((await page.locator('.large-chart').boundingBox())!.y).toBeLessThan(DESKTOP_VIEWPORT.height - 150);
    expect(await page.locator('body').innerText()).not.toMatch(/standby|surrender|fail ?over|package|what if/i);

    if (SCREENSHOT_FOLDER) await lab.runUntil(lab.now() + PICTURE_HISTORY_MS.after);
    await saveScreenshot(page, name, '#quality');
    if (state === 'lossy') await saveScreenshot(page, 'fault-located', '#heard');
    await page.setViewportSize(PHONE_VIEWPORT);
    expect((await page.locator('#verdict h2').boundingBox())!.width).toBeGreaterThan(PHONE_VIEWPORT.width / 2);
    await saveScreenshot(page, `${name}-phone`, '#quality');
    await expect.poll(() => pageOverflowPx(page)).toBeLessThanOrEqual(0);
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.click('.matrix [data-path="h2/eth0 h1/eth0"]');
    await waitForText(page, '.path-head', 'h2/eth0 → h1/eth0');
    await page.click('#all-paths');
    await expect.poll(() => page.locator('.small-charts button').count(), { timeout: 30_000 }).toBeGreaterThan(12);
    await page.click('#worst');
    await waitForText(page, '.path-head b', chart);
    expect(complaints).toEqual([]);
  });
});

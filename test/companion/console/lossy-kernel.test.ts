/**
 * Tests the views of a lossy link with real daemons and a real browser, in a cluster without packages. With
 * BATON_PICTURES=docs/pictures it collects several minutes of history, and takes the screenshots.
 */
import { existsSync } from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { LLDPD, startLldpd } from '../../daemon/lldpd.js';
import {
  CHROMIUM_PATH,
  accessibilityViolations,
  launchBrowser,
  openPage,
  pageOverflowPx,
  PHONE_VIEWPORT,
  saveScreenshot,
  SCREENSHOT_FOLDER,
  waitForText,
} from './browser.js';
import { consoleScenario } from './network.js';

const NODES = ['alpha', 'beta', 'gamma'];
const lacks = kernelLabUnavailableReason() ?? (CHROMIUM_PATH && existsSync(LLDPD) ? null : 'needs chromium and lldpd');

describe.skipIf(lacks !== null)(`a lossy link in the kernel lab (${lacks ?? 'root'})`, { timeout: 600_000 }, () => {
  const lab = new NamespacesLab();
  let browser: Browser;
  let page: Page;
  let complaints: string[];

  beforeAll(async () => {
    await lab.build(consoleScenario(NODES, { timing: { nodeTimeout: '2s' }, console: { listen: '0.0.0.0:7780' } }));
    [browser] = await Promise.all([
      launchBrowser(lab.namespaceOf('client')),
      ...NODES.map((node) => lab.startDaemon(node)),
    ]);
    lab.begin();
    const { watch } = JSON.parse((await lab.runCommand('beta', ['console', '--json'])).stdout) as {
      watch: { urls: string[] };
    };
    ({ page, complaints } = await vi.waitFor(() => openPage(browser, watch.urls[1]!), {
      timeout: 30_000,
      interval: 500,
    }));
  });

  afterAll(async () => {
    await browser?.close();
    await lab.destroy();
  });

  test('the console and baton links on other nodes name the interface and its switch port, and chart the loss', async () => {
    for (const [name, hostname] of Object.entries({ left: 'sw-a', right: 'sw-b', sync: 'sw-c' }))
      startLldpd(lab.namespaceOf(name), hostname);
    await waitForText(page, '.wide .switch', 'sw-b');
    await page.locator('.matrix .measured.good').first().waitFor();
    if (SCREENSHOT_FOLDER) await lab.runUntil(190_000);
    await lab.injectFault(parseFault('loss 10% alpha.eth0 out'));
    await waitForText(page, '.culprit', /alpha\/eth0 loses [\d.]+% of the frames that it sends/);
    await waitForText(page, '.wide .nic', /interface eth1 on alpha.*● active/s);
    await page.locator('.wide .cable.repaired').waitFor({ state: 'attached' });

    const { code, stdout } = await lab.runCommand('gamma', ['links', '--matrix']);
    expect(stdout).toMatch(/alpha\/eth0 loses [\d.]+% of the frames that it sends \(switch sw-a, port p1\)/);
    expect(code).toBe(5);

    if (SCREENSHOT_FOLDER) await lab.runUntil(380_000);
    await page.selectOption('#path-span', '15 min');
    await page.click('[data-path="alpha/eth0 gamma/eth0"]');
    await waitForText(page, '#path-chart', 'alpha/eth0 → gamma/eth0');
    await page.locator('#path-chart .loss[d^=M]').waitFor({ timeout: 150_000 });
    expect(await accessibilityViolations(page)).toEqual([]);
    await expect.poll(() => page.locator('#verdict').textContent()).not.toContain('other problem');
    await saveScreenshot(page, 'lossy-link');
    await page.setViewportSize(PHONE_VIEWPORT);
    expect(await pageOverflowPx(page)).toBeLessThanOrEqual(0);
    await saveScreenshot(page, 'lossy-phone');
    expect(complaints).toEqual([]);
  });

  test('baton links --history still has the loss after batond was killed', async () => {
    await lab.injectFault(parseFault('kill beta'));
    await lab.clearFault(parseFault('kill beta'));
    const history = async (): Promise<string> => (await lab.runCommand('beta', ['links', '--history'])).stdout;
    await expect.poll(history, { timeout: 30_000 }).toMatch(/^sender.*\nalpha\/eth0 .*[▂▄█]$/m);
  });
});

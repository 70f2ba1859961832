/**
 * Shows 16 nodes with 64 packages, and a link monitor with 24 hosts, in a real browser. The status and events come from the simulator, which is too slow
 * for every test run.
 *
 * In CI, test/companion/console/page-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { JournalEntry } from '../../../src/core/status.js';
import { PackageAvailabilityLogger } from '../../../src/uptime/watch.js';
import { MONITOR_SETTINGS } from '../../core/health/quality/racks.js';
import { buildLab, startLab } from '../../kit/simulator.js';
import {
  CHROMIUM_PATH,
  drawingOverflowPx,
  launchBrowser,
  openPage,
  pageOverflowPx,
  PHONE_VIEWPORT,
  saveScreenshot,
  SCREENSHOT_FOLDER,
  waitForText,
  WALL_VIEWPORT,
} from './browser.js';
import { consoleScenario, monitorScenario, numberedPackageConfig } from './network.js';
import { startSimulatedConsole } from './simulated-page.js';

const NODES = Array.from({ length: 16 }, (_, i) => `node${String(i + 1).padStart(2, '0')}`);
const KINDS = ['web', 'api', 'db', 'mail', 'dns', 'cache', 'queue', 'files'];

test.skipIf(CHROMIUM_PATH === undefined || SCREENSHOT_FOLDER === undefined)(
  'the web console fits 16 nodes and 64 packages on a wall screen and on a phone (needs chromium and BATON_PICTURES)',
  { timeout: 300_000 },
  async ({ onTestFinished }) => {
    const packages = Array.from({ length: 64 }, (_, i): [string, object] => [
      `${KINDS[i >> 3]}-${(i % 8) + 1}`,
      numberedPackageConfig(
        [0, 1 + (i >> 4), 8].map((step) => NODES[(i + step) % 16]!),
        i,
      ),
    ]);
    const switches = { left: NODES.map((node) => `${node}.eth0`), right: NODES.map((node) => `${node}.eth1`) };
    // The "Last failover" tile reads `service` events, which batond records but the simulator does not.
    const serviceEvents: JournalEntry[] = [];
    let watch: PackageAvailabilityLogger | undefined;
    const scenario = consoleScenario(NODES, { timing: 'calm', switches, packages: Object.fromEntries(packages) });
    const lab: SimulatorLab = await buildLab(scenario, {
      stepped: (name, input, actions, node) => {
        if (name !== 'node01') return;
        watch ??= new PackageAvailabilityLogger(node);
        serviceEvents.push(...watch.observeStep(lab.network.daemons.get(name)!.now(), input, actions));
      },
    });
    for (const node of NODES) await lab.startDaemon(node);
    lab.begin();
    await lab.runUntil(4000);
    const served = await startSimulatedConsole(lab, 'node01');
    onTestFinished(() => served.close());
    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    const { page, complaints } = await openPage(browser, `${served.url}#${served.token('watch')}`, {
      viewport: WALL_VIEWPORT,
      colorScheme: 'dark',
    });
    await waitForText(page, '#facts', '64 of 64');

    await lab.injectFault(parseFault('power-off node07'));
    await lab.injectFault(parseFault('cut node12.eth0'));
    await lab.runUntil(11_000);
    served.sendNewEvents(serviceEvents);
    await waitForText(page, '#facts', /Last failover.*ago.*node07 → /s);
    await waitForText(page, '#verdict', 'Node node07 is offline');
    await waitForText(page, '#nodes [data-key=node12]', 'eth0 no carrier');
    await waitForText(page, '#events', 'web-7 is running on node08');
    await page.selectOption('#span', '10 s');
    await saveScreenshot(page, '16-nodes', WALL_VIEWPORT.height);
    expect(await page.locator('#nodes .card').count()).toBe(16);
    expect(await page.locator('#packages .card').count()).toBe(64);
    const { y, height } = (await page.locator('#packages').boundingBox())!;
    expect(y + height).toBeLessThan(WALL_VIEWPORT.height);
    const clipped = `[...document.querySelectorAll('.head b, .holder')].filter((it) => it.scrollWidth > it.clientWidth).length`;
    expect(await page.evaluate(clipped)).toBe(0);
    expect(await pageOverflowPx(page)).toBeLessThanOrEqual(0);
    await page.setViewportSize(PHONE_VIEWPORT);
    await page.click('.cabling summary');
    expect(await drawingOverflowPx(page)).toBeLessThanOrEqual(0);
    expect(await pageOverflowPx(page)).toBeLessThanOrEqual(0);
    expect(complaints).toEqual([]);
  },
);

test.skipIf(CHROMIUM_PATH === undefined)(
  'the web console of a monitor with 24 hosts shows a distant lossy cable on a wall screen (needs chromium)',
  { timeout: 300_000 },
  async ({ onTestFinished }) => {
    const hosts = Array.from({ length: 24 }, (_, i) => `host${String(i + 1).padStart(2, '0')}`);
    const racks = { 'sw-a': hosts.slice(0, 12), 'sw-b': hosts.slice(12) };
    const lab = await startLab(monitorScenario(MONITOR_SETTINGS, racks));
    await lab.runUntil(6000);
    await lab.injectFault(parseFault('loss 5% host13.eth0 out'));
    await lab.runUntil(32_000);
    const served = await startSimulatedConsole(lab, 'host01');
    onTestFinished(() => served.close());
    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    const { page, complaints } = await openPage(browser, `${served.url}#${served.token('watch')}`, {
      viewport: WALL_VIEWPORT,
    });
    await waitForText(page, '#verdict', 'eth0 on host13 loses');
    await waitForText(page, '.matrix th[scope=row].accused', 'host13/eth0');
    await saveScreenshot(page, '24-hosts', WALL_VIEWPORT.height);
    expect(await page.locator('.matrix td.lossy').count()).toBeGreaterThanOrEqual(8);
    const { y, height } = (await page.locator('.matrix').boundingBox())!;
    expect(y + height).toBeLessThan(WALL_VIEWPORT.height);
    expect(await pageOverflowPx(page)).toBeLessThanOrEqual(0);
    expect(complaints).toEqual([]);
  },
);

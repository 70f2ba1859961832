/** 16 nodes and 64 packages in a real browser. Status and journal are the simulator's, which takes too long for each run of the tests. */
import { expect, test } from 'vitest';
import { parseFault } from '../../src/drill/fault.js';
import { CHROMIUM, launch, open, overflowPx, PHONE, picture, PICTURES, shown, WALL } from './browser.js';
import { networkOf, packageOf } from './network.js';
import { simulated, simulatedPage } from './simulated-page.js';

const NODES = Array.from({ length: 16 }, (_, i) => `node${String(i + 1).padStart(2, '0')}`);
const KINDS = ['web', 'api', 'db', 'mail', 'dns', 'cache', 'queue', 'files'];

test.skipIf(CHROMIUM === undefined || PICTURES === undefined)(
  '16 nodes and 64 packages fit one wall screen, and a phone (needs chromium, and BATON_PICTURES)',
  async ({ onTestFinished }) => {
    const packages = Array.from({ length: 64 }, (_, i): [string, object] => [
      `${KINDS[i >> 3]}-${(i % 8) + 1}`,
      packageOf(
        [0, 1 + (i >> 4), 8].map((step) => NODES[(i + step) % 16]!),
        i,
      ),
    ]);
    const switches = { left: NODES.map((node) => `${node}.eth0`), right: NODES.map((node) => `${node}.eth1`) };
    const lab = await simulated(networkOf(NODES, { timing: 'calm', switches, packages: Object.fromEntries(packages) }));
    await lab.runUntil(4000);
    const served = await simulatedPage(lab, 'node01');
    onTestFinished(() => served.close());
    const browser = await launch();
    onTestFinished(() => browser.close());
    const { page, complaints } = await open(browser, `${served.url}#${served.token('watch')}`, {
      viewport: WALL,
      colorScheme: 'dark',
    });
    await shown(page, '#facts', '64 of 64');

    await lab.inflict(parseFault('power-off node07'));
    await lab.inflict(parseFault('cut node12.eth0'));
    await lab.runUntil(11_000);
    await shown(page, '#verdict', 'node07 is lost');
    await shown(page, '#nodes [data-key=node12]', 'eth0 no carrier');
    await shown(page, '#events', 'web-7 is running on node08');
    await page.selectOption('#span', '10 s');
    await picture(page, '16-nodes', WALL.height);
    expect(await page.locator('#nodes .card').count()).toBe(16);
    expect(await page.locator('#packages .card').count()).toBe(64);
    const { y, height } = (await page.locator('#packages').boundingBox())!;
    expect(y + height).toBeLessThan(WALL.height);
    const clipped = `[...document.querySelectorAll('.head b, .holder')].filter((it) => it.scrollWidth > it.clientWidth).length`;
    expect(await page.evaluate(clipped)).toBe(0);
    expect(await overflowPx(page)).toBeLessThanOrEqual(0);
    await page.setViewportSize(PHONE);
    expect(await overflowPx(page)).toBeLessThanOrEqual(0);
    expect(complaints).toEqual([]);
  },
);

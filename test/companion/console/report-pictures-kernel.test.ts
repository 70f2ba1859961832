/**
 * Makes the manual's screenshots of HTML reports, which share their topology and colors with the web console.
 *
 * In CI, test/simulation/pages/browser-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { batonExecutablePath } from '../../../src/config/version.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { CHROMIUM_PATH, launchBrowser, SCREENSHOT_FOLDER } from './browser.js';

const WIDTH_PX = 1280;

test.skipIf(CHROMIUM_PATH === undefined || SCREENSHOT_FOLDER === undefined).for([
  ['demo', 'scenario run demo', 'light'],
  ['voters-keep', 'scenario run voters-keep', 'dark'],
  ['single-points', 'audit --config docs/samples/single-points.yaml', 'light'],
] as const)(
  '%s.png shows the first two sections of its report (needs chromium and BATON_PICTURES)',
  { timeout: 300_000 },
  async ([name, command, colorScheme], { onTestFinished }) => {
    const folder = directoryForTest('report');
    const report = join(folder, 'report.html');
    // The exit code is not checked, because an audit that finds a single point of failure exits with 1.
    spawnSync(process.execPath, [batonExecutablePath(), ...command.split(' '), '--html', report]);
    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ viewport: { width: WIDTH_PX, height: 900 }, colorScheme });
    await page.goto(pathToFileURL(report).href);
    expect(await page.locator('.topology').count()).toBe(1);
    const { y, height } = (await page.locator('section').nth(1).boundingBox())!;
    const clip = { x: 0, y: 0, width: WIDTH_PX, height: Math.ceil(y + height) + 20 };
    await page.screenshot({ path: join(SCREENSHOT_FOLDER!, `${name}.png`), fullPage: true, clip });
  },
);

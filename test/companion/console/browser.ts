/** The path of Debian's chromium. This file also holds the checks that apply to every page. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, join } from 'node:path';
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

export const CHROMIUM_PATH = (process.env['PATH'] ?? '')
  .split(delimiter)
  .map((folder) => join(folder, 'chromium'))
  .find((path) => existsSync(path));

export const DESKTOP_VIEWPORT = { width: 1440, height: 900 };
export const PHONE_VIEWPORT = { width: 390, height: 844 };
export const WALL_VIEWPORT = { width: 1920, height: 1080 };

const MARGIN_PX = 10;

/** The folder for the screenshots of docs/operating/web-console.md. If it is not set, no screenshots are taken. */
export const SCREENSHOT_FOLDER = process.env['BATON_PICTURES'];

/** Launches the browser. If `namespace` is given, it runs in that network namespace, like a client of the lab. */
export async function launchBrowser(namespace?: string): Promise<Browser> {
  const folder = createTempDirectory('browser');
  const wrapper = join(folder, 'chromium');
  writeFileSync(wrapper, `#!/bin/sh\nexec ip netns exec ${namespace} ${CHROMIUM_PATH} "$@"\n`, { mode: 0o700 });
  const browser = await chromium.launch({
    executablePath: namespace === undefined ? CHROMIUM_PATH! : wrapper,
    args: ['--no-sandbox', '--disable-crash-reporter', '--disable-breakpad', '--no-proxy-server', '--disable-gpu'],
    env: { ...process.env, HOME: folder, XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder },
  });
  return browser.on('disconnected', () => removeDirectory(folder));
}

/**
 * Opens a page. `complaints` collects its script errors, content security policy violations and requests to other
 * servers.
 */
export async function openPage(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<{ page: Page; complaints: string[] }> {
  const page = await (await browser.newContext({ viewport: DESKTOP_VIEWPORT, ...options })).newPage();
  page.setDefaultTimeout(60_000);
  const complaints: string[] = [];
  page.on('console', (message) => /Failed to load resource/.test(message.text()) || complaints.push(message.text()));
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('request', (request) => request.url().startsWith(new URL(url).origin) || complaints.push(request.url()));
  await page.goto(url);
  return { page, complaints };
}

export async function waitForText(page: Page, selector: string, hasText: string | RegExp): Promise<void> {
  await page.locator(selector, { hasText }).first().waitFor();
}

export async function accessibilityViolations(page: Page): Promise<string[]> {
  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const { violations } = await page.evaluate<{ violations: { id: string; nodes: { html: string }[] }[] }>(
    `axe.run({ preload: false, resultTypes: ['violations'] })`,
  );
  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 120)).join(' ')}`);
}

export function pageOverflowPx(page: Page): Promise<number> {
  return page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');
}

/** Returns by how much the visible topology is wider than its frame. */
export function drawingOverflowPx(page: Page): Promise<number> {
  return page
    .locator('.drawing:visible, .segment:visible')
    .first()
    .evaluate((frame: { scrollWidth: number; clientWidth: number }) => frame.scrollWidth - frame.clientWidth);
}

/** Saves a screenshot down to `end`, which is a height in pixels or the selector of the last element. */
export async function saveScreenshot(page: Page, name: string, end: number | string = 'main'): Promise<void> {
  if (SCREENSHOT_FOLDER === undefined) return;
  // Wait until the connectivity matrix has a full window of data and the timeline has advanced.
  await page.waitForTimeout(2500);
  await page.evaluate('document.activeElement.blur(), scrollTo(0, 0)');
  // The option `fullPage` resizes the window during the capture, and the timeline can then be drawn for the wrong width.
  const viewport = page.viewportSize()!;
  const box = typeof end === 'number' ? { y: 0, height: end - MARGIN_PX } : (await page.locator(end).boundingBox())!;
  const height = Math.round(box.y + box.height + MARGIN_PX);
  await page.setViewportSize({ ...viewport, height });
  await page.screenshot({ path: join(SCREENSHOT_FOLDER, `console-${name}.png`) });
  await page.setViewportSize(viewport);
}

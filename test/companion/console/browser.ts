/** Debian's chromium, and what is asked of every page in it. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';

export const CHROMIUM = (process.env['PATH'] ?? '')
  .split(delimiter)
  .map((folder) => join(folder, 'chromium'))
  .find((path) => existsSync(path));

export const DESK = { width: 1440, height: 900 };
export const PHONE = { width: 390, height: 844 };
export const WALL = { width: 1920, height: 1080 };

/** The folder into which the screenshots of docs/console.md go. Absent: none are made. */
export const PICTURES = process.env['BATON_PICTURES'];

/** `namespace`: the browser runs in it, as on a client of the lab. */
export async function launch(namespace?: string): Promise<Browser> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-browser-'));
  const wrapper = join(folder, 'chromium');
  writeFileSync(wrapper, `#!/bin/sh\nexec ip netns exec ${namespace} ${CHROMIUM} "$@"\n`, { mode: 0o700 });
  const browser = await chromium.launch({
    executablePath: namespace === undefined ? CHROMIUM! : wrapper,
    args: ['--no-sandbox', '--disable-crash-reporter', '--disable-breakpad', '--no-proxy-server', '--disable-gpu'],
    env: { ...process.env, HOME: folder, XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder },
  });
  return browser.on('disconnected', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
}

/** `complaints`: errors of its scripts, what its policy has blocked, and requests to other servers. */
export async function open(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<{ page: Page; complaints: string[] }> {
  const page = await (await browser.newContext({ viewport: DESK, ...options })).newPage();
  page.setDefaultTimeout(60_000);
  const complaints: string[] = [];
  page.on('console', (message) => /Failed to load resource/.test(message.text()) || complaints.push(message.text()));
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('request', (request) => request.url().startsWith(new URL(url).origin) || complaints.push(request.url()));
  await page.goto(url);
  return { page, complaints };
}

export async function shown(page: Page, selector: string, hasText: string | RegExp): Promise<void> {
  await page.locator(selector, { hasText }).first().waitFor();
}

export async function complaintsOfAxe(page: Page): Promise<string[]> {
  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const { violations } = await page.evaluate<{ violations: { id: string; nodes: { html: string }[] }[] }>(
    `axe.run({ preload: false, resultTypes: ['violations'] })`,
  );
  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 120)).join(' ')}`);
}

export function overflowPx(page: Page): Promise<number> {
  return page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');
}

/** `heightPx` absent: the whole page. */
export async function picture(page: Page, name: string, heightPx?: number): Promise<void> {
  if (PICTURES === undefined) return;
  // Until the matrix has had its window, and the lanes have moved on.
  await page.waitForTimeout(2500);
  await page.evaluate('document.activeElement.blur(), scrollTo(0, 0)');
  const clip =
    heightPx === undefined ? {} : { clip: { x: 0, y: 0, width: page.viewportSize()!.width, height: heightPx } };
  await page.screenshot({ path: join(PICTURES, `console-${name}.png`), fullPage: true, ...clip });
}

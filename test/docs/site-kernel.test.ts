/** Builds the manual's site with Debian's MkDocs, and opens it from the disk in a browser that has no network. */

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { CHROMIUM_PATH, launchBrowser, pageOverflowPx, PHONE_VIEWPORT } from '../companion/console/browser.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { manualPages, REPOSITORY_ROOT } from './markdown.js';

const HAS_MKDOCS = spawnSync('mkdocs', ['--version']).status === 0;

describe.skipIf(!HAS_MKDOCS || CHROMIUM_PATH === undefined)('the site (needs mkdocs-material and chromium)', () => {
  let site: string;
  const htmlPathOf = (page: string): string => join(site, page.replace('README', 'index').replace(/md$/, 'html'));
  const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

  beforeAll(() => {
    site = createTempDirectory('site');
    execFileSync('npm', ['run', 'docs:site', '--', '--quiet', '--site-dir', site], { cwd: REPOSITORY_ROOT });
  }, 120_000);
  afterAll(() => removeDirectory(site));

  test('each page has as many code blocks, tables and list items as its Markdown', () => {
    for (const { path, prose, blocks } of manualPages()) {
      const html = /<article[^]*<\/article>/.exec(readFileSync(htmlPathOf(path), 'utf8'))![0];
      expect
        .soft([count(html, /<pre/g), count(html, /<table/g), count(html, /<li>/g)], path)
        .toEqual([blocks.length, count(prose, /^ *\| :?---/gm), count(prose, /^ *(?:[-*]|\d+\.) /gm)]);
    }
  });

  test('every link leads to an existing file and anchor', () => {
    const broken = manualPages().flatMap(({ path }) => {
      const from = htmlPathOf(path);
      const links = [...readFileSync(from, 'utf8').matchAll(/ (?:href|src)="([^":#]*)(?:#([^"]+))?"/g)];
      expect(links.length).toBeGreaterThan(10);
      return links.flatMap(([link, file, anchor]) => {
        const to = file ? join(dirname(from), file) : from;
        const exists = existsSync(to) && (anchor === undefined || readFileSync(to, 'utf8').includes(`"${anchor}"`));
        return exists ? [] : [`${path}:${link}`];
      });
    });
    expect(broken).toEqual([]);
  });

  test('the search finds a term and a configuration key offline, and the page fits a phone', async () => {
    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    const page = await (await browser.newContext({ offline: true })).newPage();
    const complaints: string[] = [];
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('request', (request) => /^(?:file|blob|data):/.test(request.url()) || complaints.push(request.url()));
    await page.goto(pathToFileURL(htmlPathOf('README.md')).href);

    for (const [query, target] of [
      ['startWait', 'docs/reference/configuration.html#quorum'],
      ['replace a node', 'docs/guide/replacing-a-server.html#replace-or-reinstall-a-node'],
      ['ipv6', 'docs/guide/everyday-changes.html#add-an-ipv6-address'],
      ['site power loss', 'docs/operating/troubleshooting.html#recovering-from-a-site-power-loss'],
    ] as const) {
      // Each page builds the search index again, and shows this text when it is ready for a query.
      await page.getByText('Type to start searching').waitFor({ state: 'attached' });
      await page.getByRole('textbox', { name: 'Search' }).pressSequentially(query);
      await page.locator(`.md-search-result a[href$="${target}"]`).click();
      await page.waitForURL(`${pathToFileURL(site).href}/${target}`);
    }
    await page.setViewportSize(PHONE_VIEWPORT);
    expect(await pageOverflowPx(page)).toBe(0);
    expect(complaints).toEqual([]);
  }, 120_000);
});

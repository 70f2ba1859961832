/**
 * Tests the web console in a real browser against three daemons in the kernel lab. The tests run in sequence and share
 * state. With BATON_PICTURES=docs/pictures they take the screenshots and include slower steps.
 */

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { parseFault } from '../../../drivers/scenario/fault.js';
import {
  CHROMIUM_PATH,
  accessibilityViolations,
  DESKTOP_VIEWPORT,
  drawingOverflowPx,
  launchBrowser,
  openPage,
  pageOverflowPx,
  PHONE_VIEWPORT,
  saveScreenshot,
  SCREENSHOT_FOLDER,
  waitForText,
} from './browser.js';
import { consoleScenario, numberedPackageConfig } from './network.js';

const NODES = ['alpha', 'beta', 'gamma'];
const HOSTILE = '<img src=x onerror=alert(1)>';
const lacks = kernelLabUnavailableReason() ?? (CHROMIUM_PATH === undefined ? 'needs chromium' : null);

describe.skipIf(lacks !== null)(`the web console in the kernel lab (${lacks ?? 'root'})`, () => {
  const lab = new NamespacesLab();
  let browser: Browser;
  /** Ann has admin access to alpha's console, and Bob has read-only access to gamma's. */
  let ann: Page;
  let bob: Page;
  const complaints: string[][] = [];
  let urls: Record<'watch' | 'steer', { urls: string[] }>;

  const verdict = (page: Page, text: string | RegExp): Promise<void> => waitForText(page, '#verdict h2', text);
  const runAdminAction = async (title: string, dryRun: RegExp, fields: Record<string, string> = {}): Promise<void> => {
    await ann.getByRole('button', { name: title, exact: true }).click();
    for (const [id, value] of Object.entries(fields)) {
      await (id === '#to' ? ann.selectOption(id, value) : ann.fill(id, value));
    }
    await waitForText(ann, '#outcome', dryRun);

    await ann.click('#confirm');
    await waitForText(ann, '#step', 'Done');
    await ann.keyboard.press('Escape');
  };

  beforeAll(async () => {
    const server = { service: { command: ['/bin/sleep', 'infinity'] }, name: 'httpd' };
    const web = { ...numberedPackageConfig(NODES, 0, server), exclusive: false, checks: [{ file: '/etc/passwd' }] };
    const smtpd = { ...server, name: 'smtpd', service: { command: ['/bin/sleep', '1d'] } };
    const packages = {
      web,
      mail: { ...numberedPackageConfig(['beta', 'gamma', 'alpha'], 1, smtpd), exclusive: false },
    };
    await lab.build(
      consoleScenario(NODES, {
        timing: { nodeTimeout: '2s' },
        console: { listen: '0.0.0.0:7780', control: true },
        packages,
      }),
    );
    [browser] = await Promise.all([
      launchBrowser(lab.namespaceOf('client')),
      ...NODES.map((node) => lab.startDaemon(node)),
    ]);
    lab.begin();
    urls = JSON.parse((await lab.runCommand('beta', ['console', '--json'])).stdout) as typeof urls;
    const visit = async (url: string, colorScheme: 'light' | 'dark'): Promise<Page> => {
      // The companion process starts listening shortly after its daemon starts.
      const opened = await vi.waitFor(() => openPage(browser, url, { colorScheme }), {
        timeout: 30_000,
        interval: 500,
      });
      complaints.push(opened.complaints);
      await opened.page.selectOption('#span', '1 min');
      return opened.page;
    };
    [ann, bob] = await Promise.all([visit(urls.steer.urls[0]!, 'light'), visit(urls.watch.urls[2]!, 'dark')]);
  });

  // A dialog that a failed test has left open would block the tests after it.
  afterEach(async () => {
    for (const page of [ann, bob]) await page.keyboard.press('Escape');
  });

  afterAll(async () => {
    await browser?.close();
    await lab.destroy();
  });

  test('the console of any node shows a healthy cluster with programs and checks, and removes the token from the URL', async () => {
    for (const page of [ann, bob]) {
      await verdict(page, 'Healthy');
      await waitForText(page, '#packages [data-key=mail] .holder', 'beta');
      expect(await page.locator('.topology:visible .nic.good').count()).toBe(9);
      expect(page.url()).not.toContain('#');
    }
    await waitForText(ann, '#packages [data-key=web]', /httpd running.*alpha.*beta.*gamma/s);
    expect(await bob.locator('.admin-action:visible').count()).toBe(0);
    await ann.fill('#name', 'Ann');
    await ann.locator('#name').blur();
    // Wait so that the timeline in the screenshots is filled.
    if (SCREENSHOT_FOLDER) await lab.runUntil(55_000);
    await saveScreenshot(ann, 'all-well');
  });

  test('the packages are above the node cards, which use the whole width, and each network has its own line', async () => {
    await verdict(ann, 'Healthy');
    const boxOf = async (selector: string) => (await ann.locator(selector).boundingBox())!;
    const [packages, nodes, board] = await Promise.all([boxOf('#held'), boxOf('#cluster'), boxOf('#board')]);
    expect(packages.y + packages.height).toBeLessThan(nodes.y);
    expect(nodes.width).toBeCloseTo(board.width, 0);
    for (const property of ['stroke', 'strokeDasharray']) {
      const styles = `[...document.querySelectorAll('.wide .cable.noted')].map((it) => getComputedStyle(it).${property})`;
      expect(new Set(await ann.evaluate<string[]>(styles)).size).toBe(2);
    }
  });

  test(
    'an audit can be run from the console, which keeps updating meanwhile',
    { tags: 'release', timeout: 660_000 },
    async () => {
      await bob.click('#audit');
      await waitForText(bob, '#answer pre', /Simulating.* (?!1 )\d+ s/);
      expect(await bob.locator('body').getAttribute('data-state')).toBe('live');
      await bob.locator('#answer pre', { hasNotText: 'Simulating each' }).waitFor({ timeout: 600_000 });
      const text = await bob.locator('#answer pre').textContent();
      expect(text).toMatch(/power-off alpha/);
      expect(text).toMatch(/single points? of failure/i);
      await bob.keyboard.press('Escape');
    },
  );

  test('the console hides the cluster for an invalid token, and with a valid one can poll all NICs and switch themes', async () => {
    await bob.evaluate(`location.hash = 'watch-0'`);
    await waitForText(bob, '#refused', 'This token is not valid');
    expect(await bob.locator('#board').isVisible()).toBe(false);
    await bob.fill('#token', urls.watch.urls[0]!);
    await bob.keyboard.press('Enter');
    await bob.click('#poll');
    await bob.locator('#answer .matrix').first().waitFor();
    await bob.keyboard.press('Escape');
    for (const ground of ['#ffffff', '#14171c']) {
      await bob.keyboard.press('t');
      expect(await bob.evaluate(`getComputedStyle(document.body).getPropertyValue('--ground')`)).toBe(ground);
    }
  });

  test('a failed NIC appears in the local and a remote console, with its location and cause', async () => {
    await lab.injectFault(parseFault('cut alpha.eth0'));
    for (const page of [ann, bob]) await waitForText(page, '#nodes [data-key=alpha]', 'down (no carrier)');
    await verdict(bob, 'eth0 on alpha is down');
    await waitForText(ann, '.culprit', /alpha\/eth0/);
    await waitForText(ann, '#verdict .banner.warn', 'Clients are not affected');
    await waitForText(ann, '#facts', /Services up.*2 of 2.*Last failover.*ago.*alpha: eth0 → eth1/s);
    await saveScreenshot(ann, 'dead-card');
    await ann.getByRole('button', { name: 'alpha moved its addresses on network public from eth0 to eth1' }).click();
    await waitForText(ann, '#answer', /Preceding events.*eth0 on alpha is down/s);
    await ann.locator('#answer').getByRole('button', { name: 'eth0 on alpha is down' }).click();
    await waitForText(ann, '#answer', 'the interface lost carrier');

    await ann.keyboard.press('Escape');
  });

  test(
    'the console has no accessibility violations in either theme and needs no horizontal scrolling on a phone',
    { tags: 'release' },
    async () => {
      expect([...(await accessibilityViolations(ann)), ...(await accessibilityViolations(bob))]).toEqual([]);
      await ann.setViewportSize(PHONE_VIEWPORT);
      expect(await pageOverflowPx(ann)).toBeLessThanOrEqual(0);
      expect(await drawingOverflowPx(ann)).toBeLessThanOrEqual(0);
      expect(await accessibilityViolations(ann)).toEqual([]);
      await saveScreenshot(ann, 'phone', 1800);
      await ann.setViewportSize(DESKTOP_VIEWPORT);
      await lab.clearFault(parseFault('cut alpha.eth0'));
    },
  );

  test(
    'the web console of one node shows a program, an alarm and an operator action from another node',
    { tags: 'release' },
    async () => {
      await waitForText(ann, '#packages [data-key=mail]', 'smtpd running');
      await waitForText(ann, '#nodes [data-key=beta]', /10\.77\.0\.2.*valid.*virtual IPs allowed/s);
      await lab.injectFault(parseFault('cut beta.eth1'));
      await lab.runCommand('beta', ['link', 'lock', 'eth1', '--reason', 'new cable']);
      await waitForText(ann, '#verdict', /eth1 on beta is down.*related finding/s);
      await waitForText(ann, '#nodes [data-key=beta]', /Standby interface not ready.*eth1.*locked by .*new cable/s);
      await waitForText(ann, '#events', /Alarm on beta: standby.*eth1/);
      await waitForText(ann, '#events', 'On beta: Interface eth1 was locked');
      await lab.clearFault(parseFault('cut beta.eth1'));
      await lab.runCommand('beta', ['link', 'unlock', 'eth1']);
      await waitForText(ann, '#events', 'Alarm on beta resolved');
    },
  );

  test(
    'move, lock and interface switch run after a dry run in the console, and other viewers see who ran them',
    { tags: 'release' },
    async () => {
      await runAdminAction('Move mail', /gamma/, { '#to': 'gamma' });
      await waitForText(bob, '#packages [data-key=mail] .holder', 'gamma');
      for (const page of [ann, bob]) {
        await waitForText(page, '#events', 'The request "move mail to gamma" by Ann succeeded');
      }
      await runAdminAction('Lock web', /dry run: .*web/, { '#reason': SCREENSHOT_FOLDER ? 'new index' : HOSTILE });
      await waitForText(bob, '#events', `Ann locked package web: ${SCREENSHOT_FOLDER ? 'new index' : HOSTILE}`);
      expect(await bob.locator('main img').count()).toBe(0);
      await runAdminAction('Unlock web', /dry run: .*web/);
      await verdict(bob, 'Healthy');
      await runAdminAction('Switch interface (public) on this node', /from eth. to eth./);
      expect(lab.journal()).toContainEqual(
        expect.objectContaining({ node: 'alpha', event: 'switch-done', cause: 'operator' }),
      );
    },
  );

  test("the console's failover drill dialog shows the same dry run as `baton drill`", { tags: 'release' }, async () => {
    await ann.getByRole('button', { name: 'Drill mail' }).click();
    const { stdout } = await lab.runCommand('alpha', ['drill', 'mail', '--dry-run', '--json']);
    await waitForText(ann, '#outcome', (JSON.parse(stdout) as { text: string }).text.split('\n')[0]!);
    if (SCREENSHOT_FOLDER) {
      await ann.click('#confirm');
      await waitForText(ann, '#events', /"drill mail" by Ann (succeeded|failed)/);
      expect(lab.journal()).toContainEqual(expect.objectContaining({ event: 'drill', package: 'mail' }));
      console.log(await ann.locator('#outcome').textContent());
    }
    await ann.keyboard.press('Escape');
  });

  test(
    'a what-if analysis can be started by keyboard, and past events can be searched and scrolled',
    { tags: 'release' },
    async () => {
      await bob.keyboard.press('w');
      await bob.keyboard.type('power-off alpha\n');
      await waitForText(bob, '#answer pre', /web.*beta/s);

      await bob.keyboard.press('Escape');
      // On a busy machine, the interface failed more than a minute ago.
      await bob.selectOption('#span', '15 min');
      await bob.fill('#find', 'eth0 alpha down');
      await expect.poll(() => bob.locator('#events li').count(), { timeout: 10_000 }).toBe(1);
      await bob.fill('#find', '');
      await bob.locator('#back').press('Home');
      await waitForText(bob, '#events', 'There are no events in this time range');
      await bob.keyboard.press('.');
      await waitForText(bob, '#events', 'mail is running on gamma');
      await bob.selectOption('#span', '1 min');
    },
  );

  test('the console identifies a broken trunk and infers the two switches from it', { tags: 'release' }, async () => {
    await lab.injectFault(parseFault('trunk left-right'));
    await waitForText(bob, '.culprit', /trunk/);
    await bob.locator('.wide .topology .trunk.broken').waitFor({ state: 'attached' });
    await verdict(bob, /trunk .* has failed|[Nn]etwork public is (cut off|split)/);
    await waitForText(bob, '#verdict', 'may be cut off');
    expect(await bob.locator('#verdict').textContent()).not.toContain('not affected');
    await saveScreenshot(bob, 'split');
    await lab.clearFault(parseFault('trunk left-right'));
    await bob.locator('.wide .topology .trunk.broken').waitFor({ state: 'detached' });
    await verdict(bob, /Healthy|standby interface|impaired/);
  });

  test(
    'when a node loses power, other consoles show the failover and its own console shows a lost connection',
    { tags: 'release' },
    async () => {
      await lab.injectFault(parseFault('power-off alpha'));
      await verdict(bob, 'Node alpha is offline');
      await waitForText(bob, '#verdict .banner.warn', /web .* is being served by beta/);
      await waitForText(bob, '#facts', 'web: alpha → beta');
      await waitForText(bob, '#packages [data-key=web] .holder', 'beta');
      await waitForText(ann, '#cut-off', 'No connection to this node');
      expect(await ann.locator('#verdict').isVisible()).toBe(false);
      expect(await ann.evaluate(`getComputedStyle(document.getElementById('board')).filter`)).toBe('grayscale(1)');
      await saveScreenshot(bob, 'dead-node');

      expect(complaints.flat()).toEqual([]);
    },
  );
});

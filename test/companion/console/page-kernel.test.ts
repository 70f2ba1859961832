/**
 * The live page in a real browser, against three daemons on the kernel lab. The tests are one story. With BATON_PICTURES=docs/pictures
 * they make the screenshots, and try what takes longer. BATON_AUDIT=1 adds the audit, which takes some 20 s of a processor.
 */
import { loadavg } from 'node:os';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { NamespacesLab, refusal } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../src/drill/fault.js';
import {
  CHROMIUM,
  complaintsOfAxe,
  DESK,
  launch,
  open,
  overflowPx,
  PHONE,
  picture,
  PICTURES,
  shown,
} from './browser.js';
import { networkOf, packageOf } from './network.js';

const NODES = ['alpha', 'beta', 'gamma'];
const HOSTILE = '<img src=x onerror=alert(1)>';
const lacks = refusal() ?? (CHROMIUM === undefined ? 'needs chromium' : null);

describe.skipIf(lacks !== null)(`the live page on the kernel lab (${lacks ?? 'root'})`, () => {
  const lab = new NamespacesLab();
  let browser: Browser;
  /** Ann steers from alpha's page; Bob watches gamma's. */
  let ann: Page;
  let bob: Page;
  const complaints: string[][] = [];
  let urls: Record<'watch' | 'steer', { urls: string[] }>;

  const verdict = (page: Page, text: string | RegExp): Promise<void> => shown(page, '#verdict h2', text);
  const steer = async (title: string, dryRun: RegExp, fields: Record<string, string> = {}): Promise<void> => {
    await ann.getByRole('button', { name: title, exact: true }).click();
    for (const [id, value] of Object.entries(fields))
      await (id === '#to' ? ann.selectOption(id, value) : ann.fill(id, value));
    await shown(ann, '#outcome', dryRun);

    await ann.click('#confirm');
    await shown(ann, '#step', 'Done');
    await ann.keyboard.press('Escape');
  };

  beforeAll(async () => {
    const server = { service: { command: ['/bin/sleep', 'infinity'] }, name: 'httpd' };
    const web = { ...packageOf(NODES, 0, server), exclusive: false, checks: [{ file: '/etc/passwd' }] };
    const smtpd = { ...server, name: 'smtpd', service: { command: ['/bin/sleep', '1d'] } };
    const packages = { web, mail: { ...packageOf(['beta', 'gamma', 'alpha'], 1, smtpd), exclusive: false } };
    await lab.build(
      networkOf(NODES, { timing: { nodeTimeout: '2s' }, console: { listen: '0.0.0.0:7780', control: true }, packages }),
    );
    [browser] = await Promise.all([launch(lab.namespaceOf('client')), ...NODES.map((node) => lab.startDaemon(node))]);
    lab.begin();
    urls = JSON.parse((await lab.operate('beta', ['console', '--json'])).stdout) as typeof urls;
    const visit = async (url: string, colorScheme: 'light' | 'dark'): Promise<Page> => {
      // The companion begins to listen a moment after its daemon.
      const opened = await vi.waitFor(() => open(browser, url, { colorScheme }), { timeout: 30_000, interval: 500 });
      complaints.push(opened.complaints);
      await opened.page.selectOption('#span', '1 min');
      return opened.page;
    };
    [ann, bob] = await Promise.all([visit(urls.steer.urls[0]!, 'light'), visit(urls.watch.urls[2]!, 'dark')]);
  });

  afterAll(async () => {
    await browser?.close();
    await lab.destroy();
  });

  test('all is well on any node, with programs and checks, and the token has left the address bar', async () => {
    for (const page of [ann, bob]) {
      await verdict(page, 'All is well');
      await shown(page, '#packages [data-key=mail] .holder', 'beta');
      expect(await page.locator('.topology .nic.good').count()).toBe(9);
      expect(page.url()).not.toContain('#');
    }
    await shown(ann, '#packages [data-key=web]', /httpd running.*alpha.*beta.*gamma/s);
    expect(await bob.locator('.deed:visible').count()).toBe(0);
    await ann.fill('#name', 'Ann');
    await ann.locator('#name').blur();
    // So that the lanes of the pictures are filled.
    if (PICTURES) await lab.runUntil(55_000);
    await picture(ann, 'all-well');
  });

  test.runIf(process.env['BATON_AUDIT'])(
    'the audit is asked from the page, which stays live meanwhile',
    async () => {
      const askedAt = Date.now();
      await bob.click('#audit');
      await shown(bob, '#answer pre', /simulator.* 2 s/);
      expect(await bob.locator('body').getAttribute('data-state')).toBe('live');
      await bob.locator('#answer pre', { hasNotText: 'Trying every' }).waitFor({ timeout: 600_000 });
      const text = await bob.locator('#answer pre').textContent();
      console.log(`${text}\nafter ${Date.now() - askedAt} ms; load ${loadavg()[0]}`);
      expect(text).toMatch(/power-off alpha/);
      expect(text).toMatch(/single points? of failure/i);
      await bob.keyboard.press('Escape');
    },
    660_000,
  );

  test('a wrong token hides the cluster and asks for another; all NICs are asked; the theme changes', async () => {
    await bob.evaluate(`location.hash = 'watch-0'`);
    await shown(bob, '#refused', 'no token of this cluster');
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

  test('a dead card shows within a second, on its own node and on another, with culprit and cause', async () => {
    const seenAt = (page: Page): Promise<number> =>
      page.evaluate<number>(`new Promise((resolve) => new MutationObserver(() => {
        if (document.querySelector('#nodes [data-key=alpha]').textContent.includes('down: no carrier')) resolve(Date.now());
      }).observe(document.body, { subtree: true, childList: true, characterData: true }))`);
    const seen = Promise.all([seenAt(ann), seenAt(bob)]);
    const cutAt = Date.now();
    await lab.inflict(parseFault('cut alpha.eth0'));
    const afterMs = (await seen).map((at) => at - cutAt);
    console.log(`from the cut to the page: ${afterMs.join(' ms on its node, ')} ms on another; load ${loadavg()[0]}`);
    // A busy machine keeps no promise of time.
    expect(Math.max(...afterMs)).toBeLessThan(loadavg()[0]! < 2 ? 1000 : 10_000);
    await verdict(bob, 'eth0 of alpha is down');
    await shown(ann, '.culprit', 'alpha/eth0 is down: there is no signal on the cable');
    await picture(ann, 'dead-card');
    await ann.getByRole('button', { name: 'alpha has switched public from eth0 to eth1' }).click();
    await shown(ann, '#answer', /Just before.*eth0 of alpha is down/s);
    await ann.locator('#answer').getByRole('button', { name: 'eth0 of alpha is down' }).click();
    await shown(ann, '#answer', 'there is no signal on the cable');

    await ann.keyboard.press('Escape');
  });

  test('axe finds nothing in light or in dark, and a phone needs no scrolling sideways', async () => {
    expect([...(await complaintsOfAxe(ann)), ...(await complaintsOfAxe(bob))]).toEqual([]);
    await ann.setViewportSize(PHONE);
    expect(await overflowPx(ann)).toBeLessThanOrEqual(0);
    await picture(ann, 'phone', 1100);
    await ann.setViewportSize(DESK);
    await lab.heal(parseFault('cut alpha.eth0'));
  });

  test('a program, an alarm and an action of beta show on the page of alpha', async () => {
    await shown(ann, '#packages [data-key=mail]', 'smtpd running');
    await shown(ann, '#nodes [data-key=beta]', /carries 10\.77\.0\.2.*valid.*gate open/s);
    await lab.inflict(parseFault('cut beta.eth1'));
    await lab.operate('beta', ['link', 'lock', 'eth1', '--reason', 'new cable']);
    await shown(ann, '#verdict', 'beta: standby eth1 is not fit');
    await shown(ann, '#nodes [data-key=beta]', /standby eth1 is not fit.*locked by .*new cable/s);
    await shown(ann, '#events', 'Alarm on beta: standby eth1 is not fit');
    await shown(ann, '#events', /link-locked.*eth1 on beta/);
    await lab.heal(parseFault('cut beta.eth1'));
    await lab.operate('beta', ['link', 'unlock', 'eth1']);
    await shown(ann, '#events', 'Alarm on beta is over');
  });

  test('move, lock and switch are done after their dry run, and others see who did it', async () => {
    await steer('Move mail', /gamma/, { '#to': 'gamma' });
    await shown(bob, '#packages [data-key=mail] .holder', 'gamma');
    for (const page of [ann, bob]) await shown(page, '#events', 'Done for Ann: move mail to gamma');
    await steer('Lock web', /would/, { '#reason': PICTURES ? 'new index' : HOSTILE });
    await shown(bob, '#events', `Ann has locked web: ${PICTURES ? 'new index' : HOSTILE}`);
    expect(await bob.locator('main img').count()).toBe(0);
    await steer('Unlock web', /would/);
    await verdict(bob, 'All is well');
    await steer('Switch public to another NIC', /goes from eth. to eth./);
    expect(lab.journal()).toContainEqual(
      expect.objectContaining({ node: 'alpha', event: 'switch-done', cause: 'operator' }),
    );
  });

  test('the drill shows the dry run of its command', async () => {
    await ann.getByRole('button', { name: 'Drill mail' }).click();
    const { stdout } = await lab.operate('alpha', ['drill', 'mail', '--dry-run', '--json']);
    await shown(ann, '#outcome', (JSON.parse(stdout) as { text: string }).text.split('\n')[0]!);
    if (PICTURES) {
      await ann.click('#confirm');
      await shown(ann, '#events', /(Done|Failed) for Ann: drill mail/);
      expect(lab.journal()).toContainEqual(expect.objectContaining({ event: 'drill', package: 'mail' }));
      console.log(await ann.locator('#outcome').textContent());
    }
    await ann.keyboard.press('Escape');
  });

  test('what-if is asked from the keyboard, and the past is searched and scrolled', async () => {
    await bob.keyboard.press('w');
    await bob.keyboard.type('power-off alpha\n');
    await shown(bob, '#answer pre', /web.*beta/s);

    await bob.keyboard.press('Escape');
    await bob.fill('#find', 'eth0 alpha down');
    await expect.poll(() => bob.locator('#events li').count(), { timeout: 10_000 }).toBe(1);
    await bob.fill('#find', '');
    await bob.locator('#back').press('Home');
    await shown(bob, '#events', 'Nothing happened in this time');
    await bob.keyboard.press('.');
    await shown(bob, '#events', 'mail is running on gamma');
  });

  test('a broken trunk is named, and the two switches are learnt from it', async () => {
    await lab.inflict(parseFault('trunk left-right'));
    await shown(bob, '.culprit', 'the trunk between their switches');
    await bob.locator('.topology .trunk.broken').waitFor({ state: 'attached' });
    await verdict(bob, 'Net public is split');
    await picture(bob, 'split');
    await lab.heal(parseFault('trunk left-right'));
    await bob.locator('.topology .trunk.whole').waitFor({ state: 'attached' });
    await verdict(bob, /All is well|Not all/);
  });

  test('a node loses its power: the others show the takeover, and its own page is not green', async () => {
    await lab.inflict(parseFault('power-off alpha'));
    await verdict(bob, 'alpha is lost');
    await shown(bob, '#packages [data-key=web] .holder', 'beta');
    await shown(ann, '#cut-off', 'No word from this node');
    expect(await ann.locator('#verdict').isVisible()).toBe(false);
    expect(await ann.evaluate(`getComputedStyle(document.getElementById('board')).filter`)).toBe('grayscale(1)');
    await picture(bob, 'dead-node');

    expect(complaints.flat()).toEqual([]);
  });
});

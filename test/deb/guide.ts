/**
 * Follows the pages of the guide word for word, in the order of the manual's index, while a client sends requests to the
 * virtual IP. With BATON_DEB_BY_HAND=SCRIPT, it only prepares the machines, and writes a script that types into them.
 */

import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/config/version.js';
import { parseTutorial } from '../docs/tutorial-steps.js';
import { waitUntil } from '../kit/wait.js';
import { serveByHand } from './guide-by-hand.js';
import { GuideSite } from './guide-site.js';
import { ADDRESS, type DebTestStep } from './life-cycle.js';
import type { DebianTestSite } from './site.js';

/** In these sections, the address is not in service, or the reader causes a failure. Every other section must lose no request. */
const UNPLANNED = /^(?:Installing|Starting the first server|Testing|Shut everything down|Removing the whole cluster)/;

/** Each request has its own connection, and fails before TCP would repeat a lost SYN. */
const CLIENT = [
  ...'curl --silent --noproxy * --rate 50/s --max-time 0.95 --header Connection:close --write-out'.split(' '),
  '%{stderr}%{http_code} %{errormsg}\n',
  `http://${ADDRESS}/[1-100000]`,
];
const RECEIVERS = fileURLToPath(new URL('test/companion/notify/listeners.js', packageRoot()));

const readPage = (path: string): string => readFileSync(new URL(`docs/${path}`, packageRoot()), 'utf8');
/** This page uses no server, so test/docs/scenario-guide-slow.test.ts follows it. */
const SCENARIO_PAGE = 'guide/scenarios.md';
const PAGES = [...new Set(readPage('README.md').match(/(?<=\()guide\/[\w-]+\.md/g))].filter(
  (page) => page !== SCENARIO_PAGE,
);

let guide: GuideSite;
const helpers: ChildProcess[] = [];
const stopHelpers = (): void => helpers.splice(0).forEach((helper) => helper.kill());

/** Runs a program on the LAN, with its standard error in the file `log`. */
function startHelper({ lan, folder }: DebianTestSite, words: string[], log: string): void {
  const file = openSync(join(folder, log), 'w');
  const helper = spawn('ip', ['netns', 'exec', lan.name, ...words], { stdio: ['ignore', 'ignore', file] });
  closeSync(file);
  helper.unref();
  helpers.push(helper);
}

const linesOf = ({ folder }: DebianTestSite, log: string): string[] =>
  readFileSync(join(folder, log), 'utf8').split('\n').slice(0, -1);

/** Waits for the request that is in progress, and returns the results of all requests so far. */
async function finishedRequests(site: DebianTestSite): Promise<string[]> {
  const { length } = linesOf(site, 'requests');
  await waitUntil('the client finishes a request', () => linesOf(site, 'requests').length > length);
  return linesOf(site, 'requests');
}

async function followPage(site: DebianTestSite, page: string): Promise<string> {
  let answered = 0;
  let judged = linesOf(site, 'requests').length;
  for (const section of readPage(page).split(/^## /m)) {
    const steps = parseTutorial(section);
    if (steps.length === 0) continue;
    for (const step of steps) await (step.kind === 'manual' ? guide.doByHand(step) : guide.type(step));
    const results = (await finishedRequests(site)).slice(judged);
    judged += results.length;
    if (UNPLANNED.test(section)) continue;
    const lost = results.filter((result) => result !== '200 ');
    assert.deepEqual(lost, [], `"${section.split('\n')[0]}" lost ${lost.length} of ${results.length} requests`);
    answered += results.length;
  }
  return `planned steps lost 0 of ${answered} requests`;
}

export const GUIDE_STEPS: Record<string, DebTestStep> = {
  async 'the third machine, the mail server and the client start'(site) {
    guide = new GuideSite(site);
    await guide.prepare();
    process.once('exit', stopHelpers);
    startHelper(site, [process.execPath, RECEIVERS, '10.77.0.254', site.folder, '25'], 'receivers');
    const script = process.env['BATON_DEB_BY_HAND'];
    if (script !== undefined) await serveByHand(guide, site.folder, script);
    startHelper(site, CLIENT, 'requests');
  },

  ...Object.fromEntries(PAGES.map((page) => [page, (site: DebianTestSite) => followPage(site, page)])),

  async 'the failures were reported, and nothing of baton remains'(site) {
    stopHelpers();
    assert.match(linesOf(site, 'smtp').join('\n'), /Subject: [^\\]*WARNING/);
    assert.match(linesOf(site, 'http').join('\n'), /is DOWN/);
    for (const name of ['alpha', 'beta', 'gamma']) {
      assert.equal(guide.server(name).run('find /etc /var/lib /usr/lib -name "baton*"; nft list tables'), '');
    }
    assert(!(await guide.run('client', `ping -c 1 -W 1 ${ADDRESS}`)).ok);
  },
};

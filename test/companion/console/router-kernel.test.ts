/**
 * Tests the web console's server from an HTTP client: tokens, bad input, confirmations, an unresponsive daemon and its
 * port.
 */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get } from 'node:https';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { WebConsoleConfig } from '../../../src/base/model/web-console.js';
import type {
  LiveUpdate,
  ActionResult,
  TimelineResponse,
  PageRegionId,
} from '../../../src/companion/console/protocol.js';
import { SimulationRunner } from '../../../src/companion/console/simulation-runner.js';
import { addRotationKey, dropOldKey } from '../../../src/config/key.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { startLab } from '../../kit/simulator.js';
import { GATEWAY, consoleScenario, numberedPackageConfig } from './network.js';
import { freePort, startSimulatedConsole, type SimulatedConsole } from './simulated-page.js';

const NODES = ['alpha', 'beta', 'gamma'];
const MOVE = { kind: 'package-move', name: 'web', by: 'Ann', to: 'beta' };
const PATIENTLY = { timeout: 20_000 };

let lab: SimulatorLab;
let page: SimulatedConsole;

beforeAll(async () => {
  lab = await startLab(consoleScenario(NODES, { packages: { web: numberedPackageConfig(NODES, 0) } }));
  await lab.runUntil(3000);
  page = await startSimulatedConsole(lab, 'alpha');
});
afterAll(() => page.close());

async function another(settings: Partial<WebConsoleConfig> = {}): Promise<SimulatedConsole> {
  const one = await startSimulatedConsole(lab, 'alpha', settings);
  onTestFinished(() => one.close());
  return one;
}

function post(path: string, token: string, body: object | string, { url } = page): Promise<Response> {
  const headers = { authorization: `Bearer ${token}` };
  return fetch(url + path, { method: 'POST', headers, body: typeof body === 'string' ? body : JSON.stringify(body) });
}

async function outcomeOf(path: string, body: object): Promise<ActionResult> {
  return (await (await post(path, page.token('steer'), body)).json()) as ActionResult;
}

async function watch(of: SimulatedConsole, name: string): Promise<{ frames: LiveUpdate[]; ended: Promise<unknown> }> {
  const { status, body } = await post('live', of.token('watch'), { name }, of);
  if (status !== 200) throw new Error(`the console answered ${status}; its alarms: ${JSON.stringify(of.seen.alarms)}`);
  const frames: LiveUpdate[] = [];
  const read = async (): Promise<void> => {
    let rest = '';
    for await (const piece of body!.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + piece).split('\n');
      rest = lines.pop()!;
      frames.push(...lines.map((line) => JSON.parse(line) as LiveUpdate));
    }
  };
  return { frames, ended: read().catch(() => undefined) };
}

describe('access control', () => {
  test('without a token, the server returns only an empty page with a strict CSP and no cluster data', async () => {
    const response = await fetch(page.url);
    expect(response.headers.get('content-security-policy')).toMatch(/^default-src 'none'; .*frame-ancestors 'none'$/);
    expect(response.headers.get('content-security-policy')).not.toMatch(/unsafe|http|\*/);
    expect(await response.text()).not.toMatch(/alpha|shop/);
    for (const path of ['live', 'past', 'cause', 'hearing', 'what-if', 'audit', 'dry-run', 'confirm']) {
      expect((await post(path, `steer-${'0'.repeat(40)}`, MOVE)).status, path).toBe(401);
    }
  });

  test('the metrics endpoint accepts a token only in the Authorization header', async () => {
    const token = page.token('watch');
    expect((await fetch(`${page.url}metrics?token=${token}`, { headers: { cookie: `token=${token}` } })).status).toBe(
      401,
    );
    const response = await fetch(`${page.url}metrics`, { headers: { authorization: `Bearer ${token}` } });
    expect([response.status, response.headers.get('content-type')]).toEqual([200, expect.stringContaining('text')]);
  });

  test('a read-only token cannot run commands, and with control: false no token can', async () => {
    const still = await another({ control: false });
    for (const path of ['dry-run', 'confirm']) {
      expect((await post(path, page.token('watch'), MOVE)).status).toBe(403);
      expect(await (await post(path, still.token('steer'), MOVE, still)).text()).toContain('control: true');
    }
    expect([...page.seen.asked, ...still.seen.asked]).toEqual([]);
  });

  test('a token stops working when its key is retired, even for a connected viewer', async () => {
    const one = await another();
    const old = one.token('watch');
    const { ended } = await watch(one, 'Ann');
    const statusOf = async (token: string): Promise<number> => (await post('cause', token, { id: 1 }, one)).status;
    addRotationKey(one.key);
    await expect.poll(() => statusOf(one.token('watch')), PATIENTLY).toBe(200);
    expect(await statusOf(old)).toBe(200);
    dropOldKey(one.key);
    await ended;
    expect(await statusOf(old)).toBe(401);
  });

  test.each([
    ['dry-run', '{', 400, 'a JSON object'],
    ['dry-run', { ...MOVE, kind: 'cluster-halt' }, 400, '"kind" must be one of'],
    ['dry-run', { ...MOVE, by: ' ' }, 400, 'Enter your name'],
    ['dry-run', { ...MOVE, by: 'a\u001b[2J' }, 400, '"by" must be one line'],
    ['dry-run', { ...MOVE, kind: 'package-lock', lasts: 'soon' }, 200, 'is not a valid duration'],
    ['dry-run', { ...MOVE, kind: 'drill', name: '--help' }, 200, 'does not exist'],
    ['dry-run', { reason: 'x'.repeat(20_000) }, 413, 'at most'],
    ['what-if', { faults: 'kill alpha; --json' }, 200, 'Enter a fault'],
    ['past', { spanMs: 1e12 }, 400, '"spanMs" must be a number'],
    ['cause', { id: 1e9 }, 200, 'no longer has this event'],
    ['companion/console/router.js', {}, 404, 'page does not exist'],
  ])('the console server rejects bad input with a clear message (case %#: %s)', async (path, body, status, words) => {
    const response = await post(path, page.token('steer'), body);
    expect([response.status, await response.text()]).toEqual([status, expect.stringContaining(words)]);
  });
});

test("a console action needs a prior dry run, runs only once and is logged with the user's name", async () => {
  page.seen.asked.length = page.requesters.length = 0;
  expect((await outcomeOf('confirm', { ...MOVE, confirmation: 'made up' })).ok).toBe(false);
  const { confirmation } = await outcomeOf('dry-run', MOVE);
  expect(page.seen.notes).toEqual([]);
  const both = await Promise.all([1, 2].map(() => outcomeOf('confirm', { confirmation, to: 'gamma' })));
  expect(both.map(({ ok }) => ok).sort()).toEqual([false, true]);
  const move = { ask: 'package-move', package: 'web', to: 'beta' };
  expect(page.seen.asked).toEqual(
    [true, true, false].map((dryRun) => ({ ...move, dryRun, by: 'web console, admin token, from 127.0.0.1' })),
  );
  expect(page.requesters).toEqual(Array(3).fill('web console, admin token, from 127.0.0.1'));
  const evidence = { by: 'Ann', role: 'admin', address: '127.0.0.1', to: 'beta' };
  expect(page.seen.notes).toMatchObject(
    ['asked', 'done'].map((to) => ({ event: 'console', package: 'web', to, evidence })),
  );
});

test('viewers see each other, receive only changed regions and are notified when batond stops responding', async () => {
  const one = await another();
  const before = { looks: page.seen.looks, at: performance.now() };
  const [{ frames }] = await Promise.all([watch(one, 'Ann'), watch(one, '<Bob>')]);
  await expect.poll(() => frames.length, PATIENTLY).toBeGreaterThan(0);
  await expect.poll(() => frames.at(-1)!.title, PATIENTLY).toBe('Healthy · shop');
  const count = frames.length;
  await expect.poll(() => frames.length, PATIENTLY).toBeGreaterThan(count);
  expect(frames.findLast(({ regions }) => regions.watchers)!.regions.watchers).toMatch(/^2 viewers: .*&lt;Bob&gt;/);
  expect(frames.at(-1)!.regions).not.toHaveProperty('packages');
  one.seen.hangs = true;
  await expect.poll(() => frames.at(-1)!.isSilent, PATIENTLY).toBe(true);
  expect(frames.findLast(({ regions }) => regions.verdict)!.regions.verdict).toContain(
    'batond on alpha is not responding',
  );
  one.seen.hangs = false;
  await expect.poll(() => frames.at(-1)!.title, PATIENTLY).toBe('Healthy · shop');
  // The other console had no viewers during this test. It polls every 10 s, and once more for the events of the
  // previous test.
  expect(page.seen.looks - before.looks).toBeLessThanOrEqual(2 + (performance.now() - before.at) / 10_000);
  expect(page.others['beta']!.questions).toBe(0);
});

describe.concurrent('with a connected viewer', () => {
  const last = (frames: LiveUpdate[], region: PageRegionId): string =>
    frames.findLast(({ regions }) => regions[region])?.regions[region] ?? '';

  test('the console shows each alarm and event of other nodes once in local time, and names a node that does not answer', async (context) => {
    const one = await startSimulatedConsole(lab, 'alpha');
    context.onTestFinished(() => one.close());
    const { beta, gamma } = one.others as Record<'beta' | 'gamma', (typeof one.others)[string]>;
    const now = 7e9;
    beta.adds = { now, alarms: [{ since: now, what: 'log', about: {}, text: 'the disk is full', details: {} }] };
    const line = { node: 'beta', time: '2030-01-01T00:00:00Z', cause: 'log', evidence: { text: 'the disk is full' } };
    beta.past.addLogLine({ ...line, at: now - 120_000, event: 'alarm-cleared' });
    beta.past.addLogLine({ ...line, at: now - 1000, event: 'alarm-raised' });
    beta.past.addLogLine({ ...line, at: now - 1000, event: 'coordinator', to: 'somebody' });
    gamma.stop();
    const { frames } = await watch(one, 'Ann');
    await context.expect.poll(() => beta.questions, PATIENTLY).toBeGreaterThan(1);
    beta.past.addLogLine({ ...line, at: now - 900, event: 'drill', cause: 'failed' });
    const stretch = { spanMs: 60_000, until: null, widthPx: 500, zoneMs: 0, isAll: true };
    const events = async () =>
      ((await (await post('past', one.token('watch'), stretch, one)).json()) as TimelineResponse).events;
    await context.expect.poll(events, PATIENTLY).toContain('On beta: Failover drill');
    expect((await events()).match(/Alarm[^<]*|somebody/g)).toEqual(['Alarm on beta: the disk is full']);
    expect(last(frames, 'verdict')).toMatch(
      /Log file not writable.*Warning on beta.*The disk is full.*cannot get details from gamma.*TCP port \d+ is closed/,
    );
    expect(last(frames, 'nodes')).toMatch(/"beta".*the disk is full.*"gamma".*no details.*firewall/s);
    expect(frames.map(({ title }) => title)).not.toContain('Healthy · shop');
  });

  test.for([
    ['read the cluster status', { peers: null }],
    ['be rendered', { alarms: [null] }],
  ] as const)('a console that cannot %s raises an alarm and recovers', async ([words, adds], context) => {
    const one = await startSimulatedConsole(lab, 'alpha');
    context.onTestFinished(() => one.close());
    await context.expect.poll(() => one.seen.looks, PATIENTLY).toBeGreaterThan(0);
    await post('cause', one.token('watch'), { id: 1 }, one);
    one.seen.adds = adds as object;
    const { frames } = await watch(one, 'Ann');
    await context.expect.poll(() => one.seen.alarms.join(), PATIENTLY).toContain(`the web console cannot ${words}`);
    expect(one.seen.alarms.at(-1)).not.toBeNull();
    one.seen.adds = {};
    await context.expect.poll(() => frames.at(-1)?.title, PATIENTLY).toBe('Healthy · shop');
    expect(one.seen.alarms.at(-1)).toBeNull();
  });
});

test('a running audit is killed when the process that serves the web console stops', async () => {
  const ending = new AbortController();
  const outcome = new SimulationRunner({ runDir: tmpdir(), signal: ending.signal }).audit(new AbortController().signal);
  ending.abort();
  expect(await outcome).toEqual({ ok: false, text: 'baton audit was canceled' });
});

test('the console runs an audit as a separate process, one at a time', async () => {
  const scenario = consoleScenario(['alpha'], {
    nets: { public: { targets: [GATEWAY] } },
    nodes: { alpha: { public: { primary: 'eth0', address: '10.77.0.1/24' } } },
  });
  const lone = await startLab(scenario);
  await lone.runUntil(2000);
  const one = await startSimulatedConsole(lone, 'alpha', {}, JSON.stringify({ key: '/k', ...scenario.cluster }));
  onTestFinished(() => one.close());
  const audit = async (): Promise<string> =>
    ((await (await post('audit', one.token('watch'), {}, one)).json()) as ActionResult).text;
  expect(await Promise.all([audit(), audit()])).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/single points? of failure.*alpha\.eth0/is),
      expect.stringContaining('Another simulation is running'),
    ]),
  );
});

describe('the console port', () => {
  test('a console port that is in use raises an alarm until the port is free', async () => {
    const port = await freePort();
    const otherServer = createServer().listen(port, '127.0.0.1');
    await once(otherServer, 'listening');
    const { seen } = await another({ listen: `127.0.0.1:${port}` });
    expect(seen.alarms).toEqual([
      `the web console and the metrics cannot be served on 127.0.0.1:${port}: another program is using that port`,
    ]);
    otherServer.close();
    await expect.poll(() => seen.alarms.at(-1), PATIENTLY).toBeNull();
  });

  test('the console is served even if the port for other nodes is in use', async () => {
    const port = await freePort();
    const otherServer = createServer().listen(port, '127.78.0.1');
    await once(otherServer, 'listening');
    onTestFinished(() => void otherServer.close());
    const one = await startSimulatedConsole(lab, 'alpha', {}, '', port);
    onTestFinished(() => one.close());
    await expect.poll(() => one.seen.alarms.at(-1), PATIENTLY).toContain(`port ${port} of 127.78.0.1: another program`);
    await expect.poll(async () => (await fetch(one.url)).status, PATIENTLY).toBe(200);
  });

  test('the console serves TLS with a cert and key, and raises an alarm if they are invalid', async () => {
    const folder = directoryForTest('tls');
    const [cert, key] = [join(folder, 'cert.pem'), join(folder, 'key.pem')];
    const request =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=page -addext subjectAltName=IP:127.0.0.1';
    execFileSync('openssl', [...request.split(' '), '-out', cert, '-keyout', key], { stdio: 'ignore' });
    const { url } = await another({ cert, key });
    const [response] = (await once(get(url, { ca: readFileSync(cert) }), 'response')) as [{ statusCode: number }];
    expect(response.statusCode).toBe(200);
    expect((await another({ cert: key, key })).seen.alarms[0]).toContain('not a matching certificate and key');
    expect((await another({ cert: `${cert}x`, key })).seen.alarms[0]).toContain('no such file');
  });
});

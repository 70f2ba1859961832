/** Tries every HTTP route in each role, and compares the results with the table in the manual. */

import { readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { readAssets } from '../../../src/companion/console/assets.js';
import { ROUTES, type Route } from '../../../src/companion/console/router.js';
import { startLab } from '../../kit/simulator.js';
import { consoleScenario, numberedPackageConfig } from './network.js';
import { startSimulatedConsole } from './simulated-page.js';

const PAGE = 'docs/reference/http-routes.md';
const TABLE = /^\| Route .*\n(?:\|.*\n)*/m;
const NODES = ['alpha', 'beta', 'gamma'];

const REQUESTS: Record<Route, [purpose: string, body?: object]> = {
  'GET /metrics': ['Read the Prometheus metrics'],
  'GET /status': ['Read the [status document](client-api.md#types-and-schemas)'],
  'POST /live': ['Follow the state of the cluster', { name: 'Ann' }],
  'POST /past': ['Read the history', { spanMs: 60_000, until: null, widthPx: 500, zoneMs: 0 }],
  'POST /cause': ['Read the details of an event', { id: 1 }],
  'POST /hearing': ['Test all interfaces', {}],
  'POST /path': ['Read the loss and latency of a path', { spanMs: 60_000, widthPx: 500, zoneMs: 0 }],
  'POST /what-if': ['Simulate a fault', { faults: 'power-off alpha' }],
  'POST /audit': ['Find single points of failure', {}],
  'POST /dry-run': ['Preview a change', { kind: 'package-move', name: 'web', by: 'Ann' }],
  'POST /confirm': ['Make a previewed change', { confirmation: 'FROM-DRY-RUN' }],
};

async function attempt(url: string, token: string | null, route: string, body?: object): Promise<string> {
  const [method, path] = route.split(' /') as [string, string];
  const headers = token === null ? {} : { authorization: `Bearer ${token}` };
  const request = { method, headers, body: body ? JSON.stringify(body) : null, signal: AbortSignal.timeout(80_000) };
  const response = await fetch(url + path, request).catch((cause: unknown) => {
    throw new Error(`${route} got no response`, { cause });
  });
  await response.body?.cancel();
  return response.ok ? 'yes' : String(response.status);
}

test('the manual shows what each token can do on every HTTP route', { timeout: 120_000 }, async () => {
  const packages = { web: numberedPackageConfig(NODES, 0) };
  const lab = await startLab(consoleScenario(NODES, { packages }));
  await lab.runUntil(3000);
  const clients: [url: string, token: string | null][] = [];
  for (const control of [false, true]) {
    const page = await startSimulatedConsole(lab, 'alpha', { control });
    onTestFinished(() => page.close());
    const readHistory = () => attempt(page.url, page.token('watch'), 'POST /past', REQUESTS['POST /past'][1]);
    await expect.poll(readHistory, { timeout: 30_000 }).toBe('yes');
    for (const token of [null, page.token('watch'), page.token('steer')]) clients.push([page.url, token]);
  }
  const row = async (label: string, routes: string[], purpose: string, body?: object): Promise<string[]> => {
    const cells = clients.map(async (client) => {
      const results = await Promise.all(routes.map((route) => attempt(...client, route, body)));
      return [...new Set(results)].join(', ');
    });
    return [label, purpose, body ? `\`${JSON.stringify(body)}\`` : 'None', ...(await Promise.all(cells))];
  };
  const staticRoutes = [...readAssets().keys()].map((path) => `GET ${path}`);
  const rows = await Promise.all([
    row('`GET /` and static files', staticRoutes, 'Load the empty page'),
    ...(Object.keys(ROUTES) as Route[]).map((route) => row(`\`${route}\``, [route], ...REQUESTS[route])),
    row('Any other request', ['GET /confirm', 'PUT /dry-run', 'POST /metrics', 'GET /package.json'], 'None'),
  ]);
  const roles = ['No token', 'Read-only', 'Admin'];
  const header = ['Route', 'Purpose', 'Example body', ...roles, ...roles.map((role) => `${role}, with \`control\``)];
  const table = [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
  if (process.env['BATON_GOLDEN']) writeFileSync(PAGE, readFileSync(PAGE, 'utf8').replace(TABLE, table));
  expect(TABLE.exec(readFileSync(PAGE, 'utf8'))?.[0]).toBe(table);
});

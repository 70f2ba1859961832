/**
 * The example of docs/reference/client-api.md on the kernel: its server is a program of a package on alpha and beta, and its application runs on
 * gamma. The tests are one story, and go on from where the one before has left the package.
 * `BATON_REPEAT=25 npx vitest run test/client/shop-kernel` moves it there and back so often.
 *
 * Proves: docs/samples/shop-application.mjs, docs/samples/shop-server.mjs
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { Baton, Refused, type JournalLine } from '../../src/client/index.js';
import { plainNetwork } from '../bench/network.js';
import { removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { repetitions } from '../repetitions.js';
import { createProjectWithClient, REPOSITORY_ROOT } from './project.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';
const MOVES = 2 * repetitions(1);
const reason = kernelLabUnavailableReason();

const NOT_RELAYED = 'The move was not relayed or drained, because the package has programs';

describe.skipIf(reason)(`an application that calls a package ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const clients = new Map(NODES.map((node) => [node, new Baton({ runDir: lab.pathOf(node, 'run') })]));
  const on = (node: string) => clients.get(node)!;
  const output: string[] = [];
  let project: string;
  let application: ChildProcess | undefined;

  const stored = () => readFileSync(join(project, 'orders'), 'utf8').split('\n').slice(0, -1);
  const errors = () => output.filter((line) => line.includes('ERROR'));
  const moveCallbacks = (since: number) => output.slice(since).filter((line) => /^(?:before|after):/.test(line));
  const move = (node: string, to: string) => on(node).ask({ ask: 'package-move', package: 'shop', to });
  const answered = (what: string, node: string) => {
    const since = output.length;
    const isIt = (line: string) => line.startsWith(what) && line.endsWith(` on ${node}`);
    return waitUntil(`${node} answers a ${what}`, () => output.slice(since).some(isIt));
  };
  const servedBy = (node: string) => Promise.all([answered('read', node), answered('order', node)]);
  const isStandbyReady = () =>
    waitUntil('the standby is ready', async () => (await on('gamma').status()).status.packages[0]!.ready?.ok);

  beforeAll(async () => {
    project = createProjectWithClient();
    for (const name of ['shop-server.mjs', 'shop-application.mjs']) {
      cpSync(join(REPOSITORY_ROOT, 'docs/samples', name), join(project, name));
    }
    const server = `${process.execPath} ${project}/shop-server.mjs ${project}/orders`;
    const service = ['/bin/sh', '-c', `BATON_RUN_DIR=${lab.pathOf('$BATON_NODE', 'run')} exec ${server}`];
    const resources = [
      { address: ADDRESS, net: 'public' },
      { service, reportsWithin: '30s' },
    ];
    const packages = { shop: { nodes: ['alpha', 'beta'], exclusive: false, resources } };
    await lab.build(plainNetwork(NODES, [], { timing: { nodeTimeout: '2s' }, packages }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await waitUntil('shop is served', () => lab.currentOwner(ADDRESS) === 'alpha');
    const words = ['netns', 'exec', lab.namespaceOf('gamma'), process.execPath, 'shop-application.mjs'];
    const env = { ...process.env, BATON_RUN_DIR: on('gamma').runDir };
    application = spawn('ip', words, { cwd: project, env, stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(application.stdout!).on('line', (line) => output.push(line));
    await servedBy('alpha');
    await isStandbyReady();
  });

  afterAll(async () => {
    application?.kill();
    for (const client of clients.values()) client.close();
    await lab.destroy();
    removeDirectory(project);
  });

  test(`during ${MOVES} planned moves, the application is notified before and after each, sees no error and sends no order twice`, async () => {
    for (let n = 0; n < MOVES; n++) {
      const [from, to] = n % 2 === 0 ? ['alpha', 'beta'] : ['beta', 'alpha'];
      const since = output.length;
      expect(await move(NODES[n % 3]!, to)).toMatchObject({
        ok: true,
        text: `shop is running on ${to}\n${NOT_RELAYED}`,
      });
      await servedBy(to);
      const pair = [
        'before: package-move is waiting for this application',
        `after: from ${from} to ${to}, planned (operator)`,
      ];
      expect(moveCallbacks(since)).toEqual(pair);
    }
    const taken = output.flatMap((line) => /^(order \d+): taken/.exec(line)?.[1] ?? []);
    expect(errors()).toEqual([]);
    expect(stored().slice(0, taken.length)).toEqual(taken);
  }, 600_000);

  test(
    'a program can report its health on the active node, and a report from another node is refused',
    { tags: 'release' },
    async () => {
      await on('alpha').report('shop', 'degraded', { text: 'the till is slow' });
      const journal = () => lab.journal().filter(({ cause }) => cause === 'program-degraded');
      await waitUntil('the server has said ok again', () => journal().length >= 2);
      expect(journal().map(({ event }) => event)).toEqual(['alarm-raised', 'alarm-cleared']);
      await expect(on('beta').report('shop', 'ok')).rejects.toThrow(Refused);
    },
  );

  test(
    'restarting batond locally or on the active node is not reported as a move, and events and move warnings continue',
    { tags: 'release' },
    async () => {
      const since = output.length;
      const received: JournalLine[] = [];
      void (async () => {
        for await (const line of on('gamma').events({ last: 5000 })) received.push(line);
      })();
      await waitUntil('events come', () => received.length > 0);
      await lab.injectFault({ fault: 'restart', node: 'gamma' });
      await isStandbyReady();
      await lab.injectFault({ fault: 'restart', node: 'alpha' });
      await on('alpha').report('shop', 'ok');
      await isStandbyReady();
      await servedBy('alpha');
      // Under load, a lease may expire during a restart. That is reported, but not as a move to another node.
      expect(moveCallbacks(since).filter((line) => line.includes('beta'))).toEqual([]);

      const before = output.length;
      expect(await on('gamma').ask({ ask: 'node-halt', node: 'alpha' })).toMatchObject({ ok: true });
      await servedBy('beta');
      expect(moveCallbacks(before)).toEqual([
        'before: node-halt is waiting for this application',
        'after: from alpha to beta, planned (node-halted)',
      ]);
      expect(errors()).toEqual([]);
      await on('gamma').ask({ ask: 'node-run', node: 'alpha' });

      const kept = lab.journal().filter(({ node }) => node === 'gamma');
      await waitUntil('all events have come', () => received.length >= kept.length);
      expect(received.filter(({ event }) => event === 'node-started')).toHaveLength(2);
      // The lab measures `at` from its own start.
      const withoutAt = (line: object) => ({ ...line, at: 0 });
      expect(received.slice(0, kept.length).map(withoutAt)).toEqual(kept.map(withoutAt));
    },
  );

  test(
    'a move proceeds despite a hung listener on another node, and the application is still warned',
    { tags: 'release' },
    async () => {
      const since = output.length;
      const watch = await on('beta').whenMoved('shop', { before: () => new Promise(() => {}), readyWithinMs: 200 });
      const { text } = await move('alpha', 'alpha');
      watch.stop();
      expect(text).toBe(
        `shop is running on alpha\na program that uses shop on beta was notified of the planned move, but did not confirm within 200 ms that it was ready\n${NOT_RELAYED}`,
      );
      await waitUntil('it is told', () => moveCallbacks(since).length === 2);
      expect(moveCallbacks(since)).toEqual([
        'before: package-move is waiting for this application',
        'after: from beta to alpha, planned (operator)',
      ]);
      await answered('read', 'alpha');
    },
  );

  test(
    'a stopping batond warns local and remote listeners while the package is still running',
    { tags: 'release' },
    async () => {
      const since = output.length;
      const seen: unknown[] = [];
      const watch = await on('alpha').whenMoved('shop', {
        readyWithinMs: 3000,
        before: async (leaving) => seen.push(leaving, (await on('alpha').status()).status.packages[0]!.state),
        after: (moved) => seen.push(moved),
      });
      const stop = { fault: 'stop', node: 'alpha' } as const;
      await lab.injectFault(stop);
      await waitUntil('it is told the end', () => seen.length === 3);
      watch.stop();
      expect(seen).toMatchObject([{ order: 'stop', from: 'alpha' }, 'running', { warned: true }]);
      await waitUntil(
        'the application is told',
        () => moveCallbacks(0).at(-1) === 'after: from alpha to beta, planned (node-leaving)',
      );
      expect(moveCallbacks(since)[0]).toBe('before: stop is waiting for this application');
      await lab.clearFault(stop);
      await isStandbyReady();
    },
  );

  test(
    'a power loss on the active node is reported as an unplanned move, with no failed read or duplicate order',
    { tags: 'release' },
    async () => {
      const since = output.length;
      await lab.injectFault({ fault: 'power-off', node: 'beta' });
      await answered('read', 'alpha');
      await waitUntil('it is told', () => moveCallbacks(since).length === 2);
      // A surviving coordinator may notice the missing answers before it declares the node offline.
      expect(moveCallbacks(since).join('; ')).toMatch(
        /^before: shop has already left beta; after: from beta to alpha, not planned \((?:node-lost|no-answer)\)$/,
      );
      expect(errors().filter((line) => line.startsWith('read'))).toEqual([]);
      const orders = stored();
      expect(orders).toEqual([...new Set(orders)]);
    },
  );
});

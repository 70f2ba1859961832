/**
 * The example of docs/client.md on the kernel: its server is a program of a package on alpha and beta, and its application runs on
 * gamma. The tests are one story, and go on from where the one before has left the package.
 * `BATON_ROUND_TRIPS=25 npx vitest run test/client/shop-kernel` moves it there and back so often.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NamespacesLab, refusal } from '../../drivers/namespaces/lab.js';
import { Baton, Refused, type JournalLine } from '../../src/client/index.js';
import { plainNetwork } from '../bench/network.js';
import { until } from '../daemon/systemd.js';
import { makeProject, ROOT } from './project.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';
const MOVES = 2 * Number(process.env['BATON_ROUND_TRIPS'] ?? 1);
const reason = refusal();

describe.skipIf(reason)(`an application, and the package that it calls ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const clients = new Map(NODES.map((node) => [node, new Baton({ runDir: lab.pathOf(node, 'run') })]));
  const on = (node: string) => clients.get(node)!;
  const said: string[] = [];
  let project: string;
  let application: ChildProcess | undefined;

  const stored = () => readFileSync(join(project, 'orders'), 'utf8').split('\n').slice(0, -1);
  const errors = () => said.filter((line) => line.includes('ERROR'));
  const told = (since: number) => said.slice(since).filter((line) => /^(?:before|after):/.test(line));
  const move = (node: string, to: string) => on(node).ask({ ask: 'package-move', package: 'shop', to });
  const answered = (what: string, node: string) => {
    const since = said.length;
    const isIt = (line: string) => line.startsWith(what) && line.endsWith(` on ${node}`);
    return until(`${node} answers a ${what}`, () => said.slice(since).some(isIt));
  };
  const servedBy = (node: string) => Promise.all([answered('read', node), answered('order', node)]);
  const isStandbyReady = () =>
    until('the standby is ready', async () => (await on('gamma').status()).status.packages[0]!.ready?.ok);

  beforeAll(async () => {
    project = makeProject();
    for (const name of ['shop-server.mjs', 'shop-application.mjs'])
      cpSync(join(ROOT, 'docs/samples', name), join(project, name));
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
    await until('shop is served', () => lab.holder(ADDRESS) === 'alpha');
    const words = ['netns', 'exec', lab.namespaceOf('gamma'), process.execPath, 'shop-application.mjs'];
    const env = { ...process.env, BATON_RUN_DIR: on('gamma').runDir };
    application = spawn('ip', words, { cwd: project, env, stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(application.stdout!).on('line', (line) => said.push(line));
    await servedBy('alpha');
    await isStandbyReady();
  });

  afterAll(async () => {
    application?.kill();
    for (const client of clients.values()) client.close();
    await lab.destroy();
    rmSync(project, { recursive: true, force: true });
  });

  test(`${MOVES} planned moves: it is told before and after, sees no error, and orders nothing twice`, async () => {
    for (let n = 0; n < MOVES; n++) {
      const [from, to] = n % 2 === 0 ? ['alpha', 'beta'] : ['beta', 'alpha'];
      const since = said.length;
      expect(await move(NODES[n % 3]!, to)).toMatchObject({ ok: true, text: `shop runs on ${to}` });
      await servedBy(to);
      const pair = ['before: package-move waits for us', `after: from ${from} to ${to}, planned (operator)`];
      expect(told(since)).toEqual(pair);
    }
    const taken = said.flatMap((line) => /^(order \d+): taken/.exec(line)?.[1] ?? []);
    expect(errors()).toEqual([]);
    expect(stored().slice(0, taken.length)).toEqual(taken);
  }, 600_000);

  test('the server reports how it is; a node that does not run it cannot', async () => {
    await on('alpha').report('shop', 'degraded', { text: 'the till is slow' });
    const journal = () => lab.journal().filter(({ cause }) => cause === 'program-degraded');
    await until('the server has said ok again', () => journal().length >= 2);
    expect(journal().map(({ event }) => event)).toEqual(['alarm-raised', 'alarm-cleared']);
    await expect(on('beta').report('shop', 'ok')).rejects.toThrow(Refused);
  });

  test('restarts of batond, here and on the holder, are no move; events go on, and so do warnings', async () => {
    const since = said.length;
    const heard: JournalLine[] = [];
    void (async () => {
      for await (const line of on('gamma').events({ last: 5000 })) heard.push(line);
    })();
    await until('events come', () => heard.length > 0);
    await lab.inflict({ fault: 'restart', node: 'gamma' });
    await isStandbyReady();
    await lab.inflict({ fault: 'restart', node: 'alpha' });
    await on('alpha').report('shop', 'ok');
    await isStandbyReady();
    await servedBy('alpha');
    // Under load a lease may run out during a restart. That is told, but as no move to another node.
    expect(told(since).filter((line) => line.includes('beta'))).toEqual([]);

    const before = said.length;
    expect(await on('gamma').ask({ ask: 'node-halt', node: 'alpha' })).toMatchObject({ ok: true });
    await servedBy('beta');
    expect(told(before)).toEqual([
      'before: node-halt waits for us',
      'after: from alpha to beta, planned (node-halted)',
    ]);
    expect(errors()).toEqual([]);
    await on('gamma').ask({ ask: 'node-run', node: 'alpha' });

    const kept = lab.journal().filter(({ node }) => node === 'gamma');
    await until('all events have come', () => heard.length >= kept.length);
    expect(heard.filter(({ event }) => event === 'node-started')).toHaveLength(2);
    // The lab counts `at` from its own beginning.
    const withoutAt = (line: object) => ({ ...line, at: 0 });
    expect(heard.slice(0, kept.length).map(withoutAt)).toEqual(kept.map(withoutAt));
  });

  test('a listener on another node that hangs is left behind, and the application is warned all the same', async () => {
    const since = said.length;
    const watch = await on('beta').whenMoved('shop', { before: () => new Promise(() => {}), readyWithinMs: 200 });
    const { text } = await move('alpha', 'alpha');
    watch.stop();
    expect(text).toBe('shop runs on alpha\na program that uses shop was not ready within 200 ms, on beta');
    await until('it is told', () => told(since).length === 2);
    expect(told(since)).toEqual(['before: package-move waits for us', 'after: from beta to alpha, planned (operator)']);
    await answered('read', 'alpha');
  });

  test('a batond that is stopped warns its own listeners and those of others while the package still runs', async () => {
    const since = said.length;
    const seen: unknown[] = [];
    const watch = await on('alpha').whenMoved('shop', {
      readyWithinMs: 3000,
      before: async (leaving) => seen.push(leaving, (await on('alpha').status()).status.packages[0]!.state),
      after: (moved) => seen.push(moved),
    });
    const stop = { fault: 'stop', node: 'alpha' } as const;
    await lab.inflict(stop);
    await until('it is told the end', () => seen.length === 3);
    watch.stop();
    expect(seen).toMatchObject([{ order: 'stop', from: 'alpha' }, 'running', { warned: true }]);
    await until(
      'the application is told',
      () => told(0).at(-1) === 'after: from alpha to beta, planned (node-leaving)',
    );
    expect(told(since)[0]).toBe('before: stop waits for us');
    await lab.heal(stop);
    await isStandbyReady();
  });

  test('the holder loses its power: that is told as not planned, no read fails, and no order is doubled', async () => {
    const since = said.length;
    await lab.inflict({ fault: 'power-off', node: 'beta' });
    await answered('read', 'alpha');
    await until('it is told', () => told(since).length === 2);
    // A coordinator that lives on may miss its answers before it gives the node up.
    expect(told(since).join('; ')).toMatch(
      /^before: it has left beta; after: from beta to alpha, not planned \((?:node-lost|no-answer)\)$/,
    );
    expect(errors().filter((line) => line.startsWith('read'))).toEqual([]);
    const orders = stored();
    expect(orders).toEqual([...new Set(orders)]);
  });
});

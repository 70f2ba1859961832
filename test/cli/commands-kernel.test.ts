/**
 * Runs the commands against a real daemon in network namespaces:
 *
 *     alpha: eth0 ─┐ br0 (switch)
 *            eth1 ─┘  └─ client 10.77.0.254, the ping target
 */

import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusDocument } from '../../src/render/status-document.js';
import type { FaultImpactPrediction } from '../../src/simulation/what-if/prediction.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { addNamespace, deleteNamespace } from '../kit/namespace.js';
import { waitUntil } from '../kit/wait.js';

const baton = fileURLToPath(new URL('../../bin/baton.js', import.meta.url));
const alpha = `bt-cmd-${process.pid}-alpha`;
const net = `bt-cmd-${process.pid}-switch`;
const folder = createTempDirectory('commands');
const at = (name: string): string => join(folder, name);
const places = {
  BATON_CONFIG: at('cluster.yaml'),
  BATON_RUN_DIR: at('run'),
  BATON_STATE_DIR: at('state'),
};
const env = { ...process.env, ...places, NODE_ENV: '', FORCE_COLOR: '0' };
let daemon: ChildProcess | undefined;

function run(...args: string[]): { code: number | null; stdout: string; stderr: string } {
  const { status, stdout, stderr } = spawnSync('ip', ['netns', 'exec', alpha, process.execPath, baton, ...args], {
    encoding: 'utf8',
    timeout: 25_000,
    env,
  });
  return { code: status, stdout, stderr };
}

function json<T>(...args: string[]): T {
  return JSON.parse(run(...args, '--json').stdout) as T;
}

const healthOf = (nic: string): string => {
  const found = json<StatusDocument>('status').nodes?.[0]?.nics.find(({ name }) => name === nic);
  return `${found?.health} ${found?.reason ?? ''}`.trim();
};

async function build(): Promise<void> {
  const ip = (...args: string[]): void => void execFileSync('ip', args);
  for (const namespace of [alpha, net]) addNamespace(namespace);
  ip('-n', net, 'link', 'add', 'br0', 'type', 'bridge');
  ip('-n', net, 'link', 'set', 'br0', 'up');
  for (const nic of ['eth0', 'eth1']) {
    ip('-n', alpha, 'link', 'add', nic, 'type', 'veth', 'peer', 'name', `to-${nic}`, 'netns', net);
    ip('-n', net, 'link', 'set', `to-${nic}`, 'master', 'br0', 'up');
    ip('-n', alpha, 'link', 'set', nic, 'up');
  }
  ip('-n', net, 'address', 'add', '10.77.0.254/24', 'dev', 'br0');
  ip('-n', alpha, 'address', 'add', '10.77.0.1/24', 'dev', 'eth0');
  mkdirSync(at('run'), { mode: 0o755 });
  mkdirSync(at('state'), { mode: 0o755 });
  writeFileSync(
    at('cluster.yaml'),
    `cluster: shop
key: ${at('key')}
nets: { public: { targets: [10.77.0.254], upDelay: 500ms, flapMax: 100 } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
record: true
`,
  );
}

describe.skipIf(!asRoot)('commands against a real daemon (needs root: network namespaces)', () => {
  beforeAll(async () => {
    await build();
    expect(run('keygen', '--dry-run').stdout).toBe(`A new key would be written to ${at('key')}.\n`);
    expect(run('keygen').stdout).toBe(
      `Created ${at('key')}. Copy it to every other node with mode 0600, or run "baton join ${hostname()}" there to fetch it.\n`,
    );
    expect(statSync(at('key')).mode & 0o777).toBe(0o600);
    const started = spawn('ip', ['netns', 'exec', alpha, process.execPath, baton, 'daemon', '--node', 'alpha'], {
      env,
    });
    daemon = started;
    const output: string[] = [];
    started.stdout.on('data', (text: Buffer) => output.push(String(text)));
    started.stderr.on('data', (text: Buffer) => output.push(String(text)));
    await waitUntil(`a daemon that answers (${output.join('')})`, () => run('status').code === 0, { everyMs: 250 });
    await waitUntil('both NICs up', () => healthOf('eth0') === 'up' && healthOf('eth1') === 'up', { everyMs: 250 });
  }, 60_000);

  afterAll(async () => {
    if (daemon && daemon.exitCode === null) {
      const ended = new Promise((resolve) => daemon?.once('exit', resolve));
      daemon.kill('SIGKILL');
      await ended;
    }
    for (const namespace of [alpha, net]) deleteNamespace(namespace);
    removeDirectory(folder);
  });

  test('baton status shows both NICs, and --check exits with 0 on a healthy node', () => {
    expect(run('status').stdout).toMatch(/^alpha +online +eth0 up$/m);
    const { code, stdout, stderr } = run('status', '--check', '--verbose');
    expect(stderr).toBe('');
    expect(code).toBe(0);
    expect(stdout).toMatch(/^cluster shop, node alpha\n/m);
    expect(stdout).toMatch(/public +eth0 +primary +up .* 10\.77\.0\.1\/24/);
    expect(stdout).toMatch(/ +eth1 +standby +up .*\s+ready/);
    expect(stdout).not.toContain('\u001b');
  });

  test('baton links lists the interfaces, and --matrix reports no fault on a healthy network', () => {
    expect(run('links').stdout).toMatch(/eth1 {2}standby interface of network public, up for/);
    const { code, stdout } = run('links', '--matrix');
    expect(stdout).toMatch(/^network public, full polling\n/);
    expect(stdout).toMatch(/Every interface can reach every other interface/);
    expect(code).toBe(0);
  });

  test('baton links --watch prints the interfaces again and again', async () => {
    const watcher = spawn('ip', ['netns', 'exec', alpha, process.execPath, baton, 'links', '--watch'], { env });
    let text = '';
    watcher.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()));
    try {
      await waitUntil('the second screen', () => text.split('eth0  primary interface').length > 2, { everyMs: 250 });
      expect(watcher.exitCode).toBeNull();
    } finally {
      watcher.kill();
    }
  });

  test('baton why begins with the state of a network', () => {
    expect(run('why', 'public').stdout).toMatch(/^Network public is up/);
  });

  test('the JSON output of links and why uses ISO 8601 timestamps', () => {
    const moment = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;
    for (const args of [['links'], ['links', '--matrix']]) {
      expect(json<{ nics: { since: string }[] }>(...args).nics[0]?.since).toMatch(moment);
    }
    expect(json<{ decisions: { at: string }[] }>('why', 'eth0').decisions[0]?.at).toMatch(moment);
  });

  test('baton test pings the ping target and prints the round-trip time', () => {
    const { code, stdout } = run('test');
    expect(stdout).toMatch(/public +eth0 +10\.77\.0\.254 +target +answers +\d+\.\d\d ms/);
    expect(code).toBe(0);
  });

  test('baton doctor finds no errors on a healthy host', () => {
    expect(run('doctor').code).toBe(0);
  });

  test('baton what-if predicts from the live cluster instead of the BATON_CONFIG file, and changes nothing', () => {
    const prediction = json<FaultImpactPrediction>(
      'what-if',
      'cut alpha.eth0',
      'cut alpha.eth1',
      '--at',
      '0s,500ms',
      '--rehearsals',
      '1',
    );
    expect([prediction.from, prediction.node, prediction.differs]).toEqual(['live', 'alpha', []]);
    expect(prediction.timeline.map(({ text }) => text).join('\n')).toMatch(/switch-done public eth0 → eth1/);
    expect(prediction.addresses).toMatchObject([{ address: '10.77.0.1', node: 'alpha', outage: { forGood: 1 } }]);
    expect([healthOf('eth0'), healthOf('eth1')]).toEqual(['up', 'up']);
  });

  test('baton link switch moves the addresses unless --dry-run is given, and events and why report the move', async () => {
    expect(run('link', 'switch', '--net', 'public', '--dry-run').code).toBe(0);
    expect(json<StatusDocument>('status').nets[0]?.carrier).toBe('eth0');
    expect(run('link', 'switch', 'alpha', '--net', 'public', '--to', 'eth1').code).toBe(0);
    await waitUntil('the switch', () => json<StatusDocument>('status').nets[0]?.carrier === 'eth1', { everyMs: 250 });
    expect(run('events').stdout).toMatch(/alpha switch-done +Moved the addresses of network public from eth0 to eth1/);
    expect(run('why', 'public').stdout).toMatch(/the addresses move from eth0 to eth1/);
    expect(run('why', 'eth1').stdout).toMatch(
      /^eth1 {2}standby interface of network public, up [^]*\npublic: the addresses move from eth0 to eth1 /,
    );
    expect(json<{ subject: string }>('why', 'alpha/eth1').subject).toBe('eth1');
    expect(run('why', 'alpha').stdout).toMatch(
      /^alpha {2}this node; [^]*\n\nRecent events from the event log of alpha:\n.* node-started /,
    );
    expect(json<{ event: string }[]>('events', '--last', '3')).toHaveLength(3);
  });

  test('commands reject an unknown node, network or NIC', () => {
    expect(run('link', 'switch', 'beta', '--net', 'public')).toMatchObject({
      code: 2,
      stdout: '',
      stderr: 'baton: unknown node "beta"; known: alpha\n',
    });
    expect(run('link', 'switch', '--net', 'nonet').code).toBe(1);
    expect(run('link', 'lock', 'eth9').code).toBe(1);
    expect(run('why', 'eth9').code).toBe(2);
  });

  test('baton status shows an interface lock after link lock and no longer after link unlock', () => {
    expect(run('link', 'lock', 'eth0', '--for', '2h', '--reason', 'cable work').code).toBe(0);
    expect(run('status', '--verbose').stdout).toMatch(/locked by .* \(cable work, 1 h 59 min left\)/);
    expect(run('link', 'unlock', 'alpha', 'eth0').code).toBe(0);
    expect(run('status').stdout).not.toMatch(/locked by/);
  });

  test('after a cable is pulled, baton status --check exits with 5 and reports the lost carrier', async () => {
    execFileSync('ip', ['-n', net, 'link', 'set', 'to-eth0', 'down']);
    await waitUntil('the verdict', () => healthOf('eth0') === 'down carrier', { everyMs: 250 });
    const { code, stdout, stderr } = run('status', '--check');
    expect(code).toBe(5);
    expect(stdout).not.toContain('WARNING');
    expect(stderr).toMatch(/baton: warning: Interface eth0 on alpha is down \(no carrier\)/);
    execFileSync('ip', ['-n', net, 'link', 'set', 'to-eth0', 'up']);
  });

  test('baton events --follow --json prints only events and exits cleanly when the daemon stops', async () => {
    const words = [process.execPath, baton, 'events', '--follow', '--json', '--last', '1'];
    const follower = spawn('ip', ['netns', 'exec', alpha, ...words], { env, stdio: ['ignore', 'pipe', 'pipe'] });
    const followed = Promise.all([
      text(follower.stdout),
      text(follower.stderr),
      new Promise((resolve) => follower.once('exit', resolve)),
    ]);
    await new Promise((resolve) => follower.stdout.once('readable', resolve));
    daemon!.kill('SIGTERM');
    await new Promise((resolve) => daemon!.once('exit', resolve));
    expect(run('status').code).toBe(3);
    const [lines, complaints, code] = await followed;
    for (const line of lines.trimEnd().split('\n')) expect(JSON.parse(line)).toMatchObject({ node: 'alpha' });
    expect([complaints, code]).toEqual(['', 0]);
  });

  test("replaying the daemon's recording reproduces the same event log", () => {
    const recordings = execFileSync('find', [at('state'), '-name', '*.jsonl'], { encoding: 'utf8' })
      .trim()
      .split('\n');
    const recording = recordings.find(
      (path) => existsSync(path) && readFileSync(path, 'utf8').startsWith('{"recording"'),
    );
    expect(recording).toBeDefined();
    const { code, stdout } = run('scenario', 'replay', recording!, '--quiet');
    expect(stdout).toMatch(/inputs of alpha\. The simulation matches the recording\./);
    expect(stdout).toMatch(/^No invariant was violated /m);
    expect(code).toBe(0);
  });
});

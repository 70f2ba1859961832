/** Sets up a tie-breaker with the real commands, on loopback. A script replaces ssh and runs the node's commands here. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { configWithTieBreaker } from '../../src/cli/setup/tie-breaker-config.js';
import { writeNewKeyFile } from '../../src/config/key.js';
import { parseTieBreakerAddress } from '../../src/config/values/tie-breaker-address.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const BATON = resolve('bin/baton.js');
let folder: string;
const at = (name: string): string => join(folder, name);
const textOf = (name: string): string => readFileSync(at(name), 'utf8');

function writeConfig(quorum: string, name = 'shop'): void {
  const text = `cluster: ${name} # a comment
key: ${at('cluster.key')}
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
${quorum}
`;
  writeFileSync(at('cluster.yaml'), text, { mode: 0o640 });
}

beforeEach(() => {
  folder = directoryForTest('join');
  writeNewKeyFile(at('cluster.key'));
  writeFileSync(at('baton'), `#!/bin/sh\nexec '${process.execPath}' '${BATON}' "$@"\n`, { mode: 0o755 });
  const ssh = `#!/bin/sh\nPATH='${folder}':$PATH SSH_CONNECTION='127.0.0.9 40000 127.0.0.1 22' exec sh -c "$2"\n`;
  writeFileSync(at('ssh'), ssh, { mode: 0o755 });
});

function baton(...args: string[]): { status: number | null; text: string } {
  const env = { ...process.env, BATON_CONFIG: at('cluster.yaml'), BATON_RUN_DIR: at('run') };
  const { status, stdout, stderr } = spawnSync(at('baton'), args, { env, encoding: 'utf8' });
  return { status, text: stdout + stderr };
}

const joinAlpha = (...flags: string[]): ReturnType<typeof baton> =>
  baton('join', 'alpha', '--tie-breaker', '--ssh', at('ssh'), '--credentials', at('credentials'), ...flags);
const outcome = (status: number, text: RegExp): object => ({ status, text: expect.stringMatching(text) as unknown });

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

it('one join gives a pair its tie-breaker, which never receives the cluster key and serves only that cluster', async () => {
  writeConfig('');
  expect(joinAlpha('--dry-run')).toEqual(outcome(0, /would become the tie-breaker of cluster shop, at 127.0.0.9:7788/));
  expect(existsSync(at('credentials'))).toBe(false);

  const address = `127.0.0.1:${await freePort()}`;
  expect(joinAlpha('--address', address)).toEqual(outcome(0, /baton arbiter serve .*\nalpha: Added the tie-breaker/));
  expect(textOf('cluster.yaml')).toMatch(
    new RegExp(`# a comment\n[^]*quorum: { arbiter: { baton: { address: '?${address}'? } } }`),
  );
  const credentials = textOf('credentials');
  expect(credentials).not.toContain(textOf('cluster.key').trim());
  expect(Object.keys(JSON.parse(credentials) as object)).toEqual(['format', 'cluster', 'host', 'port', 'keys']);
  expect(statSync(at('credentials')).mode & 0o777).toBe(0o600);

  const serve = [
    'arbiter',
    'serve',
    '--credentials',
    at('credentials'),
    '--state-dir',
    at('state'),
    '--listen',
    '127.0.0.1',
  ];
  const server = spawn(at('baton'), serve);
  onTestFinished(() => void server.kill('SIGKILL'));
  expect(String(await once(server.stdout, 'data'))).toMatch(/cluster shop is listening/);
  expect(baton('arbiter', 'set', address)).toEqual(outcome(0, /answers\.\n[^]*already names this tie-breaker/));
  server.kill('SIGTERM');
  expect(await once(server, 'exit')).toEqual([0, null]);

  writeConfig('quorum: none', 'bank');
  expect(joinAlpha()).toEqual(outcome(1, /already the tie-breaker of cluster shop/));
  expect(textOf('credentials')).toBe(credentials);
  expect(textOf('cluster.yaml')).toContain('quorum: none');
});

it.each([
  ['quorum: none # no tie-breaker', 'surrender'],
  ['quorum:\n  arbiter:\n    disk: /dev/sdb\n  onArbiterLoss: keep', 'keep'],
  ["quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }", 'surrender'],
])('the tie-breaker replaces %j', (quorum, onArbiterLoss) => {
  writeConfig(quorum);
  expect(configWithTieBreaker(at('cluster.yaml'), '[fd99::9]:7000')).toMatchObject({
    cluster: { quorum: { arbiter: { kind: 'baton', host: 'fd99::9', port: 7000 }, onArbiterLoss } },
  });
});

it('the configured address is kept unless another one is given', () => {
  writeConfig('quorum: { arbiter: { baton: { address: gamma } } }');
  expect(configWithTieBreaker(at('cluster.yaml'), undefined, '10.99.0.9')).toMatchObject({
    address: { host: 'gamma' },
    text: null,
  });
});

it.each([
  ['', '10.77.0.2', /is the address of node beta/],
  ['', '10.77.0.100', /is a virtual IP of package web/],
  ['', 'gamma:80', /port from 1024 to 65535/],
  ['', undefined, /give its address with --address/],
  ['quorum: [', 'gamma', /cluster\.yaml:\d+/],
])('a file that ends with %j is not given the tie-breaker %s', (quorum, address, message) => {
  writeConfig(quorum);
  expect(() => configWithTieBreaker(at('cluster.yaml'), address)).toThrow(message);
});

it.each<readonly [string, object | null]>([
  ['10.99.0.9', { host: '10.99.0.9', port: 7788 }],
  ['Gamma.example.com:1024', { host: 'gamma.example.com', port: 1024 }],
  ['fd99:0::9', { host: 'fd99::9', port: 7788 }],
  ['[fd99::9]:65535', { host: 'fd99::9', port: 65535 }],
  ...[
    '',
    '10.99.0',
    '10.99.0.256',
    'gamma:1023',
    'gamma:65536',
    'gamma:',
    '[gamma]',
    'http://gamma',
    '-gamma',
    'fe80::1%eth0',
  ].map((text) => [text, null] as const),
])('the address %j is parsed as %j', (text, expected) => {
  expect(parseTieBreakerAddress(text)).toEqual(expected);
});

import { expect, test } from 'vitest';
import { CommandFailure } from '../../../src/cli/command.js';
import { summarizeProtection } from '../../../src/cli/output/protection-text.js';
import { parseCheckFlag } from '../../../src/cli/setup/check-flag.js';
import { addNodeToConfig, addNodeToPackages, setTieBreakerInConfig } from '../../../src/cli/setup/draft.js';
import { draftFirstPackage, isCreatedByInit, isUneditedSinceInit } from '../../../src/cli/setup/init-draft.js';
import type { DiscoveredNet } from '../../../src/cli/setup/survey.js';
import { allOrNothing } from '../../../src/cli/setup/undo.js';
import { parseCluster, parseClusterFile } from '../../../src/config/parse.js';
import type { NodeStatus, PackageStatus } from '../../../src/core/status.js';

test.each([
  ['dns:example.lan', { dns: 'example.lan' }],
  ['tcp: 80', { tcp: '80' }],
  ['tcp://127.0.0.1:80/', { tcp: '127.0.0.1:80' }],
  ['file:///run/up', { file: '/run/up' }],
  ['https://localhost/up', { http: 'https://localhost/up' }],
  ['http:http://127.0.0.1/up', { http: 'http://127.0.0.1/up' }],
  ['http:/up', { http: 'http://127.0.0.1/up' }],
  ['http:8080/up', { http: 'http://127.0.0.1:8080/up' }],
  ['command:/usr/bin/dig @127.0.0.1 example.lan', { command: ['/usr/bin/dig', '@127.0.0.1', 'example.lan'] }],
  ['command:sleep 0', { command: [expect.stringMatching(/^\/.*\/sleep$/), '0'] }],
  ['command:ss -l | grep -q :53', { command: ['/bin/sh', '-c', 'ss -l | grep -q :53'] }],
])('--check %s is parsed', (text, expected) => {
  expect(parseCheckFlag(text)).toEqual(expected);
});

test.each([
  ['sleep 0', "write: --check 'command:sleep 0'"],
  ['nginx', 'write: --check process:nginx'],
  ['/usr/sbin/nginx', 'write: --check process:nginx'],
  ['localhost:80', 'write: --check tcp:80'],
  ['dns:53', '--check dns:example.lan'],
  ['dns://localhost', '--check dns:example.lan'],
  ['dsn:example.lan', 'expected dns:NAME'],
  ['command:no-such-program -q', 'no-such-program was not found'],
])('--check %s is refused', (text, message) => {
  expect(() => parseCheckFlag(text)).toThrow(message);
});

const netOf = (last: number): DiscoveredNet => ({
  primary: 'eth0',
  standby: [],
  addresses: [{ family: 4, address: `10.77.0.${last}`, prefixLength: 24 }],
  gateway: '10.77.0.254',
  notes: [],
});
const NET = netOf(1);
const SINGLE = draftFirstPackage({ cluster: 'shop', key: '/key', node: 'alpha', pauseCause: null }, [NET], {
  addresses: [{ address: '10.77.0.100', net: NET }],
  checks: [{ tcp: '80' }],
});
const PAIR = addNodeToPackages(
  addNodeToConfig(SINGLE, parseCluster(SINGLE), 'beta', { nets: [netOf(2)], notes: [] })!.text,
  parseCluster(SINGLE).packages,
  'beta',
  'virtual-machine',
);
const WITH_TIE_BREAKER = setTieBreakerInConfig(PAIR, '10.77.0.9');

test('the pair serves while its router is away, and the file states the price', () => {
  expect(parseCluster(PAIR)).toMatchObject({ quorum: 'none', onTargetLoss: 'keep' });
  expect(PAIR).toMatch(/^onTargetLoss: keep # .*cut off keeps answering/m);
});

test('the file stays recognizable through later joins, and a joining virtual machine lengthens nodeTimeout', () => {
  const files = [SINGLE, `${SINGLE}# note\n`, PAIR, WITH_TIE_BREAKER];
  expect(files.map(isCreatedByInit)).toEqual([true, true, true, true]);
  expect(files.map(isUneditedSinceInit)).toEqual([true, false, false, false]);
  expect(files.map((text) => parseCluster(text).timing.nodeTimeoutMs)).toEqual([1000, 1000, 3000, 3000]);
  expect(PAIR).toContain('nodes: [ alpha, beta ] # in order of preference');
  expect(WITH_TIE_BREAKER).not.toContain('may both answer');
});

test.each([
  ["http: 'http://10.77.0.1/'", true],
  ["tcp: 'Beta.example.com:80'", true],
  ['dns: example.lan, server: 10.77.0.2', true],
  ['command: pg_isready -h alpha', true],
  ["tcp: '10.77.0.1:80', nodes: [beta]", true],
  ["tcp: '10.77.0.1:80', nodes: [alpha]", false],
  ["tcp: '10.77.0.11:80'", false],
  ['dns: alpha', false],
  ['command: dig @127.0.0.1 -x 10.77.0.1', false],
  ['command: fping 10.77.0.1 10.77.0.2', false],
])('whether the check { %s } gets a warning for testing another node is %s', (check, isWarned) => {
  const { warnings } = parseClusterFile(PAIR.replace(/tcp: \S+/, check), 'cluster.yaml');
  expect(warnings.some(({ at }) => at.startsWith('packages.vip.checks'))).toBe(isWarned);
});

const FAILS_ON_BETA = { checks: { beta: { passes: false, fails: 'tcp 80' } } };
const NO_STANDBY = { ready: { ok: false, blockers: [], why: ['beta is offline'] } };

test.each<[string, string, Partial<PackageStatus>, string[], string[], string]>([
  ['one server', SINGLE, {}, [], ['A failure of alpha'], 'baton join 10.77.0.1'],
  ['a pair', PAIR, {}, ['A failed server', 'A failed service'], ['Split brain'], '--tie-breaker'],
  [
    'a failing check',
    PAIR,
    FAILS_ON_BETA,
    ['A failed server'],
    ['The service on beta', 'Split brain'],
    '--tie-breaker',
  ],
  [
    'a check of beta',
    PAIR.replace(/tcp: \S+/, "tcp: 'beta:80'"),
    {},
    ['A failed server'],
    ['A failed service', 'Split brain'],
    '--tie-breaker',
  ],
  ['an offline standby', PAIR, NO_STANDBY, [], ['A failure of alpha', 'Split brain'], '--tie-breaker'],
  ['a tie-breaker', WITH_TIE_BREAKER, {}, ['A failed server', 'A failed service', 'Split brain'], [], 'baton audit'],
])('the summary for %s claims only what holds', (_, text, more, safe, unsafe, next) => {
  const packages = [{ name: 'vip', state: 'running', node: 'alpha', addresses: ['10.77.0.100'], ...more }];
  const status = { packages, halted: [] as string[] } as NodeStatus;
  const facts = {
    cluster: parseCluster(text),
    node: 'alpha',
    status,
    startsAtBoot: true,
    daemonFlags: [],
    leasedAddress: null,
  };
  const beginnings = (starts: string[]): unknown[] =>
    starts.map((start): unknown => expect.stringMatching(`^${start}`));
  expect(summarizeProtection(facts)).toMatchObject({
    protected: beginnings(safe),
    unprotected: beginnings(unsafe),
    next: expect.stringMatching(`${next}$`) as unknown,
  });
  status.halted.push('alpha');
  expect(summarizeProtection(facts).next).toMatch(/baton node run alpha$/);
});

test('a failure undoes the steps in reverse order, and reports one that cannot be undone', async () => {
  const undone: number[] = [];
  const work = allOrNothing(async (undo) => {
    undo.add('first', () => void undone.push(1));
    undo.add('the second step remains', () => Promise.reject(new Error('busy')));
    undo.add('third', () => void undone.push(3));
    throw new CommandFailure('it failed');
  });
  await expect(work).rejects.toThrow('it failed\nNot every step was undone.\nthe second step remains: busy');
  expect(undone).toEqual([3, 1]);
});

test.each([
  ['virtual-machine', [], 400],
  ['virtual-machine', ['eth1'], 200],
  [null, [], 200],
] as const)(
  'with the pause cause %s and the standby interfaces %j, init polls every %d ms',
  (pauseCause, standby, pollMs) => {
    const net = { ...NET, standby: [...standby] };
    const first = { addresses: [{ address: '10.77.0.100', net }], checks: [] };
    const { timing } = parseCluster(
      draftFirstPackage({ cluster: 'shop', key: '/key', node: 'alpha', pauseCause }, [net], first),
    );
    expect(timing.pollMs).toBe(pollMs);
  },
);

test('a joining node gets the lowest priority, also if packages share their priorities', () => {
  const packages = [
    '  web: { nodes: [alpha, beta], nodePriorities: &ranks { alpha: 101, beta: 100 }, resources: [{ address: 10.77.0.100 }] }',
    '  mail: { nodes: [alpha, beta], nodePriorities: *ranks, resources: [{ address: 10.77.0.101 }] }',
  ];
  const text = PAIR.replace(/^packages:\n(?: .*\n)+/m, `packages:\n${packages.join('\n')}\n`);
  const pair = parseCluster(text);
  const withNode = addNodeToConfig(text, pair, 'gamma', { nets: [netOf(3)], notes: [] })!.text;
  const joined = parseCluster(addNodeToPackages(withNode, pair.packages, 'gamma', null));
  const ranks = { alpha: 101, beta: 100, gamma: 99 };
  expect(joined.packages.map(({ nodePriorities }) => nodePriorities)).toEqual([ranks, ranks]);
});

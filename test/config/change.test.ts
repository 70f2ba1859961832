import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import type { Cluster } from '../../src/base/cluster.js';
import { computeConfigChange, whyChangeIsRefused } from '../../src/config/change.js';
import { diffConfigs } from '../../src/config/difference.js';
import { parseCluster } from '../../src/config/parse.js';

const NAMES = ['alpha', 'beta', 'gamma'];
const MAC = '02:00:00:00:01:11';
const at = (last: number, more = {}) => ({ address: `10.77.0.${last}`, net: 'public', ...more });
const on = (...resources: object[]) => ({ nodes: NAMES.slice(0, 2), resources });
const nodes = (names = NAMES, more = {}) =>
  Object.fromEntries(
    names.map((name) => [
      name,
      { public: { primary: 'eth0', address: `10.77.0.${NAMES.indexOf(name) + 1}/24`, ...more } },
    ]),
  );
const FILE = {
  cluster: 'shop',
  key: '/etc/baton/cluster.key',
  nets: { public: { heartbeat: 'public' } },
  nodes: nodes(),
  packages: { web: on(at(100), at(101, { mac: MAC })), mail: on(at(110)) },
};
const fileWith = (keys: object) => parseCluster(stringify({ ...FILE, ...keys }, { aliasDuplicateObjects: false }));
const between = (after: object, before = {}) => computeConfigChange(fileWith(before), fileWith(after));

test.each([
  ['a new address', { web: on(at(100), at(102)) }, []],
  ['an address of another package', { web: on(at(110)), mail: on(at(111)) }, ['10.77.0.110']],
  ['all addresses of a renamed package', { site: on(at(100), at(101)) }, ['10.77.0.100', '10.77.0.101']],
  ['a new address with the MAC that another package had', { mail: on(at(112, { mac: MAC })) }, ['10.77.0.112']],
])(
  'F4: a configuration change temporarily blocks only addresses that move to another package or take over its MAC (%s, blocked: %j)',
  (_, packages, barred) => {
    expect(between({ packages }).barred).toEqual(barred);
  },
);

test.each([
  [{ timing: 'fast', record: true, group: 'adm', log: { level: 'debug' } }, [], false],
  [{ cluster: 'other', port: 7790, fence: 'none' }, ['cluster', 'port', 'fence'], true],
  [{ packages: undefined }, [], true],
  [{ packages: undefined, port: 7790 }, [], true],
])(
  'a configuration change reports which keys need a restart that clients may notice (change %j, such keys: %j, daemon restarts: %s)',
  (keys, cold, restarts) => {
    expect(between(keys)).toMatchObject({ cold, restarts });
  },
);

test('a configuration change lists the NICs that are removed from a remaining network', () => {
  expect(between({}, { nodes: nodes(NAMES, { standby: ['eth1'] }) }).goneNics).toEqual(
    NAMES.map((name) => `${name}/eth1`),
  );
});

describe('rejected configuration changes', () => {
  const alone = { quorum: 'none', nodes: nodes(['alpha', 'beta']) };
  test.each([
    [
      'a package gets the address of a node',
      {},
      { nodes: nodes(['alpha', 'beta']), quorum: 'none', packages: { web: on(at(3)) } },
      /10.77.0.3 cannot be converted from a node's own address/,
    ],
    [
      'it replaces quorum: none and puts a new node first',
      alone,
      { nodes: nodes(['gamma', 'alpha', 'beta']) },
      /must keep alpha and beta at the top/,
    ],
    [
      'it reorders the nodes under quorum: none',
      alone,
      { ...alone, nodes: nodes(['beta', 'alpha']) },
      /order of the nodes cannot change/,
    ],
  ])('a configuration change is rejected if %s', (_, before, after, words) => {
    expect(whyChangeIsRefused(fileWith(before), fileWith(after))).toEqual([expect.stringMatching(words)]);
  });
});

test.each([
  ['the first is removed', ['a', 'b'], ['b'], 1],
  ['one is inserted before the other', ['b'], ['a', 'b'], 1],
  ['they are swapped', ['a', 'b'], ['b', 'a'], 1],
  ['the last is removed', ['a', 'b'], ['a'], 0],
  ['one is appended', ['a'], ['a', 'b'], 0],
  ['one is renamed', ['a', 'b'], ['c', 'b'], 0],
])('of two programs with one start command, %s (%j to %j): %i refusals', (_, before, after, count) => {
  const withPrograms = (names: string[]) => {
    const programs = names.map((name) => ({ name, exec: { start: '/bin/true', stop: '/bin/true' } }));
    return fileWith({ packages: { web: { ...on(at(100), ...programs), exclusive: false } } });
  };
  const refusals = whyChangeIsRefused(withPrograms(before), withPrograms(after));
  expect(refusals).toEqual(Array(count).fill(expect.stringContaining('shares its start command')));
});

test('a configuration diff names each changed key, and for a list the changed members or order', () => {
  const before = { key: '/a', timing: 'fast', nodes: ['a', 'b'], packages: { web: { resources: [at(100)] }, db: 1 } };
  const after = { key: '/b', port: 1, nodes: ['b', 'a'], packages: { web: { resources: [at(100), at(101)] }, db: 2 } };
  expect(diffConfigs(before, after)).toEqual([
    { at: 'timing', from: 'fast' },
    { at: 'nodes', from: ['a', 'b'], to: ['b', 'a'] },
    { at: 'packages.web.resources', to: at(101) },
    { at: 'packages.db', from: 1, to: 2 },
    { at: 'port', to: 1 },
  ]);
});

describe('the programs that a change stops and starts', () => {
  const program = (name: string, argument: string, more = {}) => ({
    name,
    service: [`/bin/${name}`, argument],
    ...more,
  });
  const changes = (before: object[], after: object[]) =>
    computeConfigChange(
      ...([before, after].map((programs) =>
        fileWith({ packages: { web: { ...on(at(100), ...programs), exclusive: false } } }),
      ) as [Cluster, Cluster]),
    ).programs;
  const [db, app] = [program('db', '1'), program('app', '1')];
  const late = program('late', '1', { deferred: true });

  test.each([
    { why: 'nothing changes', before: [db, app], after: [db, app], stopped: [], started: [] },
    {
      why: 'an argument changes',
      before: [db, app],
      after: [db, program('app', '2')],
      stopped: ['app'],
      started: ['app'],
    },
    {
      why: 'later programs depend on it',
      before: [db, app],
      after: [program('db', '2'), app],
      stopped: ['db', 'app'],
      started: ['db', 'app'],
    },
    {
      why: 'a deferred program starts last',
      before: [late, db],
      after: [late, program('db', '2')],
      stopped: ['db', 'late'],
      started: ['db', 'late'],
    },
    { why: 'a program is added', before: [db], after: [db, app], stopped: [], started: ['app'] },
  ])('$why', ({ before, after, stopped, started }) => {
    expect(changes(before, after)).toEqual(started.length === 0 ? undefined : { web: { stopped, started } });
  });
});

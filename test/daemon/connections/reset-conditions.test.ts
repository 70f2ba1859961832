import { expect, it } from 'vitest';
import type { LocalPackageState } from '../../../src/core/environment.js';
import type { Node, NodeState } from '../../../src/core/node.js';
import {
  hasReleasedAddresses,
  isStoppedByCheck,
  mustDestroySockets,
  mustShareList,
  ticklePhase,
  type ResetPackage,
} from '../../../src/daemon/connections/reset-conditions.js';

const BURST = 'public 10.77.0.100';
const WEB: ResetPackage = {
  name: 'web',
  nodes: [],
  addresses: [],
  addressKeys: new Set(),
  burstKeys: [BURST],
  hasProvider: false,
};
const version = (revision: number) => ({ term: 1, revision });
const HALTED = { state: 'halted', held: false } as const;
const RUNNING = { state: 'running', held: true } as const;
const HALTING = { state: 'halting', held: true } as const;

/** Returns what alpha does. Revision 5 of the cluster state is committed. */
function dueWork(job: Partial<LocalPackageState>, placement: object, burst?: object): string {
  const clusterState = { version: version(6), placements: { web: { epoch: version(5), state: 'run', ...placement } } };
  const state = {
    jobs: { web: job },
    membership: { record: { document: clusterState }, lease: { term: 1, committed: version(5) } },
    takeover: { announcer: { bursts: { [BURST]: burst } } },
  } as unknown as NodeState;
  const phase = ticklePhase(state, WEB);
  return [
    mustShareList(state, 'web') && 'share',
    phase === 'complete' ? 'tickle' : phase,
    hasReleasedAddresses(state, 'web') && 'final',
    mustDestroySockets(state, 'alpha', 'web') && 'destroy',
  ]
    .filter(Boolean)
    .join(' ');
}

it.each<[string, string, Partial<LocalPackageState>, object, object?]>([
  ['runs the package', 'share tickle', RUNNING, { node: 'alpha' }],
  ['is starting it', 'share', { state: 'starting', held: true }, { node: 'alpha' }],
  ['has not announced it yet', 'share', RUNNING, { node: 'alpha' }, { round: 0, cause: 'takeover' }],
  ['has announced it once', 'share tickle', RUNNING, { node: 'alpha' }, { round: 1, cause: 'takeover' }],
  ['announced it on a dead interface', 'share', { ...RUNNING, isUntold: true }, { node: 'alpha' }],
  ['receives it in a prepared move', 'share tickle', RUNNING, { node: 'alpha', giver: { node: 'beta' } }],
  ['waits for its provider', 'share unconfirmed', { ...RUNNING, provider: 'waiting' }, { node: 'alpha' }],
  ['can no longer ask its provider', 'share tickle', { ...RUNNING, provider: 'unverified' }, { node: 'alpha' }],
  [
    'is armed for a relayed move',
    'share',
    { ...RUNNING, relay: 'incoming' },
    { node: 'alpha', giver: { node: 'beta', relay: 'run' } },
  ],
  ['receives it in a relayed move', 'share relayed', RUNNING, { node: 'alpha', giver: { node: 'beta', relay: 'run' } }],
  [
    'is draining it',
    'share',
    { ...HALTING, relay: 'outgoing' },
    { node: 'beta', giver: { node: 'alpha', relay: 'run' } },
  ],
  ['is releasing it', '', HALTING, { node: 'beta', giver: { node: 'alpha' } }],
  ['stops programs behind its addresses', 'share', { ...HALTING, draining: 'answering' }, { node: 'alpha' }],
  ['has only programs left', 'final', { ...HALTING, isUnreachable: true }, { node: 'beta' }],
  ['has lost its lease', '', { state: 'suspended', held: false }, { node: 'alpha' }],
  ['has yet to adopt it', '', { state: 'halted', held: true }, { node: 'alpha' }],
  ['has stopped it on an order', 'final', HALTED, { node: 'alpha', state: 'halt' }],
  ['sees it placed nowhere', 'final', HALTED, { node: null }],
  ['sees an uncommitted placement elsewhere', 'final', HALTED, { node: 'beta', epoch: version(6) }],
  ['sees it placed elsewhere', 'final destroy', HALTED, { node: 'beta' }],
])('a node that %s must do "%s"', (_, expected, job, placement, burst = undefined) => {
  expect(dueWork(job, placement, burst)).toBe(expected);
});

interface Stop {
  orders?: object;
  placement?: object;
  /** The results of the required and the optional check of db. */
  passes?: (boolean | null)[];
}

/** Returns the packages that a check keeps stopped on alpha. web has no check, and depends on db. */
function stoppedByCheck({ orders, placement, passes = [false, true] }: Stop): string[] {
  const stopped = { node: 'alpha', state: 'halt', epoch: version(5), ...placement };
  const document = {
    version: version(6),
    placements: { db: stopped, web: stopped },
    orders: { haltedNodes: [], packages: {}, ...orders },
  };
  const packages = [
    { name: 'db', enabled: true, dependsOn: [], checks: [{ required: true }, {}] },
    { name: 'web', enabled: true, dependsOn: ['db'] },
  ];
  const state = {
    jobs: { db: HALTED, web: HALTED },
    health: { checks: { own: { db: passes.map((it) => ({ passes: it })) } } },
    membership: { record: { document }, lease: { term: 1, committed: version(5) } },
  };
  const node = { state, cluster: { packages }, options: { node: 'alpha' } } as unknown as Node;
  return ['db', 'web'].filter((name) => isStoppedByCheck(node, name));
}

it.each<[string, Stop, string[]]>([
  ['the required check fails', {}, ['db', 'web']],
  ['the check has no result', { passes: [null, true] }, []],
  ['only an optional check fails', { passes: [true, false] }, []],
  ['the stop is not committed', { placement: { epoch: version(6) } }, []],
  ['the packages are about to start', { placement: { state: 'run' } }, []],
  ['db is halted', { orders: { packages: { db: { halted: true } } } }, []],
  ['db is disabled', { orders: { packages: { db: { enabled: false } } } }, []],
  ['web is halted', { orders: { packages: { web: { halted: true } } } }, ['db']],
  ['db is locked', { orders: { locks: { 'package db': {} } } }, []],
  ['this node is locked', { orders: { locks: { 'node alpha': {} } } }, []],
  ['another node is locked', { orders: { locks: { 'node beta': {} } } }, ['db', 'web']],
  ['this node is halted', { orders: { haltedNodes: ['alpha'] } }, []],
  ['the cluster is halted', { orders: { clusterHalted: true } }, []],
  ['the cluster is in maintenance mode', { orders: { kept: {} } }, []],
])('which packages a check keeps stopped if %s', (_, stop, expected) => {
  expect(stoppedByCheck(stop)).toEqual(expected);
});

import { describe, expect, test } from 'vitest';
import {
  placementChangesFor,
  decidePlacementFor,
  makePackage,
  formatPlacementChanges,
  type PlacementCase,
} from './snapshots.js';

const lost = { health: 'lost' as const };
const netDown = { nets: { public: false } };
const manual = [makePackage('web', { failover: 'manual' })];
const never = [makePackage('web', { failover: 'never' })];
const smallest = [makePackage('web', { failover: 'min-package-node' }), makePackage('db'), makePackage('mail')];
const off = { packages: { web: { enabled: false } } };

describe('first placement', () => {
  test.each<PlacementCase>([
    { what: 'a package goes to the first node in its list', change: ['web@alpha'] },
    { what: 'the second node is chosen if the first is offline', nodes: { alpha: lost }, change: ['web@beta'] },
    {
      what: 'the second node is chosen if the network is down on the first',
      nodes: { alpha: netDown },
      change: ['web@beta'],
    },
    {
      what: 'a first node that has not been seen yet gets a grace period',
      nodes: { alpha: { health: 'unheard' } },
      young: /unknown/,
      change: [],
    },
    {
      what: 'a first node that has not been seen is skipped after the grace period',
      nodes: { alpha: { health: 'unheard' } },
      change: ['web@beta'],
    },
    {
      what: 'a first node whose network state is unknown gets a grace period',
      nodes: { alpha: { nets: { public: null } } },
      young: /unknown/,
      change: [],
    },
    {
      what: 'a package is not placed if no node can run it',
      nodes: { alpha: lost, beta: netDown, gamma: { leaving: true } },
      change: [],
    },
    { what: 'a node that is being fenced is skipped', nodes: { alpha: { isBeingShut: true } }, change: ['web@beta'] },
    { what: 'a package that an operator disabled is not placed', overrides: off, change: [] },
    {
      what: 'a package that the configuration disables is not placed',
      packages: [makePackage('web', { enabled: false })],
      change: [],
    },
    {
      what: 'an operator can enable a package that the configuration disables',
      packages: [makePackage('web', { enabled: false })],
      overrides: { packages: { web: { enabled: true } } },
      change: ['web@alpha'],
    },
    {
      what: 'a package that an operator stopped is not placed',
      overrides: { packages: { web: { halted: true } } },
      change: [],
    },
    { what: 'no package is placed while the cluster is stopped', overrides: { clusterHalted: true }, change: [] },
    {
      what: 'halted and removed nodes are skipped',
      overrides: { haltedNodes: ['alpha'], removedNodes: ['beta'] },
      change: ['web@gamma'],
    },
    { what: 'a package with manual failover is placed on its primary node', packages: manual, change: ['web@alpha'] },
    {
      what: 'a package with manual failover is not placed on any other node',
      packages: manual,
      nodes: { alpha: lost },
      change: [],
    },
    {
      what: 'a package with failover never is not placed on any other node',
      packages: never,
      nodes: { alpha: lost },
      change: [],
    },
    {
      what: 'min-package-node picks the node with the fewest packages',
      packages: smallest,
      placements: ['db@alpha', 'mail@beta'],
      change: ['web@gamma'],
    },
    {
      what: 'min-package-node breaks ties by the order of the node list',
      packages: smallest,
      placements: ['db@gamma', 'mail@gamma'],
      change: ['web@alpha'],
    },
    {
      what: 'several packages are placed in a single change',
      packages: [makePackage('web'), makePackage('db', { nodes: ['beta', 'alpha'] })],
      change: ['web@alpha', 'db@beta'],
    },
  ])(
    'a package that has no node yet is started on the best eligible node, if it may start at all: $what',
    ({ change, ...setup }) => expect(placementChangesFor(setup)).toEqual(change),
  );
});

describe('failover from an offline node', () => {
  test.each<PlacementCase>([
    {
      what: 'a package does not move until the lease of its offline node has expired (C6)',
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      change: [],
    },
    {
      what: 'a package moves to the next node in its list once the lease has expired',
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      released: ['web'],
      change: ['web@beta'],
    },
    {
      what: 'a package leaves a stopped node as soon as its lease has expired',
      placements: ['web@alpha'],
      nodes: { alpha: { health: 'left' } },
      released: ['web'],
      change: ['web@beta'],
    },
    {
      what: 'a package does not leave a node that is only suspect, even if it is released',
      placements: ['web@alpha'],
      nodes: { alpha: { health: 'suspect' } },
      released: ['web'],
      change: [],
    },
    {
      what: 'manual: stays',
      packages: manual,
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      released: ['web'],
      change: [],
    },
    {
      what: 'a package with failover never stays on its offline node',
      packages: never,
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      released: ['web'],
      change: [],
    },
    {
      what: 'a disabled package stays on its offline node',
      overrides: off,
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      released: ['web'],
      change: [],
    },
    {
      what: 'a package stays if no node can take over',
      placements: ['web@alpha'],
      nodes: { alpha: lost, beta: netDown, gamma: netDown },
      released: ['web'],
      change: [],
    },
    {
      what: 'a healthy active node keeps its package even if it counts as released',
      placements: ['web@beta'],
      released: ['web'],
      change: [],
    },
    {
      what: 'movesMax does not prevent the failover',
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      released: ['web'],
      moves: { web: [50_000, 60_000, 70_000] },
      change: ['web@beta'],
    },
    {
      what: 'old moves do not count',
      now: 700_000,
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      released: ['web'],
      moves: { web: [50_000, 60_000, 700_000 - 600_000] },
      change: ['web@beta'],
    },
  ])(
    "a package fails over only if its node is gone, that node's lease has expired and its policy allows it: $what",
    ({ change, ...setup }) => expect(placementChangesFor(setup)).toEqual(change),
  );
});

describe('C7: a planned move stops the package before placing it on the new node', () => {
  const requestedNodes = { web: 'beta' };
  test.each<PlacementCase>([
    {
      what: 'the package is first stopped on its current node',
      placements: ['web@alpha'],
      requestedNodes,
      change: ['web@alpha halt'],
    },
    {
      what: 'nothing changes until the package is released',
      placements: ['web@alpha halt'],
      requestedNodes,
      change: [],
    },
    {
      what: 'the released package is placed on the target node',
      placements: ['web@alpha halt'],
      released: ['web'],
      requestedNodes,
      change: ['web@beta'],
    },
    {
      what: 'nothing changes once the package is on the target node',
      placements: ['web@beta'],
      requestedNodes,
      change: [],
    },
    {
      what: 'the package returns to its source node if the target dies',
      placements: ['web@alpha halt'],
      released: ['web'],
      nodes: { beta: lost },
      requestedNodes,
      change: ['web@alpha'],
    },
    {
      what: 'the package goes to a third node if both source and target die',
      placements: ['web@alpha halt'],
      released: ['web'],
      nodes: { beta: lost, alpha: lost },
      requestedNodes,
      change: ['web@gamma'],
    },
    {
      what: 'the package returns to its source node if a new coordinator does not know of the request',
      placements: ['web@alpha halt'],
      released: ['web'],
      change: ['web@alpha'],
    },
    {
      what: 'a disabled package that is stopped stays stopped',
      overrides: off,
      placements: ['web@alpha halt'],
      released: ['web'],
      change: [],
    },
    {
      what: 'an operator can move a disabled package',
      overrides: off,
      placements: ['web@alpha'],
      requestedNodes,
      change: ['web@alpha halt'],
    },
  ])(
    'a planned move stops the package on its old node before it starts the package on any node: $what',
    ({ change, ...setup }) => expect(placementChangesFor(setup)).toEqual(change),
  );
});

describe('placement when a network is down', () => {
  test.each<PlacementCase & { alarm?: string }>([
    {
      what: 'a package stays during a brief outage',
      placements: ['web@alpha'],
      nodes: { alpha: netDown },
      young: /net-down/,
      change: [],
    },
    {
      what: 'a package leaves if another node has a working network',
      placements: ['web@alpha'],
      nodes: { alpha: netDown },
      change: ['web@alpha halt'],
    },
    {
      what: 'the next node is skipped if its network is also down',
      placements: ['web@alpha halt'],
      released: ['web'],
      nodes: { alpha: netDown, beta: netDown },
      change: ['web@gamma'],
    },
    {
      what: 'a package stays, with an alarm, if the network is down on all nodes',
      placements: ['web@alpha'],
      nodes: { alpha: netDown, beta: netDown, gamma: netDown },
      change: [],
      alarm: 'net-down-nowhere-to-go',
    },
    {
      what: 'a package returns to its node if the network fails everywhere during its move',
      placements: ['web@alpha halt'],
      released: ['web'],
      nodes: { alpha: netDown, beta: netDown, gamma: netDown },
      change: ['web@alpha'],
      alarm: 'net-down-nowhere-to-go',
    },
    {
      what: 'a package does not move to a node whose network state is unknown',
      placements: ['web@alpha'],
      nodes: { alpha: netDown, beta: { nets: { public: null } }, gamma: lost },
      change: [],
      alarm: 'net-down-nowhere-to-go',
    },
    {
      what: 'a package does not move to a node whose network only just came up, as it may be recovering everywhere',
      placements: ['web@alpha'],
      nodes: { alpha: netDown, beta: { steady: [] }, gamma: netDown },
      change: [],
      alarm: 'net-down-nowhere-to-go',
    },
    {
      what: 'a network that the package does not use is ignored',
      placements: ['web@alpha'],
      nodes: { alpha: { nets: { public: true, private1: false } } },
      change: [],
    },
    {
      what: 'movesMax does not keep a package on a node without a network',
      placements: ['web@alpha'],
      nodes: { alpha: netDown },
      moves: { web: [50_000, 60_000, 70_000] },
      change: ['web@alpha halt'],
    },
  ])(
    'a package leaves a node whose network has failed only for a node whose network is known to work: $what',
    ({ change, alarm, ...setup }) => {
      const found = decidePlacementFor(setup);
      expect(formatPlacementChanges(found)).toEqual(change);
      expect(found.verdicts['web']!.alarm).toBe(alarm);
    },
  );
});

describe('placement under operator orders', () => {
  test.each<PlacementCase>([
    {
      what: 'the packages of a halted node are stopped',
      placements: ['web@alpha'],
      overrides: { haltedNodes: ['alpha'] },
      change: ['web@alpha halt'],
    },
    {
      what: 'the released packages of a halted node are placed on another node',
      placements: ['web@alpha halt'],
      released: ['web'],
      overrides: { haltedNodes: ['alpha'] },
      change: ['web@beta'],
    },
    {
      what: 'a package on a halted node is stopped even if no node can take over',
      placements: ['web@alpha'],
      overrides: { haltedNodes: ['alpha'] },
      nodes: { beta: lost, gamma: lost },
      change: ['web@alpha halt'],
    },
    {
      what: 'a package with manual failover on a halted node is stopped',
      packages: manual,
      placements: ['web@alpha'],
      overrides: { haltedNodes: ['alpha'] },
      change: ['web@alpha halt'],
    },
    {
      what: 'a stopped package starts again when its node returns to service',
      placements: ['web@alpha halt'],
      change: ['web@alpha'],
    },
    {
      what: 'halting the cluster stops a running package',
      placements: ['web@alpha'],
      overrides: { clusterHalted: true },
      change: ['web@alpha halt'],
    },
    {
      what: 'halting a package stops it',
      placements: ['web@alpha'],
      overrides: { packages: { web: { halted: true } } },
      change: ['web@alpha halt'],
    },
    {
      what: 'a halted package that has stopped stays stopped',
      placements: ['web@alpha halt'],
      overrides: { packages: { web: { halted: true } } },
      change: [],
    },
    {
      what: 'a halt takes precedence over a requested move',
      placements: ['web@alpha'],
      overrides: { packages: { web: { halted: true } } },
      requestedNodes: { web: 'beta' },
      change: ['web@alpha halt'],
    },
    {
      what: 'a running package keeps running when it is disabled',
      placements: ['web@alpha'],
      overrides: off,
      change: [],
    },
    {
      what: 'the package of a removed offline node moves once it is released',
      placements: ['web@alpha'],
      nodes: { alpha: lost },
      released: ['web'],
      overrides: { removedNodes: ['alpha'] },
      change: ['web@beta'],
    },
    {
      what: 'a package is stopped on a node whose daemon is shutting down',
      placements: ['web@alpha'],
      nodes: { alpha: { leaving: true } },
      change: ['web@alpha halt'],
    },
    {
      what: 'a package released by a node that is shutting down moves to the next node',
      placements: ['web@alpha halt'],
      released: ['web'],
      nodes: { alpha: { leaving: true } },
      change: ['web@beta'],
    },
    {
      what: 'a package stays on a node that is shutting down if no node can take over',
      placements: ['web@alpha'],
      nodes: { alpha: { leaving: true }, beta: lost, gamma: lost },
      change: [],
    },
    {
      what: 'a package is not restarted on a node that is shutting down when its target dies',
      placements: ['web@alpha halt'],
      released: ['web'],
      nodes: { alpha: { leaving: true }, beta: lost, gamma: lost },
      change: [],
    },
  ])(
    'packages are stopped, moved or left running according to operator commands and daemon shutdowns: $what',
    ({ change, ...setup }) => expect(placementChangesFor(setup)).toEqual(change),
  );
});

describe('placement of a package that does not start', () => {
  const nodes = { alpha: { jobs: { web: { state: 'starting' as const, epoch: null, held: true } } } };
  test.each<PlacementCase>([
    {
      what: 'a package gets a grace period to start',
      placements: ['web@alpha'],
      nodes,
      young: /not-running/,
      change: [],
    },
    {
      what: 'a package is stopped if it has not started within the grace period',
      placements: ['web@alpha'],
      nodes,
      change: ['web@alpha halt'],
    },
    {
      what: 'a package is not placed again on the node where it failed',
      placements: ['web@alpha halt'],
      nodes,
      released: ['web'],
      failed: { 'web@alpha': 200_000 },
      change: ['web@beta'],
    },
    {
      what: 'every node on which the package failed is skipped',
      placements: ['web@alpha halt'],
      nodes,
      released: ['web'],
      failed: { 'web@alpha': 200_000, 'web@beta': 200_000 },
      change: ['web@gamma'],
    },
    {
      what: 'a node where the package failed is preferred to an offline node (L1, seed 34541)',
      placements: ['web@beta'],
      nodes: { beta: lost, gamma: lost },
      released: ['web'],
      failed: { 'web@alpha': 200_000 },
      change: ['web@alpha'],
    },
    {
      what: 'a node where it failed before is retried',
      placements: ['web@alpha'],
      nodes: { ...nodes, gamma: lost },
      failed: { 'web@beta': 200_000 },
      change: ['web@alpha halt'],
    },
    {
      what: 'the retry waits for the back-off',
      placements: ['web@alpha'],
      nodes: { ...nodes, gamma: lost },
      failed: { 'web@beta': 200_000 },
      overrides: { packages: { web: { failovers: { count: 1, kind: 'service', backOffMs: 1000 } } } },
      change: [],
    },
    {
      what: 'a node is eligible again once its ban has expired',
      failed: { 'web@alpha': 99_999 },
      change: ['web@alpha'],
    },
    {
      what: 'a package placed on the same node again gets a new grace period, as after a daemon restart',
      placements: ['web@alpha'],
      nodes: { alpha: { jobs: {} } },
      failed: { 'web@alpha': 200_000 },
      young: /not-running/,
      change: [],
    },
  ])(
    'a package that fails to start in time is stopped and retried, on another node if possible: $what',
    ({ change, ...setup }) => expect(placementChangesFor(setup)).toEqual(change),
  );
});

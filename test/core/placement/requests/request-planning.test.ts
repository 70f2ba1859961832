import { describe, expect, test } from 'vitest';
import { planRequest, withoutStalePackageNodePins } from '../../../../src/core/placement/requests/request-planning.js';
import { unmetRequestConditions } from '../../../../src/core/placement/requests/request-progress.js';
import type { ClusterRequest } from '../../../../src/core/request.js';
import { SAMPLE_EPOCH, EMPTY_ORDERS, makePackage, makeSnapshot, type SnapshotSetup } from '../snapshots.js';

const lost = { health: 'lost' as const };
const netDown = { nets: { public: false } };
const halted = { packages: { web: { halted: true } } };

interface Row {
  what: string;
  request: ClusterRequest;
  told?: SnapshotSetup;
  /** The node that received the request. */
  node?: string;
  at?: Record<string, string>;
  /** The expected outcome: `refused: ...`, `done: ...`, or the text of the plan. */
  says: string;
}

const move = (to?: string): ClusterRequest => ({ ask: 'package-move', package: 'web', ...(to ? { to } : {}) });
const start = (to?: string): ClusterRequest => ({ ask: 'package-start', package: 'web', ...(to ? { to } : {}) });
const placements = ['web@alpha'];

function outcomeText({ request, told, node = 'alpha', at = {} }: Row): string {
  const planned = planRequest(makeSnapshot(told), { node, request, at });
  if ('refused' in planned) return `refused: ${planned.refused}`;
  return 'done' in planned ? `done: ${planned.done}` : planned.plan.text;
}

describe('planning an operator request', () => {
  test.each<Row>([
    {
      what: 'a move without a target picks the next node',
      request: move(),
      told: { placements },
      says: 'web moves from alpha to beta',
    },
    {
      what: 'a move goes to the requested node',
      request: move('gamma'),
      told: { placements },
      says: 'web moves from alpha to gamma',
    },
    {
      what: 'a move to the current node is reported as already done',
      request: move('alpha'),
      told: { placements },
      says: 'done: web is already running on alpha',
    },
    {
      what: 'a move to the current node cancels a failback',
      request: move('beta'),
      told: { placements: ['web@beta'], packages: [makePackage('web', { failback: 'automatic' })] },
      says: 'web is already running on beta, and will not fail back from there',
    },
    {
      what: 'a move to the current node changes nothing if that is the preferred node',
      request: move('alpha'),
      told: { placements, packages: [makePackage('web', { failback: 'automatic' })] },
      says: 'done: web is already running on alpha',
    },
    {
      what: 'a move is refused if no node can take over',
      request: move(),
      told: { placements, nodes: { beta: lost, gamma: netDown } },
      says: 'refused: no other node can take over web: beta is offline; network public is down on gamma',
    },
    {
      what: 'a move to a node that is out of service is refused',
      request: move('beta'),
      told: { placements, overrides: { haltedNodes: ['beta'] } },
      says: 'refused: beta cannot take over web: an operator took beta out of service',
    },
    {
      what: 'a move to a node outside the node list of the package is refused',
      request: move('gamma'),
      told: { placements, packages: [makePackage('web', { nodes: ['alpha', 'beta'] })] },
      says: 'refused: gamma cannot take over web: gamma is not in the node list of web',
    },
    {
      what: 'a repeated move is reported as done if another coordinator completed it',
      request: move(),
      at: { web: 'alpha' },
      told: { placements: ['web@beta'] },
      says: 'done: web is now running on beta',
    },
    {
      what: 'a repeated move continues if another coordinator only began it',
      request: move(),
      at: { web: 'alpha' },
      told: { placements: ['web@beta'], nodes: { beta: { jobs: {} } } },
      says: 'web moves from alpha to beta',
    },
    {
      what: 'a repeated move picks a new target if the earlier target is offline',
      request: move(),
      at: { web: 'alpha' },
      told: { placements: ['web@beta'], nodes: { beta: lost } },
      says: 'web moves from beta to alpha',
    },
    {
      what: 'a move of a stopped package is refused',
      request: move(),
      told: { placements: ['web@alpha halt'], overrides: halted },
      says: 'refused: web is stopped. To start it, run: baton package start web',
    },
    {
      what: 'a move in a stopped cluster is refused',
      request: move(),
      told: { placements, overrides: { clusterHalted: true } },
      says: 'refused: the cluster is stopped. To start it, run: baton cluster run',
    },
    {
      what: 'a move of a package with failover never is refused',
      request: move('beta'),
      told: { placements, packages: [makePackage('web', { failover: 'never' })] },
      says: 'refused: web is configured with "failover: never", so it can run only on alpha',
    },
    {
      what: 'a move of a package with manual failover is accepted',
      request: move(),
      told: { placements, packages: [makePackage('web', { failover: 'manual' })] },
      says: 'web moves from alpha to beta',
    },
    {
      what: 'a stopped package starts on its previous node',
      request: start(),
      told: { placements: ['web@beta halt'], overrides: halted },
      says: 'web starts on beta',
    },
    {
      what: 'a package that was never placed starts on its first node',
      request: start(),
      told: { overrides: { packages: { web: { enabled: false } } } },
      says: 'web starts on alpha',
    },
    {
      what: 'a package last reported running on an offline node starts on another node',
      request: start(),
      told: { placements, packages: [makePackage('web', { failover: 'manual' })], nodes: { alpha: lost } },
      says: 'web starts on beta',
    },
    {
      what: 'a move to the offline node that last ran the package is refused',
      request: move('alpha'),
      told: { placements, nodes: { alpha: lost } },
      says: 'refused: no node can start web: alpha is offline',
    },
    {
      what: 'a move to the node on which the package has stopped gives the reason why it cannot run there',
      request: move('alpha'),
      told: { placements: ['web@alpha halt'], nodes: { alpha: netDown } },
      says: 'refused: no node can start web: network public is down on alpha',
    },
    {
      what: 'a move to the node on which the package has stopped names the command that starts it there',
      request: move('alpha'),
      told: { placements: ['web@alpha halt'] },
      says: 'refused: web is not running. To start it, run: baton package start web --to alpha',
    },
    {
      what: 'a move to an online node that is being fenced is refused (seed 204080)',
      request: move('beta'),
      told: { placements, nodes: { beta: { isBeingShut: true } } },
      says: 'refused: beta cannot take over web: beta is being fenced',
    },
    {
      what: 'a start of a running package is reported as already done',
      request: start(),
      told: { placements },
      says: 'done: web is already running on alpha',
    },
    {
      what: 'a start of a running package on another node is refused',
      request: start('beta'),
      told: { placements },
      says: 'refused: web is already running on alpha. To move it, run: baton package move web --to beta',
    },
    {
      what: 'a start is refused if no node can run the package',
      request: start(),
      told: { nodes: { alpha: lost, beta: lost, gamma: { leaving: true } } },
      says: 'refused: no node can start web: alpha is offline; beta is offline; batond on gamma is stopping',
    },
    {
      what: 'a takeover moves the packages to the requesting node',
      request: { ask: 'takeover', node: 'alpha' },
      node: 'gamma',
      told: { placements },
      says: 'web moves from alpha to gamma',
    },
    {
      what: 'a takeover from a node without packages is reported as done',
      request: { ask: 'takeover', node: 'beta' },
      node: 'gamma',
      told: { placements },
      says: 'done: beta is not running any packages',
    },
    {
      what: 'a takeover from the requesting node itself is refused',
      request: { ask: 'takeover', node: 'alpha' },
      told: { placements },
      says: 'refused: alpha is this node. To move its packages to other nodes, run: baton surrender',
    },
    {
      what: 'a takeover is refused if the network of the requesting node is down',
      request: { ask: 'takeover', node: 'alpha' },
      node: 'gamma',
      told: { placements, nodes: { gamma: netDown } },
      says: 'refused: gamma cannot take over web: network public is down on gamma',
    },
    {
      what: 'a surrender moves the packages to the next node',
      request: { ask: 'surrender' },
      told: { placements },
      says: 'web moves from alpha to beta',
    },
    {
      what: 'a surrender moves the packages to the requested node',
      request: { ask: 'surrender', to: 'gamma' },
      told: { placements },
      says: 'web moves from alpha to gamma',
    },
    {
      what: 'a surrender is refused if any one package cannot move',
      request: { ask: 'surrender' },
      told: {
        placements: ['web@alpha', 'db@alpha'],
        packages: [makePackage('web'), makePackage('db', { nodes: ['alpha', 'gamma'] })],
        nodes: { gamma: lost },
      },
      says: 'refused: no other node can take over db: gamma is offline',
    },
    {
      what: 'a surrender counts each moved package against the capacity of its target',
      request: { ask: 'surrender' },
      told: {
        placements: ['web@alpha', 'db@alpha'],
        packages: [makePackage('web', { weight: 1 }), makePackage('db', { weight: 1 })],
        capacities: { beta: 1 },
      },
      says: 'web moves from alpha to beta, db moves from alpha to gamma',
    },
    {
      what: 'halting a node moves its packages away',
      request: { ask: 'node-halt', node: 'alpha' },
      told: { placements },
      says: 'alpha is out of service: web moves to beta',
    },
    {
      what: 'halting a node leaves its package down if no other node can take it',
      request: { ask: 'node-halt', node: 'alpha', force: true },
      told: { placements, nodes: { beta: lost, gamma: lost } },
      says: 'alpha is out of service: web is down (an operator took alpha out of service; beta is offline; gamma is offline)',
    },
    {
      what: 'removing an online node that is still in service is refused',
      request: { ask: 'node-remove', node: 'beta' },
      says:
        'refused: beta is online and has not been taken out of service. First run "baton node halt beta", then remove the node, and stop batond on it last. ' +
        'If you stop batond earlier, the other nodes may lose their quorum',
    },
    {
      what: 'removing an online node that is halted is accepted',
      request: { ask: 'node-remove', node: 'beta' },
      told: { overrides: { haltedNodes: ['beta'] } },
      says: 'beta is removed from the cluster: it has no packages to move. You can now stop batond on beta',
    },
    {
      what: 'removing the last online node is refused',
      request: { ask: 'node-remove', node: 'beta' },
      told: { overrides: { haltedNodes: ['beta'], removedNodes: ['alpha'] }, nodes: { gamma: lost } },
      says:
        'refused: beta cannot be removed, because no other node is online. ' +
        'To stop all packages, run: baton cluster halt',
    },
    {
      what: 'removing an offline node is accepted',
      request: { ask: 'node-remove', node: 'beta' },
      told: { nodes: { beta: lost } },
      says: 'beta is removed from the cluster: it has no packages to move',
    },
    {
      what: 'halting the cluster stops its packages',
      request: { ask: 'cluster-halt' },
      told: { placements },
      says: 'the cluster is stopped (stopped packages: web)',
    },
  ])("an operator's command is planned, reported as already done, or refused with a reason: $what", (row) =>
    expect(outcomeText(row)).toBe(row.says),
  );

  test.each<[string, ClusterRequest, SnapshotSetup, object]>([
    [
      'disabling a package marks it as disabled',
      { ask: 'package-disable', package: 'web' },
      {},
      { packages: { web: { enabled: false } } },
    ],
    [
      'enabling a package keeps its other settings',
      { ask: 'package-enable', package: 'web' },
      { overrides: halted },
      { packages: { web: { halted: true, enabled: true } } },
    ],
    [
      'starting a package clears its halted flag',
      start(),
      { overrides: halted },
      { packages: { web: { halted: false } } },
    ],
    [
      'a move records the chosen node, to prevent a failback',
      move('gamma'),
      { placements },
      { packages: { web: { at: 'gamma' } } },
    ],
    [
      'node run undoes both a halt and a removal',
      { ask: 'node-run', node: 'beta' },
      { overrides: { haltedNodes: ['beta', 'gamma'], removedNodes: ['beta'] } },
      { haltedNodes: ['gamma'], removedNodes: [] },
    ],
    [
      'halting a node twice lists it only once',
      { ask: 'node-halt', node: 'beta' },
      { overrides: { haltedNodes: ['beta'] } },
      { haltedNodes: ['beta'] },
    ],
  ])("an operator's command updates the settings stored in the cluster state: %s", (_what, request, told, orders) => {
    const planned = planRequest(makeSnapshot(told), { node: 'alpha', request, at: {} });
    expect('plan' in planned && planned.plan.overrides).toMatchObject(orders);
  });
});

describe('requests for packages with dependencies or exclusions', () => {
  const web = makePackage('web', { nodes: ['gamma', 'alpha'] });
  const mail = makePackage('mail', { nodes: ['alpha', 'gamma'], dependsOn: ['web'] });
  const wiki = makePackage('wiki', { nodes: ['beta', 'alpha'], excludes: ['mail'] });
  const packages = [web, mail, wiki];
  const startMail = (to?: string): ClusterRequest => ({ ask: 'package-start', package: 'mail', ...(to ? { to } : {}) });
  const byHand = [web, makePackage('mail', { ...mail, failover: 'manual' })];
  test.each<Row>([
    {
      what: 'a package starts on the node where its dependency runs',
      request: startMail(),
      told: { packages: byHand, placements: ['web@gamma'] },
      says: 'mail starts on gamma',
    },
    {
      what: 'a start on a node that does not run the dependency is refused',
      request: startMail('alpha'),
      told: { packages, placements: ['web@gamma'] },
      says: 'refused: no node can start mail: mail depends on web, which runs on gamma',
    },
    {
      what: 'a start is deferred until the dependency runs',
      request: startMail(),
      told: { packages, placements: ['web@gamma halt'] },
      says: 'mail will start as soon as possible: mail depends on web, which is not running',
    },
    {
      what: 'a start of a manual-failover package is refused while its dependency is down',
      request: startMail(),
      told: { packages: byHand },
      says: 'refused: no node can start mail: mail depends on web, which is not running',
    },
    {
      what: 'a start waits for an excluding package to move away',
      request: startMail(),
      told: { packages, placements: ['web@alpha', 'wiki@alpha'] },
      says: 'mail will start when wiki has moved from alpha to beta',
    },
    {
      what: 'a start of a manual-failover package does not displace an excluding package',
      request: startMail(),
      told: { packages: [...byHand, wiki], placements: ['web@alpha', 'mail@gamma halt', 'wiki@alpha'] },
      says: 'refused: no node can start mail: alpha runs wiki, and the two packages exclude each other',
    },
    {
      what: 'a start is refused if the excluding package cannot move',
      request: startMail(),
      told: { packages, placements: ['web@alpha', 'wiki@alpha'], nodes: { beta: lost } },
      says: 'refused: no node can start mail: alpha runs wiki, and the two packages exclude each other',
    },
    {
      what: 'a move away from the dependency is refused',
      request: { ask: 'package-move', package: 'mail' },
      told: { packages, placements: ['web@gamma', 'mail@gamma'] },
      says: 'refused: no other node can take over mail: mail depends on web, which runs on gamma',
    },
    {
      what: 'a move is refused if a running dependent could not follow',
      request: move('alpha'),
      told: { packages, placements: ['web@gamma', 'mail@gamma', 'wiki@alpha'] },
      says: 'refused: alpha cannot take over web: mail cannot run there: alpha runs wiki, and the two packages exclude each other',
    },
    {
      what: 'a move takes the dependents along, even those with manual failover',
      request: move('beta'),
      told: {
        packages: [makePackage('web'), makePackage('mail', { dependsOn: ['web'], failover: 'manual' })],
        placements: ['web@alpha', 'mail@alpha'],
      },
      says: 'web moves from alpha to beta, mail moves from alpha to beta',
    },
    {
      what: 'a surrender includes a package that the previous coordinator began to move',
      request: { ask: 'surrender' },
      told: { placements: ['web@alpha halt'], overrides: { packages: { web: { at: 'beta' } } } },
      says: 'web moves from alpha to beta',
    },
    {
      what: 'a surrender ignores stopped packages',
      request: { ask: 'surrender' },
      told: { placements: ['web@alpha halt'], overrides: { packages: { web: { halted: true } } } },
      says: 'done: alpha is not running any packages',
    },
    {
      what: 'a surrender moves a dependency group to a single node',
      request: { ask: 'surrender' },
      told: { packages: [mail, web], placements: ['web@alpha', 'mail@alpha'] },
      says: 'web moves from alpha to gamma, mail moves from alpha to gamma',
    },
  ])("an operator's command is accepted only if it respects package dependencies and exclusions: $what", (row) =>
    expect(outcomeText(row)).toBe(row.says),
  );
});

describe('the packages that a request waits for', () => {
  const packages = [makePackage('web'), makePackage('db')];
  test.each<[ClusterRequest, string[]]>([
    [{ ask: 'cluster-run' }, ['web', 'db']],
    [{ ask: 'node-run', node: 'alpha' }, ['web']],
    [{ ask: 'node-halt', node: 'alpha' }, ['web']],
    [{ ask: 'package-enable', package: 'web' }, ['web']],
    [{ ask: 'package-disable', package: 'web' }, []],
  ])('the operator command $ask waits only for the packages that it affects', (request, awaits) => {
    const planned = planRequest(makeSnapshot({ packages, placements: ['web@alpha', 'db@beta'] }), {
      node: 'alpha',
      request,
      at: {},
    });
    expect(planned).toMatchObject({ plan: { awaits } });
  });
});

describe('the remaining steps of a request', () => {
  test('V1: a node removal is incomplete while the node is still a voter, even in a joint voter set', () => {
    const [alpha, beta] = ['alpha', 'beta'].map((name) => ({ name, storageId: 'a'.repeat(32) }));
    const still = (voters: object): string[] => {
      const snapshot = makeSnapshot({ placements: [] });
      const document = { ...snapshot.clusterState, voters: voters as typeof snapshot.clusterState.voters };
      const overrides = { ...document.orders, clusterHalted: true };
      return unmetRequestConditions(
        { ...snapshot, clusterState: { ...document, orders: overrides } },
        { request: { ask: 'node-remove', node: 'beta' }, targets: {}, awaits: ['web'] },
      );
    };
    expect(still({ next: [alpha, beta] })).toEqual(['beta is still a voter']);
    expect(still({ next: [alpha], previous: [alpha, beta] })).toEqual(['beta is still a voter']);
    expect(still({ next: [alpha] })).toEqual([]);
  });

  const targets = { web: { to: 'beta', from: 'alpha' } };
  const old = { jobs: { web: { state: 'running' as const, epoch: { ...SAMPLE_EPOCH, revision: 1 }, held: true } } };
  test.each<[string, ClusterRequest, SnapshotSetup, string[]]>([
    [
      'says that a moving package is not assigned to its target yet',
      move('beta'),
      { placements: ['web@alpha halt'] },
      ['web is not assigned to beta yet and is still stopping on alpha'],
    ],
    [
      'says that a moved package has not started on its target yet',
      move('beta'),
      { placements: ['web@beta'], nodes: { beta: { jobs: {} } } },
      ['web has not started on beta yet'],
    ],
    [
      'ignores an instance that runs under an older placement',
      move('beta'),
      { placements: ['web@beta'], nodes: { beta: old } },
      ['web has not started on beta yet'],
    ],
    ['is empty once the move is complete', move('beta'), { placements: ['web@beta'] }, []],
    [
      'says that a package being stopped is still held',
      { ask: 'package-halt', package: 'web' },
      { placements: ['web@alpha halt'], overrides: halted, nodes: { alpha: old } },
      ['web has not stopped on alpha yet'],
    ],
    [
      'is empty once the package has stopped',
      { ask: 'package-halt', package: 'web' },
      { placements: ['web@alpha halt'], overrides: halted },
      [],
    ],
    [
      'is empty for a stop on an offline node, whose state is unknown',
      { ask: 'package-halt', package: 'web' },
      { placements: ['web@alpha halt'], overrides: halted, nodes: { alpha: { ...lost, ...old } } },
      [],
    ],
    [
      'lists the packages that have not started after cluster run',
      { ask: 'cluster-run' },
      { placements: ['web@alpha'], nodes: { alpha: { jobs: {} } }, young: /not-running/ },
      ['web has not started on alpha yet'],
    ],
    [
      'is empty after cluster run if no node can run the package',
      { ask: 'cluster-run' },
      { nodes: { alpha: lost, beta: lost, gamma: lost } },
      [],
    ],
  ])(
    "the progress report of an operator's command lists what is still pending: it %s",
    (_what, request, told, expected) => {
      expect(unmetRequestConditions(makeSnapshot(told), { request, targets, awaits: ['web'] })).toEqual(expected);
    },
  );
});

describe('the node that an operator chose for a package', () => {
  const orders = { ...EMPTY_ORDERS, packages: { web: { at: 'beta', enabled: true }, db: { at: 'beta' } } };
  test.each([
    { what: 'is remembered while the package moves there', web: { node: 'alpha', state: 'halt' as const }, at: 'beta' },
    { what: 'is remembered while the package runs there', web: { node: 'beta', state: 'run' as const }, at: 'beta' },
    {
      what: 'is forgotten once the package runs elsewhere',
      web: { node: 'alpha', state: 'run' as const },
      at: undefined,
    },
  ])("an operator's choice of node lasts only until the package runs elsewhere: the choice $what", ({ web, at }) => {
    const { packages } = withoutStalePackageNodePins(orders, { web });
    expect(packages).toEqual({ web: { enabled: true, ...(at && { at }) }, db: { at: 'beta' } });
  });
});

/** Tests which halts the option `safe` refuses. */

import { expect, test } from 'vitest';
import { planRequest } from '../../../../src/core/placement/requests/request-planning.js';
import { makePackage, makeSnapshot, type SnapshotSetup } from '../snapshots.js';

const web = makePackage('web', { nodes: ['alpha', 'beta'] });
const ON_ALPHA = { packages: [web], placements: ['web@alpha'] };
const cache = makePackage('cache', { nodes: ['alpha', 'beta'], dependsOn: ['web'] });

test.each<{ why: string; node: string; setup: SnapshotSetup; code?: string }>([
  { why: 'the standby takes over', node: 'alpha', setup: ON_ALPHA },
  { why: 'the node is only a standby', node: 'beta', setup: ON_ALPHA },
  {
    why: 'a dependent package follows',
    node: 'alpha',
    setup: { packages: [web, cache], placements: ['web@alpha', 'cache@alpha'] },
  },
  {
    why: 'the package is stopped anyway',
    node: 'alpha',
    setup: { ...ON_ALPHA, overrides: { haltedNodes: ['beta'], packages: { web: { halted: true } } } },
  },
  {
    why: 'the standby is halted',
    node: 'alpha',
    setup: { ...ON_ALPHA, overrides: { haltedNodes: ['beta'] } },
    code: 'would-stop-service',
  },
  {
    why: 'the package is on its way to the node',
    node: 'beta',
    setup: { ...ON_ALPHA, overrides: { haltedNodes: ['alpha'] } },
    code: 'would-stop-service',
  },
  {
    why: 'the package has no other node',
    node: 'alpha',
    setup: { ...ON_ALPHA, packages: [{ ...web, nodes: ['alpha'] }] },
    code: 'would-stop-service',
  },
  {
    why: 'the standby has no room for a dependent package',
    node: 'alpha',
    setup: {
      packages: [web, cache].map((it) => ({ ...it, weight: 1 })),
      placements: ['web@alpha', 'cache@alpha'],
      capacities: { beta: 1 },
    },
    code: 'would-stop-service',
  },
  {
    why: 'the standby is offline',
    node: 'alpha',
    setup: { ...ON_ALPHA, nodes: { beta: { health: 'lost' } } },
    code: 'no-destination',
  },
])('if $why, a safe halt is refused with: $code', ({ node, setup, code }) => {
  const request = { ask: 'node-halt', node, safe: true } as const;
  const planned = planRequest(makeSnapshot(setup), { node: 'alpha', request, at: {} });
  expect('refused' in planned ? planned.code : undefined).toBe(code);
});

import { expect, test } from 'vitest';
import { upgradeStatus } from '../../src/client/released-status.js';
import type { NodeStatus } from '../../src/core/status.js';
import { emptyNodeStatus } from '../cli/bare-status.js';

const upgraded = (fields: object): NodeStatus => upgradeStatus({ ...emptyNodeStatus, ...fields });

test.each([
  ['waiting for the election of a coordinator', { waitingFor: 'election' }],
  ['waiting up to 9 s for beta to come online', { waitingFor: 'start-wait' }],
  ['waits for the arbiter', { awaited: ['@arbiter'] }],
  ['waiting for election', {}],
])('the wait "%s" of an earlier version gets the fields %j', (waiting, fields) => {
  expect(upgraded({ membership: { waiting } }).membership).toEqual({ waiting, ...fields });
});

test("the states of a peer's interfaces are split into health and reason", () => {
  const { peers } = upgraded({ peers: [{ node: 'beta', nics: { eth0: 'down carrier', eth1: 'up' } }] });
  expect(peers[0]!.nicHealth).toEqual({ eth0: { health: 'down', reason: 'carrier' }, eth1: { health: 'up' } });
});

test("only a change of a package's state gets the new state", () => {
  const { decisions } = upgraded({ decisions: [{ text: 'halted → starting' }, { text: 'web is assigned to beta' }] });
  expect(decisions.map(({ to }) => to)).toEqual(['starting', undefined]);
});

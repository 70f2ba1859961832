/** Tests which placement results from a request, for each kind of move in progress. */

import { describe, expect, test } from 'vitest';
import { proposeChange } from '../../../../src/core/membership/moves/proposal.js';
import type { DesiredPlacement } from '../../../../src/core/membership/moves/transitions.js';
import type { Placement } from '../../../../src/core/membership/replication/cluster-state.js';
import { makeVersion } from '../bench.js';
import {
  coordinatorIn,
  EPOCH,
  FROM_GAMMA,
  GONE,
  ON_BETA,
  PREPARED,
  RELAYED,
  SOURCE_EPOCH,
  STOPPING,
  type Situation,
} from './coordinator-situation.js';

type Outcome = Placement | 'refused';
type Row = [why: string, situation: Situation, wanted: DesiredPlacement, outcome: Outcome];

const run = (node: string, giver?: DesiredPlacement['giver']): DesiredPlacement => ({
  node,
  state: 'run',
  ...(giver && { giver }),
});
const halt = (node: string | null, giver?: DesiredPlacement['giver']): DesiredPlacement => ({
  node,
  state: 'halt',
  ...(giver && { giver }),
});
const anew = (node: string | null, more: Partial<Placement> = {}): Placement => ({
  node,
  epoch: makeVersion(1, 2),
  state: 'run',
  ...more,
});
const stopped = (placement: Placement): Placement => ({ ...placement, state: 'halt' });
const BETA = { node: 'beta', epoch: EPOCH };
const BETA_RELAYS = { ...BETA, relay: 'run' } as const;
const ENDING: Placement = { ...RELAYED, giver: { ...FROM_GAMMA, relay: 'halt' } };
const GUARDED: Placement = { ...STOPPING, watchdogMs: 7 };

function propose(situation: Situation, wanted: DesiredPlacement, name = 'web'): Outcome {
  const context = coordinatorIn(situation);
  proposeChange(context, { placements: { [name]: wanted } }, 'operator');
  const { dropped, record } = context.state;
  expect(dropped['proposal-untimely']).toBeUndefined();
  return dropped['placement-not-free'] ? 'refused' : record.document!.placements[name]!;
}

const SETTLED_ROWS: Row[] = [
  ['an unknown node is refused', { beta: GONE }, run('delta'), 'refused'],
  ['a free package may lose its node', { beta: GONE }, halt(null), stopped(anew(null))],
  ['a new package may go anywhere', { placement: null }, run('beta'), anew('beta')],
  ['storage may be in use before any placement', { placement: null, pkg: { exclusive: true } }, run('beta'), 'refused'],
  ['the same order changes nothing', {}, run('beta'), ON_BETA],
  ['a stop keeps the epoch', {}, halt('beta'), STOPPING],
  [
    'a restart before the release keeps the watchdog',
    { placement: GUARDED },
    run('beta'),
    anew('beta', { watchdogMs: 7 }),
  ],
  ['a restart after the release does not', { placement: GUARDED, beta: GONE }, run('beta'), anew('beta')],
  ['a free package needs no source', { beta: GONE }, run('gamma', BETA), anew('gamma')],
  ['a held package needs a source', {}, run('gamma'), 'refused'],
  ['the source must be the owner', {}, run('gamma', { node: 'alpha' }), 'refused'],
  ['a prepared move begins', {}, run('gamma', { node: 'beta' }), anew('gamma', { giver: BETA })],
  ['a relayed move begins', {}, run('gamma', BETA_RELAYS), anew('gamma', { giver: BETA_RELAYS })],
  ['a stopping node is no source', { placement: STOPPING }, run('gamma', BETA), 'refused'],
  ['a stop begins no move', {}, halt('gamma', BETA), 'refused'],
];

const PREPARED_ROWS: Row[] = [
  ['the same order changes nothing', {}, run('beta'), PREPARED],
  ['a stop keeps the source', {}, halt('beta'), stopped(PREPARED)],
  ['a restart would lose track of the source', { placement: stopped(PREPARED) }, run('beta'), 'refused'],
  ['a free package may go anywhere', { gamma: GONE }, run('alpha'), anew('alpha')],
  ['no second move begins', {}, run('alpha', BETA), 'refused'],
  ['a source that was not told keeps its epoch', {}, run('gamma', BETA_RELAYS), anew('gamma', { epoch: SOURCE_EPOCH })],
  ['a source that was told starts again', { handover: 'prepared' }, run('gamma'), anew('gamma')],
  ['a destination that was told may serve', { handover: 'released' }, run('gamma'), 'refused'],
  ['a stop does not return the package', {}, halt('gamma'), 'refused'],
];

const RELAYED_ROWS: Row[] = [
  ['the same order changes nothing', {}, run('beta'), RELAYED],
  ['a stop ends the relay', {}, halt('beta'), stopped(ENDING)],
  ['a stop may spare the source', {}, halt('beta', RELAYED.giver), stopped(RELAYED)],
  ['the relay may end alone', {}, run('beta', ENDING.giver), ENDING],
  ['a restart would lose track of the source', { placement: stopped(RELAYED) }, run('beta', ENDING.giver), 'refused'],
  ['a free package may go anywhere', { beta: GONE, gamma: GONE }, run('alpha', ENDING.giver), anew('alpha')],
  ['a third node must wait', { beta: GONE }, run('alpha', BETA_RELAYS), 'refused'],
  ['the nodes may swap roles', {}, run('gamma', BETA_RELAYS), anew('gamma', { giver: BETA_RELAYS })],
  ['a swap must be relayed', {}, run('gamma', BETA), 'refused'],
  ['a stopping destination cannot swap', { placement: stopped(RELAYED) }, run('gamma', BETA_RELAYS), 'refused'],
  ['the package returns from a lost destination', { beta: GONE }, run('gamma'), anew('gamma')],
  ['a stop does not return the package', { beta: GONE }, halt('gamma'), 'refused'],
];

describe.each<[string, Placement, Row[]]>([
  ['C6: without a move', ON_BETA, SETTLED_ROWS],
  ['C7: during a prepared move', PREPARED, PREPARED_ROWS],
  ['M7, M8: during a relayed move', RELAYED, RELAYED_ROWS],
])('%s', (_, placement, rows) => {
  test.each(rows)('%s', (_why, situation, wanted, outcome) => {
    expect(propose({ placement, ...situation }, wanted)).toEqual(outcome);
  });
});

test('an unknown package is refused', () => {
  expect(propose({}, run('beta'), 'mail')).toBe('refused');
});

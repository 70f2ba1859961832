import { expect, test } from 'vitest';
import type { MoveNotification } from '../../src/client/protocol.js';
import { MoveTracker } from '../../src/client/whereabouts.js';
import type { NodeStatus } from '../../src/core/status.js';
import { nodeStatusWithWeb } from './statuses.js';

/**
 * A test step. A string is the package's state, or `lose` for an exit of batond. A number advances the time by that
 * many milliseconds.
 */
type Step = string | number | NodeStatus | MoveNotification;

const warning = (number = 1): MoveNotification => ({
  is: 'warning',
  warning: number,
  order: 'takeover',
  from: 'alpha',
  to: 'beta',
});
const over = (done: boolean, number = 1): MoveNotification => ({ is: 'over', warning: number, done, to: null });
const ARRIVED: MoveNotification = { is: 'over', warning: 1, done: true, to: 'beta' };
const WARNED = 'leaves alpha for beta, takeover waits';

test.each<[string, Step[], string[]]>([
  [
    'an operator moves the package',
    [warning(), 'halting alpha', 'running beta operator', over(true), 'running beta operator'],
    [WARNED, 'on beta: operator planned warned'],
  ],
  [
    'an operator moves a dependency of the package',
    [warning(), over(true), 'running beta follows'],
    [WARNED, 'on beta: follows planned warned'],
  ],
  [
    'the move result names the new node and a stale status follows',
    [warning(), ARRIVED, 'running alpha', 'halting alpha'],
    [WARNED, 'on beta: operator planned warned'],
  ],
  [
    'the package fails after the status has caught up',
    [warning(), ARRIVED, 'running beta', 'failed beta'],
    [WARNED, 'on beta: operator planned warned', 'leaves beta for null'],
  ],
  [
    'the package has moved but the command is still pending',
    [warning(), 'running alpha', 'running beta operator'],
    [WARNED],
  ],
  ['the second of two move commands is still pending', [warning(), warning(2), over(false), 'running alpha'], [WARNED]],
  [
    'a move is refused after its warning',
    [warning(), over(false), 'running alpha'],
    [WARNED, 'on alpha: null planned warned'],
  ],
  ['the status lags briefly behind the move result', [warning(), over(true), 1999, 'running alpha'], [WARNED]],
  [
    'the status lags 2 s behind the move result',
    [warning(), over(true), 2000, 'running alpha'],
    [WARNED, 'on alpha: null planned warned'],
  ],
  [
    'the target node dies during the move',
    [warning(), over(false), 'running gamma node-lost'],
    [WARNED, 'on gamma: node-lost warned'],
  ],
  [
    'a move completes between two status polls',
    ['running beta failback'],
    ['leaves alpha for beta', 'on beta: failback planned'],
  ],
  [
    'the active node stops gracefully',
    ['running beta node-left'],
    ['leaves alpha for beta', 'on beta: node-left planned'],
  ],
  ['the active node is locked', ['running beta locked'], ['leaves alpha for beta', 'on beta: locked planned']],
  [
    'the package makes room for another package',
    ['running beta gives-way'],
    ['leaves alpha for beta', 'on beta: gives-way'],
  ],
  [
    'the active node goes offline',
    [nodeStatusWithWeb('halted alpha', { health: 'lost' }), 'starting beta', 'running beta node-lost'],
    ['leaves alpha for null', 'on beta: node-lost'],
  ],
  [
    'the package stops and starts on the same node',
    ['halted alpha', 'starting alpha', 'running alpha operator'],
    ['leaves alpha for null', 'on alpha: null'],
  ],
  [
    'the active node restarts',
    [nodeStatusWithWeb('halted alpha', { health: 'left', isRestarting: true }), 'starting alpha', 'running alpha'],
    [],
  ],
  [
    'this node restarts',
    ['lose', 'halted', nodeStatusWithWeb('halted alpha', { health: 'unheard' }), 'running alpha'],
    [],
  ],
  [
    'the package moved while this node restarted',
    ['lose', 'running beta check-failed'],
    ['leaves alpha for beta', 'on beta: check-failed'],
  ],
  ['batond exits during a move', [warning(), 'lose', 'running alpha'], [WARNED, 'on null: null planned warned']],
])('the client library calls only the package-move callbacks that match what happened when %s', (_, steps, wanted) => {
  const callbacks: string[] = [];
  const whereabouts = new MoveTracker('web', {
    before: ({ from, to, order }) => callbacks.push(`leaves ${from} for ${to}${order ? `, ${order} waits` : ''}`),
    after: ({ to, cause, planned, warned }) =>
      callbacks.push(`on ${to}: ${cause}${planned ? ' planned' : ''}${warned ? ' warned' : ''}`),
  });
  let now = 0;
  for (const step of ['starting alpha', 'running alpha', ...steps]) {
    if (step === 'lose') whereabouts.reset();
    else if (typeof step === 'number') now += step;
    else if (typeof step === 'string') whereabouts.handleStatus(nodeStatusWithWeb(step), now);
    else if ('is' in step) whereabouts.handleNotification(step, now);
    else whereabouts.handleStatus(step, now);
  }
  expect(callbacks).toEqual(wanted);
});

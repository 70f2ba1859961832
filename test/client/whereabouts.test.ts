import { expect, test } from 'vitest';
import type { MoveNews } from '../../src/client/protocol.js';
import { Whereabouts } from '../../src/client/whereabouts.js';
import type { NodeStatus } from '../../src/status.js';
import { statusWith } from './statuses.js';

/** A text is the state of the package, or `lose` for the end of batond; a number lets so many milliseconds pass. */
type Step = string | number | NodeStatus | MoveNews;

const warning = (number = 1): MoveNews => ({
  is: 'warning',
  warning: number,
  order: 'takeover',
  from: 'alpha',
  to: 'beta',
});
const over = (done: boolean, number = 1): MoveNews => ({ is: 'over', warning: number, done, to: null });
const ARRIVED: MoveNews = { is: 'over', warning: 1, done: true, to: 'beta' };
const WARNED = 'leaves alpha for beta, takeover waits';

test.each<[string, Step[], string[]]>([
  [
    'an order',
    [warning(), 'halting alpha', 'running beta operator', over(true), 'running beta operator'],
    [WARNED, 'on beta: operator planned warned'],
  ],
  [
    'an order for what it depends on',
    [warning(), over(true), 'running beta follows'],
    [WARNED, 'on beta: follows planned warned'],
  ],
  [
    'an answer that names the node ends it at once, and an older status is no move back',
    [warning(), ARRIVED, 'running alpha', 'halting alpha'],
    [WARNED, 'on beta: operator planned warned'],
  ],
  [
    'once the status has caught up, it counts again',
    [warning(), ARRIVED, 'running beta', 'failed beta'],
    [WARNED, 'on beta: operator planned warned', 'leaves beta for null'],
  ],
  ['it is not over before its order is', [warning(), 'running alpha', 'running beta operator'], [WARNED]],
  ['nor before the second of two orders is', [warning(), warning(2), over(false), 'running alpha'], [WARNED]],
  [
    'an order that is refused after all',
    [warning(), over(false), 'running alpha'],
    [WARNED, 'on alpha: null planned warned'],
  ],
  ['a status that lags behind the answer', [warning(), over(true), 1999, 'running alpha'], [WARNED]],
  ['but not for ever', [warning(), over(true), 2000, 'running alpha'], [WARNED, 'on alpha: null planned warned']],
  [
    'the target dies on the way',
    [warning(), over(false), 'running gamma node-lost'],
    [WARNED, 'on gamma: node-lost warned'],
  ],
  [
    'a move that was over between two looks',
    ['running beta failback'],
    ['leaves alpha for beta', 'on beta: failback planned'],
  ],
  ['an orderly stop', ['running beta node-left'], ['leaves alpha for beta', 'on beta: node-left planned']],
  ['a lock of its node', ['running beta locked'], ['leaves alpha for beta', 'on beta: locked planned']],
  ['for the sake of another', ['running beta gives-way'], ['leaves alpha for beta', 'on beta: gives-way']],
  [
    'a lost node',
    [statusWith('halted alpha', { health: 'lost' }), 'starting beta', 'running beta node-lost'],
    ['leaves alpha for null', 'on beta: node-lost'],
  ],
  [
    'a halt, and a start in the same place',
    ['halted alpha', 'starting alpha', 'running alpha operator'],
    ['leaves alpha for null', 'on alpha: null'],
  ],
  [
    'the holder restarts',
    [statusWith('halted alpha', { health: 'left', isRestarting: true }), 'starting alpha', 'running alpha'],
    [],
  ],
  ['this node restarts', ['lose', 'halted', statusWith('halted alpha', { health: 'unheard' }), 'running alpha'], []],
  [
    'it has moved while this node restarted',
    ['lose', 'running beta check-failed'],
    ['leaves alpha for beta', 'on beta: check-failed'],
  ],
  ['batond ends during a move', [warning(), 'lose', 'running alpha'], [WARNED, 'on null: null planned warned']],
])('%s', (_, steps, wanted) => {
  const told: string[] = [];
  const whereabouts = new Whereabouts('web', {
    before: ({ from, to, order }) => told.push(`leaves ${from} for ${to}${order ? `, ${order} waits` : ''}`),
    after: ({ to, cause, planned, warned }) =>
      told.push(`on ${to}: ${cause}${planned ? ' planned' : ''}${warned ? ' warned' : ''}`),
  });
  let now = 0;
  for (const step of ['starting alpha', 'running alpha', ...steps]) {
    if (step === 'lose') whereabouts.lose();
    else if (typeof step === 'number') now += step;
    else if (typeof step === 'string') whereabouts.see(statusWith(step), now);
    else if ('is' in step) whereabouts.hear(step, now);
    else whereabouts.see(step, now);
  }
  expect(told).toEqual(wanted);
});

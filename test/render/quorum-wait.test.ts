import { expect, test } from 'vitest';
import type { QuorumWait } from '../../src/core/reporting/status-details.js';
import { quorumWaitWords } from '../../src/render/wording/status-details.js';

test.each<[QuorumWait, string]>([
  [
    { code: 'ping-target', voters: ['beta'], hasTargets: true },
    'waiting until a ping target answers and beta either comes online or is known to be offline',
  ],
  [
    { code: 'ping-target', voters: ['beta'], hasTargets: false },
    'waiting until beta either comes online or is known to be offline',
  ],
  [
    { code: 'ping-target', voters: [], hasTargets: true },
    'waiting until its startup delay has ended and a ping target answers',
  ],
  [{ code: 'voters', voters: ['beta', 'gamma', '@arbiter'] }, 'waiting for beta, gamma and the arbiter'],
  [{ code: 'start-wait', voters: ['beta', '@arbiter'], seconds: 9 }, 'waiting up to 9 s for beta to come online'],
])('the wait %j is described as "%s"', (wait, text) => {
  expect(quorumWaitWords(wait)).toEqual({ text });
});

test('the advice of a wait is separate from its statement', () => {
  expect(quorumWaitWords({ code: 'quorum-switch', voters: ['beta'] })).toMatchObject({
    statement: 'waiting for beta, which was switching the cluster to a quorum',
    command: 'baton cluster run --force',
  });
});

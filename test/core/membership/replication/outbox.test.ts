import { expect, test } from 'vitest';
import {
  flushOutbox,
  enqueueWithoutWaitingForDisk,
  enqueueMessage,
} from '../../../../src/core/membership/replication/outbox.js';
import { MembershipBench } from '../bench.js';

const MANY = 3000;
const APPEND = {
  kind: 'append',
  term: 0,
  sequence: 1,
  committed: { term: 0, revision: 0 },
  document: { how: 'none' },
} as const;

test('all chunks of a cluster state for 64 nodes are sent, while only the newest messages that wait for a disk sync are kept', () => {
  const { env, state, health, now, sentMessages: said } = new MembershipBench();
  said.length = 0;
  Object.assign(state.storage, { lastRequestedId: state.storage.lastStoredId + 1 });
  for (let sequence = 0; sequence < MANY; sequence++) {
    enqueueWithoutWaitingForDisk(state, 'beta', { ...APPEND, sequence });
    enqueueMessage(state, 'gamma', { ...APPEND, sequence });
  }
  flushOutbox({ env, state, now, out: [] }, health);
  expect(said).toHaveLength(MANY);
  expect(said.map(({ to }) => to)).not.toContain('gamma');
  Object.assign(state.storage, { lastStoredId: state.storage.lastRequestedId });
  flushOutbox({ env, state, now, out: [] }, health);
  const late = said.slice(MANY);
  expect(late.length).toBeLessThan(MANY / 10);
  expect(late.at(-1)).toMatchObject({ to: 'gamma', message: { sequence: MANY - 1 } });
});

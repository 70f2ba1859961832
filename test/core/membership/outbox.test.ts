import { expect, test, vi } from 'vitest';
import { flush, lead, say } from '../../src/membership/speech.js';
import { Stand } from './stand.js';

vi.mock('../../src/health/monitor.js', () => import('./fake-health.js'));

const MANY = 3000;
const APPEND = {
  kind: 'append',
  term: 0,
  sequence: 1,
  committed: { term: 0, revision: 0 },
  document: { how: 'none' },
} as const;

test('a document in pieces for 64 nodes leaves whole; of what waits for the disk the newest is kept', () => {
  const { world, state, health, now, said } = new Stand();
  said.length = 0;
  state.storeId = state.storedId + 1;
  for (let sequence = 0; sequence < MANY; sequence++) {
    lead(state, 'beta', { ...APPEND, sequence });
    say(state, 'gamma', { ...APPEND, sequence });
  }
  flush({ world, state, now, out: [] }, health as never);
  expect(said).toHaveLength(MANY);
  expect(said.map(({ to }) => to)).not.toContain('gamma');
  state.storedId = state.storeId;
  flush({ world, state, now, out: [] }, health as never);
  const late = said.slice(MANY);
  expect(late.length).toBeLessThan(MANY / 10);
  expect(late.at(-1)).toMatchObject({ to: 'gamma', message: { sequence: MANY - 1 } });
});

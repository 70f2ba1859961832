import { expect, test } from 'vitest';
import type { AgentChannelInput } from '../../../drivers/agent/agent-port.js';
import { ResultBatcher } from '../../../drivers/agent/result-batcher.js';

const result = (id: number) => ({ kind: 'check-answered', id, result: 'passes' }) as const;

function batch(intervalMs: number, inputs: AgentChannelInput[]) {
  const timers: (() => void)[] = [];
  const batches: AgentChannelInput[][] = [];
  const batcher = new ResultBatcher({
    intervalMs: () => intervalMs,
    after: (_, run) => timers.push(run),
    deliver: (all) => batches.push(all),
  });
  for (const input of inputs) batcher.add(input);
  return { timers, batches };
}

test('a small cluster gets each result immediately', () => {
  expect(batch(0, [result(1), result(2)])).toEqual({ timers: [], batches: [[result(1)], [result(2)]] });
});

test('a large cluster gets the results of one interval together, and evaluates only the last', () => {
  const { timers, batches } = batch(100, [result(1), result(2)]);
  expect([timers.length, batches]).toEqual([1, []]);
  timers[0]!();
  expect(batches).toEqual([[{ ...result(1), hasMore: true }, result(2)]]);
});

test('a report about the watchdog neither waits nor overtakes earlier results', () => {
  const report = { kind: 'watchdog-changed', trouble: null } as const;
  const { timers, batches } = batch(100, [result(1), report]);
  timers[0]!();
  expect(batches).toEqual([[{ ...result(1), hasMore: true }, report]]);
});

/** The watch runs in the engine's thread, where an error ends batond. So it meets the explorer's blows, too: BATON_WATCHED seeds of them. */
import { expect, onTestFinished, test } from 'vitest';
import { exploreSeed } from '../../src/drill/explorer/exploration.js';
import { Node } from '../../src/node.js';
import { ServiceWatch } from '../../src/report/watch.js';

const SEEDS = Array.from({ length: Number(process.env['BATON_WATCHED'] ?? 4) }, (_, i) => i + 1);

test.each(SEEDS)('seed %i: it throws nothing, and changes nothing of the story', async (seed) => {
  const aim = seed % 4 === 0 ? 'apply' : undefined;
  const alone = await exploreSeed(seed, aim);
  const { step } = Object.getOwnPropertyDescriptors(Node.prototype);
  onTestFinished(() => void Object.defineProperty(Node.prototype, 'step', step));
  const watches = new WeakMap<Node, ServiceWatch>();
  let lines = 0;
  Node.prototype.step = function (now, input) {
    if (!watches.has(this)) watches.set(this, new ServiceWatch(this));
    const actions = step.value!.call(this, now, input);
    lines += watches.get(this)!.look(now, input, actions).length;
    return actions;
  };
  const { violations, traceHash, text } = await exploreSeed(seed, aim);
  expect({ violations, traceHash }).toEqual({ violations: [], traceHash: alone.traceHash });
  expect(lines > 0).toBe(text.includes('"to":"running"'));
});

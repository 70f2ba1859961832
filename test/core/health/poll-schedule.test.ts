import { describe, expect, it, test } from 'vitest';
import { joinBeat, lightPollMs, NETS_A_PHASE } from '../../src/health/phase.js';
import type { Moment } from '../../src/health/state.js';
import { start } from '../../src/health/start.js';
import { DEFAULT, Fabric } from './fabric.js';

const NOW = 10_000;
const PAIR = { alpha: { eth0: 'A' }, beta: { eth0: 'A' } };

/** One net of node alpha, whose next poll is due in so many milliseconds. */
function due(inMs: number, { nodes = PAIR, polling = 'light', nets = 1 } = {}): Moment {
  const { world } = new Fabric({ nodes }).hosts['alpha']!;
  const state = start(world, NOW);
  const net = state.nets['public']!;
  Object.assign(net, { polling, pollDueAt: NOW + inMs, checkDueAt: NOW + 1000 });
  state.dueAt = NOW + inMs;
  const self = { ...world.self, nets: Array.from({ length: nets }, () => world.self.nets[0]!) };
  return { world: { ...world, self }, state, now: NOW };
}

describe('a poll goes with a beat', () => {
  test.each([
    ['that comes shortly before it is due', 20, {}, true],
    ['but not with one that comes long before', 60, {}, false],
    ['unless all are polling fast', 20, { polling: 'full' }, false],
    ['unless hundreds of nets are to be spread', 20, { nets: NETS_A_PHASE + 1 }, false],
    ['unless there are no others to send beats to', 20, { nodes: { alpha: PAIR.alpha } }, false],
  ] as const)('%s', (_, inMs, options, joins) => {
    const moment = due(inMs, options as Parameters<typeof due>[1]);
    joinBeat(moment);
    const at = joins ? NOW : NOW + inMs;
    expect([moment.state.nets['public']!.pollDueAt, moment.state.dueAt]).toEqual([at, at]);
  });

  it('and is sent without one soon enough not to be missed', () => {
    const { world } = due(0);
    expect(lightPollMs(world)).toBeGreaterThan(DEFAULT.pollMs);
    expect(lightPollMs(world)).toBeLessThan(1.1 * DEFAULT.pollMs);
  });
});

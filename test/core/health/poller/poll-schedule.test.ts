import { describe, expect, it, test } from 'vitest';
import { initialState } from '../../../../src/core/health/initial-state.js';
import {
  alignPollsWithHeartbeat,
  lightPollIntervalMs,
  NETS_POLLED_SIMULTANEOUSLY,
} from '../../../../src/core/health/poller/poll-schedule.js';
import type { HealthContextWithoutActions } from '../../../../src/core/health/state.js';
import { DEFAULT_TIMING, Fabric } from '../fabric.js';

const NOW = 10_000;
const PAIR = { alpha: { eth0: 'A' }, beta: { eth0: 'A' } };

/** Sets up one network of node alpha whose next poll is due in `inMs` milliseconds. */
function due(inMs: number, { nodes = PAIR, polling = 'light', nets = 1 } = {}): HealthContextWithoutActions {
  const { env } = new Fabric({ nodes }).hosts['alpha']!;
  const state = initialState(env, NOW);
  const net = state.nets['public']!;
  Object.assign(net, { polling, pollDueAt: NOW + inMs, checkDueAt: NOW + 1000 });
  state.dueAt = NOW + inMs;
  const self = { ...env.self, nets: Array.from({ length: nets }, () => env.self.nets[0]!) };
  return { env: { ...env, self }, state, now: NOW };
}

describe('aligning polls with heartbeats', () => {
  test.each([
    ['is sent early with a heartbeat that comes shortly before it is due', 20, {}, true],
    ['is not sent early with a heartbeat that comes long before it is due', 60, {}, false],
    ['is not aligned with a heartbeat during full polling', 20, { polling: 'full' }, false],
    [
      'is not aligned with a heartbeat when the polls of many networks must be spread out',
      20,
      { nets: NETS_POLLED_SIMULTANEOUSLY + 1 },
      false,
    ],
    ['is not aligned with a heartbeat in a single-node cluster', 20, { nodes: { alpha: PAIR.alpha } }, false],
  ] as const)(
    'to share a wake-up with a heartbeat only when that is harmless, a link poll %s',
    (_, inMs, options, joins) => {
      const moment = due(inMs, options as Parameters<typeof due>[1]);
      alignPollsWithHeartbeat(moment);
      const at = joins ? NOW : NOW + inMs;
      expect([moment.state.nets['public']!.pollDueAt, moment.state.dueAt]).toEqual([at, at]);
    },
  );

  it('the idle link polling interval is slightly longer than pollMs, so that a poll sent without a heartbeat is not missed', () => {
    const { env } = due(0);
    expect(lightPollIntervalMs(env)).toBeGreaterThan(DEFAULT_TIMING.pollMs);
    expect(lightPollIntervalMs(env)).toBeLessThan(1.1 * DEFAULT_TIMING.pollMs);
  });
});

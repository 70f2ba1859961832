/** A node whose polling frames come in, and whose heartbeats do not. nodeTimeout 1 s, heartbeat and poll 200 ms. */
import { describe, expect, test } from 'vitest';
import type { Ms } from '../../src/input.js';
import type { Action } from '../../src/action.js';
import { livesUnheard } from '../../src/health/monitor.js';
import { reviewPort } from '../../src/health/sign-of-life.js';
import { Wire, type Peer } from './wire.js';

/** Beta was last heard at 0, and one of its frames came so much later. */
function heardBy(wire: Wire, frameMs: Ms): Peer {
  const [alpha] = Object.values(wire.peers) as [Peer];
  const beta = alpha.state.peers['beta']!;
  Object.assign(beta, { health: 'suspect', heardAt: wire.now, silentFrom: wire.now });
  const heard = { at: wire.now + frameMs, sequence: 1, round: 1, lossNow: 0, lossHeld: 0 };
  alpha.state.nics['eth0']!.hears['beta/eth0'] = heard;
  return alpha;
}

describe('does it live?', () => {
  test.each([
    ['a frame with the last heartbeat: it may have died since', 200, 900, false],
    ['a frame after two that are missing', 400, 900, false],
    ['and a little more', 401, 900, true],
    ['frames until now', 900, 900, true],
    ['its last frame is as old as may be', 900, 2300, true],
    ['and older', 900, 2301, false],
  ])('%s', (_, frameMs, afterMs, lives) => {
    const wire = new Wire();
    const alpha = heardBy(wire, frameMs);
    expect(livesUnheard(alpha.world, alpha.state, 'beta', wire.now + afterMs)).toBe(lives);
  });

  test('one that is heard needs no such sign', () => {
    const wire = new Wire();
    const alpha = heardBy(wire, 900);
    alpha.state.peers['beta']!.health = 'alive';
    expect(livesUnheard(alpha.world, alpha.state, 'beta', wire.now + 900)).toBe(false);
  });
});

test('the alarm comes once only frames came for nodeTimeout: those of a net that is whole again are there first', () => {
  const wire = new Wire();
  const from = wire.now;
  const { world, state } = heardBy(wire, 0);
  const beta = state.peers['beta']!;
  const alarmsAt = (ms: Ms): string[] => {
    state.nics['eth0']!.hears['beta/eth0']!.at = from + ms;
    const out: Action[] = [];
    reviewPort({ world, state, now: from + ms, out }, beta);
    return out.flatMap((action) => (action.kind === 'journal' ? [action.entry.event] : []));
  };
  expect([900, 5000, 5999].flatMap(alarmsAt)).toEqual([]);
  expect(alarmsAt(6000)).toEqual(['alarm-raised']);
  beta.heardAt = from + 6100;
  expect(alarmsAt(6200)).toEqual(['alarm-cleared']);
});

/**
 * Tests a peer whose poll frames arrive but whose heartbeats do not. `nodeTimeout` is 1 s, and the heartbeat and poll
 * intervals are 200 ms.
 */

import { describe, expect, test } from 'vitest';
import type { Ms } from '../../../../src/base/time.js';
import type { Action } from '../../../../src/core/action.js';
import { isAliveWithoutHeartbeats } from '../../../../src/core/health/health.js';
import { updateBlockedHeartbeatAlarm } from '../../../../src/core/health/heartbeats/sign-of-life.js';
import { HeartbeatNetwork, type HeartbeatNode } from '../heartbeat-network.js';

/** Sets up alpha so that beta's last heartbeat arrived at time 0, and one of its poll frames `frameMs` later. */
function heardBy(wire: HeartbeatNetwork, frameMs: Ms): HeartbeatNode {
  const [alpha] = Object.values(wire.peers) as [HeartbeatNode];
  const beta = alpha.state.peers['beta']!;
  Object.assign(beta, { health: 'suspect', heardAt: wire.now, silentFrom: wire.now });
  const heard = { at: wire.now + frameMs, sequence: 1, round: 1, lossNow: 0, lossHeld: 0 };
  alpha.state.nics['eth0']!.hears['beta/eth0'] = heard;
  return alpha;
}

describe('detecting a live peer whose heartbeats are missing', () => {
  test.each([
    ['is not presumed alive if its last poll frame came about when its last heartbeat did', 200, 900, false],
    [
      'is not presumed alive if its last poll frame came exactly two intervals after its last heartbeat',
      400,
      900,
      false,
    ],
    ['is presumed alive if a poll frame came more than two intervals after its last heartbeat', 401, 900, true],
    ['is presumed alive while its poll frames keep arriving', 900, 900, true],
    ['is presumed alive if its last poll frame is exactly at the age limit', 900, 2300, true],
    ['is not presumed alive if its last poll frame is over the age limit', 900, 2301, false],
  ])('link poll frames can show that a peer is alive without heartbeats: the peer %s', (_, frameMs, afterMs, lives) => {
    const wire = new HeartbeatNetwork();
    const alpha = heardBy(wire, frameMs);
    expect(isAliveWithoutHeartbeats(alpha.env, alpha.state, 'beta', wire.now + afterMs)).toBe(lives);
  });

  test('a peer whose heartbeats arrive is not reported as alive through poll frames alone', () => {
    const wire = new HeartbeatNetwork();
    const alpha = heardBy(wire, 900);
    alpha.state.peers['beta']!.health = 'alive';
    expect(isAliveWithoutHeartbeats(alpha.env, alpha.state, 'beta', wire.now + 900)).toBe(false);
  });
});

test('the missing-heartbeats alarm is raised only after poll frames alone have arrived for nodeTimeout, because they return first when a network recovers', () => {
  const wire = new HeartbeatNetwork();
  const from = wire.now;
  const { env, state } = heardBy(wire, 0);
  const beta = state.peers['beta']!;
  const alarmsAt = (ms: Ms): string[] => {
    state.nics['eth0']!.hears['beta/eth0']!.at = from + ms;
    const out: Action[] = [];
    updateBlockedHeartbeatAlarm({ env, state, now: from + ms, out }, beta);
    return out.flatMap((action) => (action.kind === 'journal' ? [action.entry.event] : []));
  };
  expect([900, 5000, 5999].flatMap(alarmsAt)).toEqual([]);
  expect(alarmsAt(6000)).toEqual(['alarm-raised']);
  beta.heardAt = from + 6100;
  expect(alarmsAt(6200)).toEqual(['alarm-cleared']);
});

test('a node that was removed from the cluster does not blame a firewall for the missing heartbeats', () => {
  const wire = new HeartbeatNetwork();
  const { env: member, state } = heardBy(wire, 0);
  const env = {
    ...member,
    file: { ...member.file, leftWith: { number: 2, since: { term: 1, revision: 1 }, id: member.file.id } },
  };
  const out: Action[] = [];
  for (const now of [wire.now + 5000, wire.now + 6000]) {
    state.nics['eth0']!.hears['beta/eth0']!.at = now;
    updateBlockedHeartbeatAlarm({ env, state, now, out }, state.peers['beta']!);
  }
  expect(out).toEqual([]);
});

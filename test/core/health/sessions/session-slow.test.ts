import { describe, expect, it } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import * as health from '../../../../src/core/health/health.js';
import { admitPeerIncarnation } from '../../../../src/core/health/sessions/session.js';
import type { PollFrame } from '../../../../src/core/wire/poll-content.js';
import {
  clusterNameHash,
  decodePoll,
  encodePoll,
  POLL_MULTICAST_MAC,
  POLL_VERSION,
} from '../../../../src/core/wire/poll.js';
import { KEY_ID } from '../../../no-cipher.js';
import { DEFAULT_TIMING, Fabric, fakeAuthTag } from '../fabric.js';

const PAIR = { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'A', eth1: 'B' } };

function settled(): Fabric {
  const fabric = new Fabric({ nodes: PAIR });
  fabric.recording = true;
  fabric.run(3000);
  return fabric;
}

/**
 * Delivers the bytes to one of alpha's NICs. Returns the resulting actions, the drop reasons, and whether the state is
 * unchanged.
 */
function inject(fabric: Fabric, nic: string, bytes: Uint8Array): { out: Action[]; dropped: string[]; same: boolean } {
  const { env, state } = fabric.hosts['alpha']!;
  const before = JSON.stringify({ ...state, dropped: {} });
  const counts = { ...state.dropped };
  const out: Action[] = [];
  health.handleInput({ env, state, now: fabric.now, out }, { kind: 'frame-received', nic, bytes });
  const dropped = Object.keys(state.dropped).filter((reason) => state.dropped[reason] !== counts[reason]);
  return { out, dropped, same: JSON.stringify({ ...state, dropped: {} }) === before };
}

const isPoll = ({ bytes }: { bytes: Uint8Array }): boolean => bytes[14] === POLL_VERSION;
const from = (fabric: Fabric, sender: string, receiver: string): Uint8Array =>
  fabric.frames
    .filter(isPoll)
    .filter((it) => it.from === sender && it.to === receiver)
    .at(-1)!.bytes;

describe('invalid input has no effect (S5)', () => {
  it('a replayed poll frame is dropped as stale', () => {
    const fabric = settled();
    const bytes = from(fabric, 'beta/eth1', 'alpha/eth0');
    expect(inject(fabric, 'eth0', bytes)).toEqual({ out: [], dropped: ['poll-stale'], same: true });
  });

  it('poll frames recorded on one NIC and replayed to another NIC that has stopped receiving are dropped as stale', () => {
    const fabric = settled();
    fabric.card('alpha/eth0').dropIn = true;
    const deafFrom = fabric.now;
    fabric.run(5000);
    const later = fabric.frames
      .filter(isPoll)
      .filter((it) => it.from === 'beta/eth1' && it.to === 'alpha/eth1' && it.at > deafFrom);
    const old = later.filter((it) => it.at < fabric.now - 3 * DEFAULT_TIMING.pollMs);
    expect(old.length).toBeGreaterThan(10);
    for (const { bytes } of old) {
      expect(inject(fabric, 'eth0', bytes)).toEqual({ out: [], dropped: ['poll-stale'], same: true });
    }
  });

  it("a node's own reflected link poll frame is dropped as a loop, and one from its daemon's previous run is dropped as foreign", () => {
    const fabric = settled();
    expect(inject(fabric, 'eth1', from(fabric, 'alpha/eth1', 'beta/eth1')).dropped).toEqual(['poll-loop']);
    const old = from(fabric, 'alpha/eth1', 'alpha/eth0');
    fabric.boot('alpha', 'aaaaaaaaaaaaaaaa');
    expect(inject(fabric, 'eth0', old)).toEqual({ out: [], dropped: ['poll-foreign-incarnation'], same: true });
  });

  it("a poll frame from a node's previous run is not mistaken for a running clone, even alongside replayed frames from a peer", () => {
    const fabric = settled();
    const { incarnation } = fabric.hosts['beta']!.env;
    const ofBeta = fabric.frames.filter(isPoll).filter((it) => it.from === 'beta/eth1' && it.to === 'alpha/eth0');
    const own = from(fabric, 'alpha/eth1', 'alpha/eth0');
    fabric.hosts['beta']!.stopped = true;
    const { env, state } = fabric.boot('alpha', 'aaaaaaaaaaaaaaaa');
    const moment = { env, state, now: fabric.now };
    expect(admitPeerIncarnation(moment, 'beta', incarnation, { namesUs: true, echoed: 0, by: 'beat' })).toBe(null);
    for (const { bytes } of ofBeta.slice(0, 3)) {
      expect(inject(fabric, 'eth0', bytes).dropped).toEqual([]);
      fabric.run(2 * env.cluster.timing.nodeTimeoutMs);
    }
    inject(fabric, 'eth0', own);
    expect(state.clone).toBe(null);
  });

  it('a link probe is accepted only once, only by its own NIC, and only by the daemon that it names', () => {
    const fabric = settled();
    const { bytes } = fabric.frames.findLast((it) => it.from === 'beta/eth1' && it.to === 'alpha/eth0' && !isPoll(it))!;
    expect(inject(fabric, 'eth0', bytes)).toEqual({ out: [], dropped: ['probe-stale'], same: true });
    expect(inject(fabric, 'eth1', bytes)).toEqual({ out: [], dropped: ['probe-misdirected'], same: true });
    fabric.boot('alpha', 'aaaaaaaaaaaaaaaa');
    expect(inject(fabric, 'eth0', bytes)).toEqual({ out: [], dropped: ['probe-misdirected'], same: true });
  });

  it("poll frames recorded before a node's restart do not count as evidence of connectivity", () => {
    const fabric = settled();
    const recorded = fabric.frames.filter(isPoll).filter((it) => it.from.startsWith('beta') && it.to === 'alpha/eth0');
    fabric.hosts['beta']!.stopped = true;
    const host = fabric.boot('alpha', 'aaaaaaaaaaaaaaaa');
    for (const { bytes } of recorded) expect(inject(fabric, 'eth0', bytes).dropped).toEqual(['poll-unproven']);
    expect(Object.keys(host.state.nics['eth0']!.hears).filter((key) => key.startsWith('beta'))).toEqual([]);
  });

  it("a link poll frame from an earlier run of a peer's daemon is never accepted again", () => {
    const fabric = settled();
    const recorded = fabric.frames
      .filter(isPoll)
      .filter((it) => it.from.startsWith('beta') && it.to === 'alpha/eth0')
      .at(-1)!;
    fabric.boot('beta', 'bbbbbbbbbbbbbbbb');
    fabric.run(3000);
    expect(fabric.hosts['alpha']!.state.sessions['beta']!.accepted).toBe('bbbbbbbbbbbbbbbb');
    expect(inject(fabric, 'eth0', recorded.bytes)).toEqual({ out: [], dropped: ['poll-retired'], same: true });
  });

  it("a peer's restart does not mark any NIC down", () => {
    const fabric = settled();
    fabric.boot('beta', 'bbbbbbbbbbbbbbbb');
    fabric.run(3000);
    expect(Object.values(fabric.verdicts())).toEqual(['up', 'up', 'up', 'up']);
    const downs = fabric.hosts['alpha']!.events('nic-health').filter(({ to }) => to!.startsWith('down'));
    expect(downs).toEqual([]);
  });

  /** Restarts alpha's daemon after beta has returned to light polling. Only beta can confirm that eth1 sends. */
  function restartBesideSilentPrimary(pauseMs: number, isStandbyMute: boolean): Fabric {
    const fabric = settled();
    Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
    fabric.hosts['alpha']!.stopped = true;
    fabric.run(pauseMs);
    fabric.boot('alpha', 'aaaaaaaaaaaaaaaa');
    for (let ms = 0; ms < 1000; ms++) {
      const isInContact = fabric.hosts['alpha']!.state.sessions['beta']?.accepted;
      fabric.card('alpha/eth1').dropOut = isStandbyMute && Boolean(isInContact);
      fabric.run(1);
    }
    return fabric;
  }

  const PAUSES_MS = Array.from({ length: 10 }, (_, i) => 3000 + (i * DEFAULT_TIMING.pollMs) / 10);

  it.each(PAUSES_MS)(
    'a daemon that returns after %d ms does not blame a NIC for frames that its peer refused',
    (ms) => {
      const changes = restartBesideSilentPrimary(ms, false).hosts['alpha']!.events('nic-health', 'eth1');
      expect(changes.map(({ to }) => to)).toEqual(['up unproven', 'up']);
    },
  );

  it('a daemon that returns still finds a NIC whose frames stop during the first contact', () => {
    expect(restartBesideSilentPrimary(3000, true).hosts['alpha']!.verdict('eth1')).toBe('down mute');
  });

  it('an authenticated poll frame from a node or NIC that is not in the configuration file is dropped', () => {
    const fabric = settled();
    const poll = decodePoll(from(fabric, 'beta/eth1', 'alpha/eth0'), clusterNameHash('shop'), fakeAuthTag, [
      KEY_ID,
    ]) as PollFrame;
    for (const stranger of [{ node: 'gamma' }, { nic: 'eth9' }, { node: '__proto__' }]) {
      const bytes = encodePoll(
        { ...poll, ...stranger, sequence: 1e9 },
        'shop',
        POLL_MULTICAST_MAC,
        '02:00:00:00:00:09',
        fakeAuthTag,
        KEY_ID,
      );
      expect(inject(fabric, 'eth0', bytes)).toEqual({ out: [], dropped: ['poll-unknown-sender'], same: true });
    }
  });

  it('a poll frame with any flipped bit, whether from this node or a peer, is dropped and changes nothing', () => {
    const fabric = settled();
    for (const [nic, sender] of [
      ['eth0', 'beta/eth1'],
      ['eth0', 'alpha/eth1'],
    ] as const) {
      const good = from(fabric, sender, `alpha/${nic}`);
      for (let bit = 0; bit < good.length * 8; bit++) {
        const bytes = good.slice();
        bytes[bit >> 3]! ^= 1 << (bit & 7);
        const { out, same } = inject(fabric, nic, bytes);
        expect(out).toEqual([]);
        expect(same).toBe(true);
      }
    }
  });
});

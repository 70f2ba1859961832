/**
 * The link reports of 64 nodes with four NICs each do not fit in one poll frame or heartbeat, so they are spread over
 * several rounds.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { buildLinkReports } from '../../../src/core/health/heartbeats/link-report.js';
import { HEARTBEAT_LENGTH_MAX, maxPartsLength } from '../../../src/core/wire/heartbeat.js';
import { decodeConnectivityReport, CONNECTIVITY_PART_KIND } from '../../../src/core/wire/link-report.js';
import { encodedPartLength, PART_MAX_BYTES } from '../../../src/core/wire/part.js';
import type { PollFrame } from '../../../src/core/wire/poll-content.js';
import {
  clusterNameHash,
  decodePoll,
  encodePoll,
  POLL_MULTICAST_MAC,
  POLL_LENGTH_MAX,
} from '../../../src/core/wire/poll.js';
import { KEY_ID } from '../../no-cipher.js';
import { DEFAULT_TIMING, Fabric, fakeAuthTag } from './fabric.js';

const nameOf = (i: number, length: number): string => `n${i}`.padEnd(length, 'x');

/** Builds a topology that maps each node to its NICs and each NIC to a switch. */
function nodesOf(nodes: number, nics: number, nodeLength: number, nicLength: number) {
  const cards = Object.fromEntries(Array.from({ length: nics }, (_, i) => [nameOf(i, nicLength), 'A']));
  return Object.fromEntries(Array.from({ length: nodes }, (_, i) => [nameOf(i, nodeLength), cards]));
}

function pollOf(nodes: number, nics: number, nodeLength: number, nicLength: number): PollFrame {
  const names = Array.from({ length: nodes }, (_, i) => nameOf(i, nodeLength));
  const cards = Array.from({ length: nics }, (_, i) => nameOf(i, nicLength));
  const others = (nic: string) =>
    names
      .flatMap((node) => cards.map((card) => ({ node, nic: card, agoMs: 7 })))
      .filter((it) => it.node !== names[0] || it.nic !== nic);
  return {
    kind: 'full',
    asks: true,
    poller: true,
    node: names[0]!,
    nic: cards[0]!,
    net: 'public',
    incarnation: '0123456789abcdef',
    sequence: 0,
    round: 0,
    keys: { sealedWith: KEY_ID, known: [KEY_ID, 'c0ffee11'], settled: true },
    sessions: names.slice(1).map((node) => ({ node, incarnation: 'fedcba9876543210', heard: 1 })),
    rows: cards.map((nic) => ({ nic, target: 'answers', lossPermille: 0, heard: others(nic) })),
  };
}

const sizes = fc.record({
  nodes: fc.integer({ min: 1, max: 64 }),
  nics: fc.integer({ min: 1, max: 4 }),
  nodeLength: fc.integer({ min: 3, max: 63 }),
  nicLength: fc.integer({ min: 2, max: 15 }),
  from: fc.nat(2 ** 48 - 11),
});

describe('poll frames on a large network', () => {
  it('a link poll frame on a large network never exceeds 1400 bytes, and ten consecutive frames report on every NIC that the sender monitors', async () => {
    await fc.assert(
      fc.property(sizes, ({ nodes, nics, nodeLength, nicLength, from }) => {
        const poll = pollOf(nodes, nics, nodeLength, nicLength);
        const named = new Set<string>();
        for (let sequence = from; sequence < from + 10; sequence++) {
          const bytes = encodePoll(
            { ...poll, sequence },
            'shop',
            POLL_MULTICAST_MAC,
            '02:00:00:00:00:01',
            fakeAuthTag,
            KEY_ID,
          );
          expect(bytes.length).toBeLessThanOrEqual(POLL_LENGTH_MAX);
          const back = decodePoll(bytes, clusterNameHash('shop'), fakeAuthTag, [KEY_ID]) as PollFrame;
          for (const { node, nic } of back.rows[0]!.heard) named.add(`${node}/${nic}`);
        }
        expect(named.size).toBe(nodes * nics - 1);
      }),
      { numRuns: 60, examples: [[{ nodes: 64, nics: 4, nodeLength: 63, nicLength: 15, from: 1 }]] },
    );
  });
});

describe('heartbeats on a large network', () => {
  it('a heartbeat has room for its largest section even with node and network names of the maximum length', () => {
    const name = 'x'.repeat(63);
    expect(maxPartsLength(name, name, 'x'.repeat(32))).toBeGreaterThanOrEqual(PART_MAX_BYTES + 3);
  });

  it('link reports for 64 nodes with four NICs each fit in a heartbeat, and successive heartbeats cover all NICs', () => {
    const fabric = new Fabric({ nodes: nodesOf(64, 4, 63, 15), targets: ['10.77.0.254'] });
    const { env, state } = Object.values(fabric.hosts)[0]!;
    expect(state.nets['public']!.polling).toBe('full');
    const said = new Set<string>();
    for (let sequence = 0; sequence < 12; sequence++) {
      const parts = buildLinkReports({ env, state, now: fabric.now }, sequence);
      const room = maxPartsLength('x'.repeat(63), 'x'.repeat(63), 'x'.repeat(32));
      expect(parts.reduce((sum, part) => sum + encodedPartLength(part), 0)).toBeLessThan(
        Math.min(room, HEARTBEAT_LENGTH_MAX / 2),
      );
      const { rows } = decodeConnectivityReport(parts.find(({ kind }) => kind === CONNECTIVITY_PART_KIND)!.bytes)!;
      for (const { member, heard } of rows) for (const entry of heard) said.add(`${member} ${entry.member}`);
    }
    expect(said.size).toBe(4 * 255);
  });
});

describe('a network whose connectivity matrix does not fit in one frame', { tags: 'release' }, () => {
  it('only the faulty NICs are marked down when the connectivity matrix is split across several frames', () => {
    // With nine nodes and names of the maximum length, the report exceeds 1400 bytes.
    const fabric = new Fabric({ nodes: nodesOf(9, 4, 63, 15) });
    fabric.run(6 * DEFAULT_TIMING.pollMs);
    const { reports } = Object.values(fabric.hosts)[0]!.state.nets['public']!;
    expect(Object.values(reports).some(({ entries }) => entries.length > 1)).toBe(true);
    expect(new Set(Object.values(fabric.verdicts()))).toEqual(new Set(['up']));
    const [mute, deaf] = [7, 8].map((i) => `${nameOf(i, 63)}/${nameOf(3, 15)}`) as [string, string];
    fabric.inflict({ kind: 'out', at: mute });
    fabric.inflict({ kind: 'in', at: deaf });
    fabric.run(10 * DEFAULT_TIMING.pollMs);
    const expected = fabric.cards.map(({ key }) => [key, { [mute]: 'down mute', [deaf]: 'down deaf' }[key] ?? 'up']);
    expect(fabric.verdicts()).toEqual(Object.fromEntries(expected));
    const healthEvents = Object.values(fabric.hosts).flatMap((host) => host.events('nic-health'));
    expect(healthEvents.filter(({ to }) => to!.startsWith('down'))).toHaveLength(2);
  });
});

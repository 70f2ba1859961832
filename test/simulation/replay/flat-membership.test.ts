/** Tests recordings of 0.10.0 that begin while the fields of a mechanism of the membership stage are in use. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import type { NodeState } from '../../../src/core/node.js';
import { convertFlatMembership } from '../../../src/simulation/replay/migrations/up-to-0.10.0-membership.js';
import { RecordingPlayer } from '../../../src/simulation/replay/player.js';
import { openRecording } from '../../../src/simulation/replay/recording-file.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('flat-membership');
const time: unknown = expect.any(Number);

it.each<[string, object]>([
  [
    'grant-awaits-disk',
    {
      lease: { awaitingDisk: [{ need: { revision: 9 } }] },
      storage: { pending: [{ id: 14 }], lastRequestedId: 14, lastStoredId: 13 },
      follower: { append: { node: 'delta' }, answerOwed: true, reportedHeld: ['web', 'mail'] },
    },
  ],
  ['restart', { lease: { restart: {} } }],
  [
    'candidate',
    {
      campaign: { tries: 1 },
      messages: { outbox: [{ to: 'alpha' }, { to: 'gamma' }], sequence: 31 },
      lastStep: { role: 'candidate', hasLease: true },
    },
  ],
  ['role-offer', { roleTransfer: { offer: { to: 'alpha' } }, contact: { coordinator: 'alpha' } }],
  ['leaving', { departure: { isLeaving: true, unseenSince: 32 } }],
  ['newcomer', { boot: { hasBooted: true, newcomer: { sinceUptimeMs: 800 } } }],
  ['last-node', { solo: { isLastNode: true, isolation: { hasReachedTargetAlone: true } }, lease: { unleased: 'on' } }],
  ['slow-node', { fitness: { leaseLosses: [time, time, time] } }],
  ['relay-failed', { relays: { failedPaths: { 'alpha beta public 4 true': { length: 1500 } } } }],
  ['exclusive', { fencing: { doubleRuns: { lastRuns: { web: { node: 'alpha' } } } } }],
])('the 0.10.0 recording "%s" is migrated, and replays without a difference', async (name, migrated) => {
  const path = join(folder, `${name}.jsonl`);
  writeFileSync(path, gunzipSync(readFileSync(new URL(`recorded-by-0.10.0/${name}.jsonl.gz`, import.meta.url))));
  expect(new RecordingPlayer(await openRecording(path)).machine.state.membership).toMatchObject(migrated);
  const { recordings, violation } = await replayRecordings([path]);
  expect(recordings[0]!.inputs).toBeGreaterThan(2);
  expect([recordings[0]!.differs, violation]).toEqual([undefined, undefined]);
});

it('renames the fields of chunks and of a suspended coordinator, and leaves a converted state as it is', () => {
  const membership = {
    election: { pieced: { beta: 1 } },
    arbiter: { suspended: { election: { pieced: { beta: 2 } }, heardAt: 3 } },
    peers: { beta: { abilities: { version: '0.10.0' }, heardAt: 4 } },
    pieces: { beta: { founds: true } },
    outbox: [{ message: { kind: 'piece', founds: false } }],
  };
  const converted = {
    election: { chunksSent: { beta: 1 } },
    arbiter: { suspended: { election: { chunksSent: { beta: 2 } }, silentSince: 3 } },
    peers: { beta: { capabilities: { version: '0.10.0' }, heardAt: 4 } },
    follower: { incomingChunks: { beta: { isFounding: true } } },
    messages: { outbox: [{ message: { kind: 'piece', isFounding: false } }] },
  };
  for (const pass of ['first', 'second']) {
    convertFlatMembership({ membership } as unknown as NodeState);
    expect(membership, pass).toEqual(converted);
  }
});

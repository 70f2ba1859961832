/** Tests recordings of 0.11.0 that begin while the placement stage or the reconfig stage has work in progress. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { RecordingPlayer } from '../../../src/simulation/replay/player.js';
import { openRecording } from '../../../src/simulation/replay/recording-file.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('stage-names');

it.each<[string, object]>([
  ['move-requested', { placement: { tasks: { 'alpha/c5f20cc5d3151489/1': { request: { ask: 'package-move' } } } } }],
  ['after-failover', { placement: { failovers: { web: { count: 1 } } } }],
  ['change-requested', { reconfig: { pendingRequests: [{}] } }],
  ['probation', { reconfig: { watch: { number: 3 } } }],
])('the 0.11.0 recording "%s" is migrated, and replays without a difference', async (name, migrated) => {
  const path = join(folder, `${name}.jsonl`);
  writeFileSync(path, gunzipSync(readFileSync(new URL(`recorded-by-0.11.0/${name}.jsonl.gz`, import.meta.url))));
  expect(new RecordingPlayer(await openRecording(path)).machine.state).toMatchObject(migrated);
  const { recordings, violation } = await replayRecordings([path]);
  expect(recordings[0]!.inputs).toBeGreaterThan(20);
  expect([recordings[0]!.differs, violation]).toEqual([undefined, undefined]);
});

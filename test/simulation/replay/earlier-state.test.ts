/**
 * Recordings that baton 0.1.0 wrote, beginning in the middle of a run: each in the moment when the kernel had been asked for
 * something and had not answered yet.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, it } from 'vitest';
import { Player } from '../../../src/drill/replay/player.js';
import { replay } from '../../../src/drill/replay/replay.js';
import { openTape, readTape } from '../../../src/drill/replay/tape.js';

const folder = mkdtempSync(join(tmpdir(), 'baton-earlier-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function unpacked(name: string): string {
  const path = join(folder, `${name}.jsonl`);
  writeFileSync(path, gunzipSync(readFileSync(new URL(`recorded-by-0.1.0/${name}.jsonl.gz`, import.meta.url))));
  return path;
}

it.each([
  ['settings', 'settings'],
  ['switching', 'switch-done'],
  ['following-mac', 'mac-tested'],
  ['floating', 'package'],
])('%s: the answer still finds who waited for it', async (name, event) => {
  const path = unpacked(name);
  const report = await replay([path]);
  expect(report.violation).toBeUndefined();
  expect(report.timeline.map(({ entry }) => entry.event)).toContain(event);
  const tape = await openTape(path);
  const player = new Player(tape);
  const { takeover } = player.machine.state;
  const awaited = Object.keys(takeover.pending);
  expect(awaited).not.toEqual([]);
  for await (const entry of readTape(tape)) player.step(entry);
  expect(takeover.dropped).not.toHaveProperty('host-changed-unknown');
  for (const id of awaited) expect(takeover.pending).not.toHaveProperty(id);
});

/** A replay of recordings from earlier releases must show what was recorded, and nothing else. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { replayVerdictText } from '../../../src/cli/output/replay-text.js';
import type { RecordedInput } from '../../../src/core/io/recording.js';
import type { JournalEntry } from '../../../src/core/status.js';
import { noColors } from '../../../src/render/text/colors.js';
import { renderReplayReport } from '../../../src/simulation/pages/replay-page.js';
import { eventsAgree } from '../../../src/simulation/replay/player.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('releases');

const SAMPLES = ['recorded-by-0.1.0', 'recorded-by-0.2.0', 'recorded-by-0.3.0'].flatMap((release) =>
  readdirSync(new URL(release, import.meta.url)).map((name) => `${release}/${name}`),
);

function unpack(sample: string): string {
  const path = join(folder, basename(sample, '.gz'));
  writeFileSync(path, gunzipSync(readFileSync(new URL(sample, import.meta.url))));
  return path;
}

function eventsIn(path: string): JournalEntry[] {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  return lines.flatMap((line) => (JSON.parse(line) as RecordedInput).journal ?? []);
}

it.each(SAMPLES)('a replay shows exactly the recorded events of %s', async (sample) => {
  const path = unpack(sample);
  const report = await replayRecordings([path]);
  expect(report.timeline.map(({ entry }) => entry)).toEqual(eventsIn(path));
  expect(report.violation).toBeUndefined();
  expect(renderReplayReport(report)).not.toContain('class="failures');
});

it.each(['0.2.0', '0.3.0'])('a replay merges the recordings of a failover from %s', async (release) => {
  const paths = ['alpha', 'beta'].map((node) => unpack(`recorded-by-${release}/${node}.jsonl.gz`));
  const report = await replayRecordings(paths);
  expect(report.timeline).toHaveLength(paths.flatMap(eventsIn).length);
  expect(report.violation).toBeUndefined();
  expect(report.holds[0]).toMatchObject({ node: 'alpha' });
});

describe('a recording from 0.1.0 that this version simulates differently', () => {
  const path = unpack('recorded-by-0.1.0/slow-arbiter.jsonl.gz');

  it('a diverging 0.1.0 recording is simulated up to the divergence and then read to its end', async () => {
    const ends: number[] = [];
    const {
      simulatedToMs,
      endedAt,
      recordings,
      holds: ownerships,
    } = await replayRecordings([path], {
      onSimulationEnd: (at) => ends.push(at),
    });
    expect(ends).toEqual([simulatedToMs]);
    expect(simulatedToMs).toBeLessThan(55_000);
    expect(endedAt).toBeGreaterThan(70_000);
    expect(recordings).toMatchObject([{ inputs: 2133, differs: { at: simulatedToMs } }]);
    expect(ownerships).toMatchObject([{ node: 'alpha', toMs: simulatedToMs }]);
  });

  it('the replay of a diverging recording states its limits and shows no simulated failure', async () => {
    const report = await replayRecordings([path]);
    for (const output of [replayVerdictText(report, noColors).join('\n'), renderReplayReport(report)]) {
      expect(output).toMatch(/After 54\.\d+ s, the replay shows the recorded events only/);
      expect(output).toContain('recorded by baton 0.1.0');
      expect(output).not.toMatch(/suspect missed|down mute|switch-failed|package-down|suspended/);
    }
    expect(renderReplayReport(report)).toContain('cannot tell which node answered for 10.77.0.100');
  });

  it('a recording is still shown if this version cannot process one of its inputs', async () => {
    const lines = readFileSync(path, 'utf8').split('\n');
    const { at } = JSON.parse(lines[1]!) as RecordedInput;
    const changed = join(folder, 'unreadable-input.jsonl');
    const unreadable = JSON.stringify({ at, input: { kind: 'frame-received', nic: 'eth0' } });
    writeFileSync(changed, [...lines.slice(0, 2), unreadable, ...lines.slice(2)].join('\n'));
    const report = await replayRecordings([changed]);
    expect(report.recordings[0]!.differs?.input).toBe(2);
    expect(report.timeline.map(({ entry }) => entry)).toEqual(eventsIn(path));
  });
});

describe('the comparison of events', () => {
  const evidence = { text: 'refused', missed: ['alpha has not heard beta'], term: 1, voters: ['alpha'] };
  const recorded: JournalEntry = { at: 1, event: 'role', to: 'follower', cause: 'heard', evidence };

  it.each<[string, Partial<JournalEntry>, boolean]>([
    ['another text', { evidence: { ...evidence, text: 'denied' } }, true],
    ['other sentences in a list', { evidence: { ...evidence, missed: ['beta is silent', 'see above'] } }, true],
    ['added evidence', { evidence: { ...evidence, severity: 'warning' } }, true],
    ['another number', { evidence: { ...evidence, term: 2 } }, false],
    ['another name', { evidence: { ...evidence, voters: ['beta'] } }, false],
    ['another state', { to: 'candidate' }, false],
    ['another cause', { cause: 'silent' }, false],
  ])('the event comparison ignores only wording and added evidence (case: %s)', (_, change, agrees) => {
    expect(eventsAgree([recorded], [{ ...recorded, ...change }])).toBe(agrees);
  });

  it('the event comparison notices a missing or additional event', () => {
    expect([eventsAgree([recorded], []), eventsAgree([], [recorded])]).toEqual([false, false]);
  });
});

/**
 * Tests recordings of a whole simulated cluster. When merged, they must reproduce the same decisions and reveal any
 * invariant violation.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import {
  parseRecordingLine,
  formatRecordingLine,
  type RecordedInput,
  type RecordingStart,
} from '../../../src/core/io/recording.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { INITIAL_STATE_CAUSE } from '../../../src/simulation/replay/initial-events.js';
import { RecordingPlayer } from '../../../src/simulation/replay/player.js';
import { openRecording, readRecordedInputs } from '../../../src/simulation/replay/recording-file.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import type { ScenarioReport } from '../../../src/simulation/report.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('replay');

let drill: ScenarioReport;
let files: string[] = [];

/** Copies a recording and transforms each line with `change`. */
function altered(path: string, name: string, change: (line: RecordingStart | RecordedInput) => unknown): string {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n').map(parseRecordingLine);
  const to = join(folder, name);
  writeFileSync(to, lines.map((line) => formatRecordingLine(change(line) as RecordedInput)).join(''));
  return to;
}

/**
 * Copies a recording so that it begins `firstMs` later with a snapshot, like a file that the daemon starts when the
 * previous one is full.
 */
async function without(path: string, name: string, firstMs: number): Promise<string> {
  const tape = await openRecording(path);
  const player = new RecordingPlayer(tape);
  const rest: RecordedInput[] = [];
  for await (const entry of readRecordedInputs(tape)) {
    if (entry.at < tape.start.at + firstMs) player.step(entry);
    else rest.push(entry);
  }
  const { at, commonAt } = rest[0]!;
  const start = { ...tape.start, at, ...(commonAt !== undefined && { commonAt }), state: player.machine.state };
  const to = join(folder, name);
  writeFileSync(to, [start, ...rest].map((line) => formatRecordingLine(line)).join(''));
  return to;
}

const of = (node: string): string => files.find((path) => path.includes(`${node}-`))!;

beforeAll(async () => {
  const to = join(folder, 'drill');
  drill = await runScenario(loadScenario('holder-restarted'), new SimulatorLab(), { record: to });
  files = readdirSync(to)
    .sort()
    .map((name) => join(to, name));
}, 120_000);

describe('recordings of all nodes', () => {
  it('recordings of all nodes, one file per daemon run, replay to identical decisions in one timeline', async () => {
    expect(drill.failures).toEqual([]);
    expect(files.length).toBeGreaterThan(2);
    const report = await replayRecordings(files);
    expect(report.recordings.map(({ differs }) => differs)).toEqual(files.map(() => undefined));
    expect(report.violation).toBeUndefined();
    expect(report.recordings.filter(({ reworded }) => reworded)).toEqual([]);
    expect(report.simulatedToMs).toBe(report.endedAt);
    expect(report.clock).toEqual({ kind: 'told', uncertaintyMs: 0 });
    const told = drill.timeline.filter(({ what }) => what === 'journal').length;
    expect(report.timeline).toHaveLength(told);
    expect(report.timeline.map(({ at }) => at)).toEqual(report.timeline.map(({ at }) => at).sort((a, b) => a - b));
  });

  it(
    'a drained move replays without a violation, and without a gap between its two owners',
    { tags: 'release' },
    async () => {
      const to = join(folder, 'drained');
      await runScenario(loadScenario('move-drained'), new SimulatorLab(), { record: to });
      const report = await replayRecordings(readdirSync(to).map((name) => join(to, name)));
      expect(report.recordings.map(({ differs }) => differs)).toEqual([undefined, undefined]);
      expect(report.violation).toBeUndefined();
      const ownerships = report.holds.filter(({ address }) => address === '10.77.0.100');
      expect(ownerships.map(({ node }) => node)).toEqual(['alpha', 'beta']);
      expect(ownerships[1]!.fromMs).toBe(ownerships[0]!.toMs);
    },
  );

  it('a replay reports how long each daemon ran and which node held an address, even across a daemon restart', async () => {
    const { runs, holds: ownerships, setting: layout, endedAt } = await replayRecordings(files);
    const lengths = runs.map(({ node, fromMs, toMs }) => [node, Math.round((toMs - fromMs) / 1000)]);
    expect(lengths).toEqual([
      ['alpha', 10],
      ['beta', 16],
      ['alpha', 6],
    ]);
    expect(ownerships).toHaveLength(1);
    expect(ownerships[0]).toMatchObject({ address: '10.77.0.100', node: 'alpha' });
    const [seen, held] = [drill.holds, ownerships].map((all) =>
      all.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0),
    );
    expect(Math.abs(seen! - held!)).toBeLessThan(200);
    expect(endedAt - ownerships[0]!.toMs).toBeLessThan(50);
    const bare = (nodes: typeof layout.nodes): unknown =>
      nodes.map(({ nics, ...node }) => ({ ...node, nics: nics.map(({ cables: _, ...nic }) => nic) }));
    expect(bare(layout.nodes)).toEqual(bare(drill.setting.nodes));
    expect(layout.packages).toEqual(drill.setting.packages);
  });

  it('a replay of recordings that begin with a snapshot restores the state at that time', async () => {
    const late = await Promise.all([files[0]!, of('beta')].map((path, i) => without(path, `late-${i}.jsonl`, 4000)));
    const { recordings, holds: ownerships, standing, violation, timeline } = await replayRecordings(late);
    expect(recordings.map(({ differs }) => differs)).toEqual([undefined, undefined]);
    expect(violation).toBeUndefined();
    expect(ownerships[0]).toMatchObject({ address: '10.77.0.100', node: 'alpha' });
    expect(ownerships[0]!.fromMs).toBeLessThan(100);
    const stood = (event: string): unknown[] =>
      standing.filter(({ entry }) => entry.event === event).map(({ node, entry }) => `${node} ${entry.to}`);
    expect(stood('gate')).toEqual(expect.arrayContaining(['alpha open', 'beta closed']));
    expect(stood('lease')).toEqual(['alpha valid', 'beta valid']);
    expect(timeline.some(({ entry }) => entry.cause === INITIAL_STATE_CAUSE)).toBe(false);
  });

  it('a replay can stop at a given time', async () => {
    const report = await replayRecordings(files, { untilMs: 1500 });
    expect(report.endedAt).toBeLessThanOrEqual(1500);
    expect(report.timeline.every(({ at }) => at <= 1500)).toBe(true);
    expect(report.timeline.length).toBeGreaterThan(3);
  });

  it('recordings without a common clock are aligned by their heartbeats', { tags: 'release' }, async () => {
    const alone = files.map((path, i) =>
      altered(path, `alone-${i}.jsonl`, (line) => ({ ...line, commonAt: undefined })),
    );
    const [told, report] = [await replayRecordings(files), await replayRecordings(alone)];
    expect(report.clock.kind).toBe('estimated');
    expect(report.clock.uncertaintyMs).toBeLessThan(5);
    expect(report.invariants).not.toContain('S1');
    expect(report.violation).toBeUndefined();
    const when = (from: typeof report, node: string): number =>
      from.timeline.find(({ node: name, entry }) => name === node && entry.event === 'lease')!.at;
    const apart = (from: typeof report): number => when(from, 'alpha') - when(from, 'beta');
    expect(Math.abs(apart(report) - apart(told))).toBeLessThan(5);
  });
});

it.each(['cable-pulled', 'nic-renamed', 'gate-given-up', 'fence-earlier'])(
  'the recordings of %s replay without a violation',
  { tags: 'release' },
  async (name) => {
    const to = join(folder, name);
    await runScenario(loadScenario(name), new SimulatorLab(), { record: to });
    const report = await replayRecordings(readdirSync(to).map((file) => join(to, file)));
    expect(report.recordings.filter(({ differs }) => differs)).toEqual([]);
    expect(report.violation).toBeUndefined();
  },
);

describe('a modified recording', () => {
  it('the simulation ends when a recording answers a request that was not simulated', async () => {
    const renumbered = altered(files[0]!, 'renumbered.jsonl', (line) =>
      'input' in line && line.input.kind === 'gate-written' && line.input.id > 12
        ? { ...line, input: { ...line.input, id: line.input.id + 1000 } }
        : line,
    );
    const report = await replayRecordings([renumbered]);
    expect(report.recordings[0]!.differs?.recorded).toMatch(/^the result of write-gate 10\d\d$/);
    expect(report.violation).toBeUndefined();
  });

  it('a replay reports the first invariant violation, and shows every recorded event', async () => {
    const start = parseRecordingLine(readFileSync(of('beta'), 'utf8').split('\n')[0]!) as RecordingStart;
    const [stationary] = start.cluster.nodes.find(({ name }) => name === 'alpha')!.nets[0]!.addresses;
    const { family, address: local, prefixLength } = stationary!;
    // From a certain point on, beta's kernel reports one of alpha's addresses.
    let observed = 0;
    const told = files.map((path, i) =>
      altered(path, `stray-${i}.jsonl`, (line) => {
        if (!path.includes('beta-') || 'recording' in line || line.input.kind !== 'host-observed') return line;
        if (++observed < 5) return line;
        const stray = { family, local, prefixLength, scope: 0, flags: 0 };
        const nics = line.input.nics.map((nic) => ({ ...nic, addresses: [...nic.addresses, stray] }));
        return { ...line, input: { ...line.input, nics } };
      }),
    );
    const report = await replayRecordings(told);
    expect(report.violation).toMatchObject({ invariant: 'S3' });
    expect(report.violation?.text).toMatch(new RegExp(`${local} belongs to alpha, but is configured on beta\\.`));
    expect(report.timeline.at(-1)!.at).toBeGreaterThan(report.violation!.at);
    expect(report.timeline).toHaveLength(drill.timeline.filter(({ what }) => what === 'journal').length);
  });
});

describe('recordings of another release', () => {
  it('recordings that differ only in wording agree with the simulation and keep their own wording', async () => {
    const reworded = files.map((path, i) =>
      altered(path, `reworded-${i}.jsonl`, (line) => {
        if ('recording' in line || line.journal === undefined) return line;
        const journal = line.journal.map((entry) => ({ ...entry, evidence: { ...entry.evidence, text: 'old text' } }));
        return { ...line, journal };
      }),
    );
    const { recordings, timeline, simulatedToMs, endedAt } = await replayRecordings(reworded);
    for (const recording of recordings) expect([recording.differs, recording.reworded]).toEqual([undefined, true]);
    expect(simulatedToMs).toBe(endedAt);
    expect(timeline.every(({ entry }) => entry.evidence?.['text'] === 'old text')).toBe(true);
  });

  it('a replay stops simulating all nodes at the first disagreement but still shows every recorded event', async () => {
    const changed = files.map((path, i) =>
      altered(path, `changed-${i}.jsonl`, (line) => {
        if (!path.includes('beta-') || 'recording' in line || line.journal === undefined) return line;
        return {
          ...line,
          journal: line.journal.map((one) => (one.event === 'lease' ? { ...one, cause: 'old' } : one)),
        };
      }),
    );
    const [whole, report] = [await replayRecordings(files), await replayRecordings(changed)];
    const first = report.timeline.find(({ entry }) => entry.cause === 'old')!;
    expect(report.simulatedToMs).toBe(first.at);
    expect(report.recordings.map(({ differs }) => differs?.at)).toEqual([undefined, undefined, first.at]);
    expect(report.timeline).toHaveLength(whole.timeline.length);
    expect([report.endedAt, report.runs]).toEqual([whole.endedAt, whole.runs]);
    expect(report.holds.filter(({ toMs }) => toMs > first.at)).toEqual([]);
    expect(report.violation).toBeUndefined();
  });
});

describe('invariants in a replay', () => {
  it('a replay lists the invariants that it can check, which exclude switch ports, cables and disks', async () => {
    const { invariants } = await replayRecordings([of('alpha')], { untilMs: 100 });
    expect(invariants).toEqual(['L6', 'S1', 'S3', 'S4', 'S5', 'S6', 'S7', 'S9', 'S11', 'S12', 'S13']);
  });
});

describe('recordings that cannot be replayed', () => {
  const line = (path: string, change: object): string =>
    altered(path, 'odd.jsonl', (one) => ('recording' in one ? { ...one, ...change } : one));

  it.each<[string, (path: string) => string[], RegExp]>([
    [
      'in another format',
      (path) => [line(path, { recording: 2 })],
      /in format 2, but this version of baton reads only format 1/,
    ],
    ['that is given twice', (path) => [path, path], /are the same recording\. Specify it only once/],
    [
      'whose node is not in its configuration',
      (path) => [line(path, { node: 'omega' })],
      /node omega is not in the configuration file/,
    ],
    [
      'with an incomplete header',
      (path) => [line(path, { keys: undefined })],
      /the header of the recording is incomplete/,
    ],
  ])('a replay rejects a recording %s', async (_, wrong, message) => {
    await expect(replayRecordings(wrong(of('alpha')))).rejects.toThrow(message);
  });

  it('a replay rejects recordings from two different clusters', async () => {
    const other = altered(of('beta'), 'other.jsonl', (one) =>
      'recording' in one ? { ...one, cluster: { ...one.cluster, name: 'other' } } : one,
    );
    await expect(replayRecordings([of('alpha'), other])).rejects.toThrow(
      /belongs to cluster other, .* to cluster drill\. Replay each cluster separately/,
    );
  });

  it('a replay rejects recordings that share neither a clock nor any heartbeats', async () => {
    const short = files.map((path, i) => {
      const to = altered(path, `short-${i}.jsonl`, (one) => ({ ...one, commonAt: undefined }));
      writeFileSync(to, readFileSync(to, 'utf8').split('\n').slice(0, 5).join('\n') + '\n');
      return to;
    });
    await expect(replayRecordings(short)).rejects.toThrow(/found no heartbeats between .* Replay this file separately/);
  });

  it('a replay rejects a recording with a damaged line and gives its line number', async () => {
    const to = join(folder, 'damaged.jsonl');
    const lines = readFileSync(of('alpha'), 'utf8').split('\n');
    lines[3] = lines[3]!.slice(0, 40);
    writeFileSync(to, lines.join('\n'));
    await expect(replayRecordings([to])).rejects.toThrow(/damaged\.jsonl:4: this line of the recording is damaged/);
  });
});

/**
 * Records all real daemons in a scenario run on this kernel, and checks that they make the same decisions when replayed
 * together.
 *
 * In CI, test/core/io/recording-kernel.test.ts and test/simulation/replay/replay-slow.test.ts cover this feature.
 * @module-tag release
 */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('replay');

const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`recordings of a scenario run on the kernel ${reason ?? ''}`, () => {
  it('kernel recordings of all nodes, merged by their shared clock, replay to the same events and satisfy the invariants', async () => {
    const drill = await runScenario(loadScenario('package-moved'), new NamespacesLab(), { record: folder });
    const files = readdirSync(folder).map((name) => join(folder, name));
    expect(files.length).toBeGreaterThan(1);
    const report = await replayRecordings(files);
    expect(report.recordings.map(({ node, differs }) => [node, differs])).toEqual(
      report.recordings.map(({ node }) => [node, undefined]),
    );
    expect(report.clock).toEqual({ kind: 'shared', uncertaintyMs: 0 });
    expect(report.violation).toBeUndefined();
    expect(report.invariants).toEqual(expect.arrayContaining(['S1', 'S3', 'S4', 'S7', 'S9', 'S11', 'S13']));
    const placed = report.timeline.filter(({ entry }) => entry.event === 'placed');
    const told = drill.timeline.filter(({ what, text }) => what === 'journal' && / placed /.test(text));
    expect(placed.length).toBeGreaterThanOrEqual(told.length);
    expect(told.length).toBeGreaterThan(1);
  }, 180_000);
});

/** Tests `baton demo` on the simulator: its narration, its raw events and its totals. */

import { beforeAll, describe, expect, it } from 'vitest';
import { stepText, summaryText } from '../../src/cli/output/demo-text.js';
import { colorizerFor } from '../../src/render/text/colors.js';
import {
  describeActions,
  describeClientOutages,
  outageBetween,
  type DemoStep,
} from '../../src/simulation/demo-narration.js';
import { runDemo } from '../../src/simulation/demo.js';
import { loadScenario } from '../../src/simulation/load.js';
import type { ScenarioReport } from '../../src/simulation/report.js';

const paint = colorizerFor({ isTTY: false });
const steps: DemoStep[] = [];
let report: ScenarioReport;

beforeAll(async () => {
  const ignore = (): void => undefined;
  report = await runDemo({ simulator: true, onStart: ignore, onHeadline: ignore, onStep: (step) => steps.push(step) });
}, 300_000);

function stepOf(fault: string): DemoStep {
  return steps.find(({ lines }) => lines.some(({ what, text }) => what === 'fault' && text === fault))!;
}

function textsOf(step: DemoStep): string[] {
  return describeActions(step).map(({ text }) => text);
}

describe('the demo', () => {
  it('the demo scenario passes without an arbiter', () => {
    expect(report.failures).toEqual([]);
    expect(loadScenario('demo').topology.arbiter).toBeUndefined();
    expect(report.setting.disks).toBe(0);
  });

  it("the demo's lost pings are all explained by the outages that it lists and by the lossy cable", () => {
    expect(report.outages).toHaveLength(3);
    for (const probe of report.outages) {
      expect(probe.lostAtStartup).toBeGreaterThan(100);
      // Each step can add one gap that is too short to be listed. The lossy cable loses a fifth of web's pings.
      const lossy = steps.at(-1)!;
      const lossyMs = describeActions(lossy).at(-1)!.at - lossy.fromMs;
      const scattered = probe.address === '10.77.0.101' ? 0 : lossyMs / 5;
      const unexplained = probe.sent - probe.answered - outageBetween(probe, 0, Infinity) - scattered;
      expect(Math.abs(unexplained)).toBeLessThanOrEqual(5 * steps.length + scattered / 10);
    }
  });

  it("the demo's total outage is the sum of the rows above it", () => {
    const rows = summaryText(report, paint).filter((line) => / (-|[\d.]+ ms)$/.test(line));
    const lastColumn = rows.map((line) => Number(/([\d.]+) ms$/.exec(line)?.[1] ?? 0));
    expect(rows.at(-1)).toMatch(/^Total outage/);
    expect(lastColumn.pop()).toBeCloseTo(
      lastColumn.reduce((sum, ms) => sum + ms),
      0,
    );
  });

  it('the demo narrates a hung daemon in order, naming the package and its addresses', () => {
    const step = stepOf('freeze alpha');
    expect(textsOf(step).at(0)).toMatch(/alpha/);
    expect(textsOf(step).filter((text) => text.includes('web'))).toEqual([
      "alpha's lease ran out, so its kernel stopped answering for web.",
      'beta took over web (10.77.0.100, fd77::100) from alpha.',
    ]);
    expect(describeClientOutages(step)).toEqual([
      expect.stringMatching(/^The client could not reach web for [\d.]+ ms on 10\.77\.0\.100 and [\d.]+ ms on fd77/),
    ]);
  });

  it('the demo shows a drained move that the client does not notice', () => {
    expect(textsOf(steps.at(-2)!)).toEqual([
      expect.stringMatching(/^alpha began to forward mail to beta, and kept serving its \d open connections\.$/),
      'beta took over mail (10.77.0.101) from alpha.',
      'The last connection to mail on alpha ended by itself.',
      'alpha released mail (10.77.0.101).',
    ]);
    expect(describeClientOutages(steps.at(-2)!)).toEqual(['The client saw no outage.']);
  });

  it('the demo ends with a lossy cable, which baton locates and leaves', () => {
    expect(textsOf(stepOf('loss 20% alpha.eth0 out'))).toEqual([
      'alpha compared the paths between all interfaces, and found that eth0 loses frames.',
      'alpha moved its own addresses (10.77.0.1, fd77::1) from eth0 to eth1.',
      'alpha moved web (10.77.0.100, fd77::100) to eth1.',
    ]);
  });

  it('the demo narrates only what was recorded', () => {
    const step = stepOf('freeze alpha');
    const lines = step.lines.filter(({ entry }) => entry === undefined);
    const holds = step.ownerships.map((hold) => ({ ...hold, toMs: step.toMs }));
    expect(textsOf({ ...step, lines, ownerships: holds })).toEqual([]);
  });

  it('the demo describes each step in one to five sentences', () => {
    expect(steps).toHaveLength(loadScenario('demo').steps.length);
    for (const step of steps) {
      expect(textsOf(step).length).toBeGreaterThan(0);
      expect(textsOf(step).length).toBeLessThanOrEqual(5);
      expect(stepText(step, paint, false).join('\n')).not.toMatch(/→|undefined/);
    }
  });

  it('with --verbose, the demo lists every raw event in order, with package names and no negative times', () => {
    const raw = steps.flatMap((step) => stepText(step, paint, true)).filter((line) => line.includes(' | '));
    expect(raw).toHaveLength(
      report.timeline.filter(({ what }) => what !== 'downtime' && what !== 'say' && what !== 'outage').length,
    );
    const times = raw.map((line) => (line.trim().startsWith('startup') ? 0 : parseFloat(line)));
    expect(times).toEqual([...times].sort((a, b) => a - b));
    expect(times[0]).toBe(0);
    expect(raw).toContainEqual(expect.stringContaining('alpha package mail starting → running (takeover)'));
  });
});

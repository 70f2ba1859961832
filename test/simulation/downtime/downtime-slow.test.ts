import { expect, test } from 'vitest';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { scenarioVerdictText } from '../../../src/cli/output/scenario-text.js';
import { noColors } from '../../../src/render/text/colors.js';
import { renderScenarioReport } from '../../../src/simulation/pages/scenario-page.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { predictFaultImpact } from '../../../src/simulation/what-if/prediction.js';
import { sampleSituation } from '../what-if/sample.js';
import { CHECKED, pairWith, scenarioWith, WITH_UNIT } from './pair.js';

const run = (...args: Parameters<typeof scenarioWith>) => runScenario(scenarioWith(...args), new SimulatorLab());
const predict = async (keys: string, ...faults: string[]) => {
  const timed = faults.map((fault) => ({ at: 0, fault }));
  return (await predictFaultImpact(sampleSituation(pairWith(keys)), timed, { rehearsals: 1 })).packages[0]!;
};

test.each([
  { cause: 'blocked', faults: ['block-port lb-01 443'], failure: /cannot reach the service/ },
  { cause: 'blocked', faults: ['unbind-service lb-01'], failure: /cannot reach the service/ },
  { cause: 'service', faults: ['service-off lb-01 web'], failure: /has failed/ },
  {
    cause: 'program',
    keys: WITH_UNIT,
    faults: ['program-slow lb-01 web start 5s', 'program-die lb-01 web 1'],
    failure: /still starting/,
  },
])('$faults makes "served" fail at once, and counts until the end', async ({ cause, keys, faults, failure }) => {
  const steps = [
    ...faults.map((fault) => `at: 3100ms, fault: ${fault}`),
    'at: 3100ms, expect: { within: 1s, served: [web] }',
  ];
  const { failures, downtime, outages } = await run(keys ?? CHECKED, '4100ms', steps);
  expect(failures).toEqual([expect.stringMatching(failure)]);
  expect(downtime).toMatchObject([{ totalMs: 1000, isDownAtEnd: true, periods: [{ fromMs: 3100, causes: [cause] }] }]);
  expect(outages).toMatchObject([{ longestMs: 0 }]);
});

test("failed attempts count at the client's rate if nothing else shows their cause", async () => {
  const { downtime, failures } = await run(CHECKED, '6s', [
    'at: 3100ms, fault: ban-client lb-01 client, expect: { within: 900ms, served: [web] }',
    'at: 4100ms, heal: ban-client lb-01 client',
  ]);
  expect(failures).toEqual([expect.stringMatching(/no answer from port 443/)]);
  expect(downtime[0]!.periods).toEqual([{ fromMs: 3500, toMs: 4500, causes: ['port'] }]);
});

test('an attempt that falls into a short ping gap does not lengthen it, and a port that nobody uses costs nothing', async () => {
  const { downtime, outages } = await run(CHECKED, '5s', [
    'at: 3s, fault: block-port lb-01 22',
    'at: 3490ms, fault: drop both lb-01.eno1',
    'at: 3510ms, heal: drop both lb-01.eno1',
  ]);
  expect(downtime[0]!.interruptions).toContainEqual(expect.objectContaining({ cause: 'port', fromMs: 3500 }));
  expect(downtime[0]!.totalMs).toBe(outages[0]!.longestMs);
  expect(downtime[0]!.totalMs).toBeLessThan(25);
});

test('the startup and a planned move of a package with a program are no downtime of the program', async () => {
  const { downtime, holders } = await run(WITH_UNIT, '6s', ['at: 3s, do: "lb-01: package move web --to lb-02"']);
  expect(holders).toEqual({ web: 'lb-02' });
  expect(downtime[0]!.startupMs).toBeGreaterThan(0);
  expect(downtime[0]!.periods.flatMap(({ causes }) => causes)).not.toContain('program');
});

test('the report of a dead service begins with its downtime, and labels the pings', async () => {
  const report = await run(CHECKED, '7s', [
    'at: 3s, fault: service-off lb-01 web, expect: { within: 3s, served: [web] }',
  ]);
  expect(report.timeline.find(({ what }) => what === 'met')!.text).toMatch(/web was down for [12]\d{3}\.\d ms$/);
  expect(scenarioVerdictText(report, noColors).join('\n')).toMatch(
    /^\nDOWNTIME AFTER.*\n.* [12]\d{3}\.\d ms\n[^]*PING GAP AFTER/,
  );
});

test('an address that never answers shows no figure', async () => {
  const report = await run(`enabled: false, ${CHECKED}`, '3s', ['at: 1s, fault: cut lb-02.eno1']);
  expect(report.downtime).toMatchObject([{ wasServed: false, totalMs: 3000 }]);
  for (const text of [scenarioVerdictText(report, noColors).join('\n'), renderScenarioReport(report)]) {
    expect(text).toMatch(/never served[^]*never answered/);
    expect(text).not.toMatch(/ 0\.0 ms|(<|&lt;) 5 ms/);
  }
});

test.each([
  { fault: 'power-off lb-01', spreadMs: 300 },
  { fault: 'service-off lb-01 web', spreadMs: 550 },
  { fault: 'block-port lb-01 443', spreadMs: 2000 },
])('a scenario and what-if agree on the downtime after $fault', async ({ fault, spreadMs }) => {
  const { downtime } = await run(CHECKED, '15s', [`at: 4s, fault: ${fault}`]);
  const predicted = await predict(CHECKED, fault);
  expect(predicted).toMatchObject({ after: ['lb-02'], downtime: { forGood: 0 } });
  expect(predicted.downtime.ms).toBeGreaterThan(500);
  expect(Math.abs(predicted.downtime.ms - downtime[0]!.totalMs)).toBeLessThan(spreadMs);
});

test('what-if reports a port that is blocked everywhere, and waits for a slow program', async () => {
  expect(await predict(CHECKED, 'block-port lb-01 443', 'block-port lb-02 443')).toMatchObject({
    downtime: { forGood: 1 },
    isUnserved: true,
  });
  const { downtime } = await predict(WITH_UNIT, 'program-slow lb-01 web start 15s', 'program-die lb-01 web 1');
  expect([Math.floor(downtime.ms / 1000), downtime.forGood]).toEqual([15, 0]);
});

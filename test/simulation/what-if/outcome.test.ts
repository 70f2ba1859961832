import { expect, it } from 'vitest';
import type { ScenarioReport } from '../../../src/simulation/report.js';
import { computeOutcome } from '../../../src/simulation/what-if/outcome.js';
import { sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

const asked = sampleSituation(TWO_SWITCH_CONFIG);
const address = '10.77.0.100';

/** Returns the package outcomes for a fault at 1000 ms, given which node answered for the address at which times. */
function packagesWith(holds: readonly (readonly [node: string, fromMs: number, toMs: number])[]) {
  const report = {
    outages: [],
    holds: holds.map(([node, fromMs, toMs]) => ({ address, node, fromMs, toMs })),
    holders: {},
    timeline: [],
    endedAt: 5000,
  } as unknown as ScenarioReport;
  return computeOutcome(asked, { report, fromMs: 1000, differs: [] }).packages;
}

it.each([
  ['a node answers until the fault', [['alpha', 0, 1000]], 'alpha'],
  ['the last answer is within the 20 ms sampling interval', [['alpha', 0, 981]], 'alpha'],
  ['the address moved just before the fault', [['alpha', 0, 960], ['beta', 970, 2000]], 'beta'], // prettier-ignore
  ['the last answer was long before the fault', [['alpha', 0, 900]], null],
  ['a node answers only after the fault', [['beta', 1400, 2000]], null],
] as const)(
  'a what-if result identifies the node that was active at the time of the fault when %s',
  (_, holds, before) => {
    expect(packagesWith(holds)).toMatchObject([{ package: 'web', before }]);
  },
);

it.each([
  ['the address moves to another node', [['alpha', 0, 1000], ['beta', 1400, 4990]], { ms: 400, forGood: false }], // prettier-ignore
  ['the address never returns', [['alpha', 0, 1000]], { ms: 4000, forGood: true }],
  ['the address was never served', [], { ms: 0, forGood: false }],
] as const)('without a probing client, the outage is derived from address ownership when %s', (_, holds, outage) => {
  expect(packagesWith(holds)).toMatchObject([outage]);
});

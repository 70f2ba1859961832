import { expect, it } from 'vitest';
import type { FaultInterval, ScenarioTestEnvironment } from '../../../drivers/lab.js';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { measureDowntime } from '../../../src/simulation/downtime/downtime.js';
import type { ScenarioReport } from '../../../src/simulation/report.js';
import { computeOutcome } from '../../../src/simulation/what-if/outcome.js';
import { failingCheckFault, harmlessFaultsOf } from '../../../src/simulation/what-if/reproduce-state.js';
import { buildWhatIfScenario } from '../../../src/simulation/what-if/simulation-run.js';
import type { FailingCheck, WhatIfSituation } from '../../../src/simulation/what-if/situation.js';
import { sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

const asked = sampleSituation(TWO_SWITCH_CONFIG);
const address = '10.77.0.100';

type Holds = readonly { node: string; fromMs: number; toMs: number }[];

/** Returns the package outcomes of a run that has no clients, and whose faults are injected at 1000 ms. */
function outcomesOf(situation: WhatIfSituation, held: Holds, faults: FaultInterval[] = [], skipsDeadServices = false) {
  const holds = held.map((hold) => ({ ...hold, address }));
  const lab = {
    name: 'simulator',
    now: () => 5000,
    probes: () => [],
    portAttempts: () => [],
    programIntervals: () => [],
    faultIntervals: () => faults,
    ownershipIntervals: () => holds,
    currentOwner: () => null,
  } as unknown as ScenarioTestEnvironment;
  const report = {
    lab: lab.name,
    downtime: measureDowntime(lab, buildWhatIfScenario(situation, []).scenario, harmlessFaultsOf(situation)),
    outages: [],
    holds,
    holders: { web: holds.at(-1)?.node },
    timeline: [],
    endedAt: 5000,
  } as unknown as ScenarioReport;
  return computeOutcome(situation, { report, fromMs: 1000 }, { skipsDeadServices }).packages;
}

function packagesWith(holds: readonly (readonly [node: string, fromMs: number, toMs: number])[]) {
  return outcomesOf(
    asked,
    holds.map(([node, fromMs, toMs]) => ({ node, fromMs, toMs })),
  );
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
  ['the address moves to another node', [['alpha', 0, 1000], ['beta', 1400, 5000]], { ms: 400, forGood: false }], // prettier-ignore
  ['the address never returns', [['alpha', 0, 1000]], { ms: 4000, forGood: true }],
  ['the address was never served', [], { ms: 0, forGood: false }],
] as const)('without a probing client, the outage is derived from address ownership when %s', (_, holds, outage) => {
  expect(packagesWith(holds)).toMatchObject([outage]);
});

const checked = sampleSituation(TWO_SWITCH_CONFIG, [
  'nodes: [alpha, beta]',
  '$&, nodePriorities: { alpha: 150, beta: 100 }, checks: [{ tcp: 80, weight: -5 }, { tcp: 81, weight: -5 }]',
]);
const STAYS = [{ address, node: 'alpha', fromMs: 0, toMs: 5000 }];
const MOVES = [
  { address, node: 'alpha', fromMs: 0, toMs: 3000 },
  { address, node: 'beta', fromMs: 3000, toMs: 5000 },
];
const failingOn = (node: string, more = {}): FailingCheck[] =>
  [1, 2].map((nth) => ({ node, package: 'web', nth, kind: 'weighted', ...more }));

it.each([
  { when: 'the address stays', faults: ['alpha web'], ms: 4000, isDown: true },
  { when: 'the address moves', faults: ['alpha web'], holds: MOVES, ms: 2000 },
  { when: 'both services fail', faults: ['alpha web', 'beta web'], holds: MOVES, ms: 4000, isDown: true },
  { when: 'every weighted check fails', faults: ['alpha web 1', 'alpha web 2'], ms: 4000, isDown: true },
  { when: 'only one weighted check fails', faults: ['alpha web 1'], ms: 0 },
  { when: "only the standby's service fails", faults: ['beta web'], ms: 0 },
  { when: 'the address moves to a failed service', failing: failingOn('beta'), holds: MOVES, ms: 2000, isDown: true },
  { when: 'the checks have never passed', failing: failingOn('beta', { isUnverified: true }), holds: MOVES, ms: 0 },
  { when: 'the service had failed before', failing: failingOn('alpha'), ms: 4000, isDown: true },
  { when: 'an audit finds it failed before', failing: failingOn('alpha'), skipsDeadServices: true, ms: 0 },
])(
  'a dead service causes $ms ms of downtime when $when',
  ({ faults = [], holds = STAYS, failing = [], skipsDeadServices = false, ms, isDown = false }) => {
    const since = (fromMs: number, text: string) => ({ fault: parseFault(text), fromMs, toMs: Infinity });
    const injected = [
      ...failing.map((check) => since(-500, failingCheckFault(check))),
      ...faults.map((fault) => since(1000, `service-off ${fault}`)),
    ];
    const situation = { ...checked, deviations: { ...checked.deviations, failingChecks: failing } };
    const [found] = outcomesOf(situation, holds, injected, skipsDeadServices);
    expect([found!.ms, found!.forGood, found!.onDeadService ?? false]).toEqual([ms, isDown, isDown]);
  },
);

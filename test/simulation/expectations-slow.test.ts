/** Tests that a wrong expectation fails, and when a condition is judged. */

import { expect, test } from 'vitest';
import { scenarioSchema } from '../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { parseScenario } from '../../src/simulation/load.js';
import { runConditions } from '../../src/simulation/run-conditions.js';
import { runScenario } from '../../src/simulation/scenario-run.js';

const VIP = '10.77.0.100';

/** The first step is on line 2. */
const scenarioWith = (steps: string[], more = '', load = '') =>
  parseScenario(
    `steps:
${steps.map((step) => `  - { ${step} }`).join('\n')}
title: a pair
until: 8s
topology:
  switches: [lan]
  nodes: { alpha: { eth0: lan, eno1.20: lan }, beta: { eth0: lan } }
  clients: { client: { switch: lan, addresses: [10.77.0.254/24], probes: [${VIP}]${load} } }
  routes: { alpha: [default via 10.77.0.254 dev eth0] }
cluster:
  quorum: none
  nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
  nodes:
    alpha: { public: { primary: eth0, standby: [eno1.20], address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web: { nodes: [alpha, beta], resources: [{ address: ${VIP}, net: public, mac: '02:00:5e:00:01:64' }], checks: [{ tcp: 80 }, { command: /check, every: 1s, fall: 4 }] }
${more}`,
    'pair.yaml',
  );

const run = (...steps: string[]) => runScenario(scenarioWith(steps), new SimulatorLab());

/** None of these is true two seconds after both nodes have lost their power. */
const WRONG: Record<string, string> = {
  carried: `{ ${VIP}: alpha.eth0 }`,
  health: '{ alpha.eth0: up }',
  ports: '{ alpha.eth0: { eth0: active } }',
  events: '{ alpha switch-done: 1 }',
  routesKept: '[alpha]',
  alarms: '{ alpha: [flapping] }',
  noAlarms: '{ alpha: [] }',
  multicast: 'true',
  answers: `[${VIP}]`,
  served: '[web]',
  neighbour: `{ client ${VIP}: '02:00:00:00:00:99' }`,
  traffic: '{ reset: 1 }',
  draining: '{ alpha.web: 1 }',
  moveFallback: '{ alpha.web: the kernel }',
  holder: '{ web: alpha }',
  programs: '{ alpha.web: 1 }',
  coordinator: 'any',
  peers: '{ alpha.beta: alive }',
  paths: '{ alpha.beta.public: up }',
  voters: '{ alpha: [alpha, beta] }',
  waiting: '{ alpha: voters }',
  peace: '[alpha, beta]',
  revision: '{ alpha: 1 settled }',
  gate: '{ alpha: open }',
};

test('every kind of expectation can fail', async () => {
  const kinds = Object.keys(scenarioSchema.shape.steps.element.shape.expect.unwrap().shape);
  expect([...Object.keys(WRONG), 'dark', 'within', 'throughout'].sort()).toEqual(kinds.sort());
  const expectations = Object.entries(WRONG).map(([kind, value]) => `at: 4s, expect: { ${kind}: ${value} }`);
  const dark = `at: 3s, expect: { within: 500ms, dark: [${VIP}] }`;
  const steps = [dark, ...expectations, 'at: 4s, fault: power-off alpha', 'at: 4s, fault: power-off beta'];
  const { judged } = await runScenario(scenarioWith(steps, '', `, requests: [${VIP}]`), new SimulatorLab());
  expect(judged.map(({ wrong }) => wrong.length > 0)).toEqual([dark, ...expectations].map(() => true));
});

const DIES = 'at: 3s, fault: service-off alpha web';
const STAYS = `${DIES}, expect: { within: 4s, holder: { web: alpha } }`;
const STAYS_SLOWLY = 'at: 3s, fault: service-off alpha web 2, expect: { holder: { web: alpha } }';
const ALL_DIE = 'at: 3s, fault: service-off beta web';

test.each([
  { why: 'a condition becomes true', steps: [`${DIES}, expect: { within: 4s, holder: { web: beta }, served: [web] }`] },
  { why: 'a condition is true only until the fault takes effect', steps: [STAYS], failure: /beta answers/ },
  { why: 'a note does not hasten the verdict', steps: [STAYS, 'at: 3010ms, say: wait'], failure: /beta answers/ },
  { why: 'the last fault takes effect after the default deadline', steps: [STAYS_SLOWLY], failure: /beta answers/ },
  { why: 'a written deadline is final', steps: [STAYS_SLOWLY.replace('{ holder', '{ within: 2s, holder')] },
  { why: 'a later step keeps the default deadline', steps: [STAYS_SLOWLY, 'at: 7s, fault: cut alpha.eno1.20'] },
  { why: 'a note is no later step', steps: [STAYS_SLOWLY, 'at: 7s, say: done'], failure: /beta answers/ },
  { why: 'a condition holds at the next step', steps: [STAYS, 'at: 3010ms, fault: cut alpha.eno1.20'] },
  {
    why: 'a condition returns after the next step',
    steps: [`at: 3s, fault: client-off client, expect: { answers: [${VIP}] }`, 'at: 3100ms, heal: client-off client'],
  },
  {
    why: 'one condition becomes true before the other becomes false',
    steps: [
      'at: 3s, fault: power-off beta, expect: { peers: { alpha.beta: suspect }, noAlarms: { alpha: ["node-lost: "] } }',
    ],
    failure: /unexpected alarm: node-lost/,
  },
  { why: 'a dead service answers pings', steps: [ALL_DIE, `${DIES}, expect: { answers: [${VIP}] }`] },
  {
    why: 'a dead service serves nobody',
    steps: [ALL_DIE, `${DIES}, expect: { served: [web] }`],
    failure: /service .* has failed/,
  },
  {
    why: 'a repaired service serves',
    steps: [ALL_DIE, DIES, 'at: 5s, heal: service-off alpha web, expect: { served: [web] }'],
  },
  {
    why: 'a virtual MAC address is on a VLAN',
    steps: [`at: 3s, fault: cut alpha.eth0, expect: { carried: { ${VIP}: alpha.eno1.20 } }`],
  },
])('the verdict if $why', async ({ steps, failure }) => {
  expect((await run(...steps)).failures).toEqual(failure ? [expect.stringMatching(failure)] : []);
});

test('an outage is charged to the step that began it', async () => {
  const { acts } = await run('at: 3s, fault: client-off client', 'at: 3200ms, heal: client-off client');
  expect(acts.map(({ felt }) => Math.round(felt[0]!.longestMs / 100))).toEqual([2, 0]);
});

test.each([
  ['expect: { noAlarms: { alpha: [node_lost] } }', 'node-lost'],
  ['expect: { alarms: { alpha: ["node_lost: beta"] } }', 'node-lost'],
  ['expect: { events: { alpha switch_done: 0 } }', 'switch-done'],
  ['expect: { events: { alpah switch-done: 0 } }', 'alpha'],
  ['expect: { programs: { alpha.wbe: 0 } }', 'web'],
  ['expect: { dark: [10.77.1.100] }', VIP],
  ['fault: service-off alpha wbe', 'web'],
])('"%s" is refused with its line, and %s is suggested', (step, meant) => {
  expect(() => scenarioWith([`at: 1s, ${step}`])).toThrow(new RegExp(`^pair.yaml:2:.*did you mean "${meant}"`));
});

test.each(['later: X', 'files: { more: X }'])('the names under "%s" are known', (place) => {
  const more = place.replace('X', '{ packages: { db: { resources: [{ address: 10.77.0.101/24 }] } } }');
  expect(() =>
    scenarioWith(['at: 1s, expect: { programs: { alpha.db: 0 }, dark: [10.77.0.101] }'], more),
  ).not.toThrow();
});

test('traffic is refused if no client sends any', () => {
  const text = (client: string) => `title: t
topology: { switches: [lan], nodes: {}, clients: { client: { switch: lan, addresses: [10.77.0.254/24]${client} } } }
cluster: {}
steps: [{ at: 1s, expect: { traffic: { lost: 0 } } }]
until: 4s`;
  expect(() => parseScenario(text(''), 't.yaml')).toThrow(/^t.yaml:4:.*"requests" or "sessions"/);
  expect(() => parseScenario(text(`, sessions: [{ to: ${VIP} }]`), 't.yaml')).not.toThrow();
});

test('only a written "tcp: true" without a connection causes a warning', () => {
  const steps = ['at: 1s, say: nothing happens'];
  expect(scenarioWith(steps).warnings).toBeUndefined();
  expect(runConditions(scenarioWith(steps, 'always: { tcp: true }'), 'simulator').warnings).toEqual([
    expect.stringContaining('no client has a TCP connection'),
  ]);
});

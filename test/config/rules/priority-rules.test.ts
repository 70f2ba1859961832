import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { configErrorsWith, configWarningsWith, twoNodeConfigWith, type TextReplacement } from '../two-nodes.js';

const keys = (text: string): TextReplacement[] => [['web: { ', `web: { ${text}, `]];
const PRIORITIES = 'nodePriorities: { alpha: 101, beta: 100 }';

test('priorities, weights and the failback delay are parsed', () => {
  const text = `${PRIORITIES}, failback: automatic, failbackDelay: 30s, checks: [{ tcp: 80, weight: -20 }]`;
  expect(parseCluster(twoNodeConfigWith(keys(text))).packages[0]).toMatchObject({
    nodePriorities: { alpha: 101, beta: 100 },
    failbackDelayMs: 30_000,
    checks: [{ weight: -20 }],
  });
});

test.each([
  ['add nodePriorities: { alpha: 100, beta: 99 }', 'checks: [{ tcp: 80, weight: 2 }]'],
  ['cannot be a required or leader check', `${PRIORITIES}, checks: [{ tcp: 80, weight: 2, required: true }]`],
  ['cannot be a required or leader check', `${PRIORITIES}, checks: [{ tcp: 80, weight: 2, leader: true }]`],
  ['replace it with required: true', `${PRIORITIES}, checks: [{ tcp: 80, weight: 0 }]`],
  ['from -253 to 253', `${PRIORITIES}, checks: [{ tcp: 80, weight: 254 }]`],
  ['at most 23 checks', `${PRIORITIES}, checks: [${Array(24).fill('{ tcp: 80, weight: 1 }').join(', ')}]`],
  ['from 1 to 255', 'nodePriorities: { alpha: 0, beta: 100 }'],
  ['add one for beta', 'nodePriorities: { alpha: 101 }'],
  ['gamma is not in the node list', 'nodePriorities: { alpha: 101, gamma: 100 }'],
  ['never chooses a node by priority', `${PRIORITIES}, failover: never`],
])('a priority setting is refused: %s (%#)', (message, text) => {
  expect(configErrorsWith(keys(text))).toContainEqual(expect.stringContaining(message));
});

test('failbackDelay without automatic failback gets a warning', () => {
  expect(configWarningsWith(keys('failbackDelay: 30s'))).toEqual([expect.stringContaining('has no effect')]);
});

const LEADER = '{ tcp: 80, leader: true }';
const WEIGHTED = `${PRIORITIES}, checks: [${LEADER}, { tcp: 81, weight: -20 }]`;

test.each([
  [`failback: automatic, checks: [${LEADER}]`, ['failback']],
  [`checks: [${LEADER}]`, []],
  ['failback: automatic, checks: [{ tcp: 80, required: true }]', []],
  // The weighted check needs the key for its failover.
  [`failback: automatic, ${WEIGHTED}`, []],
  [`failback: automatic, failbackDelay: 30s, ${WEIGHTED}`, ['failbackDelay']],
])('with %s, these keys have no effect: %j', (text, unused) => {
  expect(configWarningsWith(keys(text))).toEqual(
    unused.map(
      (key) => expect.stringContaining(`${key} has no effect, because a package with a leader check`) as string,
    ),
  );
});

/** Simulates a survivor whose arbiter is slow or pauses. Each node runs a package, so the survivor may be in either role. */

import { expect, it } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { parseScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { repetitions } from '../repetitions.js';

const ARBITERS = {
  'a tie-breaker': '{ baton: { address: 10.77.0.9 } }',
  etcd: "{ etcd: { endpoints: ['http://10.77.0.9:2379'] } }",
  'a disk': '{ disk: /dev/shared }',
};
type Kind = keyof typeof ARBITERS;
const ADDRESSES = { alpha: '10.77.0.100', beta: '10.77.0.101' };
const SEEDS = Array.from({ length: repetitions(2) }, (_, i) => i + 1);

/** Runs the steps, during which the address of `survivor` may be down for `outageMs` at most, and returns the failures. */
async function run(kind: Kind, seed: number, survivor: keyof typeof ADDRESSES, outageMs: number, steps: string[]) {
  const text = `
title: two nodes and a slow arbiter
topology:
  switches: [lan]
  nodes: { alpha: { eth0: lan }, beta: { eth0: lan } }
  clients:
    client: { switch: lan, addresses: [10.77.0.254/24], probes: [${ADDRESSES[survivor]}] }
    arbiter: { switch: lan, addresses: [10.77.0.9/24] }
  ${kind === 'a disk' ? '' : 'arbiter: arbiter'}
cluster:
  nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  quorum: { arbiter: ${ARBITERS[kind]}, startWait: 0s }
  packages:
    web: { nodes: [alpha, beta], resources: [{ address: ${ADDRESSES.alpha}, net: public }] }
    mail: { nodes: [beta, alpha], resources: [{ address: ${ADDRESSES.beta}, net: public }] }
steps:
  - { at: 0s, expect: { within: 3s, holder: { web: alpha, mail: beta } } }
${steps.map((step) => `  - ${step}`).join('\n')}
until: 12s
always:
  twoHolders: 0s
  outage: { ${ADDRESSES[survivor]}: { simulator: ${outageMs}ms, kernel: 1s } }
`;
  return runScenario(parseScenario(text, 'slow.yaml'), new SimulatorLab({ seed }));
}

const bothHeldBy = (node: string): string =>
  `{ at: 11s, expect: { within: 1ms, holder: { web: ${node}, mail: ${node} } } }`;

it.each<[Kind, number]>([
  ['a tie-breaker', 300],
  ['a tie-breaker', 420],
  ['etcd', 300],
  ['a disk', 100],
])(
  'A9, A10: the survivor keeps its address if %s takes %i ms, whether or not it was the coordinator',
  async (kind, ms) => {
    for (const seed of SEEDS) {
      for (const [survivor, lost] of [['alpha', 'beta'] as const, ['beta', 'alpha'] as const]) {
        const { failures } = await run(kind, seed, survivor, 10, [
          `{ at: 3s, fault: arbiter-slow ${ms}ms }`,
          `{ at: ${6000 + ((seed * 370) % 1000)}ms, fault: power-off ${lost} }`,
          bothHeldBy(survivor),
        ]);
        expect(failures, `seed ${seed}, survivor ${survivor}`).toEqual([]);
      }
    }
  },
  60_000 * SEEDS.length,
);

it.each<[Kind, number]>([
  ['a tie-breaker', 1000],
  ['a tie-breaker', 2500],
  ['etcd', 1500],
  ['a disk', 1500],
])(
  'A11: if %s pauses for %i ms, the survivor is down only while the pause outlasts its lease',
  async (kind, ms) => {
    for (const seed of SEEDS) {
      const at = 7000 + ((seed * 70) % 200);
      // The last acknowledgment can be a heartbeat interval old when the pause begins.
      const { failures } = await run(kind, seed, 'alpha', ms - 948 + 200 + 100, [
        '{ at: 3s, fault: power-off beta }',
        `{ at: ${at}ms, fault: arbiter-freeze }`,
        `{ at: ${at + ms - 10}ms, expect: { within: 1ms, dark: [${ADDRESSES.alpha}] } }`,
        `{ at: ${at + ms}ms, heal: arbiter-freeze }`,
        bothHeldBy('alpha'),
      ]);
      expect(failures, `seed ${seed}`).toEqual([]);
    }
  },
  60_000 * SEEDS.length,
);

it('A11: a coordinator does not resume after the other node has obtained the vote', async () => {
  for (const [cut, other] of [['alpha', 'beta'] as const, ['beta', 'alpha'] as const]) {
    const { failures } = await run('a tie-breaker', 1, other, 1000, [
      '{ at: 3s, fault: split alpha|beta }',
      `{ at: 3s, fault: block ${cut} arbiter }`,
      `{ at: 7s, heal: block ${cut} arbiter, expect: { within: 3s, throughout: true, holder: { web: ${other}, mail: ${other} } } }`,
    ]);
    expect(failures, `${cut} is cut off`).toEqual([]);
  }
});

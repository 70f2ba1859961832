/**
 * Every combination of up to three faults in the usual wirings. The whole table is judged by steady evidence; every
 * 97th case (all of them with BATON_REPEAT=97, which takes a quarter of an hour) also runs through the real monitors of its nodes.
 *
 * In CI, test/core/health/interfaces/nic-diagnosis.test.ts covers this feature.
 * @module-tag release
 */

import { describe, expect, it } from 'vitest';
import { repetitions } from '../../repetitions.js';
import { Fabric, FAST_TIMING } from './fabric.js';
import {
  generateFaultCases,
  scoreFailovers,
  steadyStateVerdicts,
  describeFaultCase,
  actualConnectivity,
  type FaultCase,
  type VerdictsByNic,
} from './faults.js';

const STEP = Math.ceil(97 / repetitions(1));

const hasFault = (it: FaultCase, kind: string): boolean => it.faults.some((fault) => fault.kind === kind);
const hasOnlyNicFaults = (it: FaultCase): boolean => !hasFault(it, 'trunk') && !hasFault(it, 'switch');
const nodesOf = (it: FaultCase): number => Object.keys(it.nodes).length;

function live(it: FaultCase): VerdictsByNic {
  const targets = it.target ? { targets: ['10.77.0.254'] } : {};
  const fabric = new Fabric({ nodes: it.nodes, timing: FAST_TIMING, side: it.side, ...targets });
  fabric.run(200);
  for (const fault of it.faults) fabric.inflict(fault);
  fabric.run(300);
  return fabric.verdicts();
}

describe.each([
  ['evaluated with steady-state evidence', steadyStateVerdicts, 1],
  ['evaluated by the real NIC monitors', live, STEP],
])('NIC failure detection for every combination of up to three faults, %s', (_, conclude, step) => {
  it(
    'with a ping target, no fixable fault is missed, and an interface failover is wrong only if the target has also failed',
    { timeout: 900_000 },
    () => {
      const total = scoreFailovers(every(generateFaultCases(true, 3), step), conclude);
      expect(total.cases).toBe(Math.ceil(13374 / step));
      expect(total.missed.map(describeFaultCase)).toEqual([]);
      expect(
        total.wrong.filter((it) => !hasFault(it, 'target') || it.faults.length < 3).map(describeFaultCase),
      ).toEqual([]);
      if (step === 1) expect(total.wrong.length).toBe(8);
    },
  );

  it(
    'without a ping target, every failure of up to two NICs is detected in a cluster of at least two nodes',
    { timeout: 900_000 },
    () => {
      const total = scoreFailovers(every(generateFaultCases(false, 3), step), conclude);
      expect(total.cases).toBe(Math.ceil(10938 / step));
      const missed = total.missed.filter((it) => hasOnlyNicFaults(it) && it.faults.length <= 2 && nodesOf(it) > 1);
      expect(missed.map(describeFaultCase)).toEqual([]);
      expect(total.wrong.filter((it) => !hasFault(it, 'trunk')).map(describeFaultCase)).toEqual([]);
    },
  );

  it(
    'without a ping target, a single node with two NICs never marks either one down on a guess',
    { timeout: 900_000 },
    () => {
      const alone = [...generateFaultCases(false, 3)].filter((it) => nodesOf(it) === 1);
      for (const it of alone) {
        const markedDown = Object.entries(conclude(it)).filter(([, verdict]) => verdict.startsWith('down'));
        expect(markedDown, describeFaultCase(it)).toEqual([]);
      }
    },
  );
});

it(
  'the running NIC monitors mark the same NICs down as a direct calculation from the final connectivity',
  { timeout: 900_000 },
  () => {
    for (const target of [true, false]) {
      for (const it of every(generateFaultCases(target, 3), 3 * STEP)) {
        const { hears } = actualConnectivity({ ...it, faults: [] });
        const expected = steadyStateVerdicts(it);
        // A NIC that never had any peer to receive from is `unproven`, not `isolated`.
        for (const [key, others] of Object.entries(hears)) if (others.length === 0) delete expected[key];
        expect(live(it), describeFaultCase(it)).toMatchObject(expected);
      }
    }
  },
);

function* every<T>(all: Iterable<T>, step: number): Generator<T> {
  let i = 0;
  for (const one of all) if (i++ % step === 0) yield one;
}

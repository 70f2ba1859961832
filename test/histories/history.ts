/** Defines a history, which is a site and the faults that happen there, and writes it as a scenario. */

import type { Ms } from '../../src/base/time.js';
import { scenarioKeysOf, type Site } from '../matrix/sites.js';

export interface TimedFault {
  /** The fault as a scenario's step names it. */
  text: string;
  /** The node that it affects. It is absent for a switch, the router or the arbiter. */
  node?: string;
  fromMs: Ms;
  /** The time of the repair. It is absent if the fault lasts, or ends by itself as a flap does. */
  repairedMs?: Ms;
}

/** An operator's lock of an interface. If that is the primary, the operator first moves the addresses, as the manual says. */
export interface TimedLock {
  node: string;
  nic: 'eth0' | 'eth1';
  fromMs: Ms;
  unlockedMs?: Ms;
  /** Whether the cable is pulled instead, which leaves the node without a standby interface for that time. */
  isCut?: true;
}

export interface History {
  seed: number;
  site: Site;
  faults: readonly TimedFault[];
  locks?: readonly TimedLock[];
}

/** Every site serves its client by this time, so earlier downtime does not count. */
export const START_MS: Ms = 6000;
export const END_MS: Ms = 50_000;

const SWITCH_LEAD_MS: Ms = 500;

interface TimedStep {
  atMs: Ms;
  step: object;
}

function stepsOfLock({ node, nic, fromMs, unlockedMs, isCut }: TimedLock): TimedStep[] {
  const [begin, end] = isCut
    ? [{ fault: `cut ${node}.${nic}` }, { heal: `cut ${node}.${nic}` }]
    : [{ do: `${node}: link lock ${nic}` }, { do: `${node}: link unlock ${nic}` }];
  const move = { do: `${node}: link switch --net lan --to eth1` };
  return [
    ...(nic === 'eth0' ? [{ atMs: fromMs - SWITCH_LEAD_MS, step: move }] : []),
    { atMs: fromMs, step: begin },
    ...(unlockedMs === undefined ? [] : [{ atMs: unlockedMs, step: end }]),
  ];
}

function stepsOf({ faults, locks = [] }: History): object[] {
  const steps: TimedStep[] = faults.flatMap(({ text, fromMs, repairedMs }) => [
    { atMs: fromMs, step: { fault: text } },
    ...(repairedMs === undefined ? [] : [{ atMs: repairedMs, step: { heal: text } }]),
  ]);
  steps.push(...locks.flatMap(stepsOfLock));
  return steps.sort((a, b) => a.atMs - b.atMs).map(({ atMs, step }) => ({ at: `${atMs}ms`, ...step }));
}

/** Returns the keys of the scenario file. `timingSeed` selects the simulator's delays, phases and lost frames. */
export function scenarioOf(history: History, timingSeed: number): object {
  return {
    title: `history ${history.seed}`,
    labs: ['simulator'],
    why: 'the result depends on the timing that the seed selects',
    world: { seed: timingSeed },
    ...scenarioKeysOf(history.site),
    steps: stepsOf(history),
    until: `${END_MS}ms`,
  };
}

export function describeFaults({ faults, locks = [] }: History): string {
  const seconds = (ms: Ms): string => (ms / 1000).toFixed(1);
  const describe = ({ text, fromMs, repairedMs }: TimedFault): string =>
    `${text} at ${seconds(fromMs)} s${repairedMs === undefined ? '' : ` until ${seconds(repairedMs)} s`}`;
  const locking = locks.map(({ node, nic, fromMs, unlockedMs }) => ({
    text: `lock ${node}.${nic}`,
    fromMs,
    ...(unlockedMs !== undefined && { repairedMs: unlockedMs }),
  }));
  return [...locking, ...faults].map(describe).join('; ');
}

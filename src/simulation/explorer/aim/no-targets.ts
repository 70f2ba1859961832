/** Defines a strategy for pairs without a ping target. No fault gives the active node a reason to lose its package (S10). */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt } from '../injection.js';
import { chance, pick } from '../sampling.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

const FIRST_FAULT_MS: Ms = 4000;
/** No host has this address, so a client that pings it keeps broadcasting ARP requests. */
const UNUSED_ADDRESS = '10.77.0.99';
const STANDBY_FAULTS = ['drop both beta.eth0', 'drop in beta.eth0', 'drop out beta.eth0', 'cut beta.eth0'];
const SWITCH_FAULTS = ['trunk left-right', 'switch-mute right'];

function separateInterfaces(random: Random): GeneratedClusterAndSchedule {
  const between = (from: Ms, to: Ms): Ms => Math.round(random.between(from, to));
  const isQuiet = chance(random, 0.25);
  const client = (at: string, host: number, target: string): Record<string, unknown> => ({
    switch: at,
    addresses: [`10.77.0.${host}/24`],
    probes: isQuiet ? [] : [target],
  });
  const generated = buildClusterFromSpec('no-targets', {
    nodes: 2,
    privates: 1,
    timing: pick(random, ['default', 'default', 'calm']),
    file: { quorum: 'none', ...(chance(random, 0.5) && { onTargetLoss: 'keep' }) },
    clients: { near: client('left', 50, '10.77.0.100'), far: client('right', 51, UNUSED_ADDRESS) },
    topology: {
      switches: ['left', 'right', 'blue'],
      trunks: ['left-right'],
      nodes: { alpha: { eth0: 'left', hb0: 'blue' }, beta: { eth0: 'right', hb0: 'blue' } },
      ...(chance(random, 0.3) && { countPauses: { alpha: { eth0: '1s' } } }),
    },
  });
  const faults = Array.from({ length: between(1, 4) }, () => {
    const stall = `freeze-for ${pick(random, generated.nodes)} ${between(100, 400)}ms`;
    const at = FIRST_FAULT_MS + between(0, 4000);
    return chance(random, 0.2)
      ? faultAt(at, stall)
      : faultAt(at, pick(random, pick(random, [STANDBY_FAULTS, SWITCH_FAULTS])), between(300, 6000));
  });
  const endsAt = FIRST_FAULT_MS + 9000;
  return { generated, schedule: buildSchedule(faults, { isMild: true, mildFromMs: FIRST_FAULT_MS, endsAt }) };
}

export const NO_TARGET_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'no-targets': {
    tries: 'two nodes without a ping target lose each other on one network, while the active one can serve its clients',
    isByNameOnly: true,
    draw: separateInterfaces,
  },
};

/** Lists all virtual machine test cases, with the fast ones first. */

import { BOND_PORTS_CASE } from './bond-ports-case.js';
import { CARRIER_CASE } from './carrier-case.js';
import type { RecipeCase, VmCase } from './case.js';
import { DRBD_CASE } from './drbd-case.js';
import { FREEZE_CASE } from './freeze-case.js';
import { GATE_CASES } from './gate-case.js';
import { HOST_POLICY_CASE } from './host-policy-case.js';
import { LAG_CASES } from './lag-case.js';
import { GATEWAY_CASE } from './recipe/gateway-case.js';
import { NFS_CASES } from './recipe/nfs-cases.js';
import { POSTGRESQL_CASE } from './recipe/postgresql-case.js';
import { WATCHDOG_CASE, WATCHDOG_REMOVED_CASE } from './watchdog-case.js';

const boot: VmCase = {
  name: 'boot',
  title: 'the guest boots, and has what the other cases need',
  run: async (fixture) => {
    const from = performance.now();
    const machine = await fixture.boot('guest');
    fixture.report(
      `ready after ${((performance.now() - from) / 1000).toFixed(1)} s, its own clock ${machine.readyAfterS} s`,
    );
    for (const kind of ['bond', 'team', 'veth', 'bridge', 'vrf table 9']) {
      await machine.runOrThrow(`ip link add a0 type ${kind} && ip link del a0`);
    }
    await machine.runOrThrow(
      'ip link add d0 type dummy && ip link add link d0 name d0.7 type vlan id 7 && ip link add link d0 name m0 type macvlan && ip link del d0',
    );
    const asked = performance.now();
    fixture.report((await machine.runOrThrow('node bin/baton.js --version')).trim().split('\n').at(-1)!);
    fixture.report(`a command takes ${((performance.now() - asked) / 1000).toFixed(1)} s`);
  },
};

export const VM_CASES: readonly (VmCase | RecipeCase)[] = [
  boot,
  ...LAG_CASES,
  CARRIER_CASE,
  WATCHDOG_CASE,
  WATCHDOG_REMOVED_CASE,
  FREEZE_CASE,
  ...GATE_CASES,
  HOST_POLICY_CASE,
  BOND_PORTS_CASE,
  DRBD_CASE,
  ...NFS_CASES,
  POSTGRESQL_CASE,
  GATEWAY_CASE,
];

/** The names that `npm run test:vm` accepts. */
export const VM_CASE_NAMES: readonly string[] = VM_CASES.map(({ name }) => name);

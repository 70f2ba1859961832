import { expect, test } from 'vitest';
import { loadScenario } from '../../../src/simulation/load.js';
import { predictFaultImpact } from '../../../src/simulation/what-if/prediction.js';
import { whatIfInputFromStatus } from '../../../src/simulation/what-if/situation.js';
import { validateUserFault } from '../../../src/simulation/what-if/user-faults.js';
import { startBondedPair } from '../../core/health/bonds/bonded-pair.js';

test.each([
  { why: 'steering absorbs it', fault: 'drop both alpha.eth0', after: 'alpha' },
  {
    why: 'the backup is dead',
    present: ['drop both alpha.eth1', 'wait 4'],
    fault: 'admin-down alpha.eth0',
    after: 'beta',
  },
  { why: 'it hits every port', fault: 'cut alpha.bond0', after: 'beta' },
])('after $fault, the package runs on $after, because $why', async ({ present = [], fault, after }) => {
  const { play, status } = await startBondedPair('bond-uplink-lost');
  await play(...present);
  const file = JSON.stringify({ cluster: 'shop', key: '/k', ...loadScenario('bond-uplink-lost').cluster });
  const situation = whatIfInputFromStatus(file, 'cluster.yaml', status('beta'));
  const { packages } = await predictFaultImpact(situation, [{ at: 0, fault }], { rehearsals: 1 });
  expect(packages).toMatchObject([{ before: 'alpha', after: [after], outage: { forGood: 0 } }]);
  expect(packages[0]!.outage.ms).toBeGreaterThan(0);
  expect(() => validateUserFault(situation, 'ifdown alpha.eth0')).toThrow(/whole bond/);
});

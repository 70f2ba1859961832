/** Plans on a node that was restarted with an edited file, and so runs a configuration that the other nodes do not have. */

import { beforeAll, expect, test } from 'vitest';
import {
  initialRevisionRecord,
  configTextId,
  type RevisionLogEntry,
} from '../../src/base/configured/revision-record.js';
import { earlierRevisions } from '../../src/cli/history.js';
import { changePlanText } from '../../src/cli/output/plan-text.js';
import { planConfigChange, whyConfigPlanIsBlocked, type ConfigChangePlan } from '../../src/cli/plan.js';
import type { Control } from '../../src/client/control.js';
import { parseClusterFile } from '../../src/config/parse.js';
import type { MembershipStatus, NodeStatus } from '../../src/core/status.js';
import { RevisionStore } from '../../src/daemon/revisions/revision-store.js';
import { noColors } from '../../src/render/text/colors.js';
import { directoryForSuite } from '../kit/scoped-directory.js';
import { emptyNodeStatus } from './bare-status.js';

const ORIGINAL = `cluster: shop
key: /etc/baton/cluster.key
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
`;
const EDITED = ORIGINAL.replace('10.77.0.100', '10.77.0.111');
const stateDir = directoryForSuite('plan');

beforeAll(async () => {
  const revisionStore = new RevisionStore(stateDir);
  await revisionStore.writeText(ORIGINAL);
  await revisionStore.writeRecord({
    ...initialRevisionRecord(configTextId(ORIGINAL)),
    log: [{ number: 2, id: configTextId(ORIGINAL) }],
  });
});

function planWith(quorum: boolean, more: Partial<NodeStatus> = {}, verdicts = {}): Promise<ConfigChangePlan> {
  const status: NodeStatus = {
    ...emptyNodeStatus,
    peers: [{ node: 'beta', health: 'alive', since: 0 }],
    alarms: [
      {
        since: 0,
        what: 'other-file',
        about: { node: 'beta' },
        text: 'beta has a different configuration',
        details: {},
      },
    ],
    membership: { quorum, coordinator: null, voters: [], fences: [] } as unknown as MembershipStatus,
    ...more,
  };
  const control = {
    clusterFile: () => Promise.resolve({ path: 'cluster.yaml', text: EDITED }),
    status: () => Promise.resolve({ status }),
    file: () => Promise.resolve({ ok: true, text: '', data: { verdicts, away: [] } }),
  } as unknown as Control;
  const options = { 'run-dir': '', 'state-dir': stateDir, rehearsal: false, triesCommands: false };
  return planConfigChange(control, 'cluster.yaml', parseClusterFile(EDITED, 'cluster.yaml'), options);
}

test('baton plan compares an edited configuration file with the revision that the cluster runs', async () => {
  const plan = await planWith(false, {
    file: { number: 2, id: configTextId(EDITED), departs: 'edited', state: 'settled' },
  });
  expect(JSON.stringify(plan.changes)).toMatch(/10\.77\.0\.111/);
  expect(whyConfigPlanIsBlocked(plan)).toEqual([]);
});

test('baton plan is refused if no configuration revision is stored, unless it is forced', async () => {
  const plan = await planWith(false);
  expect(whyConfigPlanIsBlocked(plan)[0]).toMatch(/^cannot show what this file would change on beta/);
  expect(whyConfigPlanIsBlocked(plan, true)).toEqual([]);
});

test('a node in the majority may apply its own configuration to bring a differing node back in line', async () => {
  const plan = await planWith(true);
  expect([plan.differing, whyConfigPlanIsBlocked(plan)]).toEqual([['beta'], []]);
});

test('baton plan shows every change in full', async () => {
  const web = { resources: [{ exec: { start: ['/usr/local/sbin/'.padEnd(100, 'x')] } }], failback: 'automatic' };
  const many = Array.from({ length: 40 }, (_, i) => ({ at: `packages.p${i}.enabled`, from: 'true', to: 'false' }));
  const changes = [...many, { at: 'packages.web', to: web }];
  const text = changePlanText({ ...(await planWith(true)), changes }, noColors).join('\n');
  expect(text).toContain('  ~ packages.p39.enabled: true → false\n  + packages.web:\n      resources:\n');
  expect(text).toContain('\n      failback: automatic\n');
});

test.each([
  ['new file.yaml', "baton apply 'new file.yaml' --cold"],
  ['revision 3', 'baton apply --revision 3 --cold'],
  ['/etc/baton/cluster.yaml', 'baton apply --cold'],
])('the plan for %s suggests a command that applies the same configuration', async (file, command) => {
  const plan = { ...(await planWith(true)), file, cold: ['port'] };
  expect(changePlanText(plan, noColors).at(-1)!.split('requires: ')[1]).toBe(command);
});

test('rollback chooses the previous configuration, and skips one that failed its probation period', () => {
  const log: RevisionLogEntry[] = [
    { number: 1, id: 'a' },
    { number: 2, id: 'b', cause: 'applied' },
    { number: 3, id: 'c', cause: 'applied' },
    { number: 4, id: 'b', cause: 'went-back' },
  ];
  expect([0, 1, 2, 3, 4].map((length) => earlierRevisions(log.slice(0, length)).at(-1)?.number)).toEqual([
    undefined,
    undefined,
    1,
    2,
    1,
  ]);
});

test('a change of the log is not simulated, and its plan still lists the addresses', async () => {
  const web = { name: 'web', state: 'running', node: 'alpha', since: 0, enabled: true, addresses: ['10.77.0.100'] };
  const control = {
    clusterFile: () => Promise.resolve({ path: 'cluster.yaml', text: ORIGINAL }),
    status: () => Promise.resolve({ status: { ...emptyNodeStatus, packages: [web] } }),
    file: () => Promise.resolve({ ok: true, text: '', data: { verdicts: {}, away: [] } }),
  } as unknown as Control;
  const next = parseClusterFile(`${ORIGINAL}log: { level: debug }\n`, 'cluster.yaml');
  const options = { 'run-dir': '', 'state-dir': stateDir, rehearsal: true, triesCommands: false };
  const place = { package: 'web', node: 'alpha' };
  const progress: string[] = [];
  const { addresses } = await planConfigChange(control, 'cluster.yaml', next, options, (text) => progress.push(text));
  expect(progress).toEqual([]);
  expect(addresses).toEqual([{ address: '10.77.0.100', from: place, to: place, outageMs: 0 }]);
});

test('baton plan names the programs that the daemon would restart, although the redacted files are equal', async () => {
  const packages = [
    { name: 'web', state: 'running', node: 'alpha', addresses: [] },
  ] as unknown as NodeStatus['packages'];
  const programs = { web: { stopped: ['db', 'old'], started: ['db'] } };
  const plan = await planWith(true, { alarms: [], packages }, { alpha: { problems: [], warnings: [], programs } });
  const place = { package: 'web', node: 'alpha' };
  const addresses = [{ address: '10.77.0.111', from: place, to: place, outageMs: 0 }];
  const text = changePlanText({ ...plan, addresses }, noColors).join('\n');
  expect(text).toContain('In package web, baton will stop old, and restart db.');
  expect(text).toMatch(/10\.77\.0\.111 .*depends on its programs/);
});

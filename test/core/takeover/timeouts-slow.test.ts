/** Tests the separate timeouts of start, stop and monitor commands, on simulated clusters. */

import { expect, test } from 'vitest';
import { drillDowntimeLimit } from '../../../src/companion/drill/drill.js';
import { maxMoveDelayFromProgramsMs } from '../../../src/core/placement/programs.js';
import { ADDRESS, filesystemResource, execResource, NODES, startProgramLab, serviceResource } from './program-lab.js';

const TIMEOUTS = { startTimeout: '7s', stopTimeout: '5s', monitorTimeout: '3s' };
const EXPECTED_MS: Record<string, number> = { start: 7000, halt: 5000, monitor: 3000, look: 3000 };

test('each command runs under its own timeout, and an OCF agent is given that timeout', async () => {
  const it = await startProgramLab({ exclusive: true, resources: [filesystemResource(TIMEOUTS), ADDRESS] });
  await it.operate('package move web');
  expect(new Set(it.ran.map(({ run }) => run.does))).toEqual(new Set(Object.keys(EXPECTED_MS)));
  for (const { run, withinMs, environment } of it.ran) {
    expect(withinMs).toBe(EXPECTED_MS[run.does]);
    expect(environment['OCF_RESKEY_CRM_meta_timeout']).toBe(String(withinMs));
  }
});

test('a service that ignores SIGTERM is killed after its stop timeout', async () => {
  const it = await startProgramLab({ resources: [ADDRESS, serviceResource('a', { stopTimeout: '4s' })] });
  await it.strike('program-hang alpha web halt');
  it.lab.startCommand('gamma', ['package', 'move', 'web']);
  await it.wait(3500);
  expect(await it.living()).toEqual([1, 0, 0]);
  await it.wait(1500);
  expect(await it.living()).toEqual([0, 1, 0]);
});

test('a program that was removed from the configuration is stopped with its previous stop timeout', async () => {
  const it = await startProgramLab(
    { resources: [ADDRESS, execResource('a', TIMEOUTS)] },
    { story: { later: { packages: {} } } },
  );
  for (const node of NODES) for (const fault of ['new-file', 'restart']) await it.strike(`${fault} ${node}`);
  await it.wait(2000);
  expect(it.ran.filter(({ run }) => run.does === 'halt').map(({ withinMs }) => withinMs)).toEqual([5000]);
});

test('the time limits of a move and of a drill use the timeout of each step', async () => {
  const it = await startProgramLab({ exclusive: true, resources: [filesystemResource(TIMEOUTS), ADDRESS] });
  const web = it.lab.network.daemons.get('alpha')!.node!.cluster.packages[0]!;
  expect([maxMoveDelayFromProgramsMs(web), drillDowntimeLimit(web)]).toEqual([
    2 * 7000 + 4 * 5000 + 2 * 3000,
    1000 + 7000,
  ]);
});

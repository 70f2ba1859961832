import { expect, test } from 'vitest';
import { diagnoseSwap } from '../../../src/cli/doctor/swap.js';

const diagnose = (status: string | null, controllers: string | null) =>
  diagnoseSwap(7, (path) => (path === '/proc/7/status' ? status : controllers));

test.each([null, 'VmRSS:\t 9000 kB\nVmSwap:\t    0 kB\n'])('the status %j is no sign of swapping', (status) => {
  expect(diagnose(status, null)).toEqual([]);
});

test.each([
  ['cpu memory pids', 'in batond.service'],
  ['cpu pids', 'cgroup_enable=memory'],
  [null, 'unified_cgroup_hierarchy'],
])('the advice for pages in swap suits the controllers %j', (controllers, advice) => {
  const [found] = diagnose('VmSwap:\t 2048 kB\n', controllers);
  expect(found).toMatchObject({ what: 'swapped-out', severity: 'warning' });
  expect(found!.fix).toContain(advice);
});

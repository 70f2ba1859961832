import { describe, expect, test } from 'vitest';
import { selectTasks } from '../../../src/cli/copy-command.js';
import { localTenure } from '../../../src/companion/copy/ownership.js';
import { eventCauseForCopyOutcome, recordCopyOutcomes, readCopyResults } from '../../../src/companion/copy/results.js';
import { parseRsyncChange } from '../../../src/companion/copy/rsync.js';
import { CopySchedule } from '../../../src/companion/copy/schedule.js';
import { copyTasksForNode, labelOf, selectorOf } from '../../../src/companion/copy/task.js';
import { parseCluster } from '../../../src/config/parse.js';
import { textWithoutSecrets } from '../../../src/config/redaction/redacted-config.js';
import { withoutSecrets } from '../../../src/config/redaction/secrets.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { checkCopyPreconditions } from '../../../src/host/programs/copy-programs.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { configWithCopyJobs } from './cluster-file.js';

describe('copy job configuration', () => {
  test('a copy job needs only a path, and deletes nothing by default', () => {
    const [task] = copyTasksForNode(
      parseCluster(configWithCopyJobs('{ path: /srv//www/ }')),
      'alpha',
      '/var/lib/baton',
    );
    expect(task).toMatchObject({ targets: [{ node: 'beta', host: 'beta' }] });
    expect(task!.job).toMatchObject({ path: '/srv/www', delete: false, does: 'copy', everyMs: 300_000 });
  });

  test('in a copy job, times of day replace the interval, and net selects the destination address', () => {
    const cluster = parseCluster(configWithCopyJobs("{ path: /a, at: '2:30', net: public, bandwidth: 2M }"));
    const { job, targets } = copyTasksForNode(cluster, 'alpha', '/s')[0]!;
    expect([job.at, job.everyMs, job.bandwidth, targets[0]!.host]).toEqual([[150], undefined, 2048, '10.77.0.2']);
  });

  test.each([
    ['{ path: // }', 'not / itself'],
    ['{ path: /srv/.. }', 'not / itself'],
    ['{ path: srv }', 'an absolute directory path'],
    ['{ path: /a, include: ../b }', 'a path relative to the copied directory'],
    ["{ path: /a, at: '24:00' }", 'a time of day'],
    ['{ path: /a, bandwidth: 0K }', 'bytes per second'],
    ['{ path: /a, net: publik }', 'did you mean "public"'],
    ['{ path: /a }, { path: /a/b }', 'web already copies /a'],
    ['{ path: /mnt/shared/www }', '/mnt/shared, which package web mounts only on its active node'],
  ])('the invalid copy job %s is rejected', (jobs, why) => {
    expect(() => parseCluster(configWithCopyJobs(jobs))).toThrow(why);
  });

  test.each([
    ['include: [passwd, shadow]', 'include: [nginx, "php/*/fpm"]', null],
    ['include: [passwd, shadow]', 'exclude: [/passwd, shadow]', null],
    ['include: "*.conf"', 'include: "*.d"', null],
    ['include: "php/*/fpm"', 'include: "php/*/cli"', null],
    ['include: ["passwd*", ssh/keys]', 'exclude: ["/pass*", ssh/]', null],
    ['include: ssh/keys', 'include: ssh, exclude: /ssh/keys', null],
    ['include: [passwd, shadow]', 'exclude: passwd', '/etc/shadow'],
    ['include: nginx', 'include: nginx/conf.d', '/etc/nginx/conf.d'],
    ['include: "a*"', 'include: "*b"', '/etc/*b'],
    ['include: "[gs]hadow"', 'include: shadow', '/etc/shadow'],
    ['include: "php/*/fpm"', 'include: php/8', '/etc/php/*/fpm'],
    ['include: "passwd*"', 'exclude: "passwd?"', '/etc/passwd*'],
    ['include: ssh/keys', 'exclude: /keys', '/etc/ssh/keys'],
    ['include: nginx', 'exclude: nginx/', '/etc/nginx'],
    ['exclude: a', 'exclude: b', '/etc'],
  ])('the jobs { %s } and { %s } for one directory have this path in common: %s', (first, second, common) => {
    const parse = () => parseCluster(configWithCopyJobs(`{ path: /etc, ${first} }, { path: /etc, ${second} }`));
    if (common === null) expect(parse().packages[0]!.copy).toHaveLength(2);
    else expect(parse).toThrow(`both jobs could copy ${common};`);
  });

  test('jobs under one directory share a lock, and each has its own state and its own value of --path', () => {
    const tasksOf = (jobs: string) => copyTasksForNode(parseCluster(configWithCopyJobs(jobs)), 'alpha', '/s');
    const tasks = tasksOf(
      '{ path: /etc, include: [passwd, shadow] }, { path: /etc/ssh }, { path: /etc, exclude: [passwd, shadow, /ssh] }',
    );
    const alone = tasksOf('{ path: /etc, include: passwd }')[0]!.stateFolder;
    expect(alone).toBe('/s/copy/2824684de3d1a193');
    expect(tasks.map(({ lockFolder }) => lockFolder)).toEqual([alone, alone, alone]);
    expect(new Set(tasks.map(({ stateFolder }) => stateFolder)).size).toBe(3);
    expect(tasks.map(labelOf)).toEqual(['/etc/{passwd,shadow}', '/etc/ssh', '/etc']);
    for (const task of tasks) expect(selectTasks(tasks, 'web', { path: selectorOf(task) })).toEqual([task]);
  });

  test('the command arguments of a copy job are redacted from recordings and the displayed configuration', () => {
    const text = configWithCopyJobs(
      '{ path: /a, exclude: [x, tmp], when: [/bin/may, Hunter2], ssh: [/bin/sshpass, -pHunter2] }',
    );
    const told = [JSON.stringify(withoutSecrets(parseCluster(text))), textWithoutSecrets(text)];
    expect(told.flatMap((it) => [it.includes('Hunter2'), it.includes('tmp')])).toEqual([false, true, false, true]);
  });
});

test.each([
  [['/usr/bin/true'], null],
  [
    ['/usr/bin/ls', '/Hunter2'],
    { isFault: false, text: expect.stringMatching(/exited with code 2: .*\*\*\*/) as string },
  ],
  [['/usr/bin/none-such'], { isFault: true, text: expect.stringContaining('could not be run') as string }],
])('the copy precondition %j is reported as met, unmet or faulty', async (when, objection) => {
  expect(await checkCopyPreconditions({ ssh: ['/usr/bin/true'], when }, {}, new AbortController().signal)).toEqual(
    objection,
  );
});

test.each([
  ['running', 'alpha', 500, 'alpha 2.7'],
  ['running', 'alpha', null, null],
  ['running', 'beta', 500, null],
  ['starting', 'alpha', 500, null],
  ['halting', 'alpha', 500, null],
])(
  "a node may copy a package's files only while it runs the package under a lease (package %s on %s, lease %s, permission: %s)",
  (state, node, leaseLeftMs, tenure) => {
    const status = {
      node: 'alpha',
      membership: { leaseLeftMs },
      packages: [{ name: 'web', state, node, epoch: '2.7' }],
    };
    expect(localTenure(status as NodeStatus, 'web').tenure).toBe(tenure);
  },
);

test.each([
  ['<f+++++++++ a b', { kind: 'new', name: 'a b' }],
  ['cd+++++++++ a/', { kind: 'new', name: 'a/' }],
  ['<f.st...... a', { kind: 'changed', name: 'a' }],
  ['cLc.t...... link', { kind: 'changed', name: 'link' }],
  ['.d..tp..... a/', { kind: 'attributes', name: 'a/' }],
  ['*deleting   a', { kind: 'extra', name: 'a' }],
  ['.d..t...... ./', null],
  ['created directory /srv/www', null],
])('the rsync output line "%s" is parsed into the right change', (line, change) => {
  expect(parseRsyncChange(line)).toEqual(change);
});

test.each([
  ['done', undefined, 'done'],
  ['same', undefined, null],
  ['same', 'failed', 'done'],
  ['failed', 'failed', null],
  ['refused', 'failed', 'refused'],
  ['drift', undefined, 'drift'],
  ['waits', 'failed', null],
] as const)(
  "a file copy's result is logged only if it is worth reporting (result %s, last logged %s, now logged: %s)",
  (result, told, cause) => {
    expect(eventCauseForCopyOutcome({ result }, told)).toBe(cause);
  },
);

test.each([
  ['refused', 'one', 'refused'],
  ['drift', 'one', 'drift'],
  ['failed', 'one', 'waits'],
  ['refused', 'another', 'waits'],
] as const)(
  'a postponed file copy keeps an earlier refusal or drift result only until the package is started again (earlier result %s in run "one", postponed in run "%s", stored result: %s)',
  async (first, tenure, wanted) => {
    const stateDir = directoryForTest('copy');
    const task = copyTasksForNode(parseCluster(configWithCopyJobs('{ path: /a }')), 'alpha', stateDir)[0]!;
    const control = { note: async () => {} };
    await recordCopyOutcomes(task, 'one', [{ to: 'beta', result: first, text: '' }], control);
    await recordCopyOutcomes(task, tenure, [{ to: 'beta', result: 'waits', text: '' }], control);
    expect(readCopyResults(task)).toMatchObject([{ result: wanted }]);
  },
);

describe('the schedule', () => {
  const wall = (day: number, hours: number): number => new Date(2030, 0, day, hours).getTime();

  test('a periodic file copy job runs when the package starts on the node, and retries sooner after a failure', () => {
    const schedule = new CopySchedule({ everyMs: 300_000, at: [] });
    const isDue = (now: number, situation: string | null = 'here') => schedule.isDue(situation, now, wall(1, 0));
    expect([isDue(0, null), isDue(1)]).toEqual([false, true]);
    schedule.recordRun(1000, false);
    expect([isDue(300_999), isDue(301_000)]).toEqual([false, true]);
    schedule.recordRun(400_000, true);
    expect([isDue(459_999), isDue(460_000)]).toEqual([false, true]);
    schedule.recordRun(500_000, false);
    expect(isDue(500_001, 'a node is back')).toBe(true);
  });

  test('a time-of-day copy job runs once, even if the clock jumps past it, and not when the clock is set back', () => {
    const schedule = new CopySchedule({ at: [150] });
    const due = [wall(5, 1), wall(5, 2), wall(5, 3), wall(5, 4), wall(9, 0), wall(1, 12), wall(2, 3)].map((time) => {
      const isDue = schedule.isDue('here', 0, time);
      if (isDue) schedule.recordRun(0, false);
      return isDue;
    });
    expect(due).toEqual([false, false, true, false, true, false, true]);
  });
});

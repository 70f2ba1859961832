import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { newsIn, record, resultsOf } from '../../src/copy/results.js';
import { changeOf } from '../../src/copy/rsync.js';
import { Schedule } from '../../src/copy/schedule.js';
import { tasksOf } from '../../src/copy/task.js';
import { tenureIn } from '../../src/copy/tenure.js';
import { objectionTo } from '../../src/daemon/copy-programs.js';
import { withoutSecrets } from '../../src/daemon/secrets.js';
import { textWithoutSecrets } from '../../src/daemon/shown-file.js';
import type { NodeStatus } from '../../src/status.js';
import { fileWith } from './cluster-file.js';

describe('the cluster file', () => {
  test('a path is enough, and deletes nothing', () => {
    const [task] = tasksOf(parseCluster(fileWith('{ path: /srv//www/ }')), 'alpha', '/var/lib/baton');
    expect(task).toMatchObject({ targets: [{ node: 'beta', host: 'beta' }] });
    expect(task!.job).toMatchObject({ path: '/srv/www', delete: false, does: 'copy', everyMs: 300_000 });
  });

  test('times of day replace the interval, and a net gives the address', () => {
    const cluster = parseCluster(fileWith("{ path: /a, at: '2:30', net: public, bandwidth: 2M }"));
    const { job, targets } = tasksOf(cluster, 'alpha', '/s')[0]!;
    expect([job.at, job.everyMs, job.bandwidth, targets[0]!.host]).toEqual([[150], undefined, 2048, '10.77.0.2']);
  });

  test.each([
    ['{ path: // }', 'a folder other than /'],
    ['{ path: /srv/.. }', 'a folder other than /'],
    ['{ path: srv }', 'the absolute path'],
    ['{ path: /a, include: ../b }', 'a path below the folder'],
    ["{ path: /a, at: '24:00' }", 'a time of day'],
    ['{ path: /a, bandwidth: 0K }', 'bytes a second'],
    ['{ path: /a, net: publik }', 'did you mean "public"'],
    ['{ path: /a }, { path: /a/b }', 'web copies /a already'],
    ['{ path: /mnt/shared/www }', 'web mounts /mnt/shared on its holder alone'],
  ])('%s is refused', (jobs, why) => {
    expect(() => parseCluster(fileWith(jobs))).toThrow(why);
  });

  test('the words of its commands are told nobody', () => {
    const text = fileWith('{ path: /a, exclude: [x, tmp], when: [/bin/may, Hunter2], ssh: [/bin/sshpass, -pHunter2] }');
    const told = [JSON.stringify(withoutSecrets(parseCluster(text))), textWithoutSecrets(text)];
    expect(told.flatMap((it) => [it.includes('Hunter2'), it.includes('tmp')])).toEqual([false, true, false, true]);
  });
});

test.each([
  [['/usr/bin/true'], null],
  [['/usr/bin/ls', '/Hunter2'], { isFault: false, text: expect.stringMatching(/ends with 2: .*\*\*\*/) as string }],
  [['/usr/bin/none-such'], { isFault: true, text: expect.stringContaining('is not run') as string }],
])('the precondition %j', async (when, objection) => {
  expect(await objectionTo({ ssh: ['/usr/bin/true'], when }, {}, new AbortController().signal)).toEqual(objection);
});

test.each([
  ['running', 'alpha', 500, 'alpha 2.7'],
  ['running', 'alpha', null, null],
  ['running', 'beta', 500, null],
  ['starting', 'alpha', 500, null],
  ['halting', 'alpha', 500, null],
])('%s on %s with a lease of %s is the tenure %s', (state, node, leaseLeftMs, tenure) => {
  const status = { node: 'alpha', membership: { leaseLeftMs }, packages: [{ name: 'web', state, node, epoch: '2.7' }] };
  expect(tenureIn(status as NodeStatus, 'web').tenure).toBe(tenure);
});

test.each([
  ['<f+++++++++ a b', { kind: 'new', name: 'a b' }],
  ['cd+++++++++ a/', { kind: 'new', name: 'a/' }],
  ['<f.st...... a', { kind: 'changed', name: 'a' }],
  ['cLc.t...... link', { kind: 'changed', name: 'link' }],
  ['.d..tp..... a/', { kind: 'attributes', name: 'a/' }],
  ['*deleting   a', { kind: 'extra', name: 'a' }],
  ['.d..t...... ./', null],
  ['created directory /srv/www', null],
])('rsync says %s', (line, change) => {
  expect(changeOf(line)).toEqual(change);
});

test.each([
  ['done', undefined, 'done'],
  ['same', undefined, null],
  ['same', 'failed', 'done'],
  ['failed', 'failed', null],
  ['refused', 'failed', 'refused'],
  ['drift', undefined, 'drift'],
  ['waits', 'failed', null],
] as const)('%s after %s is noted as %s', (result, told, cause) => {
  expect(newsIn({ result }, told)).toBe(cause);
});

test.each([
  ['refused', 'one', 'refused'],
  ['drift', 'one', 'drift'],
  ['failed', 'one', 'waits'],
  ['refused', 'another', 'waits'],
] as const)('after %s in one tenure, a round that waits in %s leaves %s', async (first, tenure, wanted) => {
  const stateDir = mkdtempSync(join(tmpdir(), 'baton-copy-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  const task = tasksOf(parseCluster(fileWith('{ path: /a }')), 'alpha', stateDir)[0]!;
  const control = { note: async () => {} };
  await record(task, 'one', [{ to: 'beta', result: first, text: '' }], control);
  await record(task, tenure, [{ to: 'beta', result: 'waits', text: '' }], control);
  expect(resultsOf(task)).toMatchObject([{ result: wanted }]);
});

describe('the schedule', () => {
  const wall = (day: number, hours: number): number => new Date(2030, 0, day, hours).getTime();

  test('an interval begins when the package comes, and is shorter after a failure', () => {
    const schedule = new Schedule({ everyMs: 300_000, at: [] });
    const isDue = (now: number, situation: string | null = 'here') => schedule.isDue(situation, now, wall(1, 0));
    expect([isDue(0, null), isDue(1)]).toEqual([false, true]);
    schedule.ran(1000, false);
    expect([isDue(300_999), isDue(301_000)]).toEqual([false, true]);
    schedule.ran(400_000, true);
    expect([isDue(459_999), isDue(460_000)]).toEqual([false, true]);
    schedule.ran(500_000, false);
    expect(isDue(500_001, 'a node is back')).toBe(true);
  });

  test('a time of day is due once, also when the clock jumps over it, and not when it is set back', () => {
    const schedule = new Schedule({ at: [150] });
    const due = [wall(5, 1), wall(5, 2), wall(5, 3), wall(5, 4), wall(9, 0), wall(1, 12), wall(2, 3)].map((time) => {
      const isDue = schedule.isDue('here', 0, time);
      if (isDue) schedule.ran(0, false);
      return isDue;
    });
    expect(due).toEqual([false, false, true, false, true, false, true]);
  });
});

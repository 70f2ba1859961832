/**
 * Sets up copy rounds with real rsync and no network. In place of ssh, a mount namespace exposes the other node's
 * folders.
 *
 * In CI, test/companion/copy/copies-kernel.test.ts covers this feature.
 * @module-tag release
 */

import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { canCreateNamespaces } from '../../../drivers/namespaces/prerequisites.js';
import { runCopyJob, type CopyRunOptions } from '../../../src/companion/copy/run.js';
import { copyTasksForNode } from '../../../src/companion/copy/task.js';
import { parseCluster } from '../../../src/config/parse.js';
import type { DaemonStatus, CompanionEvent } from '../../../src/core/reporting/daemon-status.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { waitUntil } from '../../kit/wait.js';
import { configWithCopyJobs } from './cluster-file.js';

function pair(keys: object, files: string[], otherJobs: object[] = []) {
  const folder = directoryForTest('rounds');
  const at = (node: string, name = ''): string => join(folder, node, 'www', name);
  const write = (node: string, name: string, text = 'one'): void => {
    fs.mkdirSync(dirname(at(node, name)), { recursive: true });
    fs.writeFileSync(at(node, name), text);
  };
  fs.mkdirSync(join(folder, 'there'));
  for (const name of files) write('here', name);
  // Six ssh option arguments and the host name precede the command.
  const enter = `mount --bind ${folder}/there ${folder}/here && shift 7`;
  const broken = join(folder, 'broken');
  // While this file exists, rsync does its work but exits as if it had skipped a file.
  const script = `${enter} && if [ -e ${broken} ] && [ "\${1%% *}" = flock ]; then sh -c "$*"; exit 23; fi; exec sh -c "$*"`;
  const ssh = ['/usr/bin/unshare', '-m', 'sh', '-c', script, 'sh'];
  const jobs = [keys, ...otherJobs].map((job) => JSON.stringify({ path: at('here'), ssh, ...job }));
  const tasks = copyTasksForNode(parseCluster(configWithCopyJobs(jobs.join())), 'alpha', join(folder, 'here/state'));
  const task = tasks[0]!;
  const web = {
    name: 'web',
    state: 'running',
    node: 'alpha',
    epoch: '1.1',
    since: 0,
    reasons: [{ cause: 'operator' }],
  };
  const peer = { node: 'beta', health: 'alive' };
  const status = { node: 'alpha', now: 1000, membership: { leaseLeftMs: 60_000 }, packages: [web], peers: [peer] };
  const causes: string[] = [];
  const control = {
    status: () => Promise.resolve({ status } as unknown as DaemonStatus),
    note: ({ cause }: CompanionEvent) => Promise.resolve(void causes.push(cause)),
  };
  const run = async (overrides: Partial<CopyRunOptions> = {}): Promise<string> => {
    const round = { task, does: 'copy' as const, isRecorded: true, ...overrides };
    const [outcome] = await runCopyJob(round, control, new AbortController().signal);
    return `${outcome!.result}: ${outcome!.text}`;
  };
  const there = () => (fs.readdirSync(at('there'), { recursive: true }) as string[]).sort();
  return { at, write, run, there, causes, task, tasks, web, peer, broken };
}

describe.skipIf(!canCreateNamespaces() || !fs.existsSync('/usr/bin/rsync'))(
  'file replication between nodes (needs root and the package rsync)',
  () => {
    test('file replication copies and deletes only files that are included and not excluded', async () => {
      const keys = { include: ['php/*/fpm', '*.conf'], exclude: '*.log', delete: true };
      const { at, write, run, there } = pair(keys, [
        'a.conf',
        'b.conf',
        'php/8/fpm/x',
        'php/8/fpm/x.log',
        'php/8/cli/y',
      ]);
      expect(await run({ does: 'dry-run' })).toMatch(/^done: would be updated \(files: 7 new/);
      write('there', 'own');
      await run();
      fs.rmSync(at('here', 'b.conf'));
      expect(await run()).toBe('done: was updated (files: 1 deleted)');
      expect(there()).toEqual(['a.conf', 'own', 'php', 'php/8', 'php/8/fpm', 'php/8/fpm/x']);
    });

    test("two jobs for one directory can start together, and neither touches the other's files", async () => {
      const rest = { exclude: ['/passwd', '/shadow'], delete: true };
      const files = ['passwd', 'shadow', 'hosts', 'old'];
      const { at, write, run, there, tasks } = pair({ include: ['passwd', 'shadow'], delete: true }, files, [rest]);
      const runBoth = () => Promise.all(tasks.map((task) => run({ task })));
      expect(await runBoth()).toEqual([expect.stringMatching(/^done/), expect.stringMatching(/^done/)]);
      write('here', 'passwd', 'two');
      write('here', 'hosts', 'two');
      fs.rmSync(at('here', 'old'));
      expect(await run()).toBe('done: was updated (files: 1 changed)');
      expect([fs.readFileSync(at('there', 'hosts'), 'utf8'), there()]).toEqual(['one', files.toSorted()]);
      expect(await runBoth()).toEqual(['same: is up to date', 'done: was updated (files: 1 changed, 1 deleted)']);
      write('there', 'shadow', 'edited');
      write('here', 'hosts', 'three');
      expect(await runBoth()).toEqual([
        expect.stringMatching(/^refused: .*--path \S+\/www\/passwd --to beta --overwrite/),
        'done: was updated (files: 1 changed)',
      ]);
    });

    test('file replication deletes nothing by default, and logs only once that the destination has drifted from the source', async () => {
      const { at, run, there, causes } = pair({}, ['a', 'b']);
      await run();
      fs.rmSync(at('here', 'b'));
      expect([await run(), there()]).toEqual(['same: is up to date', ['a', 'b']]);
      await run({ does: 'compare' });
      expect([await run({ does: 'compare' }), causes]).toEqual([
        'drift: differs from the active node (files: 1 extra)',
        ['done', 'drift'],
      ]);
    });

    test('file replication does not propagate an emptied source directory unless the operator trusts the source', async () => {
      const { at, run, there } = pair({ delete: true }, ['a']);
      await run();
      fs.rmSync(at('here', 'a'));
      expect([await run(), there()]).toEqual([expect.stringMatching(/^refused: .*has become empty/), ['a']]);
      expect([await run({ trustSource: true }), await run()]).toEqual([
        'done: was updated (files: 1 deleted)',
        'same: is up to date',
      ]);
    });

    test('file replication refuses to overwrite destination files that are of unknown origin or locally modified', async () => {
      const { write, run } = pair({}, ['a']);
      write('there', 'a', 'other');
      expect(await run()).toMatch(/^refused: has files that baton did not copy there/);
      expect(await run({ overwrite: true })).toMatch(
        /^done: was updated \(files: 1 changed\); the replaced files are saved/,
      );
      write('there', 'a', 'two');
      expect(await run()).toMatch(/^refused: has files that were modified locally/);
    });

    test('file replication retries after an rsync failure, but does not overwrite files edited on the destination since', async () => {
      const { at, write, run, broken } = pair({}, ['a']);
      await run();
      write('here', 'b');
      fs.writeFileSync(broken, '');
      expect(await run()).toMatch(/^failed: .*rsync exited with code 23/);
      write('here', 'a', 'two');
      expect(await run()).toMatch(/^failed: .*rsync exited with code 23/);
      fs.rmSync(broken);
      write('there', 'a', 'edited');
      expect(await run()).toMatch(/^refused: has files that were modified locally since/);
      expect(fs.readFileSync(at('there', 'a'), 'utf8')).toBe('edited');
    });

    test('file replication waits instead of reporting a conflict while the package may be on this node only for a failover drill', async () => {
      const { write, run, causes } = pair({}, ['a']);
      write('there', 'a', 'newer');
      expect([await run({ visitMs: 2000 }), causes]).toEqual([expect.stringMatching(/^waits: /), []]);
      expect(await run({ visitMs: 1000 })).toMatch(/^refused: /);
    });

    test("file replication copies back to the previous active node if all of that node's changes had arrived", async () => {
      const { at, write, run, web } = pair({}, ['a']);
      await run();
      const [here, there] = [dirname(at('here')), dirname(at('there'))];
      for (const [from, to] of [
        [here, `${here}~`],
        [there, here],
        [`${here}~`, there],
      ]) {
        fs.renameSync(from!, to!);
      }
      web.epoch = '1.2';
      write('here', 'a', 'two');
      // The bind mount that replaces ssh has left its mount point in the mark.
      expect(await run({ trustSource: true })).toBe('done: was updated (files: 1 changed)');
    });

    test('file replication waits if the destination node is offline or its precondition fails', async () => {
      const { at, run, task, peer } = pair({}, ['a']);
      peer.health = 'lost';
      expect(await run()).toBe('waits: is not online');
      peer.health = 'alive';
      task.job.when = ['/usr/bin/false'];
      expect(await run()).toBe('waits: was not updated: the precondition /usr/bin/false exited with code 1');
      expect(fs.existsSync(at('there'))).toBe(false);
    });

    test('file replication is aborted when the package stops, and resumes when the package runs again on the same node', async () => {
      const { at, write, run, there, task, web, causes } = pair({ bandwidth: '10K' }, ['a']);
      write('here', 'large', 'x'.repeat(5_000_000));
      const first = run();
      await waitUntil('it receives', () => fs.existsSync(at('there')));
      web.state = 'halting';
      expect(await first).toBe('waits: is not up to date: the copy was aborted because web is not running');
      web.state = 'running';
      delete task.job.bandwidth;
      expect(await run()).toMatch(/^done: was updated /);
      expect([there(), causes]).toEqual([expect.arrayContaining(['a', 'large']), ['done']]);
    });
  },
);

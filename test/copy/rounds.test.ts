/** Rounds with real rsync and no network: in place of ssh a namespace of mounts shows the other node's folders. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { mayIsolate } from '../../drivers/namespaces/isolation.js';
import type { DaemonStatus, Note } from '../../src/client/document.js';
import { parseCluster } from '../../src/config/parse.js';
import { runRound, type Round } from '../../src/copy/round.js';
import { tasksOf } from '../../src/copy/task.js';
import { until } from '../daemon/systemd.js';
import { fileWith } from './cluster-file.js';

function pair(keys: object, files: string[]) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'baton-rounds-'));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const at = (node: string, name = ''): string => join(folder, node, 'www', name);
  const write = (node: string, name: string, text = 'one'): void => {
    fs.mkdirSync(dirname(at(node, name)), { recursive: true });
    fs.writeFileSync(at(node, name), text);
  };
  fs.mkdirSync(join(folder, 'there'));
  for (const name of files) write('here', name);
  // The six words of ssh's options and the host come before the command.
  const enter = `mount --bind ${folder}/there ${folder}/here && shift 7`;
  const broken = join(folder, 'broken');
  // While that file is there, rsync does its work and ends as if a file had been left out.
  const script = `${enter} && if [ -e ${broken} ] && [ "\${1%% *}" = flock ]; then sh -c "$*"; exit 23; fi; exec sh -c "$*"`;
  const job = { path: at('here'), ssh: ['/usr/bin/unshare', '-m', 'sh', '-c', script, 'sh'], ...keys };
  const task = tasksOf(parseCluster(fileWith(JSON.stringify(job))), 'alpha', join(folder, 'here/state'))[0]!;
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
    note: ({ cause }: Note) => Promise.resolve(void causes.push(cause)),
  };
  const run = async (wishes: Partial<Round> = {}): Promise<string> => {
    const round = { task, does: 'copy' as const, isRecorded: true, ...wishes };
    const [outcome] = await runRound(round, control, new AbortController().signal);
    return `${outcome!.result}: ${outcome!.text}`;
  };
  const there = () => (fs.readdirSync(at('there'), { recursive: true }) as string[]).sort();
  return { at, write, run, there, causes, task, web, peer, broken };
}

describe.skipIf(!mayIsolate() || !fs.existsSync('/usr/bin/rsync'))('a round (needs root and the package rsync)', () => {
  test('copies and deletes only what is included and not excluded', async () => {
    const keys = { include: ['php/*/fpm', '*.conf'], exclude: '*.log', delete: true };
    const { at, write, run, there } = pair(keys, ['a.conf', 'b.conf', 'php/8/fpm/x', 'php/8/fpm/x.log', 'php/8/cli/y']);
    expect(await run({ does: 'dry-run' })).toMatch(/^done: would get 7 new/);
    write('there', 'own');
    await run();
    fs.rmSync(at('here', 'b.conf'));
    expect(await run()).toBe('done: got 1 deleted');
    expect(there()).toEqual(['a.conf', 'own', 'php', 'php/8', 'php/8/fpm', 'php/8/fpm/x']);
  });

  test('deletes nothing unless told, and tells of drift once', async () => {
    const { at, run, there, causes } = pair({}, ['a', 'b']);
    await run();
    fs.rmSync(at('here', 'b'));
    expect([await run(), there()]).toEqual(['same: is up to date', ['a', 'b']]);
    await run({ does: 'compare' });
    expect([await run({ does: 'compare' }), causes]).toEqual(['drift: differs (1 only there)', ['done', 'drift']]);
  });

  test('does not pass on that the folder was emptied, unless an operator trusts it', async () => {
    const { at, run, there } = pair({ delete: true }, ['a']);
    await run();
    fs.rmSync(at('here', 'a'));
    expect([await run(), there()]).toEqual([expect.stringMatching(/^refused: .*lost all its files/), ['a']]);
    expect([await run({ trustSource: true }), await run()]).toEqual(['done: got 1 deleted', 'same: is up to date']);
  });

  test('leaves files of unknown origin, and those that were edited there', async () => {
    const { write, run } = pair({}, ['a']);
    write('there', 'a', 'other');
    expect(await run()).toMatch(/^refused: has files of unknown origin/);
    expect(await run({ overwrite: true })).toMatch(/^done: got 1 changed; what it had is kept/);
    write('there', 'a', 'two');
    expect(await run()).toMatch(/^refused: has files that were changed there/);
  });

  test('goes on after an rsync that failed, but not over what was edited there since', async () => {
    const { at, write, run, broken } = pair({}, ['a']);
    await run();
    write('here', 'b');
    fs.writeFileSync(broken, '');
    expect(await run()).toMatch(/^failed: .*rsync ended with 23/);
    write('here', 'a', 'two');
    expect(await run()).toMatch(/^failed: .*rsync ended with 23/);
    fs.rmSync(broken);
    write('there', 'a', 'edited');
    expect(await run()).toMatch(/^refused: has files that were changed there since/);
    expect(fs.readFileSync(at('there', 'a'), 'utf8')).toBe('edited');
  });

  test('asks for no decision while the package may be here for a drill', async () => {
    const { write, run, causes } = pair({}, ['a']);
    write('there', 'a', 'newer');
    expect([await run({ visitMs: 2000 }), causes]).toEqual([expect.stringMatching(/^waits: /), []]);
    expect(await run({ visitMs: 1000 })).toMatch(/^refused: /);
  });

  test('copies back to the former holder if all its changes had arrived', async () => {
    const { at, write, run, web } = pair({}, ['a']);
    await run();
    const [here, there] = [dirname(at('here')), dirname(at('there'))];
    for (const [from, to] of [
      [here, `${here}~`],
      [there, here],
      [`${here}~`, there],
    ])
      fs.renameSync(from!, to!);
    web.epoch = '1.2';
    write('here', 'a', 'two');
    // The mount that stands for ssh has left its name in the mark.
    expect(await run({ trustSource: true })).toBe('done: got 1 changed');
  });

  test('waits for a node that is away, and for its precondition', async () => {
    const { at, run, task, peer } = pair({}, ['a']);
    peer.health = 'lost';
    expect(await run()).toBe('waits: is not heard');
    peer.health = 'alive';
    task.job.when = ['/usr/bin/false'];
    expect(await run()).toBe('waits: gets nothing: its precondition /usr/bin/false ends with 1');
    expect(fs.existsSync(at('there'))).toBe(false);
  });

  test('ends when the package halts, and goes on from there within the same epoch', async () => {
    const { at, write, run, there, task, web, causes } = pair({ bandwidth: '10K' }, ['a']);
    write('here', 'large', 'x'.repeat(5_000_000));
    const first = run();
    await until('it receives', () => fs.existsSync(at('there')));
    web.state = 'halting';
    expect(await first).toBe('waits: is not up to date: the copy was ended: web does not run');
    web.state = 'running';
    delete task.job.bandwidth;
    expect(await run()).toMatch(/^done: got /);
    expect([there(), causes]).toEqual([expect.arrayContaining(['a', 'large']), ['done']]);
  });
});

/** The real baton-keeper with real scripts that misbehave. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Keeper } from '../../../drivers/keeper/keeper.js';
import { writeRecord } from '../../../drivers/keeper/records.js';
import type { RunProgram } from '../../../src/action.js';
import type { KeeperInput, ProgramRun } from '../../../src/input.js';
import { asRoot } from '../linux/inside.js';
import { storageRefusal } from '../../bench/shared-disk.js';

const PATIENCE = { timeout: 20_000, interval: 5 };
let runDir: string;
let keeper: Keeper;
let inputs: KeeperInput[];
let said: string[];
let count = 0;

/** As a daemon that starts. */
function connect(): void {
  inputs = [];
  said = [];
  keeper = new Keeper({
    runDir,
    asUnit: false,
    take: (input) => inputs.push(input),
    said: (_, line) => said.push(line),
    trouble: () => {},
  });
  keeper.open();
}

function runOf(does: ProgramRun['does']): ProgramRun {
  const program = { package: 'web', program: 'p', name: 'p', kind: 'exec', timeoutMs: 1, rank: 0 } as const;
  return { id: `ab-${++count}`, ...program, does, isCleanUp: false, isBegun: false, outcome: null, isGone: false };
}

function run(script: string, more: Partial<RunProgram> = {}): string {
  const words = { command: ['/bin/sh', '-c', script], environment: { MARK: runDir }, withinMs: 15_000, leaves: false };
  const action: RunProgram = { kind: 'run-program', run: runOf('start'), ...words, ...more };
  keeper.post(action);
  return action.run.id;
}

const told = (id: string, isSo = (one: ProgramRun): unknown => one.isGone): Promise<ProgramRun> =>
  vi.waitUntil(() => inputs.flatMap((it) => ('run' in it && it.run.id === id ? it.run : [])).find(isSo), PATIENCE);

function read(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    return '';
  }
}

/** Those of this test: programs have its folder in their environment, the keeper among its arguments. */
const processes = (file: 'environ' | 'cmdline'): string[] =>
  readdirSync('/proc').filter((pid) => read(pid, file).includes(runDir));

beforeEach(() => {
  runDir = mkdtempSync(join(tmpdir(), 'baton-keeper-'));
});
afterEach(async () => {
  keeper.close();
  for (const pid of processes('environ')) process.kill(Number(pid), 'SIGKILL');
  // With nothing to keep it ends by itself.
  await vi.waitFor(() => expect(processes('cmdline')).toEqual([]), PATIENCE);
  rmSync(runDir, { recursive: true });
});

describe('a run', () => {
  beforeEach(connect);

  test.each([
    ['exit 0', { how: 'exited', code: 0 }],
    ['exit 1', { how: 'exited', code: 1 }],
    ['exit 2', { how: 'exited', code: 2 }],
    ['exit 137', { how: 'exited', code: 137 }],
    ['kill -KILL $$', { how: 'killed', signal: 'SIGKILL' }],
    ['(setsid sleep 60 &); exit 0', { how: 'exited', code: 0 }],
  ])('%s', async (script, outcome) => {
    expect((await told(run(script))).outcome).toEqual(outcome);
    expect(processes('environ')).toEqual([]);
  });

  test.each([
    ['hangs', 'sleep 60'],
    ['ignores TERM', "trap '' TERM; sleep 60"],
    ['ends with 0 at TERM', "trap 'exit 0' TERM; sleep 60 & wait"],
    ['stops itself', 'kill -STOP $$'],
    ['forks away, again and again', "trap '' TERM; while :; do (setsid sleep 60 &); sleep 0.02; done"],
    ['prints without end', "trap '' TERM; yes"],
  ])('that %s is gone at its time-out, with all its processes', async (_, script) => {
    const begunAt = performance.now();
    expect((await told(run(script, { withinMs: 400 }))).outcome).toEqual({ how: 'timed-out' });
    expect(performance.now() - begunAt).toBeGreaterThan(350);
    expect(performance.now() - begunAt).toBeLessThan(2000);
    expect(processes('environ')).toEqual([]);
  });

  test('of 1 GiB of output 200 lines are told, and how much was left out', async () => {
    expect((await told(run('yes 1234567 | head -c 1G'))).outcome).toEqual({ how: 'exited', code: 0 });
    expect(said).toEqual([
      ...Array<string>(200).fill('1234567'),
      `(${2 ** 30 - 1600} more bytes of output are left out)`,
    ]);
  });

  test('gets a clean environment, and no descriptor or blocked signal of the keeper', async () => {
    await told(run('env | cut -d= -f1 | sort | xargs; ls /proc/$$/fd; printf "no end\\033" >&2'));
    await told(run('', { command: ['/bin/grep', 'SigBlk', '/proc/self/status'] }));
    expect(said).toEqual(['HOME LC_ALL MARK PATH PWD', '0', '1', '2', 'no end ', 'SigBlk: 0000000000000000']);
  });

  test('of a program that is missing, or that others can change, is refused', async () => {
    writeFileSync(join(runDir, 'open'), '#!/bin/sh\n', { mode: 0o777 });
    execFileSync('chmod', ['0777', join(runDir, 'open')]);
    for (const path of ['/no/such', join(runDir, 'open')])
      expect(await told(run('', { command: [path] }))).toMatchObject({ isBegun: false, outcome: { how: 'refused' } });
  });

  test('that may leave processes has them until it is ended: TERM first, then KILL', async () => {
    const id = run(`(setsid sh -c "trap 'echo term' TERM; echo up; while :; do sleep 0.05; done" 2>&- &)`, {
      leaves: true,
    });
    await vi.waitUntil(() => said.includes('up'), PATIENCE);
    keeper.post({ kind: 'end-program', id, graceMs: 500 });
    expect(await told(id)).toMatchObject({ outcome: { how: 'exited', code: 0 }, endedBy: 'order' });
    expect([said, processes('environ')]).toEqual([['up', 'term'], []]);
  });

  test('outlives the daemon: the next one learns its end and its output, and halts it by the stored command', async () => {
    const id = run('sleep 0.3; echo meanwhile; sleep 60 &', {
      leaves: true,
      undo: { start: [], halt: ['/bin/echo', 'stored'] },
    });
    await told(id, ({ isBegun }) => isBegun);
    keeper.close();
    await vi.waitUntil(() => readFileSync(join(runDir, 'programs', id), 'utf8').includes('exited 0'), PATIENCE);
    connect();
    expect(keeper.runs).toMatchObject([{ id, outcome: { code: 0 }, isGone: false }]);
    await told(run('', { run: runOf('halt'), command: null }));
    expect(said).toEqual(['meanwhile', 'stored']);
    expect(processes('environ')).toHaveLength(1);
  });

  test('whose record is lost is ended by the next daemon', async () => {
    const id = run('sleep 60');
    await told(id, ({ isBegun }) => isBegun);
    keeper.close();
    rmSync(join(runDir, 'programs', id));
    connect();
    await vi.waitFor(() => expect(processes('environ')).toEqual([]), { timeout: 10_000 });
  });

  test.each(['baton-keeper', 'baton-run'])('ends with its %s, and the next one runs', async (name) => {
    const id = run('(setsid sleep 60 &)', { leaves: true });
    await told(id, ({ outcome }) => outcome);
    process.kill(Number(processes('cmdline').find((pid) => read(pid, 'comm') === `${name}\n`)), 'SIGKILL');
    expect((await told(id)).endedBy).toBe('loss');
    expect(processes('environ')).toEqual([]);
    expect((await told(run('true'))).outcome).toEqual({ how: 'exited', code: 0 });
  });

  test('X4: a start that has waited beyond its lease is not run', async () => {
    const id = run('true', { until: 1 });
    await vi.waitFor(() => expect(inputs).toEqual([{ kind: 'program-unsent', id }]), PATIENCE);
  });

  test('an agent that has left the cluster file is halted with its parameters, and its secrets are hidden', async () => {
    const halt = ['/bin/sh', '-c', 'echo $OCF_RESKEY_user $OCF_RESKEY_password'];
    const environment = { OCF_RESKEY_user: 'ali', OCF_RESKEY_password: 'sesame' };
    await told(run('true', { run: { ...runOf('start'), kind: 'ocf' }, environment, undo: { start: halt, halt } }));
    const { lastLine } = await told(run('', { run: { ...runOf('halt'), kind: 'ocf' }, command: null }));
    expect([lastLine, said]).toEqual(['ali ***', ['ali ***']]);
  });

  test.each([300, 318, 319])(
    'a secret that begins at byte %i of a long line is hidden on both sides of the cut',
    async (at) => {
      const environment = { OCF_RESKEY_password: 'sesame-open-the-door-now' };
      const script = `printf '%${at}s%s.\\n' x $OCF_RESKEY_password`;
      await told(run(script, { run: { ...runOf('start'), kind: 'ocf' }, environment }));
      expect(said).toEqual([expect.stringMatching(/^ +x(?:\*{3}|se?)$/), '***.']);
    },
  );

  test('X5: an exclusive program is not gone while its keeper cannot be reached, and is ended when it can', async () => {
    const exclusive = { epoch: { term: 1, revision: 1 }, hasMonitor: false };
    const id = run('exec sleep 60', { run: { ...runOf('start'), kind: 'service', exclusive }, withinMs: null });
    await told(id, ({ isBegun }) => isBegun);
    keeper.close();
    const socket = join(runDir, 'programs/socket');
    renameSync(socket, `${socket}.away`);
    connect();
    expect(await told(id, ({ outcome }) => outcome)).toMatchObject({ endedBy: 'loss', isStuck: true, isGone: false });
    renameSync(`${socket}.away`, socket);
    keeper.open();
    await told(id);
    expect(processes('environ')).toEqual([]);
  });

  test.skipIf(storageRefusal())(
    `X5: a process that hangs in the kernel is not gone ${storageRefusal() ?? ''}`,
    async () => {
      const shell = (script: string) => execFileSync('sh', ['-ec', script], { cwd: runDir, stdio: 'ignore' });
      shell('mkdir mnt; mkfs.ext4 image 4M; mount -o loop image mnt; fsfreeze --freeze mnt');
      const id = run(`echo late > ${runDir}/mnt/file`, { withinMs: 1500, awaitsStuck: true });
      try {
        expect(await told(id, (one) => one.isStuck ?? one.isGone)).toMatchObject({ isStuck: true, isGone: false });
      } finally {
        shell('fsfreeze --unfreeze mnt; umount --lazy mnt');
      }
      await told(id);
    },
  );
});

test('what a daemon noted and never sent has not run, and a record that was cut short is none', async () => {
  const noted = runOf('start');
  mkdirSync(join(runDir, 'programs'));
  writeRecord(join(runDir, 'programs'), { run: noted, isTaken: false });
  writeFileSync(join(runDir, 'programs', 'ab-0'), '{"format":1,"ru');
  connect();
  await vi.waitFor(() => expect(inputs).toEqual([{ kind: 'program-unsent', id: noted.id }]), PATIENCE);
  expect(keeper.runs).toEqual([]);
});

test.skipIf(!asRoot)('with a full run directory nothing is started, and all is halted (needs root)', async () => {
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'none', runDir]);
  try {
    writeFileSync(join(runDir, 'filler'), Buffer.alloc(4096));
    connect();
    expect(JSON.stringify((await told(run('true'))).outcome)).toMatch(/refused.*ENOSPC/);
    expect((await told(run('true', { run: runOf('halt') }))).outcome).toEqual({ how: 'exited', code: 0 });
  } finally {
    execFileSync('umount', ['--lazy', runDir]);
  }
});

/** Tests the real baton-keeper with real scripts that misbehave. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { KeeperClient } from '../../../drivers/keeper/keeper.js';
import { writeProgramRunRecord } from '../../../drivers/keeper/records.js';
import type { RunProgramAction } from '../../../src/core/action.js';
import type { KeeperInput, ProgramRun } from '../../../src/core/input.js';
import { whySharedDiskUnavailable } from '../../bench/shared-disk.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { asRoot } from '../linux/inside.js';

const WAIT_OPTIONS = { timeout: 20_000, interval: 5 };
let runDir: string;
let keeper: KeeperClient;
let inputs: KeeperInput[];
let said: string[];
let watched: Map<string, readonly number[]>;
let count = 0;

/** Connects to the keeper as a newly started daemon does. */
function connect(): void {
  inputs = [];
  said = [];
  watched = new Map();
  keeper = new KeeperClient({
    runDir,
    asUnit: false,
    take: (input) => inputs.push(input),
    said: (_, line) => said.push(line),
    onError: () => {},
    watch: { renewProgram: (id, pids) => watched.set(id, pids), forgetProgram: (id) => watched.delete(id) },
  });
  keeper.open();
}

function newRun(does: ProgramRun['does']): ProgramRun {
  const program = { package: 'web', program: 'p', name: 'p', kind: 'exec', timeoutMs: 1, rank: 0 } as const;
  return { id: `ab-${++count}`, ...program, does, isCleanUp: false, isBegun: false, outcome: null, isGone: false };
}

function run(script: string, more: Partial<RunProgramAction> = {}): string {
  const words = { command: ['/bin/sh', '-c', script], environment: { MARK: runDir }, withinMs: 15_000, leaves: false };
  const action: RunProgramAction = { kind: 'run-program', run: newRun('start'), ...words, ...more };
  keeper.post(action);
  return action.run.id;
}

const waitForRun = (id: string, isSo = (one: ProgramRun): unknown => one.isGone): Promise<ProgramRun> =>
  vi.waitUntil(() => inputs.flatMap((it) => ('run' in it && it.run.id === id ? it.run : [])).find(isSo), WAIT_OPTIONS);

function read(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    return '';
  }
}

/**
 * Returns the PIDs that belong to this test. Programs have the test's directory in their environment, and the keeper
 * has it in its arguments.
 */
const processes = (file: 'environ' | 'cmdline'): string[] =>
  readdirSync('/proc').filter((pid) => read(pid, file).includes(runDir));

beforeEach(() => {
  runDir = createTempDirectory('keeper');
});
afterEach(async () => {
  keeper.close();
  for (const pid of processes('environ')) process.kill(Number(pid), 'SIGKILL');
  // The keeper exits by itself when it has nothing left to supervise.
  await vi.waitFor(() => expect(processes('cmdline')).toEqual([]), WAIT_OPTIONS);
  removeDirectory(runDir);
});

describe('a command run by the keeper', () => {
  beforeEach(connect);

  test.each([
    ['exit 0', { how: 'exited', code: 0 }],
    ['exit 1', { how: 'exited', code: 1 }],
    ['exit 2', { how: 'exited', code: 2 }],
    ['exit 137', { how: 'exited', code: 137 }],
    ['kill -KILL $$', { how: 'killed', signal: 'SIGKILL' }],
    ['(setsid sleep 60 &); exit 0', { how: 'exited', code: 0 }],
  ])(
    'the process supervisor reports how the script `%s` exited and leaves no process behind',
    async (script, outcome) => {
      expect((await waitForRun(run(script))).outcome).toEqual(outcome);
      expect(processes('environ')).toEqual([]);
    },
  );

  test.skipIf(!asRoot || !existsSync('/proc/self/autogroup'))(
    "the process supervisor has batond's CPU share, and its programs have the normal one (needs root)",
    async () => {
      const script = 'echo $(cut -d " " -f 3 /proc/$PPID/autogroup /proc/self/autogroup)';
      expect((await waitForRun(run(script))).lastLine).toBe('-20 0');
    },
  );

  test.each([
    ['hangs', 'sleep 60'],
    ['ignores SIGTERM', "trap '' TERM; sleep 60"],
    ['exits with 0 on SIGTERM', "trap 'exit 0' TERM; sleep 60 & wait"],
    ['sends itself SIGSTOP', 'kill -STOP $$'],
    ['keeps forking detached processes', "trap '' TERM; while :; do (setsid sleep 60 &); sleep 0.02; done"],
    ['prints endlessly', "trap '' TERM; yes"],
  ])('a script that %s is killed at its timeout, with all its processes', async (_, script) => {
    const begunAt = performance.now();
    expect((await waitForRun(run(script, { withinMs: 400 }))).outcome).toEqual({ how: 'timed-out' });
    expect(performance.now() - begunAt).toBeGreaterThan(350);
    expect(processes('environ')).toEqual([]);
  });

  test('a monitor that passes finds the daemon of its own program among other runs, also after a restart of batond', async () => {
    const daemons = new Map<string, number[]>();
    for (const program of ['a', 'b', 'c']) {
      const id = run('sleep 60 & echo $!', { run: { ...newRun('start'), program }, leaves: true, undo: { start: [] } });
      daemons.set(id, [Number((await waitForRun(id, ({ outcome }) => outcome)).lastLine)]);
      await waitForRun(run('true'));
      run('sleep 60');
    }
    for (let round = 0; round < 2; round++) {
      for (const program of ['c', 'a', 'b']) {
        await waitForRun(run('true', { run: { ...newRun('monitor'), program }, watch: true }));
      }
      expect(watched).toEqual(daemons);
      keeper.close();
      connect();
    }
    expect(keeper.runs.filter(({ hasPassed }) => hasPassed)).toHaveLength(3);
  });

  test('the process supervisor logs the first 200 lines of 1 GiB of output and reports how many bytes it omitted', async () => {
    expect((await waitForRun(run('yes 1234567 | head -c 1G'))).outcome).toEqual({ how: 'exited', code: 0 });
    expect(said).toEqual([
      ...Array<string>(200).fill('1234567'),
      `(${2 ** 30 - 1600} more bytes of output are left out)`,
    ]);
  });

  test('a command gets a clean environment and inherits no file descriptor or blocked signal from the process supervisor', async () => {
    await waitForRun(run('env | cut -d= -f1 | sort | xargs; ls /proc/$$/fd; printf "no end\\033" >&2'));
    await waitForRun(run('', { command: ['/bin/grep', 'SigBlk', '/proc/self/status'] }));
    expect(said).toEqual(['HOME LC_ALL MARK PATH PWD', '0', '1', '2', 'no end ', 'SigBlk: 0000000000000000']);
  });

  test('the process supervisor refuses to run a program that is missing or writable by other users', async () => {
    writeFileSync(join(runDir, 'open'), '#!/bin/sh\n', { mode: 0o777 });
    execFileSync('chmod', ['0777', join(runDir, 'open')]);
    for (const path of ['/no/such', join(runDir, 'open')]) {
      expect(await waitForRun(run('', { command: [path] }))).toMatchObject({
        isBegun: false,
        outcome: { how: 'refused' },
      });
    }
  });

  test('if a command is allowed to leave background processes, they keep running until it is stopped with SIGTERM and then SIGKILL', async () => {
    const id = run(`(setsid sh -c "trap 'echo term' TERM; echo up; while :; do sleep 0.05; done" 2>&- &)`, {
      leaves: true,
    });
    await vi.waitUntil(() => said.includes('up'), WAIT_OPTIONS);
    keeper.post({ kind: 'end-program', id, graceMs: 500 });
    expect(await waitForRun(id)).toMatchObject({ outcome: { how: 'exited', code: 0 }, endedBy: 'order' });
    expect([said, processes('environ')]).toEqual([['up', 'term'], []]);
  });

  test('a command outlives the daemon, and the next daemon gets its exit status and output and stops it with the stored stop command', async () => {
    const id = run('sleep 0.3; echo meanwhile; sleep 60 &', {
      leaves: true,
      undo: { start: [], halt: ['/bin/echo', 'stored'] },
    });
    await waitForRun(id, ({ isBegun }) => isBegun);
    keeper.close();
    await vi.waitUntil(() => readFileSync(join(runDir, 'programs', id), 'utf8').includes('exited 0'), WAIT_OPTIONS);
    connect();
    expect(keeper.runs).toMatchObject([{ id, outcome: { code: 0 }, isGone: false }]);
    await waitForRun(run('', { run: newRun('halt'), command: null }));
    expect(said).toEqual(['meanwhile', 'stored']);
    expect(processes('environ')).toHaveLength(1);
  });

  test('the next daemon kills a command whose record file is lost', async () => {
    const id = run('sleep 60');
    await waitForRun(id, ({ isBegun }) => isBegun);
    keeper.close();
    rmSync(join(runDir, 'programs', id));
    connect();
    await vi.waitFor(() => expect(processes('environ')).toEqual([]), { timeout: 10_000 });
  });

  test.each(['baton-keeper', 'baton-run'])(
    'a command is killed when its %s process dies, and the next command still runs',
    async (name) => {
      const id = run('(setsid sleep 60 &)', { leaves: true });
      await waitForRun(id, ({ outcome }) => outcome);
      process.kill(Number(processes('cmdline').find((pid) => read(pid, 'comm') === `${name}\n`)), 'SIGKILL');
      expect((await waitForRun(id)).endedBy).toBe('loss');
      expect(processes('environ')).toEqual([]);
      expect((await waitForRun(run('true'))).outcome).toEqual({ how: 'exited', code: 0 });
    },
  );

  test("X4: the process supervisor does not run a queued start command if the node's lease has expired in the meantime", async () => {
    const id = run('true', { until: 1 });
    await vi.waitFor(() => expect(inputs).toEqual([{ kind: 'program-unsent', id }]), WAIT_OPTIONS);
  });

  test('an OCF agent removed from the configuration file is stopped with its stored parameters, and its secrets are masked', async () => {
    const halt = ['/bin/sh', '-c', 'echo $OCF_RESKEY_user $OCF_RESKEY_password'];
    const environment = { OCF_RESKEY_user: 'ali', OCF_RESKEY_password: 'sesame' };
    await waitForRun(
      run('true', { run: { ...newRun('start'), kind: 'ocf' }, environment, undo: { start: halt, halt } }),
    );
    const { lastLine } = await waitForRun(run('', { run: { ...newRun('halt'), kind: 'ocf' }, command: null }));
    expect([lastLine, said]).toEqual(['ali ***', ['ali ***']]);
  });

  test("an OCF agent's exit reason outlasts its later lines, which are still logged", async () => {
    const id = run('echo ocf-exit-reason:no disk; echo cleaning up', { run: { ...newRun('halt'), kind: 'ocf' } });
    const { lastLine } = await waitForRun(id);
    expect([lastLine, said.at(-1)]).toEqual(['ocf-exit-reason:no disk', 'cleaning up']);
  });

  test.each([300, 318, 319])(
    'a secret that begins at byte %i of a long output line is masked on both sides of the line split',
    async (at) => {
      const environment = { OCF_RESKEY_password: 'sesame-open-the-door-now' };
      const script = `printf '%${at}s%s.\\n' x $OCF_RESKEY_password`;
      await waitForRun(run(script, { run: { ...newRun('start'), kind: 'ocf' }, environment }));
      expect(said).toEqual([expect.stringMatching(/^ +x(?:\*{3}|se?)$/), '***.']);
    },
  );

  test('X5: a program that must never run on two nodes does not count as stopped while its process supervisor is unreachable, and is killed once that is reachable', async () => {
    const exclusive = { epoch: { term: 1, revision: 1 }, hasMonitor: false };
    const id = run('exec sleep 60', { run: { ...newRun('start'), kind: 'service', exclusive }, withinMs: null });
    await waitForRun(id, ({ isBegun }) => isBegun);
    keeper.close();
    const socket = join(runDir, 'programs/socket');
    renameSync(socket, `${socket}.away`);
    connect();
    expect(await waitForRun(id, ({ outcome }) => outcome)).toMatchObject({
      endedBy: 'loss',
      isStuck: true,
      isGone: false,
    });
    renameSync(`${socket}.away`, socket);
    keeper.open();
    await waitForRun(id);
    expect(processes('environ')).toEqual([]);
  });

  test.skipIf(whySharedDiskUnavailable())(
    `X5: a process that hangs in the kernel does not count as stopped ${whySharedDiskUnavailable() ?? ''}`,
    async () => {
      const shell = (script: string) => execFileSync('sh', ['-ec', script], { cwd: runDir, stdio: 'ignore' });
      shell('mkdir mnt; mkfs.ext4 image 4M; mount -o loop image mnt; fsfreeze --freeze mnt');
      const id = run(`echo late > ${runDir}/mnt/file`, { withinMs: 1500, awaitsStuck: true });
      try {
        expect(await waitForRun(id, (one) => one.isStuck ?? one.isGone)).toMatchObject({
          isStuck: true,
          isGone: false,
        });
      } finally {
        shell('fsfreeze --unfreeze mnt; umount --lazy mnt');
      }
      await waitForRun(id);
    },
  );
});

test('a command that the daemon recorded but never sent is reported as not run, and a truncated record is ignored', async () => {
  const noted = newRun('start');
  mkdirSync(join(runDir, 'programs'));
  writeProgramRunRecord(join(runDir, 'programs'), { run: noted, isTaken: false });
  writeFileSync(join(runDir, 'programs', 'ab-0'), '{"format":1,"ru');
  connect();
  await vi.waitFor(() => expect(inputs).toEqual([{ kind: 'program-unsent', id: noted.id }]), WAIT_OPTIONS);
  expect(keeper.runs).toEqual([]);
});

test.skipIf(!asRoot)(
  'when the run directory is full, start commands are refused but stop commands still run (needs root)',
  async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'none', runDir]);
    try {
      writeFileSync(join(runDir, 'filler'), Buffer.alloc(4096));
      connect();
      expect(JSON.stringify((await waitForRun(run('true'))).outcome)).toMatch(/refused.*ENOSPC/);
      expect((await waitForRun(run('true', { run: newRun('halt') }))).outcome).toEqual({ how: 'exited', code: 0 });
    } finally {
      execFileSync('umount', ['--lazy', runDir]);
    }
  },
);

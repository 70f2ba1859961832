/** Tests commands that run through a real launcher, started here without systemd, and commands that run as other users. */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { CommandLauncherClient } from '../../../drivers/agent/launcher.js';
import { runCommandInSandbox, runConfiguredCommand, type RunOptions } from '../../../drivers/agent/run-once.js';
import { keeperExecutablePath } from '../../../drivers/keeper/unit.js';
import { createTempDirectory } from '../../kit/directory.js';
import { programs, type Programs } from './inside-program.js';

const PATIENCE = { timeout: 20_000, interval: 20 };

describe.skipIf(process.getuid?.() !== 0)('the launcher (needs root)', () => {
  let made: Programs;
  const started: ChildProcess[] = [];
  const launcher = new CommandLauncherClient(() => {
    const folder = createTempDirectory('launcher', made.folder);
    started.push(spawn(keeperExecutablePath(), ['--launcher', folder], { stdio: 'ignore' }));
    return Promise.resolve(folder);
  });
  const run = (command: string[], options: Partial<RunOptions> = {}) =>
    runConfiguredCommand(command, { withinMs: 20_000, ...options }, async () => (await launcher.reserve())!);

  beforeAll(() => void (made = programs()));
  afterAll(() => {
    for (const one of started) one.kill('SIGKILL');
    made.remove();
  });

  test('the launcher passes arguments, stdin and a clean environment, and masks secrets', async () => {
    const path = made.write('echo', 'printf "%s|" "$@"; cat; echo "$A $HOME $VITEST" >&2; exit 7');
    const options = { stdin: 'pässword\n', environment: { A: 'b' }, secrets: ['pässword'] };
    expect(await run([path, '', '--', '$(id)'], options)).toMatchObject({
      outcome: { how: 'exited', code: 7 },
      output: '|--|$(id)|***\nb /root',
    });
  });

  test('the launcher reports a signal and a failed exec, and keeps the end of a long output', async () => {
    expect((await run([made.write('dies', 'kill $$')])).outcome).toEqual({ how: 'killed', signal: 'SIGTERM' });
    expect((await run(['/bin/true', 'x'.repeat(200_000)])).outcome).toEqual({
      how: 'refused',
      text: 'the command could not be started: E2BIG',
    });
    const { output } = await run([made.write('talks', 'seq 500000')]);
    expect([output.length <= (1 << 20) + 1, output.slice(-13)]).toEqual([true, '499999\n500000']);
  });

  test('the launcher kills the whole process group when a run is aborted', async () => {
    const mark = join(made.folder, 'pid');
    const ending = new AbortController();
    const answer = run([made.write('hangs', `sleep 60 & echo $! > ${mark}; wait`)], { signal: ending.signal });
    await vi.waitFor(() => expect(readFileSync(mark, 'utf8')).toMatch(/\n/), PATIENCE);
    ending.abort();
    expect((await answer).outcome).toEqual({ how: 'ended' });
    const stat = `/proc/${Number(readFileSync(mark, 'utf8'))}/stat`;
    await vi.waitFor(() => expect(existsSync(stat) ? readFileSync(stat, 'utf8') : ') Z').toContain(') Z'), PATIENCE);
    expect((await run(['/bin/sleep', '60'], { withinMs: 50 })).outcome).toEqual({ how: 'timed-out' });
  });

  test.each([
    ['through the launcher', run],
    ['without a launcher', (command: string[]) => runCommandInSandbox(command, '', 20_000)],
  ])('a background process of a command that runs %s survives its later output', async (how, start) => {
    const mark = join(made.folder, how.replaceAll(' ', '-'));
    const later = `for i in $(seq 1000); do [ -e ${mark}.go ] && break; sleep 0.02; done; seq 100000 && touch ${mark}.alive`;
    expect(await start([made.write('starts', `(${later}) & echo begun`)])).toMatchObject({ output: 'begun' });
    writeFileSync(`${mark}.go`, '');
    await vi.waitFor(() => expect(existsSync(`${mark}.alive`)).toBe(true), PATIENCE);
  });

  test('the launcher is restarted after it is killed, and a running command survives', async () => {
    const [begun, go] = [join(made.folder, 'begun'), join(made.folder, 'go')];
    const answer = run([made.write('waits', `touch ${begun}; until [ -e ${go} ]; do sleep 0.02; done`)]);
    await vi.waitFor(() => expect(existsSync(begun)).toBe(true), PATIENCE);
    const count = started.length;
    started.at(-1)!.kill('SIGKILL');
    await vi.waitFor(async () => expect((await launcher.open(), started.length)).toBe(count + 1), PATIENCE);
    await run(['/bin/touch', go]);
    expect((await answer).outcome).toEqual({ how: 'exited', code: 0 });
  });

  test('the launcher gives a command the IDs, groups and environment of its user', async () => {
    const home = execFileSync('getent', ['passwd', 'nobody'], { encoding: 'utf8' }).split(':')[5];
    const path = made.write('who', 'id; echo $HOME $USER $LOGNAME > /dev/stderr; grep CapEff /proc/self/status');
    const id = execFileSync('id', ['nobody'], { encoding: 'utf8' });
    expect((await run([path], { user: 'nobody' })).output).toBe(
      `${id}${home} nobody nobody\nCapEff:\t0000000000000000`,
    );
  });

  test('the launcher refuses to run a command as an unknown user', async () => {
    const { outcome } = await run(['/bin/true'], { user: 'no-such-user' });
    expect(outcome).toEqual({ how: 'refused', text: 'the user no-such-user does not exist on this host' });
  });

  test("the launcher runs a user's file only as that user, and only if no one else can modify it", async () => {
    const folder = join(made.folder, 'home');
    mkdirSync(folder, { mode: 0o700 });
    const path = made.write('home/own', 'exit 0');
    const link = join(made.folder, 'link');
    symlinkSync('home/own', link);
    for (const owned of [folder, path]) chownSync(owned, Number(execFileSync('id', ['-u', 'nobody']).toString()), 0);
    const outcomeAs = async (user?: string) => JSON.stringify((await run([link], { user })).outcome);
    expect(await outcomeAs('nobody')).toBe('{"how":"exited","code":0}');
    expect(await outcomeAs()).toMatch(/refused.*is owned by user/);
    expect(await outcomeAs('daemon')).toMatch(/refused.*is owned by user \d+, but must be owned by root or daemon/);
    chmodSync(path, 0o757);
    expect(await outcomeAs('nobody')).toMatch(/refused.*is world-writable/);
  });
});

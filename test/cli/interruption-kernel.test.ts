import { spawn, type ChildProcess } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, vi } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { runInterruptible } from '../../src/cli/interruption.js';

const baton = fileURLToPath(new URL('../../bin/baton.js', import.meta.url));

describe('interruptible work', () => {
  it.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
    '%s aborts interruptible work only once and waits for its cleanup',
    async (signal) => {
      const before = process.listenerCount(signal);
      let aborts = 0;
      const value = await runInterruptible(async (aborted) => {
        aborted.addEventListener('abort', () => aborts++);
        process.emit(signal, signal);
        process.emit(signal, signal);
        expect(String(aborted.reason)).toContain(signal);
        return 'cleaned up';
      });
      expect([value, aborts, process.listenerCount(signal)]).toEqual(['cleaned up', 1, before]);
    },
  );

  it('interruptible work that fails leaves no signal listener behind', async () => {
    const before = [process.listenerCount('SIGINT'), process.stdout.listenerCount('error')];
    await expect(runInterruptible(() => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
    expect([process.listenerCount('SIGINT'), process.stdout.listenerCount('error')]).toEqual(before);
  });
});

it('a command still exits with 0 if its reader closes the pipe early', async () => {
  const child = spawn(process.execPath, [baton, 'scenario', 'list'], { stdio: ['ignore', 'pipe', 'inherit'] });
  child.stdout.destroy();
  expect(await new Promise((resolve) => child.on('close', resolve))).toBe(0);
});

const reason = kernelLabUnavailableReason();

function commandOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
  } catch {
    return '';
  }
}

describe.skipIf(reason !== null)(`interrupting the demo on this kernel ${reason ?? ''}`, () => {
  /** Returns the namespaces and folders of the labs that the process created. */
  const left = (pid: number | undefined): string[] =>
    ['/run/netns', tmpdir()].flatMap((folder) => readdirSync(folder)).filter((name) => name.startsWith(`bt${pid}-`));

  const running = (pid: number | undefined): string[] =>
    readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .map(commandOf)
      .filter((command) => command.includes(`bt${pid}-`));

  async function demo(awaitedOutput: string): Promise<{ child: ChildProcess; ended: Promise<number | null> }> {
    // `detached` gives the child its own process group, like a terminal's foreground job.
    const child = spawn(process.execPath, [baton, 'demo'], { detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    const ended = new Promise<number | null>((resolve) => child.on('close', (code) => resolve(code)));
    await vi.waitUntil(() => output.includes(awaitedOutput), { timeout: 60_000, interval: 20 });
    return { child, ended };
  }

  it.each([
    ['Ctrl-C during lab setup', 'On this kernel', 'SIGINT'],
    ['Ctrl-C during the run', 'The cluster starts', 'SIGINT'],
    ['SIGTERM during the run', 'The cluster starts', 'SIGTERM'],
  ] as const)(
    'after %s, baton demo leaves no namespaces, folders or processes behind',
    { tags: 'release' },
    async (_name, awaitedOutput, signal) => {
      const { child, ended } = await demo(awaitedOutput);
      process.kill(-child.pid!, signal);
      expect(await ended).toBe(1);
      expect(left(child.pid)).toEqual([]);
      expect(running(child.pid)).toEqual([]);
    },
  );

  it('baton demo exits and cleans up when its reader closes the pipe', async () => {
    const { child, ended } = await demo('On this kernel');
    child.stdout!.destroy();
    expect(await ended).toBe(1);
    expect(left(child.pid)).toEqual([]);
  });
});

import { getEventListeners } from 'node:events';
import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { runTool, runToolSync, toolOutput, type ToolOptions } from '../../drivers/host-tool.js';

describe.each([
  ['runTool', runTool],
  ['runToolSync', runToolSync],
])('%s', (_, run) => {
  const shell = async (script: string, options?: ToolOptions) => run('/bin/sh', ['-c', script], options);

  test('passes the input and the environment, and returns both outputs', async () => {
    const input = '€'.repeat(100_000);
    const result = await shell('/bin/cat; echo $WORD$HOME >&2', { input, env: { WORD: 'only' } });
    expect(result).toMatchObject({ code: 0, failure: null, stdout: input, stderr: 'only\n' });
  });

  test.each([
    ['exit 3', 3, 'exited with 3'],
    ['kill -USR1 $$', 'SIGUSR1', 'was ended by SIGUSR1'],
    ['exec yes', 'ENOBUFS', 'printed more than 1000 bytes'],
    ['exec yes >&2', 'ENOBUFS', 'printed more than 1000 bytes'],
    ['head -c 1001 /dev/zero', 'ENOBUFS', 'printed more than 1000 bytes'],
    ['head -c 1000 /dev/zero', 0, null],
  ])('reports the end of "%s"', async (script, code, failure) => {
    expect(await shell(script, { outputMaxBytes: 1000 })).toMatchObject({ code, failure });
  });

  test('returns the exit code of a tool that does not read its input', async () => {
    expect(await shell('exit 4', { input: 'x'.repeat(1 << 22) })).toMatchObject({ code: 4 });
  });

  test.each([
    ['baton-no-such-tool', 'is not installed'],
    ['/etc/passwd', 'cannot be started (EACCES)'],
    ['/etc/passwd/tool', 'cannot be started (ENOTDIR)'],
  ])('reports that %s %s', async (program, failure) => {
    expect(await run(program, [])).toMatchObject({ failure, stdout: '', stderr: '' });
  });

  test('kills a hung tool that ignores SIGTERM', async () => {
    const { failure, stdout } = await shell('trap "" TERM; echo $$; exec sleep 600', { timeoutMs: 700 });
    expect(failure).toBe('timed out after 0.7 s');
    expect(stdout).toMatch(/^\d+\n$/);
    await expect.poll(() => existsSync(`/proc/${stdout.trim()}`), { timeout: 10_000 }).toBe(false);
  });

  test.each([
    ['wait', 'ETIMEDOUT'],
    ['exit', 0],
  ])('returns while a child holds the pipe of a tool that calls %s', async (last, code) => {
    const result = await shell(`sleep 600 & echo $!; ${last}`, { timeoutMs: 700 });
    expect(result.stdout).toMatch(/^\d+\n$/);
    expect(process.kill(Number(result.stdout))).toBe(true);
    expect(result.code).toBe(code);
  });
});

test('a signal cancels a tool before or after its start, and keeps no listener', async () => {
  const controller = new AbortController();
  const { signal } = controller;
  const running = runTool('sleep', ['600'], { signal });
  controller.abort();
  expect((await running).failure).toBe('was canceled');
  expect((await runTool('sleep', ['600'], { signal })).failure).toBe('was canceled');
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('toolOutput returns the output, or throws an error that names the command and the cause', async () => {
  expect(await toolOutput('echo', ['yes'])).toBe('yes\n');
  await expect(toolOutput('sh', ['-e'], { input: 'echo no >&2; false' })).rejects.toThrow('"sh -e" exited with 1: no');
  await expect(toolOutput('baton-no-such-tool', ['x'])).rejects.toThrow(/^baton-no-such-tool is not installed$/);
});

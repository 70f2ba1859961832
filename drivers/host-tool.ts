/**
 * Runs a tool of the host, such as `ip` or `systemctl`, to completion, with limits on its time and output. The tool
 * stays in the caller's process group, so that Ctrl-C or a supervisor ends both. Commands from the configuration file
 * are run by `agent/runner.ts` instead.
 */

import { spawn, spawnSync, type SpawnSyncOptions } from 'node:child_process';
import type { Ms } from '../src/base/time.js';

const TIMEOUT_MS: Ms = 30_000;
const OUTPUT_MAX_BYTES = 64 << 20;

export interface ToolOptions {
  /** If the tool has exited but its child keeps the output open, the wait ends here too, and the exit code counts. */
  timeoutMs?: Ms;
  /** The limit on standard output and standard error together. */
  outputMaxBytes?: number;
  input?: string;
  env?: NodeJS.ProcessEnv | undefined;
  signal?: AbortSignal | undefined;
}

export interface ToolResult {
  /** The exit code, or why there is none: a signal, ENOENT, ETIMEDOUT, ENOBUFS (too much output) or another errno. */
  code: number | string;
  /** The rest of a sentence about the tool, such as "is not installed", or null if it succeeded. */
  failure: string | null;
  stdout: string;
  stderr: string;
}

/** Returns the tool's result, however it ends. */
export function runTool(program: string, args: readonly string[], options: ToolOptions = {}): Promise<ToolResult> {
  const { timeoutMs = TIMEOUT_MS, outputMaxBytes = OUTPUT_MAX_BYTES, input, env, signal } = options;
  const output = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  return new Promise<ToolResult['code']>((resolve) => {
    if (signal?.aborted) return resolve('ECANCELED');
    const child = spawn(program, args, { env });
    // This does not wait for the tool to die, because one that is blocked on a hung disk survives SIGKILL.
    const finish = (code: ToolResult['code']): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
      resolve(code);
      if (child.pid === undefined) return;
      child.kill('SIGKILL');
      for (const pipe of child.stdio) pipe?.destroy();
      child.unref();
    };
    const cancel = (): void => finish('ECANCELED');
    const timer = setTimeout(() => finish(child.exitCode ?? 'ETIMEDOUT'), timeoutMs);
    signal?.addEventListener('abort', cancel);
    child.on('close', (code, killedBy) => finish(code ?? killedBy!));
    // After a start, an error only means that the tool could not be killed.
    child.on('error', (error) => child.pid ?? finish(errnoOf(error)));
    if (child.pid === undefined) return;
    let room = outputMaxBytes;
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].on('data', (bytes: Buffer) => {
        output[name].push(bytes.subarray(0, Math.max(room, 0)));
        room -= bytes.length;
        if (room < 0) finish('ENOBUFS');
      });
    }
    // The exit code explains why a tool did not read its input.
    child.stdin.on('error', () => undefined).end(input);
  })
    .catch(errnoOf)
    .then((code) => toResult(code, Buffer.concat(output.stdout), Buffer.concat(output.stderr), options));
}

/** Like `runTool`, but blocks until the tool is gone. `bytes` is the standard output before decoding. */
export function runToolSync(
  program: string,
  args: readonly string[],
  options: Omit<ToolOptions, 'signal'> & Pick<SpawnSyncOptions, 'killSignal' | 'stdio'> = {},
): ToolResult & { bytes: Buffer } {
  const { timeoutMs: timeout = TIMEOUT_MS, outputMaxBytes: maxBuffer = OUTPUT_MAX_BYTES, ...rest } = options;
  const ended = spawnSync(program, args, { killSignal: 'SIGKILL', timeout, maxBuffer, ...rest });
  const errno = ended.error && errnoOf(ended.error);
  // A tool that handles `killSignal` turns a timeout into an exit code of its own.
  const isCutShort = errno === 'ENOBUFS' || (errno === 'ETIMEDOUT' && ended.status !== 0);
  const code = isCutShort ? errno : (ended.status ?? ended.signal ?? errno!);
  const bytes = ended.stdout ?? Buffer.alloc(0);
  return { ...toResult(code, bytes, ended.stderr ?? Buffer.alloc(0), options), bytes };
}

/** Returns the tool's standard output. Throws an Error with the command line, the failure and the tool's message. */
export async function toolOutput(program: string, args: readonly string[], options?: ToolOptions): Promise<string> {
  const { code, failure, stdout, stderr } = await runTool(program, args, options);
  if (failure === null) return stdout;
  const subject = code === 'ENOENT' ? program : `"${[program, ...args].join(' ')}"`;
  const message = (stderr.trim() || stdout.trim()).slice(-4000);
  throw Object.assign(new Error(`${subject} ${failure}${message && `: ${message}`}`), { code, stderr });
}

const errnoOf = (error: NodeJS.ErrnoException): string => error.code ?? error.message;

function toResult(code: ToolResult['code'], stdout: Buffer, stderr: Buffer, options: ToolOptions): ToolResult {
  return { code, failure: describeFailure(code, options), stdout: stdout.toString(), stderr: stderr.toString() };
}

function describeFailure(code: ToolResult['code'], options: ToolOptions): string | null {
  if (typeof code === 'number') return code === 0 ? null : `exited with ${code}`;
  if (code === 'ENOENT') return 'is not installed';
  if (code === 'ETIMEDOUT') return `timed out after ${(options.timeoutMs ?? TIMEOUT_MS) / 1000} s`;
  if (code === 'ENOBUFS') return `printed more than ${options.outputMaxBytes ?? OUTPUT_MAX_BYTES} bytes`;
  if (code === 'ECANCELED') return 'was canceled';
  return code.startsWith('SIG') ? `was ended by ${code}` : `cannot be started (${code})`;
}

/** Runs the external programs that build a namespace lab and inject its faults: `ip`, `nft` and `cc`. */

import { spawn, type ChildProcess } from 'node:child_process';
import { runTool, toolOutput } from '../host-tool.js';

/** A scenario can run a baton command that waits for minutes. */
const TIMEOUT_MS = 15 * 60_000;
const STDERR_TAIL_LENGTH = 4000;

export interface ProcessResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** Runs a program to completion and returns its result, whatever the exit code. A missing program yields code 127. */
export async function runUnchecked(
  command: string,
  args: readonly string[],
  input = '',
  env?: NodeJS.ProcessEnv,
): Promise<ProcessResult> {
  const { code, failure, stdout, stderr } = await runTool(command, args, { input, env, timeoutMs: TIMEOUT_MS });
  if (typeof code === 'number') return { code, stdout, stderr };
  return { code: code === 'ENOENT' ? 127 : 128, stdout, stderr: `${stderr}${command} ${failure}` };
}

/** Runs a program and returns its stdout. Throws if it fails. */
export function runOrThrow(command: string, args: readonly string[], input = ''): Promise<string> {
  return toolOutput(command, args, { input, timeoutMs: TIMEOUT_MS });
}

/** Runs `ip` commands in one batch, on the host itself if `namespace` is undefined. Throws at the first failure. */
export async function runIpBatch(namespace: string | undefined, lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return;
  await runOrThrow('ip', [...(namespace ? ['-n', namespace] : []), '-batch', '-'], lines.join('\n') + '\n');
}

/** Runs one `ip -j` query and returns the parsed JSON. */
export async function queryIpJson<T>(namespace: string, args: readonly string[]): Promise<T[]> {
  const text = await runOrThrow('ip', ['-n', namespace, '-j', ...args]);
  return text.trim() === '' ? [] : (JSON.parse(text) as T[]);
}

/** Sets sysctls in a namespace. The keys are paths under /proc/sys, such as `net/ipv6/conf/all/disable_ipv6`. */
export async function setSysctls(namespace: string, values: Readonly<Record<string, string | number>>): Promise<void> {
  const script = Object.entries(values).map(([name, value]) => `echo ${value} > /proc/sys/${name}`);
  if (script.length > 0) await runOrThrow('ip', ['netns', 'exec', namespace, 'sh', '-ec', script.join('\n')]);
}

/** Loads nftables rules in a namespace. */
export async function loadNftRules(namespace: string, rules: string): Promise<void> {
  await runOrThrow('ip', ['netns', 'exec', namespace, 'nft', '-f', '-'], rules);
}

/** A background program in its own process group, which runs until it is stopped together with its children. */
export class BackgroundProcess {
  readonly #child: ChildProcess;
  readonly ended: Promise<void>;
  #stderrTail = '';

  constructor(command: string, args: readonly string[]) {
    this.#child = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe'], detached: true });
    this.ended = new Promise((resolve) => this.#child.on('close', () => resolve()).on('error', () => resolve()));
    this.#child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.#stderrTail = (this.#stderrTail + text).slice(-STDERR_TAIL_LENGTH);
    });
  }

  /** The last part of the program's stderr. */
  get stderrTail(): string {
    return this.#stderrTail.trim();
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Sends a signal to the program's whole process group. */
  signal(signal: NodeJS.Signals): void {
    if (!this.isRunning || this.#child.pid === undefined) return;
    try {
      process.kill(-this.#child.pid, signal);
    } catch {
      // The process has already exited.
    }
  }

  async stop(): Promise<void> {
    this.signal('SIGKILL');
    await this.ended;
  }
}

/** Runs a bundled explorer in a separate process, because a planted bug may crash or hang it. */

import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { SIMULATOR_FLAGS } from '../../src/simulation/simulator-flags.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import type { SeedResultLine, ExplorerRequest } from './subject.js';

export interface ExplorerProcessOptions {
  /** The bundled source, as returned by `MutantBuilder.build`. */
  explorer: string;
  order: ExplorerRequest;
  /** The wall-clock time limit, after which the process is killed. */
  withinMs: number;
  onSeed?: (line: SeedResultLine) => void;
  signal?: AbortSignal;
}

export interface ExplorerProcessResult {
  lines: SeedResultLine[];
  /** The reason why the process ended abnormally. It is null if the process exited normally. */
  broke: string | null;
}

export async function runExplorerProcess(options: ExplorerProcessOptions): Promise<ExplorerProcessResult> {
  const folder = createTempDirectory('mutant');
  try {
    const file = join(folder, 'explorer.mjs');
    await writeFile(file, options.explorer);
    return await runIn(file, options);
  } finally {
    removeDirectory(folder);
  }
}

function runIn(file: string, options: ExplorerProcessOptions): Promise<ExplorerProcessResult> {
  const { order, withinMs, onSeed, signal } = options;
  return new Promise((done, failed) => {
    const child = spawn(process.execPath, [...SIMULATOR_FLAGS, file, JSON.stringify(order)], {
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: withinMs,
      signal,
    });
    const lines: SeedResultLine[] = [];
    let stderrTail = '';
    createInterface({ input: child.stdout }).on('line', (text) => {
      const line = JSON.parse(text) as SeedResultLine;
      lines.push(line);
      onSeed?.(line);
    });
    child.stderr.on('data', (chunk: Buffer) => (stderrTail = (stderrTail + chunk.toString()).slice(-2000)));
    child.on('error', failed);
    child.on('close', (code, ended) => {
      const why = ended === null ? (stderrTail.trim().split('\n').at(-1) ?? '') : `no answer within ${withinMs} ms`;
      done({ lines, broke: code === 0 ? null : why });
    });
  });
}

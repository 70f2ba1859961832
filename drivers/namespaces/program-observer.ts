/** Observes when the instances of the lab's test program have finished their start, and when their processes are gone. */

import { readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProgramInterval } from '../lab.js';
import { monotonicMs } from './prober.js';
import { processesWith, STARTED_SUFFIX } from './programs.js';
import type { LabNetwork } from './wire-faults.js';

const LOOK_EVERY_MS = 20;
/** The process of a program may be created a moment after its start command has ended. */
const PROCESS_APPEARS_MS = 1000;

export class LabProgramObserver {
  readonly #folder: string;
  readonly #labNetwork: LabNetwork;
  readonly #intervals: ProgramInterval[] = [];
  /** Maps the process of each program that is up to its interval. */
  readonly #running = new Map<number, ProgramInterval>();

  /** Observes the program in `folder` until the lab ends. */
  constructor(folder: string, labNetwork: LabNetwork) {
    this.#folder = folder;
    this.#labNetwork = labNetwork;
    this.#observe().catch((error: Error) => labNetwork.signal.aborted || labNetwork.onFailure(error));
  }

  /** Returns the intervals, with times relative to `zero`. */
  intervals(zero: number): ProgramInterval[] {
    return this.#intervals.map((it) => ({ ...it, fromMs: it.fromMs - zero, toMs: it.toMs - zero }));
  }

  async #observe(): Promise<void> {
    while (!this.#labNetwork.signal.aborted) {
      for (const file of await readdir(this.#folder)) if (file.endsWith(STARTED_SUFFIX)) await this.#adopt(file);
      for (const [pid, interval] of this.#running) {
        if (await isAlive(pid)) continue;
        interval.toMs = monotonicMs();
        this.#running.delete(pid);
      }
      await sleep(LOOK_EVERY_MS);
    }
  }

  /** The program knows only its process ID within the lab, so its process is found by its environment. */
  async #adopt(file: string): Promise<void> {
    const path = join(this.#folder, file);
    const run = file.slice(0, -STARTED_SUFFIX.length);
    const [node, name] = run.split('.') as [string, string];
    const ageMs = Date.now() - (await stat(path)).mtimeMs;
    const fromMs = monotonicMs() - ageMs;
    // A node has no namespace for a moment while it boots.
    const [pid] = await processesWith(this.#labNetwork.namespaceOf(node), 'environ', `LAB_RUN=${run}`).catch(() => []);
    if (pid === undefined && ageMs < PROCESS_APPEARS_MS) return;
    const program = (await readFile(path, 'utf8')).trim();
    await rm(path);
    if (pid === undefined) return;
    const interval = { node, package: name, program, fromMs, toMs: Infinity };
    this.#intervals.push(interval);
    this.#running.set(pid, interval);
  }
}

async function isAlive(pid: number): Promise<boolean> {
  const status = await readFile(`/proc/${pid}/status`, 'latin1').catch(() => null);
  return status !== null && !/^State:\s+Z/m.test(status);
}

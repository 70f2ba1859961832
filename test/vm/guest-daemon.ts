/**
 * Runs batond in the guest and follows it through its log, which contains its events, because a `baton` command takes
 * ten seconds there.
 */

import { stringify } from 'yaml';
import { poll } from '../kit/wait.js';
import type { VirtualMachine } from './machine.js';

const READY_WITHIN_MS = 400_000;
const POLL_INTERVAL_MS = 300;
const LOG = '/tmp/batond.log';

export interface LogLine {
  /** The time on the guest's clock, in ISO 8601 format. */
  time: string;
  event?: string;
  msg: string;
  nic?: string;
  from?: string;
  to?: string;
  cause?: string;
  evidence?: Record<string, unknown>;
}

export class GuestDaemon {
  readonly #machine: VirtualMachine;

  private constructor(machine: VirtualMachine) {
    this.#machine = machine;
  }

  /** Starts batond, and resolves when it reports that it is ready. `key` is 64 hex digits. */
  static async start(
    machine: VirtualMachine,
    node: string,
    cluster: object,
    key = 'ba'.repeat(32),
  ): Promise<GuestDaemon> {
    const file = Buffer.from(stringify({ cluster: 'drill', key: '/tmp/key', ...cluster })).toString('base64');
    await machine.runOrThrow(`echo ${file} | busybox base64 -d > /tmp/cluster.yaml`);
    await machine.runOrThrow(`echo ${key} > /tmp/key && chmod 600 /tmp/key && mkdir -p /tmp/run /tmp/state`);
    const places = '--config /tmp/cluster.yaml --run-dir /tmp/run --state-dir /tmp/state';
    // An idle batond optimizes its code in one burst, which stalls an emulated processor for longer than a lease.
    const daemonWords = `env NODE_OPTIONS=--jitless node bin/baton.js daemon --node ${node} ${places}`;
    await machine.runOrThrow(`(setsid sh -c 'echo $$ > /tmp/batond.pid; exec ${daemonWords}' > ${LOG} 2>&1 &)`);
    const daemon = new GuestDaemon(machine);
    await daemon.until((line) => line.msg === 'ready', 'ready', READY_WITHIN_MS);
    return daemon;
  }

  /** Returns the current number of log lines, for use as the `since` argument. */
  async mark(): Promise<number> {
    return Number(await this.#machine.runOrThrow(`wc -l < ${LOG}`));
  }

  async log(since = 0): Promise<LogLine[]> {
    return linesOf(await this.#machine.runOrThrow(`tail -n +${since + 1} ${LOG}`)).flatMap(parsed);
  }

  /** Resolves to the first matching log line after `since`. On timeout, it rejects with the end of the log. */
  async until(matches: (line: LogLine) => boolean, what: string, withinMs: number, since = 0): Promise<LogLine> {
    let linesRead = since;
    const findInNewLines = async (): Promise<LogLine | undefined> => {
      const lines = linesOf(await this.#machine.runOrThrow(`tail -n +${linesRead + 1} ${LOG}`));
      linesRead += lines.length;
      return lines.flatMap(parsed).find(matches);
    };
    const found = await poll(findInNewLines, { withinMs, everyMs: POLL_INTERVAL_MS });
    if (found) return found;
    const tail = await this.#machine.run(`tail -n 30 ${LOG}`);
    throw new Error(`the guest's batond: not ${what} within ${withinMs / 1000} s\n${tail.text}`);
  }
}

/** Returns only the complete lines, because the last one may still be being written. */
function linesOf(text: string): string[] {
  return text.split('\n').slice(0, -1);
}

/** Parses a log line, and skips lines that are not JSON, such as Node.js warnings. */
function parsed(line: string): LogLine[] {
  try {
    return [JSON.parse(line) as LogLine];
  } catch {
    return [];
  }
}

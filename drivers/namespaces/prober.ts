/** Runs the native prober (the C files in `prober`) in a network namespace and collects its reports. */

import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { ObservedAnnouncement, ClientProbeReport, TcpConnectionReport } from '../lab.js';
import { compileLabProgram, labProgramPath } from './lab-program.js';

/** The prober's report that a MAC was seen on a switch port (prober/ports.c). */
export interface MacOnPortReport {
  port: string;
  mac: string;
  at: number;
}

/** Returns this host's monotonic time in milliseconds. The prober, the daemons and the lab all share this clock. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

export const proberExecutablePath = (): string => labProgramPath('prober');
export const compileProber = (): Promise<string> => compileLabProgram('prober');

/** One JSON line from the prober. The keys that are present identify its kind (see `say` in the prober's C files). */
interface ProberLine {
  ready?: number;
  probe?: string;
  tcp?: string;
  announced?: string;
  multicast?: number;
  at?: number;
  from?: number;
  to?: number;
  dark?: number;
  sent?: number;
  answered?: number;
  lost?: number;
  duplicated?: number;
  state?: string;
  lastIn?: number;
  round?: number;
  asked?: number;
  who?: string;
  replayed?: number;
  port?: string;
  mac?: string;
  form?: ObservedAnnouncement['form'];
}

/** The start of a round of ownership probes, or one reply in that round (prober/watcher.c). */
export type AddressOwnerProbeReport =
  | { round: number; asked: number }
  | { round: number; who: string; at: number; mac: string };

interface Gap {
  from: number;
  to: number;
}

interface Probed {
  sent: number;
  answered: number;
  lost?: number;
  duplicated?: number;
  gaps: Gap[];
  unreachableSince: number | null;
}

interface Connected {
  state: string;
  lastIn: number;
  pauses: Gap[];
}

/** Shorter pauses do not count as gaps. This matches `OUTAGE_THRESHOLD_MS` in prober/ping.c. */
const GAP_MIN_MS = 5;
/** A connection counts as alive if it received bytes within this time. Its reports arrive every 200 ms. */
const ALIVE_WITHIN_MS = 1000;
const REPORT_EACH_MS = 200;

export class NetworkProbeProcess {
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  readonly #owner: string;
  readonly #probed: Record<string, Probed> = {};
  readonly #connected: Record<string, Connected> = {};
  readonly #announcements: ObservedAnnouncement[] = [];
  readonly #datagrams: number[] = [];
  readonly #onWatched: ((watched: AddressOwnerProbeReport) => void) | undefined;
  #onMacSeen: ((report: MacOnPortReport) => void) | undefined;
  #onReplayed: ((count: number) => void) | null = null;
  #stderr = '';

  private constructor(
    program: string,
    namespace: string,
    owner: string,
    args: readonly string[],
    onWatched?: (watched: AddressOwnerProbeReport) => void,
  ) {
    this.#owner = owner;
    this.#onWatched = onWatched;
    this.#child = spawn('ip', ['netns', 'exec', namespace, program, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#ended = new Promise((resolve) => this.#child.on('close', () => resolve()).on('error', () => resolve()));
    this.#child.stderr!.setEncoding('utf8').on('data', (text: string) => (this.#stderr += text));
  }

  /** Starts the prober and resolves once it is ready. If it fails, this throws an Error with its stderr. */
  static async start(
    program: string,
    namespace: string,
    owner: string,
    args: readonly string[],
    onWatched?: (watched: AddressOwnerProbeReport) => void,
  ): Promise<NetworkProbeProcess> {
    const prober = new NetworkProbeProcess(program, namespace, owner, args, onWatched);
    await new Promise<void>((resolve, reject) => {
      createInterface({ input: prober.#child.stdout! }).on('line', (line) => {
        const report = JSON.parse(line) as ProberLine;
        if (report.ready !== undefined) resolve();
        else prober.#handleLine(report);
      });
      void prober.#ended.then(() =>
        reject(new Error(`the test client on ${owner} failed: ${prober.#stderr.trim() || 'it exited unexpectedly'}`)),
      );
    });
    return prober;
  }

  #handleLine(report: ProberLine): void {
    if (report.probe !== undefined) {
      this.#handleProbe(report.probe, report);
    } else if (report.tcp !== undefined) {
      this.#handleConnection(report.tcp, report);
    } else if (report.round !== undefined) {
      this.#onWatched?.(report as AddressOwnerProbeReport);
    } else if (report.port !== undefined) {
      this.#onMacSeen?.(report as MacOnPortReport);
    } else if (report.replayed !== undefined) {
      this.#onReplayed?.(report.replayed);
    } else if (report.multicast !== undefined) {
      this.#datagrams.push(report.multicast);
    } else if (report.announced !== undefined) {
      this.#announcements.push({
        at: report.at!,
        client: this.#owner,
        address: report.announced,
        mac: report.mac!,
        form: report.form!,
      });
    }
  }

  #handleProbe(address: string, report: ProberLine): void {
    const probed = (this.#probed[address] ??= { sent: 0, answered: 0, gaps: [], unreachableSince: null });
    if (report.dark !== undefined) probed.unreachableSince = report.dark;
    if (report.to !== undefined) {
      if (report.to - report.from! > GAP_MIN_MS) probed.gaps.push({ from: report.from!, to: report.to });
      probed.unreachableSince = null;
    }
    const { sent, answered, lost, duplicated } = report;
    if (sent !== undefined) Object.assign(probed, { sent, answered, lost, duplicated });
  }

  #handleConnection(address: string, report: ProberLine): void {
    const connected = (this.#connected[address] ??= { state: 'idle', lastIn: 0, pauses: [] });
    if (report.to !== undefined) connected.pauses.push({ from: report.from!, to: report.to });
    if (report.state !== undefined) Object.assign(connected, { state: report.state, lastIn: report.lastIn });
  }

  /** Returns the ping results since `zero`, with times in milliseconds relative to it. */
  probes(zero: number): ClientProbeReport[] {
    return Object.entries(this.#probed).map(([address, { gaps, unreachableSince, ...counts }]) => {
      const open = unreachableSince === null ? [] : [{ from: unreachableSince, to: monotonicMs() }];
      return {
        client: this.#owner,
        address,
        ...counts,
        gaps: since(zero, [...gaps, ...open]).map(({ from, to }) => ({ fromMs: from, toMs: to })),
      };
    });
  }

  connections(zero: number): TcpConnectionReport[] {
    return Object.entries(this.#connected).map(([address, { state, lastIn, pauses }]) => {
      const silentMs = monotonicMs() - lastIn;
      const waiting = silentMs > ALIVE_WITHIN_MS ? [{ from: lastIn, to: monotonicMs() }] : [];
      const lengths = since(zero, [...pauses, ...waiting]).map(({ from, to }) => to - from);
      const alive = state === 'alive' && silentMs < ALIVE_WITHIN_MS + REPORT_EACH_MS;
      return { client: this.#owner, address, alive, pauseMaxMs: Math.max(0, ...lengths) };
    });
  }

  announcements(zero: number): ObservedAnnouncement[] {
    return this.#announcements.map((seen) => ({ ...seen, at: seen.at - zero }));
  }

  /** Returns the number of multicast datagrams received since the given monotonic time. */
  datagramsSince(at: number): number {
    return this.#datagrams.filter((arrived) => arrived >= at).length;
  }

  /** Makes the prober process resend all frames that it has recorded, and resolves to their number. */
  async replay(): Promise<number> {
    const count = new Promise<number>((resolve) => (this.#onReplayed = resolve));
    this.#child.kill('SIGUSR1');
    return Promise.race([
      count,
      this.#ended.then(() => {
        throw new Error(`the test client on ${this.#owner} failed: ${this.#stderr.trim() || 'it exited unexpectedly'}`);
      }),
    ]);
  }

  /** Registers a handler for reports of a MAC on a switch port. The first reports may arrive right after `start`. */
  onMacSeen(handler: (report: MacOnPortReport) => void): void {
    this.#onMacSeen = handler;
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }
}

/** Returns the gaps that end after `zero`, clipped to start there and with times relative to it. */
function since(zero: number, gaps: readonly Gap[]): Gap[] {
  return gaps.filter((gap) => gap.to > zero).map((gap) => ({ from: Math.max(0, gap.from - zero), to: gap.to - zero }));
}

/**
 * Replays flight recordings through the state machine: the same inputs give the same decisions and the same events.
 * Recordings of several nodes are merged on a common clock, and the invariants are checked as in a scenario run, as far
 * as the recordings allow.
 *
 * The timeline always consists of the recorded events. The simulation adds the invariants and the owners of addresses,
 * and ends at the first input for which it disagrees with a recording, because later inputs answer actions that the
 * simulated node did not take.
 *
 *   files ─▶ recordings ─▶ common clock ─▶ merged inputs ─▶ recorded events ─▶ timeline
 *                                                 └─▶ players, while they agree ─▶ recorded facts ─▶ invariants
 */

import type { OwnershipInterval } from '../../../drivers/lab.js';
import type { Ms } from '../../base/time.js';
import type { RecordedInput } from '../../core/io/recording.js';
import type { OperatorRequest } from '../../core/request.js';
import type { JournalEntry } from '../../core/status.js';
import type { ScenarioLayout } from '../../render/charts/site-layout.js';
import type { InvariantName } from '../invariant/invariant.js';
import { alignRecordingClocks, INPUTS_PER_PROGRESS_REPORT, type CrossNodeClockAlignment } from './clock.js';
import { statusToInitialEvents } from './initial-events.js';
import { RecordingPlayer, type ReplayDifference } from './player.js';
import { RecordedClusterFacts } from './recorded-facts.js';
import { layoutFromConfig } from './recorded-layout.js';
import { openRecording, readRecordedInputs, RecordingError, type RecordingFile } from './recording-file.js';

export { RecordingError } from './recording-file.js';

export interface ReplayOptions {
  /** The time at which the replay stops, relative to the start of the first recording. */
  untilMs?: Ms;
  /** Called for each recorded event. */
  onLine?: (line: ReplayedEventLogEntry) => void;
  /** Called once, when the simulation first disagrees with a recording. */
  onSimulationEnd?: (at: Ms) => void;
  /**
   * Called periodically with the number of inputs read. `clocks` marks the first pass, which only aligns the clocks
   * before any event is reported.
   */
  onProgress?: (inputs: number, what: 'clocks' | 'journal') => void;
}

export interface ReplayedEventLogEntry {
  /** The time on the common clock, in milliseconds since the start of the first recording. */
  at: Ms;
  node: string;
  entry: JournalEntry;
}

/** The replayed part of one daemon run, which consists of one recording or several consecutive ones. */
export interface ReplayedRun {
  node: string;
  fromMs: Ms;
  toMs: Ms;
}

export interface ReplayedRecording {
  path: string;
  node: string;
  /** The version of baton that wrote the recording. */
  version: string;
  inputs: number;
  cutShort: boolean;
  /** The first difference between the replayed and the recorded events. It is absent if they agree. */
  differs?: ReplayDifference & { at: Ms };
  /** Set if the simulated events had different wording or evidence keys, which does not count as a difference. */
  reworded?: true;
}

export interface ReplayReport {
  cluster: string;
  recordings: ReplayedRecording[];
  /** How the recordings' clocks were aligned, and the maximum error between them. */
  clock: Pick<CrossNodeClockAlignment, 'kind' | 'uncertaintyMs'>;
  /** The invariants that were checked. */
  invariants: InvariantName[];
  /** The recorded events. Simulated events never appear here. */
  timeline: ReplayedEventLogEntry[];
  /** The initial state of recordings that begin mid-run. These entries are not changes and appear in no event log. */
  standing: ReplayedEventLogEntry[];
  /** The daemon runs. Their times, and the times in the following fields, use the timeline's clock. */
  runs: ReplayedRun[];
  /** The operator requests that each node's daemon received. */
  asked: { at: Ms; node: string; request: OperatorRequest }[];
  /**
   * The ownership periods of the virtual IPs, derived from the observed kernel state and the daemons' nftables
   * updates.
   */
  holds: OwnershipInterval[];
  /** The layout of the site, under the name that `--json` prints. */
  setting: ScenarioLayout;
  /** The time up to which the recordings were replayed. */
  endedAt: Ms;
  /**
   * The time up to which the invariant checks and the address owners in `holds` are valid. It is before `endedAt` if
   * the simulation disagreed with a recording.
   */
  simulatedToMs: Ms;
  /** The first violation. Later ones are often its consequences, and are not reported. */
  violation?: { invariant: InvariantName; at: Ms; text: string };
}

/** Returns the nodes that wrote these recordings. Throws the same errors as `replayRecordings`. */
export async function recordedNodes(paths: readonly string[]): Promise<string[]> {
  const nodes = new Set<string>();
  for (const path of paths) nodes.add((await openRecording(path)).start.node);
  return [...nodes];
}

/**
 * Replays the recordings. Throws a `RecordingError` if the files are invalid, and a `NodeJS.ErrnoException` if one
 * cannot be read.
 */
export async function replayRecordings(paths: readonly string[], options: ReplayOptions = {}): Promise<ReplayReport> {
  const tapes: RecordingFile[] = [];
  for (const path of paths) tapes.push(await openRecording(path));
  assertCompatible(tapes);
  const clock = await alignRecordingClocks(tapes, (inputs) => options.onProgress?.(inputs, 'clocks'));
  return new Replay(tapes, clock, options).run();
}

/** Checks that all recordings belong to the same cluster and that none is given twice. */
function assertCompatible(tapes: readonly RecordingFile[]): void {
  const [first, ...others] = tapes as [RecordingFile, ...RecordingFile[]];
  const seen = new Map<string, RecordingFile>();
  for (const tape of [first, ...others]) {
    const { cluster, node, incarnation, at } = tape.start;
    if (cluster.name !== first.start.cluster.name) {
      throw new RecordingError(
        `${tape.path} belongs to cluster ${cluster.name}, but ${first.path} belongs to cluster ${first.start.cluster.name}. Replay each cluster separately.`,
      );
    }
    const same = seen.get(`${node} ${incarnation} ${at}`);
    if (same !== undefined) {
      throw new RecordingError(`${tape.path} and ${same.path} are the same recording. Specify it only once.`);
    }
    seen.set(`${node} ${incarnation} ${at}`, tape);
  }
}

/** The playback state of one recording. */
interface Playback {
  tape: RecordingFile;
  player: RecordingPlayer;
  entries: AsyncGenerator<RecordedInput>;
  next: RecordedInput | null;
  at: Ms;
  /** The number of inputs read so far, including those that were not simulated. */
  inputs: number;
  /** The timeline time at which the simulation first disagreed with this recording. */
  differsAt?: Ms;
}

class Replay {
  readonly #tapes: readonly RecordingFile[];
  readonly #clock: CrossNodeClockAlignment;
  readonly #options: ReplayOptions;
  readonly #scene: RecordedClusterFacts;
  readonly #from: Ms;
  readonly #timeline: ReplayedEventLogEntry[] = [];
  readonly #initialState: ReplayedEventLogEntry[] = [];
  readonly #playbacks: Playback[] = [];
  /** The daemon runs, keyed by node and incarnation (the ID of one daemon start). */
  readonly #runs = new Map<string, ReplayedRun>();
  readonly #asked: ReplayReport['asked'] = [];
  #violation: ReplayReport['violation'];
  #inputs = 0;
  #endedAt: Ms = 0;
  #isSimulating = true;

  constructor(tapes: readonly RecordingFile[], clock: CrossNodeClockAlignment, options: ReplayOptions) {
    this.#tapes = tapes;
    this.#clock = clock;
    this.#options = options;
    this.#from = Math.min(...tapes.map((tape) => clock.of(tape, tape.start)));
    const clusters = tapes.map(({ start }) => start.cluster);
    const violated = (invariant: InvariantName, text: string): void => {
      this.#violation ??= { invariant, at: this.#scene.now() - this.#from, text };
    };
    this.#scene = new RecordedClusterFacts(clusters, this.#from, violated, { isEstimated: clock.uncertaintyMs > 0 });
  }

  async run(): Promise<ReplayReport> {
    const until = this.#from + (this.#options.untilMs ?? Infinity);
    const playbacks: Playback[] = [];
    for (const tape of this.#tapes) {
      const at = this.#clock.of(tape, tape.start);
      const playback: Playback = {
        tape,
        player: new RecordingPlayer(tape),
        entries: readRecordedInputs(tape),
        next: null,
        at,
        inputs: 0,
      };
      this.#playbacks.push(playback);
      if (await this.#read(playback)) playbacks.push(playback);
    }
    while (playbacks.length > 0) {
      const playback = playbacks.reduce((first, other) => (other.at < first.at ? other : first));
      if (playback.at > until) break;
      if (this.#isSimulating) this.#scene.advance(playback.at);
      this.#play(playback);
      if (await this.#read(playback)) continue;
      playbacks.splice(playbacks.indexOf(playback), 1);
      // Identify the daemon run of this recording, because the run has not ended if another recording of it follows.
      const { node, incarnation } = playback.tape.start;
      const goesOn = playbacks.some(({ tape: { start } }) => start.node === node && start.incarnation === incarnation);
      if (!goesOn && this.#isSimulating) this.#scene.end(node);
    }
    for (const { entries } of playbacks) await entries.return(undefined);
    return this.#report();
  }

  async #read(playback: Playback): Promise<boolean> {
    const read = await playback.entries.next();
    if (read.done === true) return false;
    playback.next = read.value;
    // Keep the time monotonic, because an estimated clock must not run backward.
    playback.at = Math.max(playback.at, this.#clock.of(playback.tape, read.value));
    return true;
  }

  #play(playback: Playback): void {
    const { player, next, at, tape } = playback;
    const { node, incarnation } = tape.start;
    const relativeMs = at - this.#from;
    const known = this.#runs.get(`${node} ${incarnation}`);
    if (known === undefined && tape.start.state !== null) this.#restoreSnapshot(player, relativeMs);
    const run = known ?? { node, fromMs: relativeMs, toMs: relativeMs };
    this.#runs.set(`${node} ${incarnation}`, { ...run, toMs: relativeMs });
    const { input } = next!;
    if (input.kind === 'operator-asked') this.#asked.push({ at: relativeMs, node, request: input.request });
    this.#endedAt = relativeMs;
    playback.inputs++;
    if (player.differs === null) this.#simulate(playback, relativeMs);
    for (const entry of next!.journal ?? []) {
      const line = { at: relativeMs, node, entry };
      this.#timeline.push(line);
      this.#options.onLine?.(line);
    }
    if (++this.#inputs % INPUTS_PER_PROGRESS_REPORT === 0) this.#options.onProgress?.(this.#inputs, 'journal');
  }

  /**
   * Simulates one input. The invariants need all nodes, so one disagreement ends their checking. The other recordings
   * are still compared.
   */
  #simulate(playback: Playback, at: Ms): void {
    const { player, next } = playback;
    try {
      if (this.#isSimulating) this.#scene.play(player, next!);
      else player.step(next!);
    } catch (error) {
      player.giveUp(next!, playback.inputs, error);
    }
    if (player.differs === null) return;
    playback.differsAt = at;
    if (this.#isSimulating) this.#options.onSimulationEnd?.(at);
    this.#isSimulating = false;
  }

  /** Starts a node from the snapshot in its recording, without the earlier history. */
  #restoreSnapshot(player: RecordingPlayer, at: Ms): void {
    const { node, at: own } = player.tape.start;
    if (this.#isSimulating) this.#scene.restore(player);
    for (const entry of statusToInitialEvents(player.machine.status(own))) this.#initialState.push({ at, node, entry });
  }

  #report(): ReplayReport {
    const { kind, uncertaintyMs } = this.#clock;
    const simulatedToMs = this.#scene.now() - this.#from;
    return {
      cluster: this.#scene.cluster.name,
      recordings: this.#playbacks.map(({ tape, inputs, differsAt, player: { differs, isReworded } }) => ({
        path: tape.path,
        node: tape.start.node,
        version: tape.start.version,
        inputs,
        cutShort: tape.cutShort,
        ...(differs && { differs: { ...differs, at: differsAt! } }),
        ...(isReworded && { reworded: true as const }),
      })),
      clock: { kind, uncertaintyMs },
      invariants: this.#scene.invariants.names,
      timeline: this.#timeline,
      standing: this.#initialState,
      runs: [...this.#runs.values()],
      asked: this.#asked,
      holds: this.#scene.ownership.all(),
      setting: layoutFromConfig(this.#scene.cluster),
      endedAt: Math.max(this.#endedAt, simulatedToMs),
      simulatedToMs,
      ...(this.#violation && { violation: this.#violation }),
    };
  }
}

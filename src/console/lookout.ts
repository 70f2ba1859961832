/** Asks batond for its status: often while somebody watches, else seldom, and soon after each line of its journal. */
import { hintsOf, nicsByNet, windowMs } from '../cli/full-polling.js';
import { culprits } from '../cli/output/culprit.js';
import { matrices, type Matrix } from '../cli/output/links-text.js';
import type { DaemonStatus } from '../client/document.js';
import type { Charge } from '../companion/duty.js';
import { wiringOf, type Hearing } from '../drill/foresight/wiring.js';
import { splitOf, verdictsOn } from './accused.js';
import { Past } from './past.js';
import { isHeard, type Sight } from './sight.js';

/** From one look to the next, and from a line of the journal to the look that it causes. */
const WATCHED = { eachMs: 400, afterLineMs: 40 };
const ALONE = { eachMs: 10_000, afterLineMs: 1000 };
const SILENT_AFTER_MS = 1500;
/** Hearing that is split for so long is no accident of one window. */
const LEARNT_AFTER_MS = 1000;

export class Lookout {
  readonly past = new Past();
  /** The last one; null before the first. */
  sight: Sight | null = null;
  /** batond has not answered the last question. */
  isSilent = false;
  onChange = (): void => {};
  readonly #charge: Pick<Charge, 'cluster' | 'control' | 'signal'>;
  #pace = ALONE;
  #timer: NodeJS.Timeout | undefined;
  #dueAt = Infinity;
  #isAsking = false;
  /** Net → since when it is seen to poll fully, and to be split. */
  readonly #fullSince = new Map<string, number>();
  readonly #splitSince = new Map<string, number>();
  /** Net → its hearing when a trunk was last broken: only then do switches show. */
  readonly #learnt = new Map<string, Hearing[]>();

  constructor(charge: Pick<Charge, 'cluster' | 'control' | 'signal'>) {
    this.#charge = charge;
  }

  /** It goes on until the charge's signal. */
  start(): void {
    this.#charge.signal.addEventListener('abort', () => clearTimeout(this.#timer));
    void this.#follow();
    this.#lookIn(0);
  }

  setWatched(isWatched: boolean): void {
    this.#pace = isWatched ? WATCHED : ALONE;
    if (isWatched) this.#lookIn(0);
  }

  async #follow(): Promise<void> {
    for await (const line of this.#charge.control.events({ follow: true })) {
      if (this.#charge.signal.aborted) return;
      this.past.takeLine(line);
      this.#lookIn(this.#pace.afterLineMs);
    }
  }

  /** Unless one is due earlier. */
  #lookIn(ms: number): void {
    if (this.#charge.signal.aborted || performance.now() + ms >= this.#dueAt) return;
    this.#dueAt = performance.now() + ms;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#look(), ms);
  }

  async #look(): Promise<void> {
    this.#dueAt = Infinity;
    if (this.#isAsking) return;
    this.#isAsking = true;
    const patience = setTimeout(() => this.#tell(true), SILENT_AFTER_MS);
    const daemon = await this.#charge.control.status().catch(() => null);
    clearTimeout(patience);
    this.#isAsking = false;
    if (daemon !== null) this.#take(daemon);
    this.#tell(daemon === null);
    this.#lookIn(this.#pace.eachMs);
  }

  #tell(isSilent: boolean): void {
    this.isSilent = isSilent;
    this.onChange();
  }

  #take(daemon: DaemonStatus): void {
    const { cluster } = this.#charge;
    this.past.takeStatus(daemon.status);
    const judged = matrices(daemon, nicsByNet(cluster), hintsOf(cluster)).map((matrix) => this.#judge(matrix, daemon));
    const wiring = wiringOf(cluster, [...this.#learnt.values()].flat());
    this.sight = { cluster, daemon, wallMs: Date.now(), wiring, matrices: judged };
  }

  /** Until a whole window of full polling has passed, an empty place in the matrix accuses nobody. */
  #judge(matrix: Matrix, { status }: DaemonStatus): Matrix {
    const lastedMs = (since: Map<string, number>, holds: boolean): number => {
      if (!holds) since.delete(matrix.net);
      else if (!since.has(matrix.net)) since.set(matrix.net, status.now);
      return status.now - (since.get(matrix.net) ?? Infinity);
    };
    const isWhole = lastedMs(this.#fullSince, matrix.polling === 'full') >= windowMs(this.#charge.cluster.timing);
    const split = splitOf(matrix, status);
    // With a node missing, the sides may as well be those of a firewall.
    const isSplit = split.length > 0 && status.peers.every(({ node }) => isHeard(status, node));
    if (lastedMs(this.#splitSince, isSplit) >= LEARNT_AFTER_MS) this.#learnt.set(matrix.net, matrix.heard);
    if (isWhole) return matrix;
    // On both sides of a broken trunk every NIC goes on speaking.
    if (isSplit) return { ...matrix, polling: 'full', suspicions: culprits(matrix.nics, matrix.heard) };
    return { ...matrix, polling: 'light', suspicions: [...split, ...verdictsOn(matrix.nics, status)] };
  }
}

/** Asks batond for its status: often while somebody watches, else seldom, and soon after each line of its journal. */
import { setTimeout as sleep } from 'node:timers/promises';
import { hintsOf, nicsByNet, windowMs } from '../cli/full-polling.js';
import { culprits } from '../cli/output/culprit.js';
import { matrices, type Matrix } from '../cli/output/links-text.js';
import type { DaemonStatus, JournalLine } from '../client/document.js';
import { isHeard } from '../client/heard.js';
import type { Charge } from '../companion/duty.js';
import { wiringOf, type Hearing } from '../drill/foresight/wiring.js';
import { splitOf, verdictsOn } from './accused.js';
import { Inquiry } from './inquiry.js';
import { Past } from './past.js';
import type { Sight } from './sight.js';
import type { Troubles } from './troubles.js';

/** From one look to the next, and from a line of the journal to the look that it causes. */
const WATCHED = { eachMs: 400, afterLineMs: 40 };
const ALONE = { eachMs: 10_000, afterLineMs: 1000 };
const SILENT_AFTER_MS = 1500;
/** Hearing that is split for so long is no accident of one window. */
const LEARNT_AFTER_MS = 1000;
const FOLLOW_AGAIN_MS = 2000;

/** It runs on timers, where a throw would end the whole companion. So what fails raises the alarm, and the next look is made. */
export class Lookout {
  readonly past = new Past();
  /** The last one; null before the first. */
  sight: Sight | null = null;
  /** batond has not answered the last question. */
  isSilent = false;
  onChange = (): void => {};
  readonly #charge: Charge;
  readonly #troubles: Troubles;
  readonly #inquiry: Inquiry;
  #pace = ALONE;
  #timer: NodeJS.Timeout | undefined;
  #dueAt = Infinity;
  #isAsking = false;
  /** Net → since when it is seen to poll fully, and to be split. */
  readonly #fullSince = new Map<string, number>();
  readonly #splitSince = new Map<string, number>();
  /** Net → its hearing when a trunk was last broken: only then do switches show. */
  readonly #learnt = new Map<string, Hearing[]>();

  constructor(charge: Charge, troubles: Troubles) {
    this.#charge = charge;
    this.#troubles = troubles;
    this.#inquiry = new Inquiry(charge, this.past);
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

  /** Has the page drawn. If that fails no frame goes out, and the browser says that it is cut off. */
  tell(): void {
    this.#troubles.attempt('drawing', () => this.onChange());
  }

  async #follow(): Promise<void> {
    const { control, signal } = this.#charge;
    let after: JournalLine | undefined;
    while (!signal.aborted) {
      try {
        for await (const line of control.events({ follow: true, ...(after && { after }) })) {
          if (signal.aborted) return;
          after = line;
          this.#troubles.attempt('journal', () => this.past.takeLine(line));
          this.#lookIn(this.#pace.afterLineMs);
        }
        return;
      } catch (error) {
        this.#troubles.fail('journal', error);
        await sleep(FOLLOW_AGAIN_MS, undefined, { signal }).catch(() => undefined);
      }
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
    const isTaken = daemon !== null && this.#troubles.attempt('status', () => this.#take(daemon));
    this.#tell(!isTaken);
    this.#lookIn(this.#pace.eachMs);
  }

  #tell(isSilent: boolean): void {
    this.isSilent = isSilent;
    this.tell();
  }

  #take(daemon: DaemonStatus): void {
    const { cluster } = this.#charge;
    this.past.takeStatus(daemon.status);
    const judged = matrices(daemon, nicsByNet(cluster), hintsOf(cluster)).map((matrix) => this.#judge(matrix, daemon));
    const wiring = wiringOf(cluster, [...this.#learnt.values()].flat());
    if (this.#pace === WATCHED) this.#inquiry.askAround(daemon.status);
    const accounts = this.#inquiry.accounts(daemon.status);
    this.sight = { cluster, daemon, wallMs: Date.now(), wiring, matrices: judged, accounts };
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

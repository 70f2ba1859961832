import { ANSWER_TIMEOUT_MS } from '../../../drivers/simulator/clients/client-load.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { TrafficEvent } from '../../../drivers/simulator/wire.js';
import { MAX_CLOCK_RATE_ERROR } from '../../base/lease-duration.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import { packageOfAddress } from './connection-owner.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** The time after the last fault from which a cluster counts as fault-free, in units of `nodeTimeout`. */
const SETTLED_TIMEOUTS = 5;
/** How long after the deadline of a drain its last connections may still be open. */
const RESET_WITHIN_MS: Ms = 1000;

/** The relayed move of one address, from the first rule in any gate until the last one is gone. */
interface Move {
  package: string;
  source: string | undefined;
  drainMs: Ms | undefined;
  since: Ms;
  endedAt: Ms;
  hasFlipped: boolean;
  /** The lab's count of disturbances when the move began. It is null if the move is exempt. */
  disturbances: number | null;
}

/**
 * Rule L9: in a fault-free cluster, a relayed move loses no packet, and a drain resets no connection before its deadline
 * and leaves none open after it. An orderly stop of the source node is not a fault. A move is no longer checked once
 * another command, placement or configuration interferes with it. Only the requests and sessions of simulated clients
 * are counted.
 */
export class LosslessMoveInvariant implements Invariant {
  readonly name = 'L9';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  /** Maps each address to its latest move. */
  readonly #moves = new Map<string, Move>();

  /** Maps each address to the time at which the last lost packet was sent to it. */
  readonly #lostAt = new Map<string, Ms>();

  /** The packages that were placed on a node after the last command or configuration change. */
  readonly #placed = new Set<string>();

  /** Set once an operator has used `--end-drain`, which may also apply to a move that has not begun yet. */
  #mayEndDrainsEarly = false;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  changed(): void {
    const facts = this.#facts;
    for (const node of facts.nodes) {
      for (const { step, addresses } of facts.host(node).relays) {
        for (const address of addresses) {
          const known = this.#moves.get(address);
          const move = known?.endedAt === Infinity ? known : this.#begin(node, address);
          if (step === 'forwarding' && !move.hasFlipped) this.#flip(address, move);
        }
      }
    }
    for (const [address, move] of this.#moves) {
      if (move.endedAt !== Infinity) continue;
      const isRelayed = (node: string): boolean => facts.host(node).relays.some((it) => it.addresses.includes(address));
      if (!facts.nodes.some(isRelayed)) move.endedAt = facts.now();
    }
  }

  stepping(_node: string, input: Input): void {
    if (input.kind !== 'operator-asked' && input.kind !== 'file-taken') return;
    if (input.kind === 'operator-asked' && 'endDrain' in input.request) this.#mayEndDrainsEarly = true;
    this.#placed.clear();
    for (const move of this.#moves.values()) move.disturbances = null;
  }

  journalled({ event, package: name = '', from, to }: NodeEvent): void {
    if (event !== 'placed' || from === to) return;
    if (this.#facts.nodes.some((node) => node === to)) this.#placed.add(name);
    else this.#placed.delete(name);
    for (const move of this.#moves.values()) if (move.package === name) move.disturbances = null;
  }

  traffic(event: TrafficEvent): void {
    if ('packet' in event) return;
    if (event.kind === 'lost') this.#lostAt.set(event.address, event.sentAt);
    const move = this.#moves.get(event.address);
    if (move === undefined || !this.#isUndisturbed(move)) return;
    const now = this.#facts.now();
    const at = event.kind === 'lost' ? event.sentAt : now;
    if (at < move.since || at > move.endedAt + ANSWER_TIMEOUT_MS) return;
    const when = `${(at - move.since).toFixed(1)} ms after the relayed move of package ${move.package} began`;
    if (event.kind === 'lost') {
      this.#violated(move, `a packet that was sent to ${event.address} ${when} was lost`);
    } else if (move.drainMs !== undefined) {
      const isDue = this.#mayEndDrainsEarly || now >= move.since + move.drainMs * (1 - MAX_CLOCK_RATE_ERROR);
      if (event.server === move.source ? !isDue : event.openedAt >= move.since) {
        this.#violated(move, `the connection ${event.connection} to ${event.server} was reset ${when}`);
      }
    }
  }

  #begin(node: string, address: string): Move {
    const facts = this.#facts;
    const pkg = packageOfAddress(this.#lab, node, address);
    const [source] = facts.answering(address);
    const settledMs = SETTLED_TIMEOUTS * facts.cluster.timing.nodeTimeoutMs;
    // A client that missed an announcement during an earlier fault can go on losing packets long after it.
    const isFaultFree =
      this.#placed.has(pkg?.name ?? '') &&
      (this.#lostAt.get(address) ?? -Infinity) < facts.now() - 2 * ANSWER_TIMEOUT_MS &&
      this.#lab.faultFreeSince() <= facts.now() - settledMs &&
      this.#lab.activeFaults.every((fault) => fault.fault !== 'stop' || fault.node === (source ?? node));
    const move: Move = {
      package: pkg?.name ?? '',
      source,
      drainMs: pkg?.drainMs,
      since: facts.now(),
      endedAt: Infinity,
      hasFlipped: false,
      disturbances: isFaultFree ? this.#lab.disturbances : null,
    };
    this.#moves.set(address, move);
    return move;
  }

  #flip(address: string, move: Move): void {
    move.hasFlipped = true;
    if (move.drainMs === undefined) return;
    this.#facts.after(move.drainMs * (1 + MAX_CLOCK_RATE_ERROR) + RESET_WITHIN_MS, () => {
      if (this.#moves.get(address) !== move || !this.#isUndisturbed(move)) return;
      const sessions = [...this.#lab.network.clients.values()].flatMap(({ load }) => [
        ...(load?.sessions.values() ?? []),
      ]);
      const left = sessions.find(
        (it) => it.address === address && it.server !== null && it.server.name === move.source,
      );
      if (left !== undefined) {
        this.#violated(
          move,
          `the connection ${left.connection} to ${move.source} is still open ${RESET_WITHIN_MS} ms after the drain deadline of package ${move.package}`,
        );
      }
    });
  }

  #isUndisturbed({ disturbances }: Move): boolean {
    return disturbances === this.#lab.disturbances;
  }

  #violated(move: Move, text: string): void {
    move.disturbances = null;
    this.#facts.violated('L9', text);
  }
}

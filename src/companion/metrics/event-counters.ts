/**
 * The metrics that count what the journal tells: it happens between two scrapes, and status does not remember it.
 *
 * Prometheus sees no increase in a series that first appears as 1. So every series that is likely to count begins as 0.
 */
import { Counter, Histogram, Registry } from 'prom-client';
import type { PlacementCause } from '../cause.js';
import type { Cluster } from '../config/cluster.js';
import type { JournalEntry, PackageStatus } from '../status.js';

const MOVE_CAUSES: readonly PlacementCause[] = [
  ...(['operator', 'failback', 'follows', 'gives-way', 'rallies'] as const),
  ...(['node-lost', 'node-left', 'node-leaving', 'node-halted', 'node-removed', 'net-down'] as const),
  ...(['check-failed', 'program-failed', 'not-started', 'cannot-store', 'no-answer', 'loses-lease'] as const),
];

/** Seconds: from a healthy net's millisecond to an announcement that had to be repeated. */
const BUCKETS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

export class Tally {
  readonly registry = new Registry();
  readonly #moves = this.#counter('baton_package_moves_total', 'Moves to this node.', ['package', 'cause']);
  readonly #nicFailures = this.#counter('baton_nic_failures_total', 'How often the NIC went down.', ['nic']);
  readonly #switches = this.#counter('baton_local_switches_total', 'Local switches of the net.', ['net', 'outcome']);
  readonly #stalls = this.#counter('baton_stalls_total', 'How often the engine stood still for over half a poll.', []);
  readonly #stalled = this.#counter('baton_stalled_seconds_total', 'How long the engine stood still in all.', []);
  readonly #confirmations = new Histogram({
    name: 'baton_announce_confirmation_seconds',
    help: 'From announcing the addresses of a package until another node saw all of them here.',
    buckets: BUCKETS,
    registers: [this.registry],
  });

  constructor({ nodes, packages }: Cluster, node: string) {
    for (const { name } of packages.filter((one) => one.nodes.includes(node)))
      for (const cause of MOVE_CAUSES) this.#moves.inc({ package: name, cause }, 0);
    for (const { net, primary, standby } of nodes.find(({ name }) => name === node)?.nets ?? []) {
      for (const outcome of ['done', 'failed']) this.#switches.inc({ net, outcome }, 0);
      for (const nic of [primary, ...standby]) this.#nicFailures.inc({ nic }, 0);
    }
  }

  count({ event, net = '', nic = '', from = '', to = '', evidence = {} }: JournalEntry): void {
    if (event === 'nic-health' && to.startsWith('down') && !from.startsWith('down')) this.#nicFailures.inc({ nic });
    else if (event === 'switch-done') this.#switches.inc({ net, outcome: 'done' });
    else if (event === 'switch-failed' && evidence['kind'] === 'switch') this.#switches.inc({ net, outcome: 'failed' });
    else if (event === 'announce-confirmed') this.#confirmations.observe(secondsIn(evidence['lastMs']));
    else if (event === 'stalled') {
      this.#stalls.inc();
      this.#stalled.inc(secondsIn(evidence['forMs']));
    }
  }

  /** The package has just begun to start here. That is a move if the newest reason for its place names another node. */
  countStart({ name, reasons: [reason] = [] }: PackageStatus): void {
    if (reason?.from !== undefined) this.#moves.inc({ package: name, cause: reason.cause });
  }

  #counter(name: string, help: string, labelNames: string[]): Counter {
    return new Counter({ name, help, labelNames, registers: [this.registry] });
  }
}

function secondsIn(ms: unknown): number {
  return typeof ms === 'number' && ms > 0 ? ms / 1000 : 0;
}

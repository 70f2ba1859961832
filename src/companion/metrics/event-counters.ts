/**
 * The metrics that count events from the event log. Such events happen between two scrapes, and the status does not
 * retain them.
 *
 * Prometheus sees no increase in a series that first appears with the value 1, so every series that is likely to be
 * used is initialized to 0.
 */

import { Counter, Histogram, Registry } from '@prometheus-io/client';
import type { Cluster } from '../../base/cluster.js';
import { causesWhere } from '../../core/reporting/placement-causes.js';
import type { JournalEntry, PackageStatus } from '../../core/status.js';

const MOVE_CAUSES = causesWhere(({ isMove }) => isMove);

/**
 * The histogram buckets in seconds. They range from the millisecond of a healthy network to an announcement that had to
 * be repeated.
 */
const BUCKETS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

export class EventCounters {
  readonly registry = new Registry();
  readonly #moves = this.#counter('baton_package_moves_total', 'Moves of the package to this node, by cause.', [
    'package',
    'cause',
  ]);
  readonly #nicFailures = this.#counter('baton_nic_failures_total', 'Number of times that the interface went down.', [
    'nic',
  ]);
  readonly #switches = this.#counter(
    'baton_local_switches_total',
    'Interface failovers and failbacks on this network, by outcome.',
    ['net', 'outcome'],
  );
  readonly #stalls = this.#counter(
    'baton_stalls_total',
    'Number of scheduling delays longer than half the poll interval.',
    [],
  );
  readonly #stalled = this.#counter(
    'baton_stalled_seconds_total',
    'Total length of the scheduling delays that baton_stalls_total counts.',
    [],
  );
  readonly #confirmations = new Histogram({
    name: 'baton_announce_confirmation_seconds',
    help: 'Time from announcing the virtual IPs of a package until another node confirmed that this node answers for them.',
    buckets: BUCKETS,
    registers: [this.registry],
  });

  constructor({ nodes, packages }: Cluster, node: string) {
    for (const { name } of packages.filter((pkg) => pkg.nodes.includes(node))) {
      for (const cause of MOVE_CAUSES) this.#moves.inc({ package: name, cause }, 0);
    }
    for (const { net, primary, standby } of nodes.find(({ name }) => name === node)?.nets ?? []) {
      for (const outcome of ['done', 'failed']) this.#switches.inc({ net, outcome }, 0);
      for (const nic of [primary, ...standby]) this.#nicFailures.inc({ nic }, 0);
    }
  }

  count({ event, net = '', nic = '', from = '', to = '', evidence = {} }: JournalEntry): void {
    if (event === 'nic-health' && to.startsWith('down') && !from.startsWith('down')) {
      this.#nicFailures.inc({ nic });
    } else if (event === 'switch-done') {
      this.#switches.inc({ net, outcome: 'done' });
    } else if (event === 'switch-failed' && evidence['kind'] === 'switch') {
      this.#switches.inc({ net, outcome: 'failed' });
    } else if (event === 'announce-confirmed') {
      this.#confirmations.observe(toSeconds(evidence['lastMs']));
    } else if (event === 'stalled') {
      this.#stalls.inc();
      this.#stalled.inc(toSeconds(evidence['forMs']));
    }
  }

  /**
   * Records that a package has begun to start on this node. It counts as a move if the newest placement reason names a
   * previous node.
   */
  countStart({ name, reasons: [reason] = [] }: PackageStatus): void {
    if (reason?.from !== undefined) this.#moves.inc({ package: name, cause: reason.cause });
  }

  #counter<Label extends string>(name: string, help: string, labelNames: Label[]): Counter<Label> {
    return new Counter({ name, help, labelNames, registers: [this.registry] });
  }
}

function toSeconds(ms: unknown): number {
  return typeof ms === 'number' && ms > 0 ? ms / 1000 : 0;
}

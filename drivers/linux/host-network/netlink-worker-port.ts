/**
 * The messages between the engine thread and the netlink worker (`netlink-worker.ts`).
 *
 *   engine ──NetlinkWorkerAction──▶ worker      change-host, persist, observe, read-links: performed in order
 *          ◀──NetlinkWorkerInput───             started, host-observed, host-changed, joined-results, links-read
 */

import type { MessagePort } from 'node:worker_threads';
import type { Action, RunDirectoryRecord } from '../../../src/core/action.js';
import type { Input } from '../../../src/core/input.js';
import type { PriorityLoan } from '../runtime/priority-loan.js';
import {
  WorkerPort,
  type MessageFromThread,
  type MessageToThread,
  type ThreadMessageChannel,
  type ThreadPort,
} from '../runtime/thread-port.js';

export type NetlinkWorkerAction = Extract<
  Action,
  { kind: 'change-host' | 'persist' | 'observe' | 'read-links' | 'read-neighbors' | 'set-active-port' }
>;
export type HostChanged = Extract<Input, { kind: 'host-changed' }>;
export type NetlinkWorkerInput =
  | Extract<Input, { kind: 'started' | 'host-observed' | 'links-read' | 'neighbors-read' }>
  | HostChanged
  /** Comes before the scan that reports these NICs, so that the engine reads their carrier and decides without waiting. */
  | { kind: 'carrier-loss-noticed'; nics: string[] }
  /** The results of the changes that `reportWithNext` has joined, in order. */
  | { kind: 'joined-results'; results: HostChanged[] };

/** The NICs and addresses that the netlink worker must watch under a new configuration file. */
export type WatchedNicsAndAddressesUpdate = { kind: 'watch-file'; floating: readonly string[] } & Pick<
  NetlinkWorkerConfig,
  'nics' | 'peers' | 'targets'
>;

export type ToNetlinkWorker = MessageToThread<NetlinkWorkerAction | WatchedNicsAndAddressesUpdate>;
export type FromNetlinkWorker = MessageFromThread<NetlinkWorkerInput>;

/** The first message to the netlink worker. It arrives on the port that the worker gets as `workerData`. */
export interface NetlinkWorkerConfig {
  /** This node's NICs in the configuration file, and the macvlans of its virtual IPs. */
  nics: string[];
  /** The canonical addresses whose neighbor entries are monitored, in addition to the gateways' entries. */
  peers: string[];
  /** The ping targets, whose neighbor entries are monitored on a host with an LACP bond. */
  targets?: string[];
  /** The sysctls to observe, such as `ipv4/conf/{nic}/arp_ignore`. See `OBSERVED_SYSCTLS` in src/core/takeover/settings. */
  settings: string[];
  /**
   * The settings for detecting that this host is an IPVS real server. The field is absent if no nftables rules enforce
   * the lease, or there is nothing to serve.
   */
  realServer?: {
    /** The virtual IPs for which this host may be a real server, in canonical form. */
    floating: readonly string[];
    gate: MessagePort;
  };
  runDir: string;
  /**
   * The directory in which the node persists its term, vote and cluster state. It is absent if this cluster persists
   * none.
   */
  stateDir?: string;
  /** The memory of the engine's `PriorityLoan`. Without it, the worker always has normal priority. */
  priorityLoan?: Int32Array;
}

type NetlinkWorkerRequest = NetlinkWorkerAction | WatchedNicsAndAddressesUpdate;
export type NetlinkWorkerPort = ThreadPort<NetlinkWorkerRequest, NetlinkWorkerInput>;

export type ChangeHost = Extract<NetlinkWorkerAction, { kind: 'change-host' }>;

/** A change with more steps copies a large table of routes or neighbors, or moves hundreds of virtual IPs. */
const SHORT_CHANGE_STEPS_MAX = 200;

export function isLongChange({ steps }: ChangeHost): boolean {
  return steps.length > SHORT_CHANGE_STEPS_MAX;
}

/** Returns whether the request is a short interface failover, which is the only change of addresses that has `undo`. */
export function isUrgent(request: ToNetlinkWorker): boolean {
  if (request.kind !== 'change-host' || request.undo === undefined || isLongChange(request)) return false;
  return request.steps.some((step) => step.do === 'add-address');
}

/** The engine's end of the connection. It gives the worker real-time priority for each urgent request. */
export class NetlinkWorkerConnection extends WorkerPort<NetlinkWorkerRequest, NetlinkWorkerInput> {
  readonly #loan: PriorityLoan;

  constructor(port: ThreadMessageChannel<NetlinkWorkerRequest, NetlinkWorkerInput>, loan: PriorityLoan) {
    super(port);
    this.#loan = loan;
  }

  override post(request: NetlinkWorkerRequest): void {
    if (isUrgent(request)) this.#loan.begin();
    super.post(request);
  }
}

/**
 * Returns whether this action's file write can be skipped, because the next action begins by rewriting the same files.
 * A link failure and its failover both write them in the same step, and clients would otherwise wait for both writes.
 */
export function isFileWriteSupersededByNext(
  persist: Action & { kind: 'persist' },
  actions: readonly Action[],
): boolean {
  const later = actions.slice(actions.indexOf(persist) + 1);
  const next = later.find((it) => it.kind === 'change-host' || it.kind === 'persist');
  return Object.keys(persist.record).every((file) => next?.record?.[file as keyof RunDirectoryRecord] !== undefined);
}

/**
 * What the engine's thread and the hands (`hands-thread.ts`) say to each other.
 *
 *   engine ──HandsAction──▶ hands      change-host, persist, observe: done one after the other
 *          ◀──HandsInput──          started, host-observed, host-changed
 */
import type { MessagePort } from 'node:worker_threads';
import type { Action, RunRecord } from '../../src/action.js';
import type { Input } from '../../src/input.js';
import type { FromThread, ThreadPort, ToThread } from './thread-port.js';

export type HandsAction = Extract<Action, { kind: 'change-host' | 'persist' | 'observe' }>;
export type HandsInput = Extract<Input, { kind: 'started' | 'host-observed' | 'host-changed' }>;

/** What the hands are to watch under another cluster file. */
export type WatchFile = { kind: 'watch-file'; floating: readonly string[] } & Pick<HandsData, 'nics' | 'peers'>;

export type ToHands = ToThread<HandsAction | WatchFile>;
export type FromHands = FromThread<HandsInput>;

/** The first message to the hands. Their `workerData` is the port on which it comes. */
export interface HandsData {
  /** NICs of the cluster file on this node, and macvlans of its floating addresses. */
  nics: string[];
  /** Canonical addresses whose neighbour entries are kept in view, besides those of gateways. */
  peers: string[];
  /** Sysctls to be observed, `ipv4/conf/{nic}/arp_ignore`: OBSERVED_SETTINGS of src/takeover/settings. */
  settings: string[];
  /** Absent: there is no gate, or nobody to serve for. */
  realServer?: {
    /** All floating addresses of the cluster file, canonical. */
    floating: readonly string[];
    gate: MessagePort;
  };
  runDir: string;
  /** Folder of the durable record; absent: this cluster has none. */
  stateDir?: string;
}

export type HandsPort = ThreadPort<HandsAction | WatchFile, HandsInput>;

/**
 * Does the next of these actions for the hands write the same files anew, before it does anything else? A lost link is noted and
 * switched away from in one step, and clients would wait for both records.
 */
export function isOverwritten(persist: Action & { kind: 'persist' }, actions: readonly Action[]): boolean {
  const later = actions.slice(actions.indexOf(persist) + 1);
  const next = later.find((it) => it.kind === 'change-host' || it.kind === 'persist');
  return Object.keys(persist.record).every((file) => next?.record?.[file as keyof RunRecord] !== undefined);
}

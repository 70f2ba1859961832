/**
 * What the engine's thread and the gate's thread (`gate/gate-thread.ts`) say to each other. The gate has its own thread so that
 * the renewal of a lease never waits for rtnl. With `fence: lifetime` or `none` there is no such thread.
 *
 *   engine ──write-gate─▶ gate    armed, checked and written; of those that wait together only the newest
 *          ◀─gate-written─ of the newest of those
 *          ◀─gate-lost────  somebody altered the tables; they are back, closed, and want a write-gate
 *
 * `leaseEnd` is the engine's CLOCK_MONOTONIC, which every thread of the process reads alike (`monotonicMs` of wake.ts).
 */
import type { MessagePort } from 'node:worker_threads';
import type { Action } from '../../src/action.js';
import type { Input, Ms } from '../../src/input.js';
import type { FromThread, ThreadPort, ToThread } from './thread-port.js';

export type GateAction = Extract<Action, { kind: 'write-gate' }>;
export type GateInput = Extract<Input, { kind: 'gate-written' | 'gate-lost' }>;

/** `settle` is answered by `settled` when the write-gates before it are written, or refused. */
export type ToGate = ToThread<GateAction | MindFile>;
export type FromGate = FromThread<GateInput>;

/**
 * `workerData` of the gate's thread. It makes its tables at once, closed; an open gate of an earlier run with the same rules
 * runs on until its lease ends (rule N7).
 */
export interface GateData {
  /** All floating addresses of the cluster file, canonical. */
  addresses: readonly string[];
  /** This node's NICs that are in nets, and the macvlans on them: only there may two nodes answer for one address. */
  nics: readonly string[];
  /** Time-out of the token (rule G2). */
  renewLateMaxMs: Ms;
  /** From the hands: the addresses for which this host is a real server (`real-server.ts`), whenever that list changes. */
  hands?: MessagePort;
}

/** The lists of another cluster file. The gate minds these at once, and forgets all others with the first write after it. */
export type MindFile = { kind: 'mind-file' } & Omit<GateData, 'hands'>;

export type GatePort = ThreadPort<GateAction | MindFile, GateInput>;

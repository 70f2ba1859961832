/**
 * What the engine and the gate (`gate/gate.ts`) say to each other. The gate does not go by the hands, so that the renewal of a lease
 * never waits for rtnl.
 *
 *   engine ──write-gate─▶ gate    armed, checked and written; of those that wait together only the newest
 *          ◀─gate-written─ of the newest of those
 *          ◀─gate-lost────  somebody altered the tables; they are back, closed, and want a write-gate
 */
import type { Action } from '../../src/action.js';
import type { Input, Ms } from '../../src/input.js';
import type { ThreadPort } from './thread-port.js';

export type GateAction = Extract<Action, { kind: 'write-gate' }>;
export type GateInput = Extract<Input, { kind: 'gate-written' | 'gate-lost' }>;

/** The gate makes its tables at once, closed; an open gate of an earlier run with the same rules runs on until its lease ends (rule N7). */
export interface GateData {
  /** All floating addresses of the cluster file, canonical. */
  addresses: readonly string[];
  /** This node's NICs that are in nets, and the macvlans on them: only there may two nodes answer for one address. */
  nics: readonly string[];
  /** Time-out of the token (rule G2). */
  renewLateMaxMs: Ms;
}

/** The lists of another cluster file. The gate minds these at once, and forgets all others with the first write after it. */
export type MindFile = { kind: 'mind-file' } & GateData;

export type GatePort = ThreadPort<GateAction | MindFile, GateInput>;

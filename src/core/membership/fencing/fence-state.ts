/** The coordinator's record of fencing or unfencing one node with fence agents. */

import type { Ms } from '../../../base/time.js';
import type { FenceAgentMetadata } from '../../input.js';
import type { StateVersion } from '../replication/cluster-state.js';

export interface FenceOperation {
  does: 'fence' | 'unfence';
  /** The cause code for the event log. */
  cause: 'node-lost' | 'heard-again' | 'operator';
  since: Ms;
  phase: 'waiting' | 'running' | 'failed' | 'done';
  /** In the phases `waiting` and `failed`, the time at which the next agent is run. */
  dueAt: Ms;
  /** The position in `agents` of the agent that is running or will run next. */
  at: number;
  /** The indexes of the node's agents in the configuration file, in the order in which they run. */
  agents: number[];
  /**
   * The ID of the running fence agent's process, and the time at which it started. The fencing counts only if the node
   * has been granted no lease since then (rule C6c).
   */
  run: string | null;
  begunAt: Ms;
  /** The timeout of the running agent. */
  withinMs?: Ms;
  /** The time at which the phase last changed. */
  changedAt: Ms;
  /** The number of rounds in which every agent failed. */
  failures: number;
  /** The most recent error message. */
  text: string;
  /** The index of the agent that fenced the node. It is null if none has yet, or if an operator confirmed the fencing. */
  by: number | null;
  /**
   * How the node was cut off from shared storage, as in `FenceRecord`. An earlier agent may have done this before the
   * last one succeeds.
   */
  cut?: 'power' | 'storage';
  /** Whether the node has been granted a lease since this fencing, so that it no longer counts as fenced (rule C6c). */
  isGranted: boolean;
}

/** The evidence that exclusive packages may have run twice (rule X9). */
export interface DoubleRunState {
  /** For each exclusive package, the node on which this daemon last saw it run, and the cluster state at that time. */
  lastRuns: Record<string, { node: string; version: StateVersion }>;
  /** The double runs that the cluster state does not record yet. `resets` is the package's count when it was found. */
  unrecorded: Record<string, { nodes: string[]; resets: number }>;
  /** For each package, the epoch of the latest `ranBeside` that has been handled. */
  noted: Record<string, StateVersion>;
}

/** The fencing state, as plain data. Its operations belong to one term, and the next coordinator starts from scratch. */
export interface FencingState {
  term: number;
  /** The number of agent runs so far, from which their IDs are generated. */
  runs: number;
  /** The metadata of each configured fence agent. It is absent until it has been read. */
  traits?: (FenceAgentMetadata | null)[];
  nodes: Record<string, FenceOperation>;
  /**
   * On a node that is not the coordinator, the time since which the cluster state has listed a node that is due to be
   * fenced. It is null if there is none.
   */
  dueSince: Ms | null;
  /** It is absent until the cluster has an exclusive package. */
  doubleRuns?: DoubleRunState;
}

export function initialFencingState(): FencingState {
  return { term: -1, runs: 0, nodes: {}, dueSince: null };
}

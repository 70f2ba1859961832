/** What the coordinator remembers of nodes that fence agents shut or open. */
import type { FenceAgent } from '../config/cluster.js';
import type { AgentTraits, Ms } from '../input.js';

export interface Fence {
  does: 'fence' | 'unfence';
  /** The named cause of the journal. */
  cause: 'node-lost' | 'heard-again' | 'operator';
  since: Ms;
  phase: 'waiting' | 'running' | 'failed' | 'done';
  /** Of `waiting` and `failed`: when an agent is run next. */
  dueAt: Ms;
  /** Which of the node's agents is at work, or is tried next: index among those of `agents`. */
  at: number;
  /** Indexes among the cluster file's agents, in the order in which they are run. */
  agents: number[];
  /** Of the run: its id, and when it began (C6c: no grant since). */
  run: string | null;
  begunAt: Ms;
  /** How long it may take. */
  withinMs?: Ms;
  /** When the phase last changed. */
  changedAt: Ms;
  /** Rounds in which every agent failed. */
  failures: number;
  /** What went wrong last. */
  text: string;
  /** Index of the agent that did it; null: none yet, or an operator vouches. */
  by: number | null;
  /** How that agent was told to. */
  action?: FenceAgent['action'];
  /** As in `FenceMark`; an agent may have done that before the last one succeeds. */
  cut?: 'power' | 'storage';
  /** A lease was granted to the node after that: C6c holds no more. */
  isGranted: boolean;
}

/** Plain data, and of one term: the next coordinator begins anew. */
export interface Fencing {
  term: number;
  /** Programs that were run, for their ids. */
  runs: number;
  /** What each agent of the cluster file says of itself. Absent: not read yet. */
  traits?: (AgentTraits | null)[];
  nodes: Record<string, Fence>;
  /** Of a node that does not coordinate: since when the document has a node that is to be shut and is not; null: none. */
  dueSince: Ms | null;
}

export function noFencing(): Fencing {
  return { term: -1, runs: 0, nodes: {}, dueSince: null };
}

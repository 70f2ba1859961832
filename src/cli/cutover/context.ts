/** Defines the options, the numbered steps and the access to batond that both directions of a cutover use. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { Control, NoDaemon, Unresponsive } from '../../client/control.js';
import type { OperatorRequest } from '../../core/request.js';
import type { NodeStatus } from '../../core/status.js';
import { isHandBackLock } from './locks.js';
import { waitUntilClear } from './system.js';

const RETRY_FOR_MS = 10_000;
const RETRY_PAUSE_MS = 250;

export interface CutoverContext {
  cluster: Cluster;
  self: ClusterNode;
  runDir: string;
  /** The longest wait for the other nodes, or for keepalived to become master. */
  timeoutMs: number;
  signal: AbortSignal;
  log: (line: string) => void;
}

export interface CutoverStep {
  text: string;
  perform: () => Promise<void>;
}

export interface CutoverPlan {
  /** Describes the situation that the steps start from. */
  summary: string;
  steps: CutoverStep[];
  /** Restores a safe state after a step has failed, and returns a sentence that describes that state. */
  recover: () => Promise<string>;
  /** Tells the operator what to do after the steps. */
  next: string;
}

async function withControl<T>(runDir: string, use: (control: Control) => Promise<T>): Promise<T> {
  const control = await Control.connect(runDir);
  try {
    return await use(control);
  } finally {
    control.close();
  }
}

/** Returns batond's status, or null if it is not running. */
export async function readStatus({ runDir }: Pick<CutoverContext, 'runDir'>): Promise<NodeStatus | null> {
  try {
    return (await withControl(runDir, (control) => control.status())).status;
  } catch (error) {
    if (error instanceof NoDaemon && !(error instanceof Unresponsive)) return null;
    throw error;
  }
}

/**
 * Sends a request to batond. A cluster that has only just formed refuses requests briefly, so a refusal is retried before
 * it is thrown as `CommandFailure`.
 */
export async function ask(context: CutoverContext, request: OperatorRequest): Promise<void> {
  const { runDir } = context;
  const refusal = async (): Promise<string | null> => {
    const answer = await withControl(runDir, (control) => control.ask(request));
    if (!answer.ok) await sleep(RETRY_PAUSE_MS);
    return answer.ok ? null : answer.text;
  };
  await waitUntilClear(refusal, { withinMs: RETRY_FOR_MS + electionMs(context) });
}

/** Returns the time that daemons which have just started may need to elect a coordinator and wait out earlier leases. */
export function electionMs({ cluster }: CutoverContext): number {
  return 3 * cluster.timing.nodeTimeoutMs;
}

export function otherNodes({ cluster, self }: CutoverContext): string[] {
  return cluster.nodes.map(({ name }) => name).filter((name) => name !== self.name);
}

export async function releaseHandBackLocks(context: CutoverContext): Promise<void> {
  for (const lock of (await readStatus(context))?.locks ?? []) {
    if (isHandBackLock(lock)) await ask(context, { ask: 'node-unlock', node: lock.name });
  }
}

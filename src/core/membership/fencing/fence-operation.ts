/**
 * Runs one operation that fences or unfences a node. The node's agents run one at a time, in configuration order (rule
 * C6c).
 */

import { backOffDelayMs } from '../../../base/back-off.js';
import type { FenceAgent } from '../../../base/cluster.js';
import { fenceAgentName } from '../../../base/configured/fence-agents.js';
import type { Ms } from '../../../base/time.js';
import type { Action } from '../../action.js';
import type { NodeEnvironment } from '../../environment.js';
import type { AgentOutcome } from '../../input.js';
import { logEvent, lastOutputLineAsErrorSuffix, recordDecision } from '../../reporting/journal.js';
import type { CoordinatorState, MembershipState } from '../state.js';
import { holdsExclusiveStorage, storageFenceAgentNames } from './exclusive.js';
import {
  canUnfenceRemotely,
  fenceAgentEffectOnAddresses,
  buildFenceAgentRun,
  effectiveFenceAction,
  storageFencingMethod,
} from './fence-agent.js';
import type { FenceOperation } from './fence-state.js';

/** The delay after the first round in which every agent failed. It doubles after each further round. */
const RETRY_MS: Ms = 2000;
const RETRY_MAX_MS: Ms = 60_000;
/**
 * The extra time to wait for an agent's result after its timeout. The driver normally enforces the timeout, but a
 * missing result must not block everything.
 */
const OVERDUE_MS: Ms = 2000;

export interface FencingContext {
  env: NodeEnvironment;
  state: MembershipState;
  coordinator: CoordinatorState;
  now: Ms;
  out: Action[];
}

export function packagesPlacedOn({ env, state }: FencingContext, node: string) {
  const placements = state.record.document?.placements ?? {};
  return env.cluster.packages.filter(({ name }) => placements[name]?.node === node);
}

export function fenceAgentIndexes(
  { cluster }: NodeEnvironment,
  { fencing }: MembershipState,
  node: string,
  does: FenceOperation['does'],
  byOperator: boolean,
): number[] {
  const all = cluster.fenceAgents.flatMap((agent, i) => (agent.nodes.includes(node) ? [i] : []));
  if (does === 'fence') return all;
  // A node that was rebooted is not left fenced, so there is nothing to undo for such an agent.
  return all.filter((i) => {
    const agent = cluster.fenceAgents[i]!;
    return canUnfenceRemotely(agent, fencing.traits?.[i]) && (byOperator || agent.unfence === 'heard');
  });
}

export function beginFenceOperation(
  context: FencingContext,
  node: string,
  does: FenceOperation['does'],
  cause: FenceOperation['cause'],
  dueAt: Ms,
): void {
  const { env, state, now } = context;
  const agents = fenceAgentIndexes(env, state, node, does, cause === 'operator');
  const by = does === 'unfence' ? (state.record.document?.fences?.[node]?.by ?? null) : null;
  const fence: FenceOperation = {
    does,
    cause,
    since: now,
    phase: agents.length === 0 ? 'done' : 'waiting',
    dueAt,
    at: 0,
    agents,
    run: null,
    begunAt: now,
    changedAt: now,
    failures: 0,
    text: '',
    by,
    isGranted: false,
  };
  state.fencing.term = state.record.term;
  state.fencing.nodes[node] = fence;
  logFenceEvent(
    context,
    node,
    fence,
    'begun',
    `${node} ${does === 'fence' ? 'is being fenced' : 'is being unfenced'}`,
    {
      agents: agents.map((i) => fenceAgentName(env.cluster.fenceAgents[i]!)),
      ...(dueAt > now && { afterMs: dueAt - now }),
    },
  );
  if (fence.phase === 'waiting' && now >= dueAt) runNextFenceAgent(context, node, fence);
}

export function runNextFenceAgent({ env, state, now, out }: FencingContext, node: string, fence: FenceOperation): void {
  const { fencing } = state;
  const index = fence.agents[fence.at]!;
  const agent = env.cluster.fenceAgents[index]!;
  const traits = fencing.traits?.[index];
  const id = `fence ${++fencing.runs}`;
  fence.phase = 'running';
  fence.run = id;
  fence.begunAt = now;
  fence.changedAt = now;
  if (fence.isGranted) delete fence.cut;
  fence.isGranted = false;
  const action = effectiveFenceAction(agent, traits);
  const options = buildFenceAgentRun(env.cluster, agent, fence.does === 'fence' ? action : 'on', node, traits);
  fence.withinMs = options.withinMs;
  out.push({ kind: 'run-agent', id, ...options });
}

export function handleFenceAgentResult(
  context: FencingContext,
  node: string,
  fence: FenceOperation,
  outcome: AgentOutcome,
  output: string,
): void {
  const { env, now } = context;
  const index = fence.agents[fence.at]!;
  const agent = env.cluster.fenceAgents[index]!;
  const isDone = outcome.how === 'exited' && outcome.code === 0;
  const evidence = {
    agent: fenceAgentName(agent),
    ...outcome,
    ...(output !== '' && { output }),
    tookMs: now - fence.begunAt,
  };
  fence.run = null;
  fence.changedAt = now;
  if (!isDone) {
    fence.text = `${fenceAgentName(agent)} ${env.wording.agentOutcome(outcome)}${lastOutputLineAsErrorSuffix(output)}`;
  }
  const effect = fence.does === 'fence' ? fenceAgentEffectOnAddresses(agent) : 'node';
  const hasFenced = isDone && fence.does === 'fence';
  const cut = storageFencingMethod(agent);
  if (hasFenced && cut) fence.cut ??= cut;
  const shortfall = hasFenced ? whyFencingIncomplete(context, node, fence, agent) : null;
  if (shortfall !== null) {
    fence.text = `${fenceAgentName(agent)} succeeded, but ${shortfall}`;
    logFenceEvent(
      context,
      node,
      fence,
      'went-on',
      `fencing of ${node} continues with the next agent: ${fence.text}`,
      evidence,
    );
  } else if (hasFenced) {
    fence.phase = 'done';
    fence.by = index;
    return logFenceEvent(context, node, fence, 'done', `${node} was fenced by ${fenceAgentName(agent)}`, evidence);
  }
  if (!isDone) logFenceEvent(context, node, fence, 'failed', `${node}: ${fence.text}`, evidence);
  // When unfencing, every agent is run, but only the ones that fenced the node or cut its storage must succeed.
  const isFatal =
    fence.does === 'fence' ||
    index === fence.by ||
    (cut === 'storage' && context.state.record.document?.fences?.[node]?.cut === cut);
  if (!isDone && fence.does === 'unfence' && isFatal) return scheduleRetry(fence, now);
  fence.at = isDone || effect !== 'gate' ? fence.at + 1 : indexAfterGuardedAgent(env, fence);
  fence.phase = 'waiting';
  fence.dueAt = now;
  if (fence.at < fence.agents.length) return;
  if (fence.does === 'fence') return scheduleRetry(fence, now);
  fence.phase = 'done';
  logFenceEvent(context, node, fence, 'done', `${node} was unfenced`, evidence);
}

/** Returns the reason why this agent's success does not complete the fencing, or null if it does. */
function whyFencingIncomplete(
  { env, state }: FencingContext,
  node: string,
  fence: FenceOperation,
  agent: FenceAgent,
): string | null {
  if (agent.cuts === 'storage') {
    return fence.at === fence.agents.length - 1 ? null : 'the node is still connected to the network';
  }
  if (fenceAgentEffectOnAddresses(agent) !== 'node') return 'that agent does not isolate the node';
  const awaitsCut = fence.cut === undefined && holdsExclusiveStorage(env, state, node);
  return awaitsCut && storageFenceAgentNames(env.cluster, node).length > 0
    ? 'the node still has access to the storage'
    : null;
}

/**
 * Returns the position in the list of fence agents at which to continue after a heuristic agent has failed. Such an
 * agent only tests whether fencing may proceed, so the next agent that would really fence is skipped.
 */
function indexAfterGuardedAgent({ cluster }: NodeEnvironment, { agents, at }: FenceOperation): number {
  const gated = agents.findIndex(
    (index, i) => i > at && fenceAgentEffectOnAddresses(cluster.fenceAgents[index]!) !== 'gate',
  );
  return gated < 0 ? agents.length : gated + 1;
}

function scheduleRetry(fence: FenceOperation, now: Ms): void {
  fence.failures++;
  fence.at = 0;
  fence.phase = 'failed';
  fence.dueAt = now + backOffDelayMs(fence.failures - 1, RETRY_MS, RETRY_MAX_MS);
}

/** Logs a fencing event, and records it for `baton why` under the node and each package that is placed on it. */
export function logFenceEvent(
  context: FencingContext,
  node: string,
  { does, cause }: FenceOperation,
  to: 'begun' | 'done' | 'failed' | 'went-on' | 'given-up',
  text: string,
  evidence: Record<string, unknown>,
): void {
  logEvent(context, { event: does === 'fence' ? 'fencing' : 'unfencing', peer: node, to, cause, evidence });
  for (const subject of [node, ...packagesPlacedOn(context, node).map(({ name }) => name)]) {
    recordDecision(context, subject, text, cause, evidence);
  }
}

/** Returns the time from which a running agent counts as timed out. */
export function fenceAgentOverdueAt(
  { cluster }: NodeEnvironment,
  { agents, at, begunAt, withinMs }: FenceOperation,
): Ms {
  return begunAt + (withinMs ?? cluster.fenceAgents[agents[at]!]?.timeoutMs ?? 0) + OVERDUE_MS;
}

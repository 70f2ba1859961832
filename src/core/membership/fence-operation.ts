/** The course of one fencing or opening of a node: its agents in the order of the file, one at a time (rule C6c). */
import type { Action } from '../action.js';
import type { FenceAgent } from '../config/cluster.js';
import { journal, lastLine, outcomeText, record } from '../journal.js';
import type { AgentOutcome, Ms } from '../input.js';
import type { World } from '../world.js';
import { holdsStorage, storageAgents } from './exclusive.js';
import { agentName, canOpen, reachOf, runOf, shutsBy, storageCutBy } from './fence-agent.js';
import type { Fence } from './fence-state.js';
import type { Coordinatorship, MembershipState } from './state.js';

/** After the first round in which every agent failed; twice as long after each further one. */
const RETRY_MS: Ms = 2000;
const RETRY_MAX_MS: Ms = 60_000;
/** Whoever runs programs ends them in time; a word of it that never comes must not hold up everything. */
const OVERDUE_MS: Ms = 2000;

export interface Case {
  world: World;
  state: MembershipState;
  post: Coordinatorship;
  now: Ms;
  out: Action[];
}

export function placedOn({ world, state }: Case, node: string) {
  const placements = state.record.document?.placements ?? {};
  return world.cluster.packages.filter(({ name }) => placements[name]?.node === node);
}

export function indexesOf(
  { cluster }: World,
  { fencing }: MembershipState,
  node: string,
  does: Fence['does'],
  byOperator: boolean,
): number[] {
  const all = cluster.fenceAgents.flatMap((agent, i) => (agent.nodes.includes(node) ? [i] : []));
  if (does === 'fence') return all;
  // What was rebooted was never shut.
  return all.filter((i) => {
    const agent = cluster.fenceAgents[i]!;
    return canOpen(agent, fencing.traits?.[i]) && (byOperator || agent.unfence === 'heard');
  });
}

export function begin(one: Case, node: string, does: Fence['does'], cause: Fence['cause'], dueAt: Ms): void {
  const { world, state, now } = one;
  const agents = indexesOf(world, state, node, does, cause === 'operator');
  const by = does === 'unfence' ? (state.record.document?.fences?.[node]?.by ?? null) : null;
  const fence: Fence = {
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
  tell(one, node, fence, 'begun', `${node} ${does === 'fence' ? 'is to be shut' : 'is to be opened again'}`, {
    agents: agents.map((i) => agentName(world.cluster.fenceAgents[i]!)),
    ...(dueAt > now && { afterMs: dueAt - now }),
  });
  if (fence.phase === 'waiting' && now >= dueAt) run(one, node, fence);
}

export function run({ world, state, now, out }: Case, node: string, fence: Fence): void {
  const { fencing } = state;
  const index = fence.agents[fence.at]!;
  const agent = world.cluster.fenceAgents[index]!;
  const traits = fencing.traits?.[index];
  const id = `fence ${++fencing.runs}`;
  fence.phase = 'running';
  fence.run = id;
  fence.begunAt = now;
  fence.changedAt = now;
  if (fence.isGranted) delete fence.cut;
  fence.isGranted = false;
  const action = shutsBy(agent, traits);
  if (fence.does === 'fence') fence.action = action;
  const words = runOf(world.cluster, agent, fence.does === 'fence' ? action : 'on', node, traits);
  fence.withinMs = words.withinMs;
  out.push({ kind: 'run-agent', id, ...words });
}

export function ended(one: Case, node: string, fence: Fence, outcome: AgentOutcome, output: string): void {
  const { world, now } = one;
  const index = fence.agents[fence.at]!;
  const agent = world.cluster.fenceAgents[index]!;
  const isDone = outcome.how === 'exited' && outcome.code === 0;
  const evidence = {
    agent: agentName(agent),
    ...outcome,
    ...(output !== '' && { output }),
    tookMs: now - fence.begunAt,
  };
  fence.run = null;
  fence.changedAt = now;
  if (!isDone) fence.text = `${agentName(agent)} ${outcomeText(outcome)}${lastLine(output)}`;
  const reach = fence.does === 'fence' ? reachOf(agent) : 'node';
  const hasShut = isDone && fence.does === 'fence';
  const cut = storageCutBy(agent);
  if (hasShut && cut) fence.cut ??= cut;
  const lack = hasShut ? lackAfter(one, node, fence, agent) : null;
  if (lack !== null) {
    fence.text = `${agentName(agent)} succeeded, which ${lack}`;
    tell(one, node, fence, 'went-on', `${node}: ${fence.text}: the next agent's turn`, evidence);
  } else if (hasShut) {
    fence.phase = 'done';
    fence.by = index;
    return tell(one, node, fence, 'done', `${node} is shut by ${agentName(agent)}`, evidence);
  }
  if (!isDone) tell(one, node, fence, 'failed', `${node}: ${fence.text}`, evidence);
  // Opening: each agent has its turn, and those that shut the node or cut its storage must succeed.
  const isFatal =
    fence.does === 'fence' ||
    index === fence.by ||
    (cut === 'storage' && one.state.record.document?.fences?.[node]?.cut === cut);
  if (!isDone && fence.does === 'unfence' && isFatal) return rest(fence, now);
  fence.at = isDone || reach !== 'gate' ? fence.at + 1 : pastGated(world, fence);
  fence.phase = 'waiting';
  fence.dueAt = now;
  if (fence.at < fence.agents.length) return;
  if (fence.does === 'fence') return rest(fence, now);
  fence.phase = 'done';
  tell(one, node, fence, 'done', `${node} is open again`, evidence);
}

/** Why the success of that agent does not end the fencing; null: it does. */
function lackAfter({ world, state }: Case, node: string, fence: Fence, agent: FenceAgent): string | null {
  if (agent.cuts === 'storage') return fence.at === fence.agents.length - 1 ? null : 'leaves it on the net';
  if (reachOf(agent) !== 'node') return 'shuts nobody';
  const awaitsCut = fence.cut === undefined && holdsStorage(world, state, node);
  return awaitsCut && storageAgents(world.cluster, node).length > 0 ? 'leaves it its storage' : null;
}

/** What a gate does not let through is the next agent that does something. */
function pastGated({ cluster }: World, { agents, at }: Fence): number {
  const gated = agents.findIndex((index, i) => i > at && reachOf(cluster.fenceAgents[index]!) !== 'gate');
  return gated < 0 ? agents.length : gated + 1;
}

function rest(fence: Fence, now: Ms): void {
  fence.failures++;
  fence.at = 0;
  fence.phase = 'failed';
  fence.dueAt = now + Math.min(RETRY_MAX_MS, RETRY_MS * 2 ** (fence.failures - 1));
}

/** One line of the journal, and one for `why` of the node and of the packages that wait for it. */
export function tell(
  one: Case,
  node: string,
  { does, cause }: Fence,
  to: 'begun' | 'done' | 'failed' | 'went-on' | 'given-up',
  text: string,
  evidence: Record<string, unknown>,
): void {
  journal(one, { event: does === 'fence' ? 'fencing' : 'unfencing', peer: node, to, cause, evidence });
  for (const subject of [node, ...placedOn(one, node).map(({ name }) => name)])
    record(one, subject, text, cause, evidence);
}

/** From when on an agent at work counts as one that did not end in time. */
export function overdueAt({ cluster }: World, { agents, at, begunAt, withinMs }: Fence): Ms {
  return begunAt + (withinMs ?? cluster.fenceAgents[agents[at]!]?.timeoutMs ?? 0) + OVERDUE_MS;
}

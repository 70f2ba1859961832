/** Which program shuts or opens a node, and what it is told: fence agents read their parameters from stdin, never from the command line. */
import type { RunAgentWords } from '../action.js';
import type { Cluster, FenceAgent } from '../config/cluster.js';
import type { AgentTraits, Ms } from '../input.js';
import { secretValues, secretWords } from '../secret.js';

export type FenceAction = FenceAgent['action'] | 'on' | 'monitor';

/** Where the fence-agents package puts them. */
const AGENTS = '/usr/sbin';
/** What an agent says beyond that is of no use to anybody. */
const OUTPUT_MAX = 2048;

/** Those that can shut that node, in the order of the file. */
export function agentsOf({ fenceAgents }: Cluster, node: string): FenceAgent[] {
  return fenceAgents.filter(({ nodes }) => nodes.includes(node));
}

/** `fence_ipmilan`, or the command's path. */
export function agentName({ run }: FenceAgent): string {
  return 'agent' in run ? run.agent : run.command[0]!;
}

export function agentPath({ run }: FenceAgent): string {
  return 'agent' in run ? `${AGENTS}/${run.agent}` : run.command[0]!;
}

/**
 * What an agent's success means for the node's addresses; its metadata does not tell.
 *
 *   node    it is off, or cut from the net: nobody answers for them there any more
 *   beside  something else was taken from the node, its disks or its virtual machines; it answers on
 *   gate    nothing was done: the agent looked around, and the next one may act, or may not
 */
export function reachOf({ run, cuts }: FenceAgent): 'node' | 'beside' | 'gate' {
  if (cuts === 'storage') return 'beside';
  if (!('agent' in run)) return 'node';
  if (GATES.test(run.agent)) return 'gate';
  return BESIDE.has(run.agent) ? 'beside' : 'node';
}

/** How its success keeps the node from shared storage; undefined: it does not. */
export function storageCutBy({ cuts }: FenceAgent): 'power' | 'storage' | undefined {
  return cuts === 'ports' ? undefined : cuts;
}

/** They look whether others answer, by which nobody is shut. */
const GATES = /^fence_(?:heuristics_\w+|crosslink)$/;
/** Keys on shared disks, ports of storage switches, and OpenStack's word of which machines are to live elsewhere. */
const BESIDE = new Set([
  ...['fence_scsi', 'fence_mpath'],
  ...['fence_brocade', 'fence_cisco_mds', 'fence_sanbox2'],
  ...['fence_compute', 'fence_evacuate'],
]);
/** Their `on` is the node's own, also before they have told so. */
const OPEN_THEMSELVES = new Set(['fence_scsi', 'fence_mpath']);

/** By which action it shuts a node: that of the file, or the only one that it knows. */
export function shutsBy({ action }: FenceAgent, traits: AgentTraits | null | undefined): FenceAgent['action'] {
  const other = action === 'off' ? 'reboot' : 'off';
  const isOther = traits?.actions.includes(action) === false && traits.actions.includes(other);
  return isOther ? other : action;
}

/** Can what it has shut by `off` be opened again by it, run on another node? */
export function canOpen(agent: FenceAgent, traits: AgentTraits | null | undefined): boolean {
  if (reachOf(agent) === 'gate' || shutsBy(agent, traits) !== 'off') return false;
  if (OPEN_THEMSELVES.has(agentName(agent)) || traits?.opensItself === true) return false;
  return traits == null || traits.actions.length === 0 || traits.actions.includes('on');
}

/** The time of the file; where it names none, what the agent needs if that is more. */
export function withinMsOf(
  { timeoutMs, mayTakeLonger }: FenceAgent,
  action: FenceAction,
  traits: AgentTraits | null | undefined,
): Ms {
  return mayTakeLonger && traits ? Math.max(timeoutMs, traits.needsMs[action]) : timeoutMs;
}

/** What it is told and nobody else must be. */
export function secretsOf({ run }: FenceAgent): string[] {
  return 'agent' in run ? secretValues(run.parameters) : run.command.slice(1).flatMap(secretWords);
}

export function parametersFor({ run }: FenceAgent, node: string): Record<string, string> {
  if (!('agent' in run)) return {};
  const plug = run.plugs[node];
  const entries = Object.entries(run.parameters).map(([name, value]) => [name, value.replaceAll('{node}', node)]);
  return { ...(Object.fromEntries(entries) as Record<string, string>), ...(plug !== undefined && { plug }) };
}

export function runOf(
  { name: cluster }: Cluster,
  agent: FenceAgent,
  action: FenceAction,
  node: string,
  traits?: AgentTraits | null,
): RunAgentWords {
  const { run } = agent;
  const environment = { BATON_CLUSTER: cluster, BATON_NODE: node, BATON_ACTION: action };
  const withinMs = withinMsOf(agent, action, traits);
  const common = { environment, withinMs, outputMax: OUTPUT_MAX, secrets: secretsOf(agent) };
  if (!('agent' in run)) return { command: [...run.command, action, node], stdin: '', ...common };
  const lines = Object.entries({ action, ...parametersFor(agent, node) }).map(([name, value]) => `${name}=${value}\n`);
  return { command: [agentPath(agent)], stdin: lines.join(''), ...common };
}

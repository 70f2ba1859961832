/**
 * Determines which executable fences or unfences a node, and with what input. Fence agents get their parameters on
 * stdin, never on the command line.
 */

import type { Cluster, FenceAgent } from '../../../base/cluster.js';
import { fenceAgentName, fenceAgentSecrets } from '../../../base/configured/fence-agents.js';
import { secretsInCommand } from '../../../base/configured/secret.js';
import type { Ms } from '../../../base/time.js';
import type { RunAgentOptions } from '../../action.js';
import type { FenceAgentMetadata } from '../../input.js';

export type FenceAction = FenceAgent['action'] | 'on' | 'monitor';

/** The directory in which the fence-agents package installs its agents. */
const AGENT_DIRECTORY = '/usr/sbin';
/** The number of bytes of an agent's output that are kept. More would not be useful. */
const OUTPUT_MAX = 2048;

/** Returns the agents that can fence that node, in configuration order. */
export function fenceAgentsForNode({ fenceAgents }: Cluster, node: string): FenceAgent[] {
  return fenceAgents.filter(({ nodes }) => nodes.includes(node));
}

export function fenceAgentPath({ run }: FenceAgent): string {
  return 'agent' in run ? `${AGENT_DIRECTORY}/${run.agent}` : run.command[0]!;
}

/**
 * Returns what an agent's success means for the node's addresses, which its metadata does not reveal.
 *
 *   node    the node is off or disconnected, so it no longer answers for its addresses
 *   beside  the node lost something else, such as its disks or virtual machines, and still answers
 *   gate    the agent only ran a heuristic check, which decides whether the next agent may act
 */
export function fenceAgentEffectOnAddresses({ run, cuts }: FenceAgent): 'node' | 'beside' | 'gate' {
  if (cuts === 'storage') return 'beside';
  if (!('agent' in run)) return 'node';
  if (HEURISTIC_AGENTS.test(run.agent)) return 'gate';
  return NON_ISOLATING_AGENTS.has(run.agent) ? 'beside' : 'node';
}

/** Returns how the agent cuts a node off from shared storage, or undefined if it does not. */
export function storageFencingMethod({ cuts }: FenceAgent): 'power' | 'storage' | undefined {
  return cuts === 'ports' ? undefined : cuts;
}

/** Matches the agents that only check whether other hosts answer, and fence nothing. */
const HEURISTIC_AGENTS = /^fence_(?:heuristics_\w+|crosslink)$/;
/**
 * The agents that leave the node on the network. They act on reservation keys of shared disks, on ports of storage
 * switches, or on OpenStack's placement of virtual machines.
 */
const NON_ISOLATING_AGENTS = new Set([
  ...['fence_scsi', 'fence_mpath'],
  ...['fence_brocade', 'fence_cisco_mds', 'fence_sanbox2'],
  ...['fence_compute', 'fence_evacuate'],
]);
/**
 * The agents whose `on` action must run on the fenced node itself. This is known even before their metadata has been
 * read.
 */
const SELF_UNFENCING_AGENTS = new Set(['fence_scsi', 'fence_mpath']);

/** Returns the action with which the agent fences: the configured one, or the other one if the agent supports only that. */
export function effectiveFenceAction(
  { action }: FenceAgent,
  traits: FenceAgentMetadata | null | undefined,
): FenceAgent['action'] {
  const other = action === 'off' ? 'reboot' : 'off';
  const isOther = traits?.actions.includes(action) === false && traits.actions.includes(other);
  return isOther ? other : action;
}

/** Returns whether another node can use this agent to unfence a node that it has fenced with `off`. */
export function canUnfenceRemotely(agent: FenceAgent, traits: FenceAgentMetadata | null | undefined): boolean {
  if (fenceAgentEffectOnAddresses(agent) === 'gate' || effectiveFenceAction(agent, traits) !== 'off') return false;
  if (SELF_UNFENCING_AGENTS.has(fenceAgentName(agent)) || traits?.opensItself === true) return false;
  return traits == null || traits.actions.length === 0 || traits.actions.includes('on');
}

/**
 * Returns the agent's timeout. It is the configured one or, if none is configured, the longer of the default and what
 * the agent's metadata requires.
 */
export function fenceAgentTimeoutMs(
  { timeoutMs, mayTakeLonger }: FenceAgent,
  action: FenceAction,
  traits: FenceAgentMetadata | null | undefined,
): Ms {
  return mayTakeLonger && traits ? Math.max(timeoutMs, traits.needsMs[action]) : timeoutMs;
}

export function fenceAgentParameters({ run }: FenceAgent, node: string): Record<string, string> {
  if (!('agent' in run)) return {};
  const plug = run.plugs[node];
  const entries = Object.entries(run.parameters).map(([name, value]) => [name, value.replaceAll('{node}', node)]);
  return { ...(Object.fromEntries(entries) as Record<string, string>), ...(plug !== undefined && { plug }) };
}

export function buildFenceAgentRun(
  { name: cluster }: Cluster,
  agent: FenceAgent,
  action: FenceAction,
  node: string,
  traits?: FenceAgentMetadata | null,
): RunAgentOptions {
  const { run } = agent;
  const environment = { BATON_CLUSTER: cluster, BATON_NODE: node, BATON_ACTION: action };
  const withinMs = fenceAgentTimeoutMs(agent, action, traits);
  const secrets = [
    ...new Set([...fenceAgentSecrets(agent), ...('command' in agent.run ? secretsInCommand(agent.run.command) : [])]),
  ];
  const common = { environment, withinMs, outputMax: OUTPUT_MAX, secrets };
  if (!('agent' in run)) return { command: [...run.command, action, node], stdin: '', ...common };
  const lines = Object.entries({ action, ...fenceAgentParameters(agent, node) }).map(
    ([name, value]) => `${name}=${value}\n`,
  );
  return { command: [fenceAgentPath(agent)], stdin: lines.join(''), ...common };
}

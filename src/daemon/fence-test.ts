/** Tests each fence agent's device with the `monitor` action, which changes nothing. */

import { readMetadata } from '../../drivers/agent/metadata.js';
import { runConfiguredCommand } from '../../drivers/agent/run-once.js';
import type { Cluster, FenceAgent } from '../base/cluster.js';
import { fenceAgentName } from '../base/configured/fence-agents.js';
import { fenceAgentPath, buildFenceAgentRun } from '../core/membership/fencing/fence-agent.js';
import { fenceAgentTraits } from '../host/quorum/fence-traits.js';

export interface FenceTestResult {
  agent: string;
  node: string;
  /** Whether the device answered. It is null if the device was not tested, and `text` then says why. */
  answers: boolean | null;
  text: string;
}

/**
 * Runs `monitor` for each node that this node can fence. Custom commands are skipped, because one that ignores its
 * action argument would fence the node.
 */
export async function testFencing(cluster: Cluster, self: string): Promise<FenceTestResult[]> {
  const tests = await Promise.all(cluster.fenceAgents.map((agent) => testAgent(cluster, agent, self)));
  return tests.flat();
}

async function testAgent(cluster: Cluster, agent: FenceAgent, self: string): Promise<FenceTestResult[]> {
  const name = fenceAgentName(agent);
  const nodes = agent.nodes.filter((node) => node !== self);
  const all = (text: string): FenceTestResult[] => nodes.map((node) => ({ agent: name, node, answers: null, text }));
  if (!('agent' in agent.run)) return all('a custom fence command cannot be tested safely');
  const metadata = await readMetadata(fenceAgentPath(agent));
  if (typeof metadata === 'string') return nodes.map((node) => ({ agent: name, node, answers: false, text: metadata }));
  if (!metadata.actions.includes('monitor')) return all('the agent does not support the monitor action');
  const found: FenceTestResult[] = [];
  // The nodes are tested in sequence, because many fence devices accept only one session at a time.
  for (const node of nodes) {
    const { command, stdin, withinMs, secrets } = buildFenceAgentRun(
      cluster,
      agent,
      'monitor',
      node,
      fenceAgentTraits(agent, metadata),
    );
    const { outcome, output } = await runConfiguredCommand(command, { stdin, withinMs, secrets });
    const answers = outcome.how === 'exited' && outcome.code === 0;
    found.push({ agent: name, node, answers, text: answers ? '' : (output.split('\n').at(-1) ?? outcome.how) });
  }
  return found;
}

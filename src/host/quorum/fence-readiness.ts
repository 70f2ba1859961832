/** The fence agents of a cluster file against this host: are they there, root's alone, and fit for what they are to do? */
import { readMetadata, type AgentMetadata } from '../../drivers/agent/metadata.js';
import { distrust } from '../../drivers/agent/trust.js';
import type { Cluster, FenceAgent } from '../config/cluster.js';
import type { AgentTraits } from '../input.js';
import { agentName, agentPath, shutsBy, withinMsOf } from '../membership/fence-agent.js';
import { finding, givenNames, judge, reaches, type FenceFinding } from './fence-findings.js';
import { traitsOf } from './fence-traits.js';
import { masked } from './secrets.js';

export type { FenceFinding } from './fence-findings.js';

/** What an agent is run with. */
export interface FenceSetup {
  agent: string;
  nodes: string[];
  /** Secrets masked. */
  given: Record<string, string>;
  /** Defaults of the parameters that are not given. */
  presets: Record<string, string>;
  /** How long it may take to shut a node. */
  withinMs: number;
}

export interface FenceReadiness {
  findings: FenceFinding[];
  setups: FenceSetup[];
  /** One for each agent of the file; null: it has no metadata, or they could not be read. */
  traits: (AgentTraits | null)[];
}

/** Checks every agent of the file, and waits until all have described themselves. */
export async function fenceReadiness(cluster: Cluster): Promise<FenceReadiness> {
  const known = new Map<string, Promise<AgentMetadata | string>>();
  const read = (path: string): Promise<AgentMetadata | string> => {
    const reading = known.get(path) ?? readMetadata(path);
    known.set(path, reading);
    return reading;
  };
  const all = await Promise.all(
    cluster.fenceAgents.map(async (agent) => {
      const reason = distrust(agentPath(agent));
      if (reason !== null) return { findings: [unfit(agent, reason)], setup: setupOf(agent, null, null), traits: null };
      const metadata = 'agent' in agent.run ? await read(agentPath(agent)) : null;
      if (typeof metadata === 'string')
        return { findings: [unread(agent, metadata)], setup: setupOf(agent, null, null), traits: null };
      const traits = metadata && traitsOf(agent, metadata);
      const findings = metadata && traits ? judge(agent, metadata, traits) : [];
      return { findings, setup: setupOf(agent, metadata, traits), traits };
    }),
  );
  return {
    findings: [...all.flatMap(({ findings }) => findings), ...reaches(cluster)],
    setups: all.map(({ setup }) => setup),
    traits: all.map(({ traits }) => traits),
  };
}

function unfit(agent: FenceAgent, reason: string): FenceFinding {
  const isMissing = reason.includes('ENOENT');
  const fix = isMissing
    ? 'agent' in agent.run
      ? 'do: apt-get install fence-agents'
      : 'put it there'
    : 'let it, and every directory above it, belong to root and be written by root alone';
  return finding(agent, 'missing', 'error', reason, fix);
}

function unread(agent: FenceAgent, reason: string): FenceFinding {
  const fix = `look at: ${agentPath(agent)} -o metadata`;
  return finding(agent, 'unreadable', 'warning', `its parameters cannot be checked: ${reason}`, fix);
}

function setupOf(agent: FenceAgent, metadata: AgentMetadata | null, traits: AgentTraits | null): FenceSetup {
  const { run, nodes } = agent;
  const given = 'agent' in run ? masked(run.parameters) : {};
  const names = givenNames(agent);
  const presets = (metadata?.parameters ?? []).flatMap(({ name, preset, deprecated }) =>
    preset === undefined || deprecated || name === 'action' || names.includes(name) ? [] : [[name, preset] as const],
  );
  const withinMs = withinMsOf(agent, shutsBy(agent, traits), traits);
  return { agent: agentName(agent), nodes, given, presets: Object.fromEntries(presets), withinMs };
}

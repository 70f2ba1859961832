/**
 * Checks that the configured fence agents exist on this host, are writable only by root, and support what they are
 * configured to do.
 */

import { expectedRefusalOf, type ExpectedRefusal } from '../../../drivers/agent/expected-refusal.js';
import { readMetadata, type AgentMetadata } from '../../../drivers/agent/metadata.js';
import type { Cluster, FenceAgent } from '../../base/cluster.js';
import { fenceAgentName } from '../../base/configured/fence-agents.js';
import { redactParameters } from '../../config/redaction/secrets.js';
import type { FenceAgentMetadata } from '../../core/input.js';
import {
  fenceAgentPath,
  effectiveFenceAction,
  fenceAgentTimeoutMs,
} from '../../core/membership/fencing/fence-agent.js';
import { noexecFix } from '../programs/noexec-fix.js';
import {
  fenceFinding,
  configuredParameterNames,
  checkFenceAgent,
  checkFenceChainsFullyIsolate,
  type FenceFinding,
} from './fence-findings.js';
import { fenceAgentTraits } from './fence-traits.js';

export type { FenceFinding } from './fence-findings.js';

/** The settings that a fence agent is run with. */
export interface FenceAgentRunSettings {
  agent: string;
  nodes: string[];
  /** The configured parameters, with secrets masked. */
  given: Record<string, string>;
  /** The default values of the parameters that are not configured. */
  presets: Record<string, string>;
  /** The timeout for fencing one node. */
  withinMs: number;
}

export interface FenceAgentCheckResult {
  findings: FenceFinding[];
  setups: FenceAgentRunSettings[];
  /**
   * The supported actions and time limits of each configured agent, from its metadata. An entry is null if the agent
   * has no metadata or it could not be read.
   */
  traits: (FenceAgentMetadata | null)[];
}

/** Checks every configured fence agent, and waits until all have printed their metadata. */
export async function checkFenceAgents(cluster: Cluster): Promise<FenceAgentCheckResult> {
  const known = new Map<string, Promise<AgentMetadata | string>>();
  const read = (path: string): Promise<AgentMetadata | string> =>
    known.getOrInsertComputed(path, () => readMetadata(path));
  const all = await Promise.all(
    cluster.fenceAgents.map(async (agent) => {
      const refusal = expectedRefusalOf(fenceAgentPath(agent));
      if (refusal !== null) {
        return {
          findings: [unusableAgentFinding(agent, refusal)],
          setup: describeSetup(agent, null, null),
          traits: null,
        };
      }
      const metadata = 'agent' in agent.run ? await read(fenceAgentPath(agent)) : null;
      if (typeof metadata === 'string') {
        return {
          findings: [unreadableMetadataFinding(agent, metadata)],
          setup: describeSetup(agent, null, null),
          traits: null,
        };
      }
      const traits = metadata && fenceAgentTraits(agent, metadata);
      const findings = metadata && traits ? checkFenceAgent(agent, metadata, traits) : [];
      return { findings, setup: describeSetup(agent, metadata, traits), traits };
    }),
  );
  return {
    findings: [...all.flatMap(({ findings }) => findings), ...checkFenceChainsFullyIsolate(cluster)],
    setups: all.map(({ setup }) => setup),
    traits: all.map(({ traits }) => traits),
  };
}

function unusableAgentFinding(agent: FenceAgent, refusal: ExpectedRefusal): FenceFinding {
  const fix = refusal.isMissing
    ? 'agent' in agent.run
      ? 'run: apt-get install fence-agents'
      : 'install the command at that path'
    : 'make the file and all its parent directories owned by root and writable only by root';
  return fenceFinding(agent, 'missing', 'error', refusal.text, noexecFix(refusal) ?? fix);
}

function unreadableMetadataFinding(agent: FenceAgent, reason: string): FenceFinding {
  const fix = `to see the error, run: ${fenceAgentPath(agent)} -o metadata`;
  return fenceFinding(agent, 'unreadable', 'warning', `the agent's parameters cannot be validated: ${reason}`, fix);
}

function describeSetup(
  agent: FenceAgent,
  metadata: AgentMetadata | null,
  traits: FenceAgentMetadata | null,
): FenceAgentRunSettings {
  const { run, nodes } = agent;
  const given = 'agent' in run ? redactParameters(run.parameters) : {};
  const names = configuredParameterNames(agent);
  const presets = (metadata?.parameters ?? []).flatMap(({ name, preset, deprecated }) =>
    preset === undefined || deprecated || name === 'action' || names.includes(name) ? [] : [[name, preset] as const],
  );
  const withinMs = fenceAgentTimeoutMs(agent, effectiveFenceAction(agent, traits), traits);
  return { agent: fenceAgentName(agent), nodes, given, presets: Object.fromEntries(presets), withinMs };
}

/** Checks one configured fence agent against the agent's own metadata. */

import type { AgentMetadata, AgentParameter } from '../../../drivers/agent/metadata.js';
import type { Cluster, FenceAgent } from '../../base/cluster.js';
import { fenceAgentName } from '../../base/configured/fence-agents.js';
import { isSecret } from '../../base/configured/secret.js';
import { unknownNameMessage } from '../../config/problem.js';
import type { FenceAgentMetadata } from '../../core/input.js';
import {
  fenceAgentsForNode,
  canUnfenceRemotely,
  fenceAgentEffectOnAddresses,
  effectiveFenceAction,
} from '../../core/membership/fencing/fence-agent.js';
import type { HostFinding } from '../finding.js';

export interface FenceFinding extends HostFinding<'error' | 'warning'> {
  agent: string;
  what:
    | 'missing'
    | 'unreadable'
    | 'parameter'
    | 'older-name'
    | 'required'
    | 'action'
    | 'reach'
    | 'every-node'
    | 'unseen'
    | 'secret';
}

export function fenceFinding(
  agent: FenceAgent,
  what: FenceFinding['what'],
  severity: FenceFinding['severity'],
  text: string,
  fix: string,
): FenceFinding {
  return { agent: fenceAgentName(agent), what, severity, text: `fence agent ${fenceAgentName(agent)}: ${text}`, fix };
}

/** Returns the names of the parameters that the agent is given. */
export function configuredParameterNames({ run }: FenceAgent): string[] {
  if (!('agent' in run)) return [];
  return [...Object.keys(run.parameters), ...(Object.keys(run.plugs).length > 0 ? ['plug'] : [])];
}

export function checkFenceAgent(
  agent: FenceAgent,
  metadata: AgentMetadata,
  traits: FenceAgentMetadata,
): FenceFinding[] {
  return [
    ...names(agent, metadata),
    ...checkRequiredParameters(agent, metadata),
    ...checkPerNodeTarget(agent, metadata),
    ...actions(agent, traits),
    ...checkVerifiesPowerOff(agent, traits),
    ...secrets(agent),
  ];
}

function names(agent: FenceAgent, { parameters }: AgentMetadata): FenceFinding[] {
  const known = parameters.flatMap(({ name, obsoletes }) => [name, ...(obsoletes === undefined ? [] : [obsoletes])]);
  return configuredParameterNames(agent).flatMap((name) => {
    if (!known.includes(name)) {
      return [
        fenceFinding(
          agent,
          'parameter',
          'error',
          unknownNameMessage('parameter', name, known),
          'correct the parameter name in the configuration file',
        ),
      ];
    }
    const newer = parameters.find(({ obsoletes }) => obsoletes === name)?.name;
    if (newer === undefined) return [];
    return [
      fenceFinding(agent, 'older-name', 'warning', `the parameter name ${name} is deprecated`, `rename it to ${newer}`),
    ];
  });
}

function checkRequiredParameters(agent: FenceAgent, { parameters }: AgentMetadata): FenceFinding[] {
  const given = configuredParameterNames(agent);
  const found = parameters
    .filter((each) => isMissing(each, parameters, given))
    .map(({ name, description }) => {
      const fix =
        name === 'plug' ? 'add plugs: { NODE: PLUG, ... } to the fence agent' : `add ${name} under parameters`;
      return fenceFinding(
        agent,
        'required',
        'error',
        `the required parameter ${name} is missing (${description})`,
        fix,
      );
    });
  // Check that the fence device's address is given. For a per-machine device it can be an address parameter or the
  // `plug` parameter, so the metadata marks neither as required.
  const isNamed = ['ip', 'ipaddr', 'target', 'managed'].some((name) => given.includes(name));
  if (!takesPlugAsAddress(parameters) || isNamed || isPlugAddress(agent)) return found;
  const text = 'the required parameter ip is missing (the address of the fence device)';
  return [
    ...found,
    fenceFinding(agent, 'required', 'error', text, "add it under parameters, such as ip: 'bmc-{node}.example.net'"),
  ];
}

/** Returns whether a parameter is required, has no default, and is not configured under any of its names. */
function isMissing(parameter: AgentParameter, all: readonly AgentParameter[], given: readonly string[]): boolean {
  if (!parameter.required || parameter.preset !== undefined || parameter.deprecated || parameter.name === 'action') {
    return false;
  }
  const newer = all.filter(({ obsoletes }) => obsoletes === parameter.name).map(({ name }) => name);
  const same = [parameter.name, ...(parameter.obsoletes === undefined ? [] : [parameter.obsoletes]), ...newer];
  return !same.some((name) => given.includes(name) || given.includes(`${name}_script`));
}

const takesPlugAsAddress = (parameters: readonly AgentParameter[]): boolean =>
  parameters.some(({ name }) => name === 'port_as_ip');

export function isPlugAddress({ run }: FenceAgent): boolean {
  const value = 'agent' in run ? run.parameters['port_as_ip'] : undefined;
  return value !== undefined && /^(?:1|yes|on|true|)$/i.test(value);
}

/** The fence agents that offer the `port_as_ip` option, but use their `plug` parameter even without that option. */
const AGENTS_USING_PLUG = ['fence_vmware', 'fence_powerman'];

/**
 * Warns if an agent gets the same parameters for every node, because it would then fence the same machine whichever
 * node fails.
 */
function checkPerNodeTarget(agent: FenceAgent, { parameters }: AgentMetadata): FenceFinding[] {
  const { run, nodes } = agent;
  if (!('agent' in run) || nodes.length < 2 || fenceAgentEffectOnAddresses(agent) === 'gate') return [];
  const isPlugIgnored =
    takesPlugAsAddress(parameters) && !isPlugAddress(agent) && !AGENTS_USING_PLUG.includes(fenceAgentName(agent));
  const plugs = Object.values(run.plugs);
  if (!isPlugIgnored && new Set(plugs).size > 1) return [];
  if (Object.values(run.parameters).some((value) => value.includes('{node}'))) return [];
  const idle = isPlugIgnored && plugs.length > 0 ? 'plugs are ignored unless port_as_ip is set, so ' : '';
  const fix =
    idle === ''
      ? 'use {node} in a parameter, set plugs, or configure one agent per node'
      : "add port_as_ip: '1' under parameters";
  const text = `${idle}the agent gets the same parameters for ${nodes.join(', ')} and would fence the same machine whichever node fails`;
  return [fenceFinding(agent, 'every-node', 'warning', text, fix)];
}

function actions(agent: FenceAgent, traits: FenceAgentMetadata): FenceFinding[] {
  const { action, unfence } = agent;
  if (traits.actions.length === 0 || fenceAgentEffectOnAddresses(agent) === 'gate') return [];
  const does = effectiveFenceAction(agent, traits);
  if (!traits.actions.includes(does)) {
    return [
      fenceFinding(
        agent,
        'action',
        'error',
        'the agent supports neither the off nor the reboot action',
        'use another agent',
      ),
    ];
  }
  const found: FenceFinding[] = [];
  if (does !== action) {
    found.push(
      fenceFinding(
        agent,
        'action',
        'warning',
        `the agent does not support the ${action} action, so baton uses ${does}`,
        `set action: ${does}`,
      ),
    );
  }
  if (does !== 'off' || unfence === 'manual' || canUnfenceRemotely(agent, traits)) return found;
  const isOwn = traits.opensItself;
  const text = isOwn
    ? "the agent's on action (unfencing) must run on the fenced node itself"
    : 'the agent does not support the on action, so baton cannot unfence a node';
  const fix = isOwn ? `on each node, run at boot: ${fenceAgentName(agent)} -o on` : 'set unfence: manual';
  return [...found, fenceFinding(agent, 'action', 'warning', text, fix)];
}

/** Finds agents that do not check whether the node is off. */
function checkVerifiesPowerOff(agent: FenceAgent, traits: FenceAgentMetadata): FenceFinding[] {
  if (!('agent' in agent.run) || fenceAgentEffectOnAddresses(agent) !== 'node') return [];
  const fix = 'if another fence agent can verify that the node is off, list that agent first under fenceAgents';
  if (traits.actions.length > 0 && !traits.actions.includes('status')) {
    return [fenceFinding(agent, 'unseen', 'warning', 'the agent cannot verify that a node is really off', fix)];
  }
  const { method = '', missing_as_off: missing = '' } = agent.run.parameters;
  if (method === 'cycle' && effectiveFenceAction(agent, traits) === 'reboot') {
    return [
      fenceFinding(
        agent,
        'unseen',
        'warning',
        'with method: cycle, the agent does not verify that the node was powered off',
        'set method: onoff',
      ),
    ];
  }
  if (!/^(?:1|yes|on|true)$/i.test(missing)) return [];
  const text = 'with missing_as_off, a misspelled plug is reported as successfully fenced';
  return [fenceFinding(agent, 'unseen', 'warning', text, 'remove missing_as_off')];
}

function secrets(agent: FenceAgent): FenceFinding[] {
  const plain = configuredParameterNames(agent).filter((name) => isSecret(name));
  if (plain.length === 0) return [];
  const fix = `set ${plain[0]!}_script to a program that prints the secret, and make that program readable only by root`;
  return [
    fenceFinding(agent, 'secret', 'warning', `the configuration file contains ${plain.join(', ')} in plain text`, fix),
  ];
}

/** Checks that each agent that does not fence the node completely is followed by one that does. */
export function checkFenceChainsFullyIsolate(cluster: Cluster): FenceFinding[] {
  return cluster.fenceAgents.flatMap((agent) => {
    const reach = fenceAgentEffectOnAddresses(agent);
    // An agent that cuts only storage access is sufficient together with the gate (baton's nftables rules): the agent
    // protects the disks, and the gate protects the addresses.
    if (reach === 'node' || (agent.cuts === 'storage' && cluster.fence === 'gate')) return [];
    const bare = agent.nodes.filter((node) => {
      const all = fenceAgentsForNode(cluster, node);
      return !all.slice(all.indexOf(agent)).some((other) => fenceAgentEffectOnAddresses(other) === 'node');
    });
    if (bare.length === 0) return [];
    const does =
      reach === 'gate'
        ? 'only tests a condition and does not fence the node itself'
        : 'leaves the node connected to the network';
    const fix = 'list a power fence agent, such as fence_ipmilan, after this agent under fenceAgents';
    return [
      fenceFinding(
        agent,
        'reach',
        'error',
        `this fence agent ${does}, and no agent listed after it fences ${bare.join(', ')}`,
        fix,
      ),
    ];
  });
}

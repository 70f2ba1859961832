/** Checks one fence agent of the cluster file against the agent's own metadata. */
import type { AgentMetadata, AgentParameter } from '../../drivers/agent/metadata.js';
import type { Cluster, FenceAgent } from '../config/cluster.js';
import { unknownWord } from '../config/problem.js';
import type { AgentTraits } from '../input.js';
import { agentName, agentsOf, canOpen, reachOf, shutsBy } from '../membership/fence-agent.js';
import { isSecret } from '../secret.js';

export interface FenceFinding {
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
  severity: 'error' | 'warning';
  text: string;
  fix: string;
}

export function finding(
  agent: FenceAgent,
  what: FenceFinding['what'],
  severity: FenceFinding['severity'],
  text: string,
  fix: string,
): FenceFinding {
  return { agent: agentName(agent), what, severity, text: `fence agent ${agentName(agent)}: ${text}`, fix };
}

/** Names of the parameters that it gets. */
export function givenNames({ run }: FenceAgent): string[] {
  if (!('agent' in run)) return [];
  return [...Object.keys(run.parameters), ...(Object.keys(run.plugs).length > 0 ? ['plug'] : [])];
}

export function judge(agent: FenceAgent, metadata: AgentMetadata, traits: AgentTraits): FenceFinding[] {
  return [
    ...names(agent, metadata),
    ...lacking(agent, metadata),
    ...everyNode(agent, metadata),
    ...actions(agent, traits),
    ...unseen(agent, traits),
    ...secrets(agent),
  ];
}

function names(agent: FenceAgent, { parameters }: AgentMetadata): FenceFinding[] {
  const known = parameters.flatMap(({ name, obsoletes }) => [name, ...(obsoletes === undefined ? [] : [obsoletes])]);
  return givenNames(agent).flatMap((name) => {
    if (!known.includes(name))
      return [finding(agent, 'parameter', 'error', unknownWord('parameter', name, known), 'mend the cluster file')];
    const newer = parameters.find(({ obsoletes }) => obsoletes === name)?.name;
    if (newer === undefined) return [];
    return [finding(agent, 'older-name', 'warning', `${name} is an older name, which may go`, `write: ${newer}`)];
  });
}

function lacking(agent: FenceAgent, { parameters }: AgentMetadata): FenceFinding[] {
  const given = givenNames(agent);
  const found = parameters
    .filter((each) => isLacking(each, parameters, given))
    .map(({ name, description }) => {
      const fix = name === 'plug' ? 'add: plugs: { NODE: PLUG, ... }' : `add it to the parameters: ${name}: ...`;
      return finding(agent, 'required', 'error', `${name} is required (${description})`, fix);
    });
  // A device of one machine is named by its address, or by the plug as one, so neither is called required.
  const isNamed = ['ip', 'ipaddr', 'target', 'managed'].some((name) => given.includes(name));
  if (!takesPlugAsAddress(parameters) || isNamed || isPlugAddress(agent)) return found;
  const text = 'ip is required: the address of the device';
  return [
    ...found,
    finding(agent, 'required', 'error', text, "add it to the parameters: ip: 'bmc-{node}.example.net'"),
  ];
}

/** Required, without a value of its own, and not given under its name or another of the same. */
function isLacking(one: AgentParameter, all: readonly AgentParameter[], given: readonly string[]): boolean {
  if (!one.required || one.preset !== undefined || one.deprecated || one.name === 'action') return false;
  const newer = all.filter(({ obsoletes }) => obsoletes === one.name).map(({ name }) => name);
  const same = [one.name, ...(one.obsoletes === undefined ? [] : [one.obsoletes]), ...newer];
  return !same.some((name) => given.includes(name) || given.includes(`${name}_script`));
}

const takesPlugAsAddress = (parameters: readonly AgentParameter[]): boolean =>
  parameters.some(({ name }) => name === 'port_as_ip');

function isPlugAddress({ run }: FenceAgent): boolean {
  const value = 'agent' in run ? run.parameters['port_as_ip'] : undefined;
  return value !== undefined && /^(?:1|yes|on|true|)$/i.test(value);
}

/** Agents that offer `port_as_ip`, but use the plug even without it. */
const HEED_PLUGS = ['fence_vmware', 'fence_powerman'];

/** If an agent gets the same parameters for every node, it shuts the same machine whichever node is lost. */
function everyNode(agent: FenceAgent, { parameters }: AgentMetadata): FenceFinding[] {
  const { run, nodes } = agent;
  if (!('agent' in run) || nodes.length < 2 || reachOf(agent) === 'gate') return [];
  const isPlugIdle = takesPlugAsAddress(parameters) && !isPlugAddress(agent) && !HEED_PLUGS.includes(agentName(agent));
  const plugs = Object.values(run.plugs);
  if (!isPlugIdle && new Set(plugs).size > 1) return [];
  if (Object.values(run.parameters).some((value) => value.includes('{node}'))) return [];
  const idle = isPlugIdle && plugs.length > 0 ? 'it heeds plugs with port_as_ip only, and ' : '';
  const fix = idle === '' ? 'write {node} in a value, or plugs, or one agent for each node' : "add: port_as_ip: '1'";
  const text = `${idle}is told the same for ${nodes.join(', ')}: it would shut one machine, whichever is lost`;
  return [finding(agent, 'every-node', 'warning', text, fix)];
}

function actions(agent: FenceAgent, traits: AgentTraits): FenceFinding[] {
  const { action, unfence } = agent;
  if (traits.actions.length === 0 || reachOf(agent) === 'gate') return [];
  const does = shutsBy(agent, traits);
  if (!traits.actions.includes(does))
    return [finding(agent, 'action', 'error', 'it knows neither off nor reboot', 'take another agent')];
  const found: FenceFinding[] = [];
  if (does !== action)
    found.push(
      finding(agent, 'action', 'warning', `it does not know ${action}: ${does} is done`, `write action: ${does}`),
    );
  if (does !== 'off' || unfence === 'manual' || canOpen(agent, traits)) return found;
  const isOwn = traits.opensItself;
  const text = isOwn
    ? 'its on is for the node itself to run'
    : 'it does not know on: the node has to come back by itself';
  const fix = isOwn ? `let each node run it at its boot: ${agentName(agent)} -o on` : 'write unfence: manual';
  return [...found, finding(agent, 'action', 'warning', text, fix)];
}

/** Finds agents that do not check whether the node is off. */
function unseen(agent: FenceAgent, traits: AgentTraits): FenceFinding[] {
  if (!('agent' in agent.run) || reachOf(agent) !== 'node') return [];
  const fix = 'let another agent come first, if there is one';
  if (traits.actions.length > 0 && !traits.actions.includes('status'))
    return [finding(agent, 'unseen', 'warning', 'it cannot look whether the node is off, and is believed', fix)];
  const { method = '', missing_as_off: missing = '' } = agent.run.parameters;
  if (method === 'cycle' && shutsBy(agent, traits) === 'reboot')
    return [
      finding(agent, 'unseen', 'warning', 'by cycle it does not look whether the node was off', 'write method: onoff'),
    ];
  if (!/^(?:1|yes|on|true)$/i.test(missing)) return [];
  const text = 'with missing_as_off a plug that is written wrong counts as shut';
  return [finding(agent, 'unseen', 'warning', text, 'leave it out')];
}

function secrets(agent: FenceAgent): FenceFinding[] {
  const plain = givenNames(agent).filter((name) => isSecret(name));
  if (plain.length === 0) return [];
  const fix = `name a program that prints it, ${plain[0]!}_script, and let the file be read by root only`;
  return [finding(agent, 'secret', 'warning', `${plain.join(', ')} stands in the cluster file`, fix)];
}

/** An agent that does not shut the node itself must be followed by one that does. */
export function reaches(cluster: Cluster): FenceFinding[] {
  return cluster.fenceAgents.flatMap((agent) => {
    const reach = reachOf(agent);
    // The gate does for addresses what such an agent does for disks.
    if (reach === 'node' || (agent.cuts === 'storage' && cluster.fence === 'gate')) return [];
    const bare = agent.nodes.filter((node) => {
      const all = agentsOf(cluster, node);
      return !all.slice(all.indexOf(agent)).some((other) => reachOf(other) === 'node');
    });
    if (bare.length === 0) return [];
    const does = reach === 'gate' ? 'only says whether the next agent may act' : 'leaves the node on the net';
    const fix = 'name one that does after it, such as fence_ipmilan';
    return [finding(agent, 'reach', 'error', `it ${does}: no agent shuts ${bare.join(', ')} after it`, fix)];
  });
}

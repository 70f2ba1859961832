/**
 * Turns the form of the cluster file into the form that the machine uses: defaults filled in, lists with names instead of
 * mappings.
 */
import type { Arbiter, Cluster, ClusterNode, FenceAgent, Net, Package, Quorum, Resource, Timing } from './cluster.js';
import type { Ms } from '../input.js';
import { composeCheck } from './check-schema.js';
import { composeCopy } from './copy-schema.js';
import { digestOf } from './digest.js';
import { composeNotification } from './notify-schema.js';
import { composeProgram, isStorage } from './program-schema.js';
import type { ClusterOfFile, NodeNetOfFile } from './schema.js';
import { completeTiming, profiles } from './timing.js';

type NetOfFile = ClusterOfFile['nets'][string];
type PackageOfFile = ClusterOfFile['packages'][string];
type ResourceOfFile = PackageOfFile['resources'][number];

type Present<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>;
};

/** Without the keys that are undefined: `exactOptionalPropertyTypes` and the digest want them absent. */
function present<T extends object>(object: T): Present<T> {
  const kept: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(object)) if (value !== undefined) kept[key] = value;
  return kept as Present<T>;
}

function composeNet(name: string, net: NetOfFile): Net {
  const { upDelay, flapWindow, announceEvery, ...rest } = net;
  return present({
    name,
    ...rest,
    upDelayMs: upDelay,
    flapWindowMs: flapWindow,
    announceEveryMs: announceEvery,
  });
}

function composeNode(name: string, node: ClusterOfFile['nodes'][string], nets: readonly string[]): ClusterNode {
  const { serial, capacity } = node;
  const of = node as unknown as Record<string, NodeNetOfFile | undefined>;
  const mine = nets.flatMap((net) => {
    const nics = of[net];
    return nics ? [{ net, primary: nics.primary, standby: nics.standby, addresses: nics.address }] : [];
  });
  return present({ name, nets: mine, serial, capacity });
}

function composeTiming(timing: ClusterOfFile['timing']): Timing {
  if (typeof timing === 'string') return { ...profiles[timing] };
  return completeTiming(
    present({
      pollMs: timing.poll,
      pollMisses: timing.pollMisses,
      carrierPollMs: timing.carrierPoll,
      heartbeatMs: timing.heartbeat,
      nodeTimeoutMs: timing.nodeTimeout,
      marginMs: timing.margin,
      renewLateMaxMs: timing.renewLateMax,
    }),
  );
}

function composeQuorum(quorum: Exclude<ClusterOfFile['quorum'], undefined | string>): Quorum {
  const { etcd, disk } = quorum.arbiter ?? {};
  const arbiter: Arbiter | undefined = etcd
    ? present({ kind: 'etcd' as const, ...etcd })
    : disk && { kind: 'disk', paths: disk };
  return present({ arbiter, onArbiterLoss: quorum.onArbiterLoss, startWaitMs: quorum.startWait });
}

function composeResource(resource: ResourceOfFile, before: readonly Resource[], forceHalt: boolean): Resource {
  const { address, net, mac, source, name } = resource;
  if (address && net !== undefined) {
    return present({ kind: 'address' as const, address, net, mac, source: source ?? false, name });
  }
  return composeProgram(
    resource,
    before.filter((other) => 'commands' in other),
    forceHalt,
  );
}

function composePackage(name: string, pack: PackageOfFile): Package {
  const {
    movesWindow,
    resources: written,
    checks,
    exclusive: said,
    answers,
    onFailure,
    forceHalt,
    givesWay,
    copy,
    drill,
    ...rest
  } = pack;
  const resources: Resource[] = [];
  for (const resource of written) resources.push(composeResource(resource, resources, forceHalt));
  const exclusive = said ?? (resources.some(isStorage) || undefined);
  return {
    name,
    ...rest,
    movesWindowMs: movesWindow,
    ...(checks.length > 0 && { checks: checks.map(composeCheck) }),
    ...(exclusive !== undefined && { exclusive }),
    ...(answers !== 'whole' && { answers }),
    ...(onFailure !== 'halt' && { onFailure }),
    ...(givesWay && { givesWay }),
    ...(copy.length > 0 && { copy: copy.map(composeCopy) }),
    ...(drill && { drill }),
    resources,
  };
}

/** The time for fencing if the file gives none. It is longer if the agent's own metadata show that it needs more. */
const FENCES_WITHIN_MS: Ms = 20_000;

function composeFenceAgent(agent: ClusterOfFile['fenceAgents'][number], nodes: readonly string[]): FenceAgent {
  const { parameters, plugs = {}, action, unfence, cuts, timeout = FENCES_WITHIN_MS } = agent;
  const run = agent.command ? { command: agent.command } : { agent: agent.agent ?? '', parameters, plugs };
  const named = agent.nodes ?? (agent.plugs === undefined ? [...nodes] : Object.keys(agent.plugs));
  return { nodes: named, run, action, unfence, ...(cuts && { cuts }), timeoutMs: timeout };
}

export function compose(file: ClusterOfFile): Cluster {
  const nets = Object.keys(file.nets);
  const nodes = Object.keys(file.nodes);
  const content: Omit<Cluster, 'digest'> = present({
    name: file.cluster,
    key: file.key,
    nets: Object.entries(file.nets).map(([name, net]) => composeNet(name, net)),
    nodes: Object.entries(file.nodes).map(([name, node]) => composeNode(name, node, nets)),
    timing: composeTiming(file.timing),
    quorum: typeof file.quorum === 'object' ? composeQuorum(file.quorum) : file.quorum,
    fence: file.fence,
    fenceAgents: file.fenceAgents.map((agent) => composeFenceAgent(agent, nodes)),
    packages: Object.entries(file.packages).map(([name, pack]) => composePackage(name, pack)),
    watchdog: file.watchdog && { device: file.watchdog.device, timeoutMs: file.watchdog.timeout },
    port: file.port,
    log: present(file.log),
    group: file.group,
    record: file.record,
    console: file.console,
    notify: file.notify.map(composeNotification),
    switches: file.switches,
  });
  // Beside the digest: a file that names the default is no other file.
  const fenceAgents = content.fenceAgents.map((agent, i): FenceAgent => {
    return file.fenceAgents[i]!.timeout === undefined ? { ...agent, mayTakeLonger: true } : agent;
  });
  return { ...content, fenceAgents, digest: digestOf(content) };
}

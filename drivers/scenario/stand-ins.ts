/**
 * Decides what the kernel lab does with each key of a configuration file that a scenario names. Such a file describes real
 * servers, so nothing in it may be run, opened or written on this host. A key that is not in the table skips the scenario.
 */

import { isRecord } from '../../src/base/guards.js';
import { standInForCheck } from './lab-checks.js';
import type { Scenario } from './scenario.js';

type Mapping = Record<string, unknown>;

interface Setting {
  /** The keys and list indexes that lead to the value. */
  path: readonly string[];
  value: unknown;
  parent: Mapping;
}

/** `by` has the keys that take the place of the setting in its mapping. `text` completes a sentence about the setting. */
type Decision = 'keep' | 'no-stand-in' | { by: Mapping; text: string };

interface Replacements {
  /** Maps the path of each setting that the lab does not use as written to what happens instead. */
  replaced: Map<string, string>;
  /** The paths of the settings for which the kernel lab has no stand-in. */
  unsupported: Set<string>;
}

interface Context extends Replacements {
  topology: Scenario['topology'];
  checkPorts: Map<string, number>;
}

type Rule = (setting: Setting, context: Context) => Decision;

export const LAB_PROGRAM = '/lab/program';
const PROGRAM_TIMING = [
  'every',
  'timeout',
  'startTimeout',
  'stopTimeout',
  'monitorTimeout',
  'restarts',
  'restartWindow',
];

/** Keeps a value that acts only within the lab's network namespaces. The keys inside it need rules of their own. */
const keep: Rule = () => 'keep';
const leaveOut: Rule = () => ({ by: {}, text: 'is left out' });
const noStandIn: Rule = () => 'no-stand-in';
const replacedBy = (what: string, by: Mapping): Decision => ({ by, text: `is replaced by ${what}` });

function program(kind: string, commands: Mapping): Rule {
  return ({ value }) => {
    const timing = Object.entries(isRecord(value) ? value : {}).filter(([key]) => PROGRAM_TIMING.includes(key));
    return replacedBy("the lab's program", { [kind]: { ...Object.fromEntries(timing), ...commands } });
  };
}

const monitoredProgram = program('exec', { start: LAB_PROGRAM, stop: LAB_PROGRAM, monitor: LAB_PROGRAM });
const unmonitoredProgram = program('exec', { start: LAB_PROGRAM, stop: LAB_PROGRAM });
const execProgram: Rule = (setting, context) =>
  (isRecord(setting.value) && 'monitor' in setting.value ? monitoredProgram : unmonitoredProgram)(setting, context);

const check: Rule = ({ path, parent }, { checkPorts }) => {
  const by = standInForCheck(parent, path.join('.'), checkPorts);
  return by === null ? 'no-stand-in' : replacedBy("a check of the lab's server", by);
};

const interfaceCheck: Rule = (setting, context) =>
  Object.values(context.topology.nodes).some((nics) => Object.hasOwn(nics, String(setting.value)))
    ? 'keep'
    : check(setting, context);

/** The model of the cluster has already turned the file's fence agents into devices of the topology. */
const fenceCommand: Rule = ({ value }, { topology }) => {
  const device = Object.keys(topology.fences).find((name) => String(value) === `/lab/${name}`);
  if (device === undefined || topology.fences[device]!.shuts === 'storage') return 'no-stand-in';
  return replacedBy(`the lab's fence device ${device}`, { command: [`/lab/${device}`] });
};

const etcd: Rule = ({ value }, { topology }) =>
  isRecord(value) && Object.hasOwn(topology.clients, topology.arbiter ?? '')
    ? replacedBy("the lab's arbiter", { etcd: { endpoints: value['endpoints'] } })
    : 'no-stand-in';

const disk: Rule = ({ value }) =>
  replacedBy('an emulated disk', { disk: [value].flat().map((_, i) => `/lab/disk${i}`) });
const serialDevice: Rule = ({ path }) => replacedBy('an emulated line', { device: `/lab/serial-${path[1]!}` });
const onLeaseLoss: Rule = ({ value }) => (value === 'reboot' ? 'no-stand-in' : 'keep');
/** `key: other` is the scenario's way to give one node another of the lab's keys. */
const clusterKey: Rule = (setting, context) => (setting.value === 'other' ? 'keep' : leaveOut(setting, context));

/** Each row has the path of a mapping, some of its keys, and their rule. `*` stands for a name or a list index. */
const TABLE: readonly (readonly [mapping: string, keys: string, rule: Rule])[] = [
  ['', 'cluster timing nets nodes quorum onTargetLoss fence fenceAgents packages', keep],
  ['', 'port log record commandsFrom switches', keep],
  ['', 'key', clusterKey],
  ['', 'group readGroup agentGroup console notify', leaveOut],
  ['', 'watchdog', noStandIn],
  ['timing', 'poll pollMisses carrierPoll heartbeat nodeTimeout margin renewLateMax', keep],
  ['log', 'level format', keep],
  ['log', 'file keep', leaveOut],
  ['switches', '*', keep],
  ['nets', '*', keep],
  ['nets.*', 'heartbeat routed targets failureDetection mac autoSwitchBack upDelay flapMax flapWindow', keep],
  ['nets.*', 'announceEvery announceRate probeBeforeClaim bondPorts relay quality', keep],
  ['nets.*.quality', 'loss latency reportOnly', keep],
  ['nodes', '*', keep],
  ['nodes.*', '* serial capacity', keep],
  ['nodes.*.*', 'primary standby address targets', keep],
  ['nodes.*.serial', 'baud', keep],
  ['nodes.*.serial', 'device', serialDevice],
  ['quorum', 'arbiter onArbiterLoss startWait', keep],
  ['quorum.arbiter', 'etcd', etcd],
  ['quorum.arbiter', 'disk', disk],
  ['quorum.arbiter', 'baton', noStandIn],
  ['fenceAgents.*', 'nodes action cuts timeout unfence', keep],
  ['fenceAgents.*', 'command', fenceCommand],
  ['fenceAgents.*', 'agent parameters plugs', noStandIn],
  ['packages', '*', keep],
  ['packages.*', 'nodes failover failback failbackDelay nodePriorities enabled movesMax movesWindow', keep],
  ['packages.*', 'stopAfterMoves priority weight dependsOn excludes checks exclusive answers onFailure', keep],
  ['packages.*', 'resources givesWay drain resetConnections ports reachability probePort', keep],
  ['packages.*', 'drill hooks copy forceHalt onDrain', leaveOut],
  ['packages.*', 'onLeaseLoss', onLeaseLoss],
  ['packages.*', 'providerAddresses', noStandIn],
  ['packages.*.nodePriorities', '*', keep],
  ['packages.*.reachability', 'ping failover', keep],
  ['packages.*.reachability', 'checks', leaveOut],
  ['packages.*.checks.*', 'nodes every timeout fall rise required leader weight preference', keep],
  ['packages.*.checks.*', 'tcp http dns command process file noFile', check],
  ['packages.*.checks.*', 'interface', interfaceCheck],
  ['packages.*.checks.*', 'host server user', leaveOut],
  ['packages.*.resources.*', 'address net mac source name label deferred warm', keep],
  ['packages.*.resources.*', 'exec', execProgram],
  ['packages.*.resources.*', 'systemd ocf hostname route rule', monitoredProgram],
  ['packages.*.resources.*', 'script', program('script', { path: LAB_PROGRAM })],
  ['packages.*.resources.*', 'service', program('service', { command: [LAB_PROGRAM, 'serve'] })],
  ['packages.*.resources.*', 'user reportsWithin mountPoint', leaveOut],
];

const below = (pattern: string, key: string): string => (pattern === '' ? key : `${pattern}.${key}`);

function findRule(pattern: string, key: string): Rule | undefined {
  return TABLE.find(([mapping, keys]) => mapping === pattern && keys.split(' ').includes(key))?.[2];
}

/** Returns whether the table decides about a key, such as `packages.*.hooks`, or replaces the setting that contains it. */
export function hasStandInRule(path: string): boolean {
  return TABLE.some(([mapping, keys, rule]) =>
    keys
      .split(' ')
      .some((key) => path === below(mapping, key) || (rule !== keep && path.startsWith(`${below(mapping, key)}.`))),
  );
}

function replaceInValue(value: unknown, pattern: string, path: readonly string[], context: Context): unknown {
  if (Array.isArray(value)) {
    return value.map((item, i) => replaceInValue(item, below(pattern, '*'), [...path, String(i)], context));
  }
  return isRecord(value) ? replaceInMapping(value, pattern, path, context) : value;
}

function replaceInMapping(parent: Mapping, pattern: string, at: readonly string[], context: Context): Mapping {
  const result: Mapping = {};
  for (const [key, value] of Object.entries(parent)) {
    // An applied file removes the settings that it lacks.
    if (value === undefined) {
      result[key] = undefined;
      continue;
    }
    const path = [...at, key];
    const listedAs = findRule(pattern, key) ? key : '*';
    const decision = (findRule(pattern, listedAs) ?? noStandIn)({ path, value, parent }, context);
    if (decision === 'keep') {
      result[key] = replaceInValue(value, below(pattern, listedAs), path, context);
    } else if (decision === 'no-stand-in') {
      context.unsupported.add(path.join('.'));
    } else {
      Object.assign(result, decision.by);
      context.replaced.set(path.join('.'), decision.text);
    }
  }
  return result;
}

/** Returns the scenario as the kernel lab runs it. A scenario with an inline configuration stays as it is. */
export function withStandIns(given: Scenario): Replacements & { scenario: Scenario } {
  const found: Replacements = { replaced: new Map(), unsupported: new Set() };
  if (given.clusterFile === undefined) return { ...found, scenario: given };
  const context: Context = { ...found, topology: given.topology, checkPorts: new Map() };
  const replace = (file: Mapping): Mapping => replaceInMapping(file, '', [], context);
  const replaceEach = (files: Record<string, Mapping>): Record<string, Mapping> =>
    Object.fromEntries(Object.entries(files).map(([name, file]) => [name, replace(file)]));
  const scenario = {
    ...given,
    cluster: replace(given.cluster),
    later: replace(given.later),
    differs: replaceEach(given.differs),
    files: replaceEach(given.files),
  };
  return { ...found, scenario };
}

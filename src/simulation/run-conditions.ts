/** Lists what the reader of a scenario's report must know about its run: what was assumed, replaced, or run on this host. */

import { ownPortsOf } from '../../drivers/scenario/own-ports.js';
import { allParsedClusters } from '../../drivers/scenario/parsed-cluster.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { withStandIns } from '../../drivers/scenario/stand-ins.js';
import type { Cluster, CommandLine } from '../base/cluster.js';
import { privilegedSettings } from '../config/privileged-settings.js';
import { shellWord } from '../config/shell-quote.js';
import type { ScenarioBackendName } from './labs.js';

/** An empty list is absent. */
export interface RunConditions {
  warnings?: string[];
  assumed?: string[];
  /** The settings of a named configuration file that the lab replaces or leaves out. */
  standIns?: string[];
  /** The commands of the scenario's own configuration, which the kernel lab runs. */
  hostCommands?: string[];
}

export function runConditions(scenario: Scenario, lab: ScenarioBackendName): RunConditions {
  const assumed = [...(scenario.clusterFile?.assumed ?? []), ...(lab === 'kernel' ? describeOwnPorts(scenario) : [])];
  const standIns = listStandIns(scenario, lab);
  const hostCommands = lab === 'kernel' && scenario.clusterFile === undefined ? listHostCommands(scenario) : [];
  return {
    ...(scenario.warnings && { warnings: scenario.warnings }),
    ...(assumed.length > 0 && { assumed }),
    ...(standIns.length > 0 && { standIns }),
    ...(hostCommands.length > 0 && { hostCommands }),
  };
}

/** Returns the lists that are not empty, each with its name in JSON and its heading. */
export function conditionLists(conditions: RunConditions): { name: string; heading: string; lines: string[] }[] {
  const headings: [keyof RunConditions, string][] = [
    ['warnings', 'Warnings'],
    ['hostCommands', "Commands that run on this host, and can write the host's files and disks"],
    ['standIns', 'Stand-ins'],
    ['assumed', 'Assumptions'],
  ];
  return headings.flatMap(([name, heading]) => (conditions[name] ? { name, heading, lines: conditions[name] } : []));
}

function describeOwnPorts(scenario: Scenario): string[] {
  if (scenario.topology.ownPorts !== undefined) return [];
  return ownPortsOf(scenario).map(
    (port) =>
      `the scenario's commands are assumed to listen on port ${port}, so the lab starts no server there (to change that, set topology.ownPorts)`,
  );
}

function listStandIns(scenario: Scenario, lab: ScenarioBackendName): string[] {
  const { replaced, unsupported } = withStandIns(scenario);
  // The model of the cluster has already turned a tie-breaker into etcd.
  const asWritten = (path: string): string =>
    path === 'quorum.arbiter.etcd' && scenario.clusterFile?.hasTieBreaker
      ? 'the tie-breaker (quorum.arbiter.baton)'
      : path;
  if (lab === 'kernel') return [...replaced].map(([path, text]) => `${asWritten(path)} ${text}`);
  return [...replaced.keys(), ...unsupported].map((path) => `${asWritten(path)} is simulated or left out`);
}

function listHostCommands(scenario: Scenario): string[] {
  const commands = allParsedClusters(scenario)
    .flatMap(commandsOf)
    .filter(([program]) => !program!.startsWith('/lab/'));
  return [...new Set(commands.map((words) => words.map(shellWord).join(' ')))];
}

function commandsOf(cluster: Cluster): CommandLine[] {
  const settings = cluster.nodes.flatMap(({ name }) => privilegedSettings(cluster, name));
  const agents = cluster.fenceAgents.flatMap(({ run }) => ('agent' in run ? [[run.agent]] : []));
  return [...settings.flatMap(({ commands = [] }) => commands), ...agents];
}

/**
 * Provides the `fenceAgents` commands in this lab. Each `/lab/NAME` in a scenario becomes a root-owned script that
 * disables and enables a node's ports on the lab's bridges. The scripts act directly on the bridges, so they work even
 * if the node is dead or frozen.
 */

import { chmod, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isRecord } from '../../src/base/guards.js';
import type { FenceFault, Scenario } from '../scenario/scenario.js';
import { labCommandDirectory } from './names.js';
import type { UndoFault, LabNetwork } from './wire-faults.js';
import { hostCables } from './wiring.js';

type FencePlan = Scenario['topology']['fences'][string];

/** The directory under which scenarios refer to fence commands. */
const FOLDER = '/lab/';

/** Returns the scenario with the fence commands' real paths substituted. */
export function withFenceCommandPaths(scenario: Scenario, prefix: string): Scenario {
  const { cluster, later, differs, files } = scenario;
  const substitute = (value: unknown): unknown => {
    if (typeof value === 'string') {
      return value.startsWith(FOLDER) ? `${labCommandDirectory(prefix)}/${value.slice(FOLDER.length)}` : value;
    }
    if (Array.isArray(value)) return value.map(substitute);
    if (!isRecord(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, substitute(inner)]));
  };
  return { ...scenario, ...(substitute({ cluster, later, differs, files }) as Partial<Scenario>) };
}

export async function installFenceCommands(scenario: Scenario, labNetwork: LabNetwork, prefix: string): Promise<void> {
  const { fences, nodes } = scenario.topology;
  if (Object.keys(fences).length === 0) return;
  const folder = labCommandDirectory(prefix);
  await mkdir(folder, { mode: 0o755 });
  for (const [name, plan] of Object.entries(fences)) {
    if (plan.shuts === 'storage') {
      throw new Error('a fence device that cuts storage is available only in the simulator');
    }
    const path = join(folder, name);
    await writeFile(path, script(path, labNetwork, plan, Object.keys(nodes)));
    await chmod(path, 0o755);
  }
}

export async function injectFenceFault(prefix: string, fault: FenceFault): Promise<UndoFault> {
  const path = faultFilePath(join(labCommandDirectory(prefix), fault.device));
  const how = fault.fault.slice('fence-'.length);
  await writeFile(path, fault.fault === 'fence-slow' ? `slow ${fault.forMs / 1000}` : how);
  return () => rm(path, { force: true });
}

function faultFilePath(path: string): string {
  return `${path}.trouble`;
}

function script(path: string, labNetwork: LabNetwork, plan: FencePlan, nodes: readonly string[]): string {
  const cases = nodes.flatMap((node) => [
    `  'off ${node}') ${[...ports(labNetwork, plan, node, 'down'), ...(plan.shuts === 'power' ? [kill(labNetwork, node)] : [])].join('; ')};;`,
    ...(plan.shuts === 'ports' ? [`  'on ${node}') ${ports(labNetwork, plan, node, 'up').join('; ')};;`] : []),
  ]);
  return `#!/bin/sh
while [ $# -gt 2 ]; do shift; done
trouble=$(cat '${faultFilePath(path)}' 2>/dev/null)
case "$trouble" in
  hang) sleep 3600; exit 1;;
  fail) echo 'the device does not answer' >&2; exit 1;;
  lie) exit 0;;
  slow*) sleep "\${trouble#slow }";;
esac
sleep ${plan.takes / 1000}
set -e
case "$1 $2" in
${cases.join('\n')}
  *) echo "cannot do $1 $2" >&2; exit 1;;
esac
`;
}

function ports(labNetwork: LabNetwork, { switches }: FencePlan, node: string, state: 'up' | 'down'): string[] {
  const cables = hostCables(labNetwork.wiring, node).filter(
    ({ port }) => switches.length === 0 || switches.includes(port.switch),
  );
  return cables.map(({ port }) => `ip -n ${labNetwork.namespaceOf(port.switch)} link set ${port.name} ${state}`);
}

function kill(labNetwork: LabNetwork, node: string): string {
  return `ip netns pids ${labNetwork.namespaceOf(node)} | xargs -r kill -9`;
}

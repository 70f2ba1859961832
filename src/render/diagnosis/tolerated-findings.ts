/**
 * Finds the states that the cluster tolerates. `baton status` lists them only through their consequences, such as a package
 * without a standby, but notifications report when each begins and ends.
 */

import type { NodeStatus, PackageStatus } from '../../core/status.js';
import { onlineNodeNames } from '../alarm/heard.js';
import { failingWeightedCheck } from '../alarm/service-state.js';
import { createFact, type Fact } from './fact.js';
import type { Advice } from './finding.js';

export function toleratedFindings(status: NodeStatus): (Fact & Advice)[] {
  const online = onlineNodeNames(status);
  const stopped = status.peers
    .filter(({ node, isRestarting }) => status.halted.includes(node) && !online.includes(node) && !isRestarting)
    .map(({ node, since }) => ({
      ...createFact(status.node, 'node-stopped', { node }, `${node} was stopped and cannot run packages.`),
      since,
    }));
  const faults = status.packages.flatMap((pkg) => [
    ...online.flatMap((node) => failedCheck(status.node, pkg, node) ?? []),
    ...(pkg.barred ?? []).map((node) => ban(status.node, pkg, node)),
  ]);
  return [...stopped, ...faults];
}

export function failedCheck(seenBy: string, pkg: PackageStatus, node: string): (Fact & Advice) | undefined {
  const result = pkg.checks?.[node];
  const check = result?.passes === false && !result.isReplica ? result.fails : failingWeightedCheck(pkg, node);
  if (check === undefined) return undefined;
  const text = `The health check of ${pkg.name} (${check}) is failing on ${node}.`;
  return {
    ...createFact(seenBy, 'check-failed', { package: pkg.name, node }, text),
    action: `Check the service on ${node}. To see the check's error, run \`baton why ${pkg.name}\` on ${node}.`,
  };
}

function ban(seenBy: string, { name }: PackageStatus, node: string): Fact & Advice {
  const text = `A program of ${name} failed on ${node}, so ${name} is banned from that node.`;
  return {
    ...createFact(seenBy, 'banned', { package: name, node }, text),
    fix: { command: `baton package reset-failed ${name}`, condition: 'When you have fixed the program' },
    action: `To see the program's error, run \`baton why ${name}\` on ${node}.`,
  };
}

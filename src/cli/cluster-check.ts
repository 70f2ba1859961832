/**
 * Implements `baton check --cluster`, which uses the reports of the running daemons to check that every node is ready
 * for its packages.
 */

import type { NodeStatus } from '../core/status.js';
import type { ProgramFinding } from '../host/programs/program-finding.js';

export function checkClusterPrerequisites({ packages }: NodeStatus): ProgramFinding[] {
  const errorFinding = (text: string, fix: string): ProgramFinding => ({ severity: 'error', text, fix });
  return packages.flatMap(({ name, programs, lacks }) => {
    const notReported = (who: string): ProgramFinding =>
      errorFinding(
        `${who} not yet reported whether the prerequisites of package ${name} are installed`,
        'Make sure that batond is running on every node, and retry in a few seconds.',
      );
    if (lacks === undefined) return programs === undefined ? [] : notReported('the cluster has');
    return Object.entries(lacks).flatMap(
      ([node, texts]) =>
        texts?.map((text) => errorFinding(`${name}: ${text}`, `Run on ${node}: baton check --host`)) ??
        notReported(`${node} has`),
    );
  });
}

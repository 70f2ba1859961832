/** Is every node ready for its packages, as the running daemons tell each other? For `baton check --cluster`. */
import type { ProgramFinding } from '../daemon/program-finding.js';
import type { NodeStatus } from '../status.js';

export function checkCluster({ packages }: NodeStatus): ProgramFinding[] {
  const wrong = (text: string, fix: string): ProgramFinding => ({ severity: 'error', text, fix });
  return packages.flatMap(({ name, programs, lacks }) => {
    const silent = (who: string): ProgramFinding =>
      wrong(`${who} not told what it has for ${name}`, 'start batond there, or ask again in a few seconds');
    if (lacks === undefined) return programs === undefined ? [] : silent('the cluster has');
    return Object.entries(lacks).flatMap(
      ([node, texts]) =>
        texts?.map((text) => wrong(`${name}: ${text}`, `see baton check --host on ${node}`)) ?? silent(`${node} has`),
    );
  });
}

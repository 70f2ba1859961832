/** Finds the name and the secrets of a configured fence agent. */

import type { FenceAgent } from '../cluster.js';
import { secretValues, secretsInArgument } from './secret.js';

/** Returns the agent's name, such as `fence_ipmilan`, or the path of a custom command. */
export function fenceAgentName({ run }: FenceAgent): string {
  return 'agent' in run ? run.agent : run.command[0]!;
}

/** Returns the secrets that are passed to the agent and must be redacted everywhere else. */
export function fenceAgentSecrets({ run }: FenceAgent): string[] {
  return 'agent' in run ? secretValues(run.parameters) : run.command.slice(1).flatMap(secretsInArgument);
}

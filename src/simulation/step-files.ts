/**
 * Finds the configuration files that the steps of a scenario name by their path. Such a file describes real servers, so the lab
 * may use it only through its stand-ins.
 */

import type { Scenario } from '../../drivers/scenario/scenario.js';
import { appliedFileIndex, namesOtherFile, parseNodeCommand } from '../../drivers/scenario/step-command.js';
import type { ConfigFinding, ConfigKeyPath } from '../config/problem.js';

export interface StepFiles {
  /** The files that must be loaded, each with the place of the step that names it. */
  files: { name: string; at: ConfigKeyPath }[];
  mistakes: ConfigFinding[];
}

export function findStepFiles(scenario: Scenario): StepFiles {
  const found: StepFiles = { files: [], mistakes: [] };
  for (const [i, step] of scenario.steps.entries()) {
    for (const key of ['do', 'ask'] as const) {
      const command = step[key];
      if (command === undefined) continue;
      const at = ['steps', i, key];
      try {
        const name = fileToLoad(scenario, command);
        if (name !== undefined) found.files.push({ name, at });
      } catch (error) {
        found.mistakes.push({ path: at, text: (error as Error).message });
      }
    }
  }
  return found;
}

/** Throws an Error if the lab cannot keep the command from running something from a file. */
function fileToLoad({ files, clusterFile }: Scenario, command: string): string | undefined {
  const [, words] = parseNodeCommand(command);
  if (namesOtherFile(words)) {
    throw new Error(
      'a step can name a configuration file only as in "plan FILE" or "apply FILE", so that nothing from the file runs on this host',
    );
  }
  const name = words[appliedFileIndex(words) ?? -1];
  if (name === undefined || Object.hasOwn(files, name)) return undefined;
  if (clusterFile !== undefined) return name;
  throw new Error(
    `"${name}" is not one of the scenario's files. Define it under "files". A step can name a path only if "cluster" is a path too.`,
  );
}

/** Reads scenario files. All errors in a file are reported together, with file, line and column. */

import { basename, dirname, isAbsolute, join } from 'node:path';
import type { z } from 'zod';
import { withImpliedVlans } from '../../drivers/scenario/implied-vlans.js';
import { ScenarioError } from '../../drivers/scenario/scenario-error.js';
import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import { isRecord } from '../base/guards.js';
import {
  closestMatch,
  ClusterFileError,
  TOO_MANY_ERRORS,
  truncateProblemList,
  unlessTooManyErrors,
  formatConfigProblem,
  type ConfigFinding,
  type ConfigKeyPath,
} from '../config/problem.js';
import { FileLimitError } from '../config/reading/bounded-file.js';
import { addLineAndColumnToFinding } from '../config/reading/position.js';
import { readTextFile } from '../config/reading/text-file.js';
import { YamlDocumentError, parseYamlDocument, type ParsedYaml } from '../config/reading/yaml-reader.js';
import { shellWord } from '../config/shell-quote.js';
import { withResolvedFaults } from './fault-names.js';
import { findIncludedFile, listScenarios, PROSE_KEYS, scenarioDirectory } from './included-scenarios.js';
import { findScenarioMistakes, findScenarioWarnings } from './mistakes.js';
import {
  namedClusterScenarioSchema,
  withAppliedFile,
  withNamedCluster,
  type NamedClusterScenario,
} from './named-cluster.js';
import { findStepFiles } from './step-files.js';
import { FaultError } from './what-if/fault-error.js';

export { listScenarios };

/** Returns the file to read for the name of an included scenario, or for a path. */
export function scenarioPath(nameOrPath: string): string {
  if (/[/.]/.test(nameOrPath)) return nameOrPath;
  const file = `${nameOrPath}.yaml`;
  return findIncludedFile(file) ?? join(scenarioDirectory(), file);
}

const WHY: Record<string, string> = {
  EACCES: 'permission denied',
  EISDIR: 'it is a directory',
};

function whyUnreadable(error: unknown): string | undefined {
  return error instanceof FileLimitError ? error.reason : WHY[(error as NodeJS.ErrnoException).code ?? ''];
}

/** Loads a scenario by path, or by name if it ships with baton. Throws a `ScenarioError` on failure. */
export function loadScenario(nameOrPath: string): Scenario {
  const path = scenarioPath(nameOrPath);
  let text: string;
  try {
    text = readTextFile(path);
  } catch (error) {
    const why = whyUnreadable(error);
    if (why !== undefined) throw new ScenarioError(`cannot read the scenario ${path}: ${why}`);
    const meant = closestMatch(basename(nameOrPath).replace(/\.ya?ml$/, ''), listScenarios());
    const next = meant === null ? 'to list the included scenarios, run: baton scenario list' : `did you mean ${meant}?`;
    throw new ScenarioError(`there is no scenario ${nameOrPath}; ${next}`);
  }
  return parseScenario(text, path);
}

/** Parses and validates a scenario. Throws a `ScenarioError` if it is invalid. */
export function parseScenario(text: string, path: string): Scenario {
  const { document, lines, value } = readScenarioYaml(text, path);
  const refuse = (found: ConfigFinding[]): never => {
    const places = found.map((finding) => addLineAndColumnToFinding(document, lines, { ...finding, atKey: true }));
    const messages = places.map(({ line, column, text }, i) => {
      const at = found[i]!.path.join('.');
      return `${path}:${line}:${column}: ${at === '' ? '' : `${at}: `}${text}`;
    });
    throw new ScenarioError(truncateProblemList(messages));
  };
  const schema = isRecord(value) && typeof value['cluster'] === 'string' ? namedClusterScenarioSchema : scenarioSchema;
  const parsed = unlessTooManyErrors(() => schema.safeParse(value, { reportInput: true }));
  if (parsed === null) return refuse([TOO_MANY_ERRORS]);
  if (!parsed.success) return refuse(parsed.error.issues.flatMap(findings));
  const name = basename(path).replace(/\.ya?ml$/, '');
  const whole = namesClusterFile(parsed.data)
    ? loadNamedCluster({ ...parsed.data, name }, path, refuse)
    : withResolvedFaults(withImpliedVlans({ ...parsed.data, name }));
  const scenario = loadStepFiles(whole, path, refuse);
  const wrong = findScenarioMistakes(scenario);
  if (wrong.length > 0) return refuse(wrong.map(({ at, text }) => ({ path: [...at], text })));
  const warnings = findScenarioWarnings(scenario, value);
  return { ...scenario, ...(warnings.length > 0 && { warnings }) };
}

function namesClusterFile(written: { cluster: unknown }): written is NamedClusterScenario {
  return typeof written.cluster === 'string';
}

type Refuse = (found: ConfigFinding[]) => never;

function loadNamedCluster(
  written: NamedClusterScenario & { name: string },
  scenarioFile: string,
  refuse: Refuse,
): Scenario {
  return useConfigurationFile({ name: written.cluster, at: ['cluster'] }, scenarioFile, refuse, (text, path) =>
    withNamedCluster(written, text, path),
  );
}

function loadStepFiles(scenario: Scenario, scenarioFile: string, refuse: Refuse): Scenario {
  const { files, mistakes } = findStepFiles(scenario);
  if (mistakes.length > 0) refuse(mistakes);
  return files.reduce(
    (soFar, file) =>
      useConfigurationFile(file, scenarioFile, refuse, (text, path) => withAppliedFile(soFar, file.name, text, path)),
    scenario,
  );
}

/** Reads the configuration file that the scenario names at the place `at`. A relative path starts at the scenario's folder. */
function useConfigurationFile<T>(
  { name, at }: { name: string; at: ConfigKeyPath },
  scenarioFile: string,
  refuse: Refuse,
  use: (text: string, path: string) => T,
): T {
  const path = isAbsolute(name) ? name : join(dirname(scenarioFile), name);
  let text: string;
  try {
    text = readTextFile(path);
  } catch (error) {
    const why = whyUnreadable(error) ?? 'there is no such file';
    return refuse([{ path: at, text: `cannot read the configuration file ${path}: ${why}` }]);
  }
  try {
    return use(text, path);
  } catch (error) {
    if (error instanceof ClusterFileError || error instanceof FaultError) throw new ScenarioError(error.message);
    throw error;
  }
}

function readScenarioYaml(text: string, path: string): ParsedYaml {
  if (/^(?:cluster: *\S|key:)/m.test(text) && !/^(?:topology|title|steps):/m.test(text)) {
    throw new ScenarioError(
      `${path} is a configuration file, not a scenario. To simulate a fault with it, run: baton what-if FAULT --config ${shellWord(path)}`,
    );
  }
  try {
    return parseYamlDocument(text, { prose: PROSE_KEYS });
  } catch (error) {
    if (!(error instanceof YamlDocumentError)) throw error;
    throw new ScenarioError(truncateProblemList(error.problems.map((problem) => formatConfigProblem(path, problem))));
  }
}

/** An example of each key that a scenario or a step needs. */
const EXAMPLES: Record<string, string> = {
  title: '"title: the address survives a power loss"',
  cluster: '"cluster: ./cluster.yaml"',
  steps: '"steps: [{ at: 5s, fault: power-off NODE }]"',
  until: '"until: 10s"',
  at: '"at: 5s"',
};

function findings(issue: z.core.$ZodIssue): ConfigFinding[] {
  const path = issue.path.map((part) => (typeof part === 'symbol' ? String(part) : part));
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => ({ path: [...path, key], text: 'unknown key' }));
  }
  if (issue.code === 'invalid_type' && issue.input === undefined) {
    const example = EXAMPLES[path.length === 1 || path[0] === 'steps' ? String(path.at(-1)) : ''];
    return [
      {
        path,
        text: example === undefined ? 'this key is missing' : `this key is missing; write, for example, ${example}`,
      },
    ];
  }
  const inner = issue.code === 'invalid_key' ? issue.issues[0] : undefined;
  return [{ path, text: inner === undefined ? issue.message : `expected ${inner.message}` }];
}

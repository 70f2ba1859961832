/**
 * Parses a configuration file into a `Cluster`. All problems are found in one pass, each with its position in the file:
 *
 *   text ──yaml──▶ document ──schema──▶ ClusterOfFile ──compose──▶ Cluster ──▶ consistency and timing checks
 */

import type { z } from 'zod';
import type { Cluster } from '../base/cluster.js';
import { buildClusterFromParsedFile } from './compose.js';
import {
  ClusterFileError,
  closestMatch,
  describeConfigValue,
  createUnknownNameDescriber,
  NEWER_RULE,
  SHOWN_MAX,
  TOO_MANY_ERRORS,
  unlessTooManyErrors,
  type UnknownNameDescriber,
  type ConfigKeyPath,
  type ConfigFinding,
  type LocatedConfigProblem,
} from './problem.js';
import { readFailureReason } from './reading/bounded-file.js';
import { detectOtherConfigFormat } from './reading/foreign-file.js';
import { addLineAndColumnToFinding } from './reading/position.js';
import { readTextFile } from './reading/text-file.js';
import { YamlDocumentError, parseConfigYaml, type ParsedYaml } from './reading/yaml-reader.js';
import { describeValueWithoutSecrets, keyWithoutSecrets, pathWithoutSecrets } from './redaction/problem-text.js';
import { findInconsistencies } from './rules/consistency.js';
import { findOversizedSections } from './rules/size-limits.js';
import { findConfigWarnings } from './rules/warnings.js';
import { clusterSchema } from './schema/schema.js';
import { findTimingViolations } from './timing.js';

export interface ClusterFile {
  cluster: Cluster;
  text: string;
  /** The problems that do not keep batond from running the file. `baton check` shows them, and refuses some. */
  warnings: LocatedConfigProblem[];
}

function findings(issue: z.core.$ZodIssue, describeUnknown: UnknownNameDescriber): ConfigFinding[] {
  const path: ConfigKeyPath = issue.path.map((part) => (typeof part === 'symbol' ? String(part) : part));
  if (issue.code === 'unrecognized_keys') {
    const known = issue.message.split('\n');
    return issue.keys.map((key) => {
      const shown = keyWithoutSecrets(path, key, issue.input?.[key] !== null, known);
      return {
        path: [...path, key],
        shownPath: [...path, shown],
        atKey: true,
        text: describeUnknown(keyKindAt(path), shown, known),
      };
    });
  }
  if (issue.code === 'invalid_key') {
    const shownPath = pathWithoutSecrets(path, false);
    return [
      {
        path,
        shownPath,
        atKey: true,
        text: `found ${describeConfigValue(shownPath.at(-1))}; expected ${issue.issues[0]?.message ?? 'another name'}`,
      },
    ];
  }
  if (issue.code === 'custom' && issue.params?.['isRule'] === true) return [{ path, text: issue.message }];
  if (issue.input === undefined && issue.code === 'invalid_type') {
    return [{ path, text: `this required key is missing; expected ${issue.message}` }];
  }
  const shownPath = pathWithoutSecrets(path, issue.input !== null);
  const isFragment = issue.input === null && shownPath.at(-1) !== path.at(-1);
  const hint = isFragment ? '. Inside { }, a comma ends a value, so put a value with a comma in quotes' : '';
  const text = `found ${describeValueWithoutSecrets(path, issue.input)}; expected ${issue.message}${hint}`;
  return [{ path, shownPath, text }];
}

/**
 * Returns what to call an unknown key in a message. Within a node, all keys except `serial` and `capacity` are network
 * names.
 */
function keyKindAt(path: ConfigKeyPath): string {
  return path.length === 2 && path[0] === 'nodes' ? 'network' : 'key';
}

function netsOf(value: unknown): string[] {
  const nets = (value as { nets?: unknown } | null)?.nets;
  return typeof nets === 'object' && nets !== null && !Array.isArray(nets) ? Object.keys(nets) : [];
}

/**
 * Parses and validates a configuration. Throws `ClusterFileError` with all problems. `file` is the name used in
 * messages.
 */
export function parseClusterFile(text: string, file: string): ClusterFile {
  const yaml = parseYamlOrThrow(text, file);
  try {
    return { text, ...validate(yaml, file) };
  } catch (error) {
    // Misread YAML is the likely cause of the other errors, and their messages could quote a part of a password.
    if (error instanceof ClusterFileError && yaml.misreadings.length > 0) {
      throw new ClusterFileError(file, yaml.misreadings);
    }
    throw error;
  }
}

/** Throws `ClusterFileError` if the file breaks a rule that is enforced only for new configurations. */
export function assertApplicable({ warnings }: ClusterFile, file: string): void {
  const problems = warnings.filter(({ failsApply }) => failsApply);
  if (problems.length > 0) throw new ClusterFileError(file, problems);
}

function validate(
  { document, lines, value, doubts, misreadings }: ParsedYaml,
  file: string,
): Omit<ClusterFile, 'text'> {
  const place = (found: ConfigFinding[]): LocatedConfigProblem[] =>
    inOrder(found.map((finding) => addLineAndColumnToFinding(document, lines, finding)));
  if (value === null || value === undefined) {
    const text = 'the file is empty; it needs at least the keys cluster, key, nets and nodes';
    throw new ClusterFileError(file, [{ line: 1, column: 1, at: '', text }]);
  }
  const oversized = findOversizedSections(value);
  if (oversized.length > 0) throw new ClusterFileError(file, place(oversized));
  const result = unlessTooManyErrors(() => clusterSchema(netsOf(value)).safeParse(value, { reportInput: true }));
  if (result === null) throw new ClusterFileError(file, place([TOO_MANY_ERRORS]));
  if (!result.success) {
    const { issues } = result.error;
    const describeUnknown = createUnknownNameDescriber();
    const found = issues.flatMap((issue) => findings(issue, describeUnknown));
    const further = found.length > SHOWN_MAX ? [] : findErrorsBesidesTypos(value, issues);
    throw new ClusterFileError(file, place([...found, ...further]));
  }
  const cluster = buildClusterFromParsedFile(result.data);
  const wrong = findErrors(cluster);
  if (wrong.length > 0) throw new ClusterFileError(file, place(wrong));
  const tolerated = misreadings.map((problem) => ({ ...problem, ...NEWER_RULE }));
  return { cluster, warnings: inOrder([...tolerated, ...doubts, ...place(findConfigWarnings(cluster))]) };
}

function inOrder(problems: LocatedConfigProblem[]): LocatedConfigProblem[] {
  return problems.sort((a, b) => a.line - b.line || a.column - b.column);
}

/** Parses the YAML. Throws `ClusterFileError` if it is invalid or is another program's configuration. */
function parseYamlOrThrow(text: string, file: string): ParsedYaml {
  const foreign = /^cluster\s*:/m.test(text) ? null : detectOtherConfigFormat(text, file);
  if (foreign !== null) {
    const before = text.slice(0, foreign.offset).split('\n');
    const place = { line: before.length, column: before.at(-1)!.length + 1 };
    throw new ClusterFileError(file, [{ ...place, at: '', text: foreign.text }]);
  }
  try {
    return parseConfigYaml(text);
  } catch (error) {
    if (error instanceof YamlDocumentError) throw new ClusterFileError(file, error.problems);
    throw error;
  }
}

function findErrors(cluster: Cluster): ConfigFinding[] {
  const timing = findTimingViolations(cluster.timing).map(({ key, text }) => ({ path: ['timing', key], text }));
  return [...timing, ...findInconsistencies(cluster)];
}

/**
 * If unknown keys are the only schema errors, returns the further errors that the file would have with each key
 * corrected to the one that was probably meant.
 */
function findErrorsBesidesTypos(value: unknown, issues: readonly z.core.$ZodIssue[]): ConfigFinding[] {
  const meant = structuredClone(value);
  for (const issue of issues) {
    if (issue.code !== 'unrecognized_keys') return [];
    const parent = issue.path.reduce((part, key) => (part as Record<PropertyKey, unknown>)[key], meant);
    const map = parent as Record<string, unknown>;
    for (const key of issue.keys) {
      const known = closestMatch(key, issue.message.split('\n'));
      if (known !== null && !(known in map)) map[known] = map[key];
      delete map[key];
    }
  }
  const again = clusterSchema(netsOf(meant)).safeParse(meant);
  return again.success ? findErrors(buildClusterFromParsedFile(again.data)) : [];
}

/** Parses a configuration that is expected to be valid. Throws `ClusterFileError` if it is not. */
export function parseCluster(text: string, file = 'cluster.yaml'): Cluster {
  return parseClusterFile(text, file).cluster;
}

/** Reads and parses a configuration file. Throws `ClusterFileError` if it is invalid or cannot be read. */
export function readClusterFile(file: string): ClusterFile {
  return parseClusterFile(readClusterText(file), file);
}

/** Reads the text of a configuration file. Throws `UnreadableConfigError` on failure. */
export function readClusterText(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new UnreadableConfigError(file, readFailureReason(error));
  }
}

const WHY: Record<string, string> = {
  ENOENT: 'there is no such file',
  EACCES: 'permission denied',
  EISDIR: 'it is a directory',
  ENOTDIR: 'a part of the path is not a directory',
};

export class UnreadableConfigError extends ClusterFileError {
  constructor(file: string, code: string) {
    super(file, []);
    this.message = `cannot read the configuration file ${file}: ${WHY[code] ?? code}; ${code === 'EACCES' ? 'run the command as root' : 'give its path with --config or BATON_CONFIG, or copy it from another node'}`;
  }
}

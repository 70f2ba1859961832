/**
 * Cluster file → Cluster. All problems are found in one go, and each knows its place:
 *
 *   text ──yaml──▶ document ──schema──▶ ClusterOfFile ──consistency, timing──▶ compose ──▶ Cluster
 */
import type { z } from 'zod';
import type { Cluster } from './cluster.js';
import { compose } from './compose.js';
import { inconsistencies } from './consistency.js';
import { DocumentError, readDocument, type Reading } from './document.js';
import { doubts } from './doubts.js';
import { foreignFile } from './foreign-file.js';
import { locate } from './place.js';
import { ClusterFileError, closest, show, unknownWord, type FilePath, type Finding, type Problem } from './problem.js';
import { clusterSchema } from './schema.js';
import { readTextFile, TOO_LARGE } from './text-file.js';
import { brokenRules } from './timing.js';

export interface ClusterFile {
  cluster: Cluster;
  text: string;
  /** Valid, but not what one wants: `check` shows them. */
  warnings: Problem[];
}

function findings(issue: z.core.$ZodIssue): Finding[] {
  const path: FilePath = issue.path.map((part) => (typeof part === 'symbol' ? String(part) : part));
  if (issue.code === 'unrecognized_keys') {
    const known = issue.message.split('\n');
    return issue.keys.map((key) => ({
      path: [...path, key],
      atKey: true,
      text: unknownWord(wordFor(path), key, known),
    }));
  }
  if (issue.code === 'invalid_key') {
    return [
      { path, atKey: true, text: `found ${show(path.at(-1))}; expected ${issue.issues[0]?.message ?? 'another name'}` },
    ];
  }
  if (issue.input === undefined && issue.code === 'invalid_type') {
    return [{ path, text: `missing; expected ${issue.message}` }];
  }
  return [{ path, text: `found ${show(issue.input)}; expected ${issue.message}` }];
}

/** In a node, every key but two is a net. */
function wordFor(path: FilePath): string {
  return path.length === 2 && path[0] === 'nodes' ? 'net' : 'key';
}

function netsOf(value: unknown): string[] {
  const nets = (value as { nets?: unknown } | null)?.nets;
  return typeof nets === 'object' && nets !== null && !Array.isArray(nets) ? Object.keys(nets) : [];
}

/** Throws ClusterFileError with every problem. `file` is the name used in messages. */
export function parseClusterFile(text: string, file: string): ClusterFile {
  const { document, lines, value, doubts: doubted } = readingOf(text, file);
  const place = (found: Finding[]): Problem[] => inOrder(found.map((finding) => locate(document, lines, finding)));
  if (value === null || value === undefined) {
    const text = 'the file is empty; it needs at least cluster, key, nets and nodes';
    throw new ClusterFileError(file, [{ line: 1, column: 1, at: '', text }]);
  }
  const result = clusterSchema(netsOf(value)).safeParse(value, { reportInput: true });
  if (!result.success) {
    const { issues } = result.error;
    throw new ClusterFileError(file, place([...issues.flatMap(findings), ...wrongBesides(value, issues)]));
  }
  const cluster = compose(result.data);
  const wrong = wrongWith(cluster);
  if (wrong.length > 0) throw new ClusterFileError(file, place(wrong));
  const warnings = inOrder([...doubted, ...place(doubts(cluster))]);
  return { cluster, text, warnings };
}

function inOrder(problems: Problem[]): Problem[] {
  return problems.sort((a, b) => a.line - b.line || a.column - b.column);
}

/** Throws ClusterFileError, also for the file of another program. */
function readingOf(text: string, file: string): Reading {
  const foreign = /^cluster\s*:/m.test(text) ? null : foreignFile(text);
  if (foreign !== null) {
    const before = text.slice(0, foreign.offset).split('\n');
    const place = { line: before.length, column: before.at(-1)!.length + 1 };
    throw new ClusterFileError(file, [{ ...place, at: '', text: foreign.text }]);
  }
  try {
    return readDocument(text, { asWritten: true });
  } catch (error) {
    if (error instanceof DocumentError) throw new ClusterFileError(file, error.problems);
    throw error;
  }
}

function wrongWith(cluster: Cluster): Finding[] {
  const timing = brokenRules(cluster.timing).map(({ key, text }) => ({ path: ['timing', key], text }));
  return [...timing, ...inconsistencies(cluster)];
}

/**
 * If unknown keys are the only errors of form: what else is wrong, with each of them read as the known key that was probably
 * meant.
 */
function wrongBesides(value: unknown, issues: readonly z.core.$ZodIssue[]): Finding[] {
  const meant = structuredClone(value);
  for (const issue of issues) {
    if (issue.code !== 'unrecognized_keys') return [];
    const parent = issue.path.reduce((part, key) => (part as Record<PropertyKey, unknown>)[key], meant);
    const map = parent as Record<string, unknown>;
    for (const key of issue.keys) {
      const known = closest(key, issue.message.split('\n'));
      if (known !== null && !(known in map)) map[known] = map[key];
      delete map[key];
    }
  }
  const again = clusterSchema(netsOf(meant)).safeParse(meant);
  return again.success ? wrongWith(compose(again.data)) : [];
}

/** The cluster of a text that is known to be good; throws ClusterFileError otherwise. */
export function parseCluster(text: string, file = 'cluster.yaml'): Cluster {
  return parseClusterFile(text, file).cluster;
}

/** Throws ClusterFileError, also when the file cannot be read. */
export function readClusterFile(file: string): ClusterFile {
  return parseClusterFile(readClusterText(file), file);
}

/** Throws UnreadableFile. */
export function readClusterText(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new UnreadableFile(file, (error as NodeJS.ErrnoException).code ?? String(error));
  }
}

const WHY: Record<string, string> = {
  ENOENT: 'there is no such file',
  EACCES: 'this user may not read it',
  EISDIR: 'it is a directory',
  ENOTDIR: 'a part of the path is not a directory',
  EFBIG: TOO_LARGE,
};

export class UnreadableFile extends ClusterFileError {
  constructor(file: string, code: string) {
    super(file, []);
    this.message = `cannot read the cluster file ${file}: ${WHY[code] ?? code}; name it with --config or BATON_CONFIG, or copy it from another node`;
  }
}

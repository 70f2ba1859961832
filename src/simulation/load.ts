/** Reads scenario files. Everything wrong in one is told at once, with file, line and column. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { z } from 'zod';
import { DocumentError, readDocument, type Reading } from '../config/document.js';
import { locate } from '../config/place.js';
import { closest, firstLines, showProblem, type Finding } from '../config/problem.js';
import { readTextFile, TOO_LARGE } from '../config/text-file.js';
import { packageRoot } from '../version.js';
import { mistakesIn } from './mistakes.js';
import { ScenarioError } from './scenario-error.js';
import { scenarioSchema, type Scenario } from './scenario.js';

/** The scenarios that come with baton. */
export function scenarioDirectory(): string {
  return fileURLToPath(new URL('scenarios/', packageRoot()));
}

export function listScenarios(): string[] {
  return readdirSync(scenarioDirectory())
    .filter((file) => file.endsWith('.yaml'))
    .map((file) => file.slice(0, -'.yaml'.length))
    .sort();
}

const WHY: Record<string, string> = {
  EACCES: 'this user may not read it',
  EISDIR: 'it is a directory',
  EFBIG: TOO_LARGE,
};

/** A path, or the name of a scenario that comes with baton. Throws a ScenarioError. */
export function loadScenario(nameOrPath: string): Scenario {
  const path = /[/.]/.test(nameOrPath) ? nameOrPath : join(scenarioDirectory(), `${nameOrPath}.yaml`);
  let text: string;
  try {
    text = readTextFile(path);
  } catch (error) {
    const why = WHY[(error as NodeJS.ErrnoException).code ?? ''];
    if (why !== undefined) throw new ScenarioError(`cannot read the scenario ${path}: ${why}`);
    const meant = closest(basename(nameOrPath).replace(/\.ya?ml$/, ''), listScenarios());
    const next = meant === null ? 'see those that come with baton: baton scenario list' : `did you mean ${meant}?`;
    throw new ScenarioError(`there is no scenario ${nameOrPath}; ${next}`);
  }
  return parseScenario(text, path);
}

/** Throws a ScenarioError. */
export function parseScenario(text: string, path: string): Scenario {
  const { document, lines, value } = readingOf(text, path);
  const refuse = (found: Finding[]): never => {
    const places = found.map((finding) => locate(document, lines, { ...finding, atKey: true }));
    const told = places.map(({ line, column, text }, i) => {
      const at = found[i]!.path.join('.');
      return `${path}:${line}:${column}: ${at === '' ? '' : `${at}: `}${text}`;
    });
    throw new ScenarioError(firstLines(told));
  };
  const parsed = scenarioSchema.safeParse(value);
  if (!parsed.success) return refuse(parsed.error.issues.flatMap(findings));
  const scenario: Scenario = { ...parsed.data, name: basename(path).replace(/\.ya?ml$/, '') };
  const wrong = mistakesIn(scenario);
  return wrong.length > 0 ? refuse(wrong.map(({ at, text }) => ({ path: [...at], text }))) : scenario;
}

/** Texts for whoever watches. */
const PROSE = ['title', 'say', 'why'];

function readingOf(text: string, path: string): Reading {
  if (/^(?:cluster: *\S|key:)/m.test(text) && !/^topology:/m.test(text))
    throw new ScenarioError(`${path} is a cluster file; to try faults on it: baton what-if FAULT --config ${path}`);
  try {
    return readDocument(text, { prose: PROSE });
  } catch (error) {
    if (!(error instanceof DocumentError)) throw error;
    throw new ScenarioError(firstLines(error.problems.map((problem) => showProblem(path, problem))));
  }
}

function findings(issue: z.core.$ZodIssue): Finding[] {
  const path = issue.path.map((part) => (typeof part === 'symbol' ? String(part) : part));
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => ({ path: [...path, key], text: 'there is no such key' }));
  const inner = issue.code === 'invalid_key' ? issue.issues[0] : undefined;
  return [{ path, text: inner === undefined ? issue.message : `expected ${inner.message}` }];
}

/** Finds the scenarios that ship with baton, and describes them without loading them. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseYamlDocument } from '../config/reading/yaml-reader.js';
import { packageRoot } from '../config/version.js';

/** The keys whose values are free text for human readers. */
export const PROSE_KEYS = ['title', 'say', 'why'];

/** Matches the top-level keys of a summary, with the lines that continue their values. */
const SUMMARY_ENTRY = /^(?:title|labs|why):.*\n(?:[ -].*\n)*/gm;

export interface ScenarioSummary {
  name: string;
  title: string;
  labs: string[];
  why?: string;
}

export function scenarioDirectory(): string {
  return fileURLToPath(new URL('scenarios/', packageRoot()));
}

/** Returns the scenario directory and its folders, one for each subject. */
function scenarioFolders(): string[] {
  const top = scenarioDirectory();
  const folders = readdirSync(top, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return [top, ...folders.map(({ name }) => join(top, name))];
}

function listScenarioFiles(): { name: string; folder: string }[] {
  return scenarioFolders()
    .flatMap((folder) =>
      readdirSync(folder)
        .filter((file) => file.endsWith('.yaml'))
        .map((file) => ({ name: basename(file, '.yaml'), folder })),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

export function listScenarios(): string[] {
  return listScenarioFiles().map(({ name }) => name);
}

export function findIncludedFile(fileName: string): string | undefined {
  return scenarioFolders()
    .map((folder) => join(folder, fileName))
    .find((path) => existsSync(path));
}

/** Parses only the keys that it returns, because parsing and validating all files takes seconds. */
export function summarizeScenarios(): { folder: string; summary: ScenarioSummary }[] {
  return listScenarioFiles().map(({ name, folder }) => {
    const entries = readFileSync(join(folder, `${name}.yaml`), 'utf8').match(SUMMARY_ENTRY) ?? [];
    const { value } = parseYamlDocument(entries.join(''), { prose: PROSE_KEYS });
    const { title, labs = ['simulator', 'kernel'], why } = value as { title: string; labs?: string[]; why?: string };
    return { folder: basename(folder), summary: { name, title, labs, ...(why === undefined ? {} : { why }) } };
  });
}

/** Writes the reports of scenario runs to files: HTML for people, and JUnit XML for tools. */

import { existsSync } from 'node:fs';
import { access, constants, mkdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makeFolder } from '../host/folder.js';
import type { ScenarioReport } from '../simulation/report.js';
import { EXIT, CommandFailure } from './command.js';

export const HTML_FLAG_DESCRIPTION =
  'Write a self-contained HTML report to this file; for several scenario runs, give a directory, which also gets an index page';

/**
 * Writes HTML reports. If there are several runs or `path` is a directory, it writes one page per run into that
 * directory, plus an index.
 */
export async function writeHtmlReports(reports: readonly ScenarioReport[], path: string): Promise<string> {
  const { renderScenarioReport: diagramOfDrill } = await import('../simulation/pages/scenario-page.js');
  const [only] = reports;
  if (only && reports.length === 1 && !path.endsWith('/') && !(await isDirectory(path))) {
    return writeTextFile(path, diagramOfDrill(only));
  }
  const { renderScenarioIndex: indexOfDrills } = await import('../simulation/pages/index-page.js');
  await ensureDirectory(path);
  const counts = new Map<string, number>();
  const drills = reports.map((report) => {
    const count = (counts.get(report.scenario) ?? 0) + 1;
    counts.set(report.scenario, count);
    return { report, file: `${report.scenario}${count === 1 ? '' : `-${count}`}.html` };
  });
  for (const { report, file } of drills) await writeTextFile(join(path, file), diagramOfDrill(report));
  return writeTextFile(join(path, 'index.html'), indexOfDrills(drills));
}

export async function writeJunit(reports: readonly ScenarioReport[], path: string): Promise<string> {
  const { scenarioRunsToJunit: drillJunit } = await import('./output/scenario-junit.js');
  return writeTextFile(path, drillJunit(reports));
}

/**
 * Throws `CommandFailure` if a file or directory could not be written at `path`. Call it before long-running work, so that the
 * command fails early.
 */
export async function checkWritable(path: string | undefined): Promise<void> {
  if (path === undefined) return;
  const exists = await stat(path).then(
    () => true,
    () => false,
  );
  await access(exists ? path : dirname(path), constants.W_OK).catch((error: unknown) => throwWriteError(path, error));
}

/** Creates the directory and its parents. Throws `CommandFailure` if that fails or the directory is not writable. */
export async function ensureWritableDirectory(path: string): Promise<void> {
  try {
    makeFolder(path);
    await access(path, constants.W_OK);
  } catch (error) {
    throwWriteError(path, error);
  }
}

function throwWriteError(path: string, error: unknown): never {
  const { code } = error as NodeJS.ErrnoException;
  const why =
    code === 'ENOENT' && !existsSync(dirname(path))
      ? `the directory ${dirname(path)} does not exist`
      : (code ?? String(error));
  throw new CommandFailure(`cannot write ${path}: ${why}`, EXIT.usage);
}

/**
 * Writes one page to `path`, or to the file `name` in it if `path` is a directory. Returns the file's path, or throws
 * `CommandFailure`.
 */
export async function writeHtmlPage(page: string, path: string, name: string): Promise<string> {
  if (path.endsWith('/')) await ensureDirectory(path);
  return writeTextFile((await isDirectory(path)) ? join(path, name) : path, page);
}

/** Writes the file and returns its path. Throws `CommandFailure` if the write fails. */
export async function writeTextFile(path: string, text: string): Promise<string> {
  await writeFile(path, text).catch((error: unknown) => throwWriteError(path, error));
  return path;
}

/** Creates the directory if it is missing. Its parent must exist. */
async function ensureDirectory(path: string): Promise<void> {
  if (await isDirectory(path)) return;
  await mkdir(path).catch(({ code }: NodeJS.ErrnoException) => {
    throw new CommandFailure(`cannot create the directory ${path}: ${code ?? 'unknown error'}`);
  });
}

async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path).catch(() => null))?.isDirectory() ?? false;
}

/** Writes reports of drills into files: pictures for people, JUnit XML for machines. */
import { existsSync } from 'node:fs';
import { access, constants, mkdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makeFolder } from '../daemon/folder.js';
import type { DrillReport } from '../drill/report.js';
import { EXIT, Failure } from './command.js';

export const HTML_HELP =
  'a picture of the drill, as one HTML page that needs no other; of several drills: a folder with an index';

/** Several drills, or a folder that is there already: a page each in that folder, and an index. */
export async function writePictures(reports: readonly DrillReport[], path: string): Promise<string> {
  const { pictureOfDrill } = await import('../drill/picture/drill-page.js');
  const [only] = reports;
  if (only && reports.length === 1 && !path.endsWith('/') && !(await isFolder(path)))
    return written(path, pictureOfDrill(only));
  const { indexOfDrills } = await import('../drill/picture/index-page.js');
  await madeFolder(path);
  const counts = new Map<string, number>();
  const drills = reports.map((report) => {
    const count = (counts.get(report.scenario) ?? 0) + 1;
    counts.set(report.scenario, count);
    return { report, file: `${report.scenario}${count === 1 ? '' : `-${count}`}.html` };
  });
  for (const { report, file } of drills) await written(join(path, file), pictureOfDrill(report));
  return written(join(path, 'index.html'), indexOfDrills(drills));
}

export async function writeJunit(reports: readonly DrillReport[], path: string): Promise<string> {
  const { drillJunit } = await import('./output/drill-junit.js');
  return written(path, drillJunit(reports));
}

/** Before long work: throws a Failure where a file, or a folder of files, could not be written there after it. */
export async function checkWritable(path: string | undefined): Promise<void> {
  if (path === undefined) return;
  const isThere = await stat(path).then(
    () => true,
    () => false,
  );
  await access(isThere ? path : dirname(path), constants.W_OK).catch((error: unknown) => refuse(path, error));
}

/** With all above it. Throws a Failure, also where nothing can be put into it. */
export async function prepareFolder(path: string): Promise<void> {
  try {
    makeFolder(path);
    await access(path, constants.W_OK);
  } catch (error) {
    refuse(path, error);
  }
}

function refuse(path: string, error: unknown): never {
  const { code } = error as NodeJS.ErrnoException;
  const why =
    code === 'ENOENT' && !existsSync(dirname(path)) ? `there is no folder ${dirname(path)}` : (code ?? String(error));
  throw new Failure(`cannot write ${path}: ${why}`, EXIT.usage);
}

/** One page: at that path, or under `name` in that folder. Its path. Throws a Failure. */
export async function writePage(page: string, path: string, name: string): Promise<string> {
  if (path.endsWith('/')) await madeFolder(path);
  return written((await isFolder(path)) ? join(path, name) : path, page);
}

/** Writes the file and returns its path. Throws a Failure. */
async function written(path: string, text: string): Promise<string> {
  await writeFile(path, text).catch((error: unknown) => refuse(path, error));
  return path;
}

/** Makes the folder if it is missing; the folder above it must exist. */
async function madeFolder(path: string): Promise<void> {
  if (await isFolder(path)) return;
  await mkdir(path).catch(({ code }: NodeJS.ErrnoException) => {
    throw new Failure(`cannot make the folder ${path}: ${code ?? 'it fails'}`);
  });
}

async function isFolder(path: string): Promise<boolean> {
  return (await stat(path).catch(() => null))?.isDirectory() ?? false;
}

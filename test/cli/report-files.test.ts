/** Tests where HTML and JUnit reports are written, and the errors when they cannot be written. */

import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkWritable, ensureWritableDirectory, writeJunit, writeHtmlReports } from '../../src/cli/report-files.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { sampleRunReport } from '../simulation/pages/sample-run-report.js';

describe('report files of scenario runs', () => {
  let folder: string;
  beforeAll(() => {
    folder = createTempDirectory('pictures');
  });
  afterAll(() => removeDirectory(folder));

  it('a single scenario run is written as one HTML page at the requested path', async () => {
    const path = join(folder, 'one.html');
    expect(await writeHtmlReports([sampleRunReport()], path)).toBe(path);
    expect(readdirSync(folder)).toEqual(['one.html']);
  });

  it('several scenario runs are written as a folder with an index and one page per run', async () => {
    const path = join(folder, 'many');
    const drills = [sampleRunReport(), sampleRunReport(), { ...sampleRunReport(), scenario: 'other' }];
    for (let times = 0; times < 2; times++) expect(await writeHtmlReports(drills, path)).toBe(join(path, 'index.html'));
    expect(readdirSync(path).sort()).toEqual(['index.html', 'made-up-2.html', 'made-up.html', 'other.html']);
  });

  it('a single scenario run written to an existing folder also gets an index', async () => {
    expect(await writeHtmlReports([sampleRunReport()], folder)).toBe(join(folder, 'index.html'));
  });

  it('an unwritable output path is detected before a long run starts', async () => {
    await expect(checkWritable(join(folder, 'later.html'))).resolves.toBeUndefined();
    await expect(checkWritable('/nowhere/at/all.html')).rejects.toMatchObject({ exitCode: 2 });
    await ensureWritableDirectory(join(folder, 'all', 'of', 'them'));
    expect(readdirSync(join(folder, 'all', 'of'))).toEqual(['them']);
    await expect(ensureWritableDirectory('/proc/nowhere')).rejects.toMatchObject({ exitCode: 2 });
    await expect(ensureWritableDirectory(join(folder, 'one.html', 'within'))).rejects.toMatchObject({ exitCode: 2 });
  });

  it.each(['/proc/nowhere/one.html', '/nowhere/at/all.html'])(
    'writing a report to %s fails immediately with the reason',
    async (path) => {
      await expect(writeHtmlReports([sampleRunReport()], path)).rejects.toThrow(
        `cannot write ${path}: the directory ${dirname(path)} does not exist`,
      );
      await expect(writeJunit([sampleRunReport()], path)).rejects.toThrow(
        `cannot write ${path}: the directory ${dirname(path)} does not exist`,
      );
      const many = `${path}/many/`;
      await expect(writeHtmlReports([sampleRunReport()], many)).rejects.toThrow(
        `cannot create the directory ${many}: ENOENT`,
      );
    },
  );
});

import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { keepReading, lastReading } from '../../src/daemon/last-reading.js';
import { askReader } from '../../src/daemon/reader.js';

const runDir = mkdtempSync(join(tmpdir(), 'baton-reading-'));
afterAll(() => rmSync(runDir, { recursive: true }));

const [file, kept] = [join(runDir, 'cluster.yaml'), join(runDir, 'reading.json')];
const text = readFileSync('docs/samples/postgresql.yaml', 'utf8');
const reading = { cluster: parseCluster(text), text, shown: '' };

beforeEach(() => {
  writeFileSync(file, text);
  keepReading(runDir, reading);
});

test('a restart finds what the first start has read, and nobody else may see it', () => {
  expect(lastReading(runDir, file)).toEqual(reading);
  expect(statSync(kept).mode & 0o777).toBe(0o600);
});

test.each([
  ['the cluster file was edited', () => writeFileSync(file, text.replace('shop', 'shoe'))],
  ['the cluster file is gone', () => rmSync(file)],
  ['another baton has read it', () => writeFileSync(kept, JSON.stringify({ ...reading, reader: 'other' }))],
  ['it was cut short', () => writeFileSync(kept, readFileSync(kept).subarray(0, 500))],
  ['others may write it', () => chmodSync(kept, 0o666)],
])('the file is read anew if %s', (_, change) => {
  change();
  expect(lastReading(runDir, file)).toBeNull();
});

test('nothing of a file with every key is lost on its way from the reader', async () => {
  const served = readFileSync('src/config/reference.yaml', 'utf8').replace(/^(?:console|notify):.*(?:\n[ #].*)*/gm, '');
  writeFileSync(file, served);
  expect((await askReader({ ask: 'file', path: file })).cluster).toEqual(parseCluster(served));
});

test('what is wrong with a file comes from the reader with its place, and exit code 2', async () => {
  writeFileSync(file, text.replace('nets:', 'nest:'));
  const refusal: unknown = await askReader({ ask: 'file', path: file }).catch((error: unknown) => error);
  expect(refusal).toMatchObject({ exitCode: 2 });
  expect(String(refusal)).toMatch(/cluster\.yaml:\d+:\d+.*nest/);
});

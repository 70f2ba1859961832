import { chmodSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { cacheParsedConfig, readCachedConfig } from '../../../src/daemon/startup/config-cache.js';
import { runConfigReaderProcess } from '../../../src/daemon/startup/reader.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const runDir = directoryForSuite('reading');

const [file, kept] = [join(runDir, 'cluster.yaml'), join(runDir, 'reading.json')];
const text = readFileSync('docs/samples/postgresql.yaml', 'utf8');
const reading = { cluster: parseCluster(text), text, shown: '' };

beforeEach(() => {
  writeFileSync(file, text);
  cacheParsedConfig(runDir, reading);
});

test('a restart reuses the cached parse of the configuration, which only its owner can read', () => {
  expect(readCachedConfig(runDir, file)).toEqual(reading);
  expect(statSync(kept).mode & 0o777).toBe(0o600);
});

test.each([
  ['the cluster file was edited', () => writeFileSync(file, text.replace('shop', 'shoe'))],
  ['the cluster file is gone', () => rmSync(file)],
  ['another baton version wrote the cache', () => writeFileSync(kept, JSON.stringify({ ...reading, reader: 'other' }))],
  ['the cache is truncated', () => writeFileSync(kept, readFileSync(kept).subarray(0, 500))],
  ['the cache is writable by other users', () => chmodSync(kept, 0o666)],
])('the configuration file is parsed again if %s', (_, change) => {
  change();
  expect(readCachedConfig(runDir, file)).toBeNull();
});

test('a configuration with every key arrives intact from the child process that parses it', async () => {
  const served = readFileSync('src/config/reference.yaml', 'utf8').replace(/^(?:console|notify):.*(?:\n[ #].*)*/gm, '');
  writeFileSync(file, served);
  expect((await runConfigReaderProcess({ ask: 'file', path: file })).cluster).toEqual(parseCluster(served));
});

test('a configuration error from the child process that parses the file has its position and exit code 2', async () => {
  writeFileSync(file, text.replace('nets:', 'nest:'));
  const refusal: unknown = await runConfigReaderProcess({ ask: 'file', path: file }).catch((error: unknown) => error);
  expect(refusal).toMatchObject({ exitCode: 2 });
  expect(String(refusal)).toMatch(/cluster\.yaml:\d+:\d+.*nest/);
});

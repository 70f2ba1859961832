import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { captureCommandOutput, readRotatedLogTail } from '../../../src/cli/support/archive-entry.js';
import { scanConfigForSecrets } from '../../../src/cli/support/file-secrets.js';
import { createRedactor } from '../../../src/cli/support/redact.js';
import { writeTar } from '../../../src/cli/support/tar.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';
import { readArchiveFiles } from './unpacked.js';

const folder = directoryForSuite('support');
const { signal } = new AbortController();

describe('secret redaction', () => {
  test.each([
    [['swordfish'], 'login with xswordfish1', 'login with x***1'],
    [['sword', 'swordfish'], 'swordfish sword swords \\nsword', '*** *** swords \\n***'],
    [['a"b\\c.*'], JSON.stringify({ said: JSON.stringify('a"b\\c.*') }), '{"said":"\\"***\\""}'],
    [['p%40ss word'], 'p@ss word, p%2540ss%20word', '***, ***'],
    [['4711'], '{"at":4711,"ms":1.4711,"text":"pin 4711."}', '{"at":4711,"ms":1.4711,"text":"pin ***."}'],
    [['true', 'x', ''], '{"x":true}', '{"x":true}'],
    [[], 'smtp://ann:hush@mail:25/ https://host:80/a@b', 'smtp://ann:***@mail:25/ https://host:80/a@b'],
    [[], '{"text":"PGPASSWORD=\\"hush\\" /?token=abc&n=1"}', '{"text":"PGPASSWORD=\\"***\\" /?token=***&n=1"}'],
    [[], 'secret="hush" {"text":"password="}', 'secret="***" {"text":"password="}'],
    [[], `curl -u steer-${'a1'.repeat(20)}`, 'curl -u steer-***'],
    [[], 'Authorization: Bearer ab.c-d', 'Authorization: Bearer ***'],
    [[], '"-----BEGIN EC PRIVATE KEY-----\\nAB+/\\nc==\\n-----END"', '"-----BEGIN EC PRIVATE KEY-----***-----END"'],
  ])('with the known secrets %j, the text %s is redacted to %s', (secrets, text, censored) => {
    expect(createRedactor(secrets)(text)).toBe(censored);
  });
});

describe('finding the secrets in a configuration file', () => {
  const reference = readFileSync('src/config/reference.yaml', 'utf8');
  const notifying = (entry: string): string =>
    `cluster: lone\nkey: /k\nnets: { public: {} }\nnodes: { alpha: { public: { primary: eth0 } } }\nnotify: [${entry}]`;

  test('names, paths, options and an SNMP community that equals a network name are not treated as secrets', () => {
    const open =
      'alpha public status start /usr/local/sbin/web --now --foreground 10.77.0.100 /etc/baton/ipmi-password';
    const texts = [reference, notifying('{ snmp: { host: 10.79.0.30, community: public } }')];
    expect(createRedactor(texts.flatMap((text) => scanConfigForSecrets(text).secrets))(open)).toBe(open);
  });

  test.each([
    ['an SNMP community', notifying('{ snmp: { host: 10.79.0.30, community: hush-hush } }')],
    [
      'the URL of a mail server',
      notifying('{ mail: { to: a@b.example, from: c@b.example, server: "smtp://ann:hush-hush@b" } }'),
    ],
    ['a webhook', notifying('{ webhook: "https://b.example/alert?key=hush-hush" }')],
    ['the URL of a check', reference.replace('127.0.0.1/health', '127.0.0.1/health?token=hush-hush')],
    ['the parameters of a fence agent', reference.replace('username: baton', 'password: hush-hush')],
    ['mount options', reference.replace('fstype: xfs', "options: 'ro,password=hush-hush'")],
    ['a command argument', reference.replace('--quick', 'hush-hush')],
    ['a command option', reference.replace('--now', '--password=hush-hush')],
  ])('a secret is found in %s', (_, text) => {
    const { problems, secrets } = scanConfigForSecrets(text);
    expect(problems).toEqual([]);
    expect(secrets).toContain('hush-hush');
  });

  test('a token in the path of a webhook URL is treated as a secret', () => {
    const token = 'T0k3n'.repeat(4);
    expect(scanConfigForSecrets(notifying(`{ webhook: "https://b.example/hooks/${token}" }`)).secrets).toContain(token);
  });

  test.each([
    ['is not valid YAML', 'cluster: [\nparameters: { password: "hush-hush" }'],
    ['is not valid YAML and has a secret in a command', 'cluster: "\ncommand: [/bin/db, hush-hush]'],
    ['has an invalid port and a secret in a command', 'port: x\ncommand:\n  - /bin/db\n  - "hush-hush"'],
    ['has a secret under the wrong key', reference.replace('port: 7789', 'port: hush-hush')],
  ])('secrets are still found in a configuration file that %s, and the file is left out of the archive', (_, text) => {
    const { shown, secrets } = scanConfigForSecrets(text);
    expect(shown).toBeNull();
    expect(secrets).toContain('hush-hush');
  });
});

describe('reading the tail of a rotated log file', () => {
  writeFileSync(join(folder, '20260101-0000-01-a.log'), 'one\ntwo\n');
  writeFileSync(join(folder, '20260102-0000-01-a.log'), 'three\n');
  writeFileSync(join(folder, '20260103-0000-01-other-a.log'), 'foreign\n');
  writeFileSync(join(folder, 'a.log'), 'four\n');

  test.each([
    [100, 'one\ntwo\nthree\nfour\n'],
    [17, 'two\nthree\nfour\n'],
    [7, 'four\n'],
  ])('the last %d bytes of a rotated log contain only whole lines', async (bytes, text) => {
    expect(await readRotatedLogTail(join(folder, 'a.log'), bytes)).toBe(text);
  });

  test('the newest rotated logs are found among names with and without a leading zero', async () => {
    const oldestFirst = [
      '20260101-0000-02',
      '20260101-0001-01',
      '20260101-0001-2',
      '20260101-0001-10',
      '20260102-0000-1',
    ];
    for (const [i, prefix] of oldestFirst.entries()) writeFileSync(join(folder, `${prefix}-b.log`), `${i}\n`);
    writeFileSync(join(folder, 'b.log'), 'now\n');
    expect(await readRotatedLogTail(join(folder, 'b.log'))).toBe('0\n1\n2\n3\n4\nnow\n');
    expect(await readRotatedLogTail(join(folder, 'b.log'), 9)).toBe('3\n4\nnow\n');
  });

  test('reading the tail of a device file is rejected', () =>
    expect(readRotatedLogTail('/dev/null')).rejects.toThrow('not a regular file'));
});

test('a command that fails, hangs or is not installed is reported as such', async () => {
  expect(await captureCommandOutput(['sh', '-c', 'echo out; echo err >&2; exit 3'], signal)).toBe(
    'out\nerr\n(exited with 3)\n',
  );
  expect(await captureCommandOutput(['sleep', '60'], signal, 50)).toBe('(timed out after 0.05 s)\n');
  await expect(captureCommandOutput([join(folder, 'none')], signal)).rejects.toThrow('is not installed');
});

describe('writing the support archive', () => {
  const texts = { empty: '', 'host/block': 'x'.repeat(512), more: 'ü'.repeat(257) };
  const members = Object.entries(texts).map(([name, text]) => ({
    folder: 'f'.repeat(120),
    name,
    content: Buffer.from(text),
  }));

  test('the archive is readable by tar, has mode 0600, and never overwrites an existing file', async () => {
    const path = join(folder, 'whole.tar.gz');
    await writeTar(path, Readable.from(members), signal);
    await expect(writeTar(path, Readable.from([]), signal)).rejects.toMatchObject({ code: 'EEXIST' });
    expect(readArchiveFiles(path)).toEqual(texts);
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  test('an aborted archive leaves no partial file behind', async () => {
    const path = join(folder, 'half.tar.gz');
    await expect(writeTar(path, Readable.from(members), AbortSignal.abort())).rejects.toThrow('aborted');
    expect(existsSync(path)).toBe(false);
  });
});

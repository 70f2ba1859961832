import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, describe, expect, test } from 'vitest';
import { censorOf } from '../../src/support/censor.js';
import { examine } from '../../src/support/file-secrets.js';
import { printedBy, tailOf } from '../../src/support/part.js';
import { writeTar } from '../../src/support/tar.js';
import { unpacked } from './unpacked.js';

const folder = mkdtempSync(join(tmpdir(), 'baton-support-'));
const { signal } = new AbortController();
afterAll(() => rmSync(folder, { recursive: true }));

describe('the censor', () => {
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
  ])('that knows %j makes of %s: %s', (secrets, text, censored) => {
    expect(censorOf(secrets)(text)).toBe(censored);
  });
});

describe('the secrets of a cluster file', () => {
  const reference = readFileSync('src/config/reference.yaml', 'utf8');
  const notifying = (entry: string): string =>
    `cluster: lone\nkey: /k\nnets: { public: {} }\nnodes: { alpha: { public: { primary: eth0 } } }\nnotify: [${entry}]`;

  test('are not its names, paths and options, and not a community that is called like a net', () => {
    const open =
      'alpha public status start /usr/local/sbin/web --now --foreground 10.77.0.100 /etc/baton/ipmi-password';
    const texts = [reference, notifying('{ snmp: { host: 10.79.0.30, community: public } }')];
    expect(censorOf(texts.flatMap((text) => examine(text).secrets))(open)).toBe(open);
  });

  test.each([
    ['a community', notifying('{ snmp: { host: 10.79.0.30, community: hush-hush } }')],
    ['a mail server', notifying('{ mail: { to: a@b.example, from: c@b.example, server: "smtp://ann:hush-hush@b" } }')],
    ['a webhook', notifying('{ webhook: "https://b.example/alert?key=hush-hush" }')],
    ['the URL of a check', reference.replace('/health', '/health?token=hush-hush')],
    ['a fence agent', reference.replace('username: baton', 'password: hush-hush')],
    ['options of a mount', reference.replace('fstype: xfs', "options: 'ro,password=hush-hush'")],
    ['an argument', reference.replace('--quick', 'hush-hush')],
    ['an option', reference.replace('--now', '--password=hush-hush')],
  ])('are found in %s', (_, text) => {
    const { problems, secrets } = examine(text);
    expect(problems).toEqual([]);
    expect(secrets).toContain('hush-hush');
  });

  test('are found in the path of a webhook', () => {
    const token = 'T0k3n'.repeat(4);
    expect(examine(notifying(`{ webhook: "https://b.example/hooks/${token}" }`)).secrets).toContain(token);
  });

  test.each([
    ['is no YAML', 'cluster: [\nparameters: { password: "hush-hush" }'],
    ['is no YAML and has it in a command', 'cluster: "\ncommand: [/bin/db, hush-hush]'],
    ['has a wrong port and has it in a command', 'port: x\ncommand:\n  - /bin/db\n  - "hush-hush"'],
    ['has it under a wrong key', reference.replace('port: 7789', 'port: hush-hush')],
  ])('are found in a file that %s, which is not shown', (_, text) => {
    const { shown, secrets } = examine(text);
    expect(shown).toBeNull();
    expect(secrets).toContain('hush-hush');
  });
});

describe('the tail of a rotated file', () => {
  writeFileSync(join(folder, '20260101-0000-01-a.log'), 'one\ntwo\n');
  writeFileSync(join(folder, '20260102-0000-01-a.log'), 'three\n');
  writeFileSync(join(folder, '20260103-0000-01-other-a.log'), 'foreign\n');
  writeFileSync(join(folder, 'a.log'), 'four\n');

  test.each([
    [100, 'one\ntwo\nthree\nfour\n'],
    [17, 'two\nthree\nfour\n'],
    [7, 'four\n'],
  ])('in %d bytes has whole lines', async (bytes, text) => {
    expect(await tailOf(join(folder, 'a.log'), bytes)).toBe(text);
  });

  test('is not read of a device', () => expect(tailOf('/dev/null')).rejects.toThrow('not a regular file'));
});

test('a program that fails, hangs or is missing is told', async () => {
  expect(await printedBy(['sh', '-c', 'echo out; echo err >&2; exit 3'], signal)).toBe('out\nerr\n(ended with 3)\n');
  expect(await printedBy(['sleep', '60'], signal, 50)).toBe('(not done within 0.05 s)\n');
  await expect(printedBy([join(folder, 'none')], signal)).rejects.toThrow('is not installed');
});

describe('an archive', () => {
  const texts = { empty: '', 'host/block': 'x'.repeat(512), more: 'ü'.repeat(257) };
  const members = Object.entries(texts).map(([name, text]) => ({
    folder: 'f'.repeat(120),
    name,
    content: Buffer.from(text),
  }));

  test('is read by tar, is for its owner alone, and is never written over', async () => {
    const path = join(folder, 'whole.tar.gz');
    await writeTar(path, Readable.from(members), signal);
    await expect(writeTar(path, Readable.from([]), signal)).rejects.toMatchObject({ code: 'EEXIST' });
    expect(unpacked(path)).toEqual(texts);
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  test('that is called off is not left half made', async () => {
    const path = join(folder, 'half.tar.gz');
    await expect(writeTar(path, Readable.from(members), AbortSignal.abort())).rejects.toThrow('aborted');
    expect(existsSync(path)).toBe(false);
  });
});

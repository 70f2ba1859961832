import { chmodSync, readdirSync, readFileSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { addRotationKey, dropOldKey, KeyError, keyId, readClusterKeys, writeNewKeyFile } from '../../src/config/key.js';
import { directoryForSuite } from '../kit/scoped-directory.js';

const folder = directoryForSuite('key');

test('a new key is 64 hex digits, mode 0600, and reads back', () => {
  const path = join(folder, 'new');
  writeNewKeyFile(path);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(readFileSync(path, 'utf8')).toMatch(/^[0-9a-f]{64}\n$/);
  expect(Buffer.from(readClusterKeys(path)[0]!).toString('hex')).toBe(readFileSync(path, 'utf8').trim());
});

test('two generated keys are different', () => {
  writeNewKeyFile(join(folder, 'a'));
  writeNewKeyFile(join(folder, 'b'));
  expect(readFileSync(join(folder, 'a'))).not.toEqual(readFileSync(join(folder, 'b')));
});

test('generating a key never overwrites an existing file', () => {
  const path = join(folder, 'old');
  writeFileSync(path, 'precious');
  expect(() => writeNewKeyFile(path)).toThrow(/already exists and was not changed/);
  expect(readFileSync(path, 'utf8')).toBe('precious');
});

const OTHER = `${'fedcba9876543210'.repeat(4)}\n`;
const GOOD = `${'0123456789abcdef'.repeat(4)}\n`;

test.each<[string, (path: string) => void, RegExp | null]>([
  ['good', (path) => writeFileSync(path, GOOD, { mode: 0o600 }), null],
  ['read-only for its owner', (path) => writeFileSync(path, GOOD, { mode: 0o400 }), null],
  ['in capitals, without line end', (path) => writeFileSync(path, GOOD.trim().toUpperCase(), { mode: 0o600 }), null],
  [
    'missing',
    () => {},
    /the file does not exist; copy it from another node or, for a new cluster, run: baton keygen --out \/.*missing$/,
  ],
  [
    'world-readable',
    (path) => (writeFileSync(path, GOOD), chmodSync(path, 0o644)),
    /other users have access to the file \(mode 0644\); run: chmod 0600 \//,
  ],
  [
    'group-readable',
    (path) => (writeFileSync(path, GOOD), chmodSync(path, 0o640)),
    /other users have access to the file \(mode 0640\)/,
  ],
  [
    'empty',
    (path) => writeFileSync(path, '', { mode: 0o600 }),
    /the file is empty; expected one line of 64 hex digits/,
  ],
  [
    'too short',
    (path) => writeFileSync(path, GOOD.slice(1), { mode: 0o600 }),
    /found 63 characters; expected one line of 64 hex digits/,
  ],
  [
    'not hex',
    (path) => writeFileSync(path, GOOD.replace('a', 'g'), { mode: 0o600 }),
    /expected one line of 64 hex digits/,
  ],
  ['the same key twice', (path) => writeFileSync(path, GOOD + GOOD, { mode: 0o600 }), /both lines are the same key/],
  [
    'three lines',
    (path) => writeFileSync(path, GOOD + OTHER + OTHER.replace('1', '2'), { mode: 0o600 }),
    /found 3 lines; expected one line of 64 hex digits .* or two lines during a key rotation/,
  ],
  [
    'cut short in its second line',
    (path) => writeFileSync(path, GOOD + OTHER.slice(9), { mode: 0o600 }),
    /found 55 characters in line 2/,
  ],
  ['a symbolic link', (path) => symlinkSync('/etc/hostname', path), /symbolic link/],
])(
  'the cluster key is read only from a valid, private file, and any other is rejected with the reason (file: %s)',
  (what, make, refusal) => {
    const path = join(folder, what.replace(/\W/g, '-'));
    make(path);
    if (refusal === null) {
      expect(readClusterKeys(path)[0]!).toHaveLength(32);
    } else {
      expect(() => readClusterKeys(path)[0]!).toThrow(refusal);
      expect(() => readClusterKeys(path)[0]!).toThrow(KeyError);
    }
  },
);

test('a directory is rejected as a key file', () => {
  expect(() => readClusterKeys(folder)).toThrow(/not a regular file/);
});

describe('rotation', () => {
  const made = (name: string, mode = 0o600): string => {
    const path = join(folder, name);
    writeFileSync(path, GOOD);
    chmodSync(path, mode);
    return path;
  };

  test('a known key has a fixed, known key ID', () => {
    expect(keyId(readClusterKeys(made('id'))[0]!)).toBe('f4e73df2');
  });

  test('rotation appends a key whose ID differs in the first byte, keeps the file mode and leaves no temporary file', () => {
    const path = made('add', 0o400);
    const ids = addRotationKey(path);
    const [older, newer] = readClusterKeys(path).map(keyId);
    expect([older, newer]).toEqual(ids);
    expect(newer!.slice(0, 2)).not.toBe(older!.slice(0, 2));
    expect(readFileSync(path, 'utf8').startsWith(GOOD)).toBe(true);
    expect(statSync(path).mode & 0o777).toBe(0o400);
    expect(readdirSync(folder).filter((name) => name.startsWith('add'))).toEqual(['add']);
  });

  test('a second key rotation is rejected while one is in progress', () => {
    const path = made('twice');
    addRotationKey(path);
    const before = readFileSync(path, 'utf8');
    expect(() => addRotationKey(path)).toThrow(/a key rotation is already in progress/);
    expect(readFileSync(path, 'utf8')).toBe(before);
  });

  test('finishing a key rotation keeps only the newer key, and fails if no rotation is in progress', () => {
    const path = made('end');
    const [, newer] = addRotationKey(path);
    expect(dropOldKey(path)).toBe(newer);
    expect(readClusterKeys(path).map(keyId)).toEqual([newer]);
    expect(() => dropOldKey(path)).toThrow(/no key rotation is in progress/);
  });

  test('a temporary file left by a killed keygen blocks key rotation for one minute only', () => {
    const path = made('killed');
    writeFileSync(`${path}.new`, 'half');
    expect(() => addRotationKey(path)).toThrow(/another baton keygen may be running/);
    expect(readFileSync(path, 'utf8')).toBe(GOOD);
    const longAgo = new Date(Date.now() - 61_000);
    utimesSync(`${path}.new`, longAgo, longAgo);
    expect(addRotationKey(path)).toHaveLength(2);
  });
});

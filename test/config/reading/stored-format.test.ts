/** A record without a format number has format 1, and a record of a later format is refused and left alone. */

import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { randomVersion } from '../../../drivers/arbiter/tie-breaker/protocol.js';
import { readCredentials, serializeCredentials } from '../../../src/config/tie-breaker-credentials.js';
import { HookRecords } from '../../../src/daemon/hooks/hook-records.js';
import { readAcceptedConfig, writeAcceptedConfig } from '../../../src/daemon/revisions/accepted-config.js';
import { RECORD_FILE_NAME, RegisterStore } from '../../../src/daemon/tie-breaker/store.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const hooksIn = (folder: string): HookRecords => new HookRecords(folder, 'boot', (error) => expect.fail(error.message));
const registerIn = (folder: string): RegisterStore => new RegisterStore(folder, 'shop', (line) => expect.fail(line));

const RECORDS: { file: string; write: (folder: string) => unknown; read: (folder: string) => unknown }[] = [
  {
    file: 'accepted.json',
    write: (folder) => writeAcceptedConfig(folder, { text: 'cluster: shop', key: '/key' }),
    read: readAcceptedConfig,
  },
  {
    file: 'hooks/web',
    write: (folder) => hooksIn(folder).set('web', { state: 'active', previous: null, finished: [] }),
    read: (folder) => hooksIn(folder).load(new Map([['web', true]])),
  },
  {
    file: RECORD_FILE_NAME,
    write(folder) {
      const store = registerIn(folder);
      const { register } = store.apply({ op: 'get' }) as { register: { version: string } };
      store.apply({ op: 'swap', expect: register.version, next: { version: randomVersion(), value: 'AAAA' } });
    },
    read: (folder) => registerIn(folder).apply({ op: 'get' }),
  },
  {
    file: 'tie-breaker.key',
    write(folder) {
      const text = serializeCredentials({ cluster: 'shop', host: '192.0.2.9', port: 7788, keys: ['a'.repeat(64)] });
      writeFileSync(join(folder, 'tie-breaker.key'), text, { mode: 0o600 });
    },
    read: (folder) => readCredentials(join(folder, 'tie-breaker.key')),
  },
];

test.each(RECORDS)(
  '$file is read without a format number, and refused with an unknown one',
  async ({ file, write, read }) => {
    const folder = directoryForTest('format');
    const path = join(folder, file);
    await write(folder);
    const [written, value] = [readFileSync(path, 'utf8'), await read(folder)];
    const replaceFormat = (field: string): string => {
      const json = written.trim().split('\n').at(-1)!.replace('"format":1,', field);
      const text = file === RECORD_FILE_NAME ? `${createHash('sha256').update(json).digest('hex')}\n${json}\n` : json;
      writeFileSync(path, text);
      return text;
    };
    expect(replaceFormat('')).not.toContain('format');
    expect(await read(folder)).toEqual(value);
    const later = replaceFormat('"format":2,');
    await expect(Promise.resolve(folder).then(read)).rejects.toThrow(/it has format 2, but this version/);
    expect(readFileSync(path, 'utf8')).toBe(later);
  },
);

/** What baton writes and what the manual shows must mean the same after Debian's PyYAML, which Ansible uses, has saved it. */

import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { importKeepalived } from '../../src/cli/setup/keepalived/import.js';
import { ConfigEditor } from '../../src/config/editor.js';
import { parseCluster } from '../../src/config/parse.js';
import { stringifyPortableYaml } from '../../src/config/portable-yaml.js';
import { parseYamlDocument, stringifyYaml } from '../../src/config/reading/yaml-reader.js';
import { manualPages, readRepositoryFile, repositoryFiles } from '../docs/markdown.js';
import { directoryForTest } from '../kit/scoped-directory.js';
import { SEED } from '../seed.js';

const RESAVE = `import json, sys, yaml
def resave(text):
    try: return yaml.safe_dump(yaml.safe_load(text), sort_keys=False)
    except Exception as error: return json.dumps(str(error))
json.dump([resave(text) for text in json.load(sys.stdin)], sys.stdout)`;

function resave(texts: readonly string[]): string[] {
  const output = execFileSync('/usr/bin/python3', ['-c', RESAVE], { input: JSON.stringify(texts), maxBuffer: 1 << 26 });
  return JSON.parse(output.toString()) as string[];
}

/** baton reads the values of a configuration file as they are written, and those of a scenario with YAML's types. */
const meaningOf = (text: string, asWritten = true): unknown => parseYamlDocument(text, { asWritten }).value;

const TRAPS = [
  ...[
    '-0',
    '+1',
    '010',
    '0o17',
    '0x1f',
    '0b1',
    '1_000',
    '1.10',
    '1e3',
    '1.0e+3',
    '.5',
    '.inf',
    '12:30',
    '12:34:56:12:34:56',
  ],
  ...[
    'on',
    'Off',
    'yes',
    'NO',
    'True',
    '~',
    'null',
    '2030-01-01',
    '=',
    '::1',
    'fd77::',
    'http://a/?b',
    'a\tb',
    'a?\nb',
  ],
];

describe.skipIf(!existsSync('/usr/lib/python3/dist-packages/yaml'))(
  'after PyYAML has saved it (needs python3-yaml)',
  () => {
    test('an unquoted argument or key has changed', () => {
      expect(meaningOf(resave(['{ on: [killall, -0] }'])[0]!)).toEqual({ true: ['killall', '0'] });
    });

    test('every string that baton has written is unchanged', async () => {
      const unit = fc.constantFrom(...'0179-+._:eExXoOnNyY?=~#,[{ \'"/');
      const words = [
        ...TRAPS,
        ...(await fc.sample(fc.string({ unit, minLength: 1, maxLength: 5 }), { seed: SEED, numRuns: 300 })),
      ];
      const values = words.map((word) => ({ [word]: word, list: [word, { [word]: [word] }] }));
      const texts = values.flatMap((value) => {
        const editor = new ConfigEditor('cluster: shop');
        editor.set(['value'], value);
        editor.remove(['cluster']);
        return [editor.text(), stringifyYaml({ value }), stringifyPortableYaml({ value })];
      });
      for (const [i, saved] of resave(texts).entries()) {
        expect(meaningOf(saved), texts[i]).toEqual({ value: values[Math.floor(i / 3)] });
      }
    }, 120_000);

    test('an imported configuration has the same digest, even if the file had an unquoted argument before', () => {
      const folder = directoryForTest('yaml');
      const base = `cluster: shop\nkey: /key\nnets: { public: { heartbeat: public } }
nodes: { no: { public: { primary: eth0, address: 10.77.0.1/24 } } }
notify: [{ exec: [/bin/kill, -0, 1] }]`;
      const files = [join(folder, 'keepalived.conf')];
      writeFileSync(
        files[0]!,
        `vrrp_script alive { script "/usr/bin/killall -0 haproxy" }
      vrrp_instance 010 { interface eth0\n virtual_ipaddress { 10.77.0.100 }\n track_script { alive }\n notify "/bin/echo off" }`,
      );
      const { text } = importKeepalived(base, parseCluster(base), { files, self: 'no', configIds: [] });
      expect(text).toContain("'-0', haproxy");
      expect(parseCluster(resave([text])[0]!).digest).toBe(parseCluster(text).digest);
    });

    test('every example in the manual and every sample file means the same', () => {
      const blocks = manualPages().flatMap(({ path, blocks }) =>
        blocks
          .filter(({ info }) => info.startsWith('yaml'))
          .map(({ line, info, text }) => ({ at: `${path}:${line}`, text, isConfig: info === 'yaml' })),
      );
      const files = repositoryFiles()
        .filter((path) => /^(?:docs|src)\/.*\.ya?ml$/.test(path))
        .map((at) => ({ at, text: readRepositoryFile(at), isConfig: at.endsWith('.yaml') }));
      const examples = [...blocks, ...files];
      expect([blocks.length > 20, files.length > 3]).toEqual([true, true]);
      for (const [i, saved] of resave(examples.map(({ text }) => text)).entries()) {
        const { at, text, isConfig } = examples[i]!;
        expect.soft(meaningOf(saved, isConfig), at).toEqual(meaningOf(text, isConfig));
      }
    }, 120_000);
  },
);

import { readdirSync, readFileSync } from 'node:fs';
import Ajv from 'ajv';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { jsonSchema } from '../../src/config/json-schema.js';
import { parseCluster } from '../../src/config/parse.js';
import { TWO_NODES } from './two-nodes.js';

const validate = new Ajv().compile(jsonSchema());
const samples = readdirSync('docs/samples').flatMap((name) => (name.endsWith('.yaml') ? `docs/samples/${name}` : []));

test.each(['src/config/reference.yaml', ...samples])('an editor takes %s', (path) => {
  void validate(parse(readFileSync(path, 'utf8'), { merge: true }));
  expect(validate.errors).toBeNull();
});

test.each([
  ['packages:', 'timing: fast\nconsole: false\npackages:', true],
  ['packages:', 'timing: { pollMisses: 4 }\npackages:', true],
  ['{ heartbeat: private }', '', true],
  ['[eth1]', 'eth1', true],
  ['packages:', 'timing: quick\npackages:', false],
  ['packages:', 'timing: { misses: 4 }\npackages:', false],
  ['packages:', 'pakages:', false],
  ['primary: eth0', 'primry: eth0', false],
  ['[alpha, beta]', 'alpha', false],
  ['cluster: shop', '', false],
])('with %j as %j an editor and check agree: %s', (from, to, isValid) => {
  const text = TWO_NODES.replace(from, to);
  expect(text).not.toBe(TWO_NODES);
  expect(validate(parse(text))).toBe(isValid);
  if (isValid) parseCluster(text);
  else expect(() => parseCluster(text)).toThrow();
});

test('it says what a value has to look like', () => {
  expect(JSON.stringify(jsonSchema().properties!['port'])).toContain('a whole number from 1 to 65535');
});

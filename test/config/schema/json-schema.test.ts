import { readdirSync, readFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseCluster } from '../../../src/config/parse.js';
import { buildConfigJsonSchema } from '../../../src/config/schema/json-schema.js';
import { TWO_NODE_CONFIG } from '../two-nodes.js';

const validate = new Ajv({ strictTypes: false }).compile(buildConfigJsonSchema());
const samples = readdirSync('docs/samples').flatMap((name) => (name.endsWith('.yaml') ? `docs/samples/${name}` : []));

test.each(['src/config/reference.yaml', ...samples])('the JSON schema accepts %s', (path) => {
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
])('with %j replaced by %j, the JSON schema and the parser agree on validity: %s', (from, to, isValid) => {
  const text = TWO_NODE_CONFIG.replace(from, to);
  expect(text).not.toBe(TWO_NODE_CONFIG);
  expect(validate(parse(text))).toBe(isValid);
  if (isValid) parseCluster(text);
  else expect(() => parseCluster(text)).toThrow();
});

test('the JSON schema describes the expected format of a value', () => {
  expect(JSON.stringify(buildConfigJsonSchema().properties!['port'])).toContain('a whole number from 1 to 65535');
});

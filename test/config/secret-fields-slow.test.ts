import { expect, test } from 'vitest';
import { redactSecrets, secretsInCommand } from '../../src/base/configured/secret.js';
import { scanConfigForSecrets } from '../../src/cli/support/file-secrets.js';
import { parseCluster } from '../../src/config/parse.js';
import { parseYamlDocument, stringifyYaml } from '../../src/config/reading/yaml-reader.js';
import { redactNotifySecretsInText, textWithoutSecrets } from '../../src/config/redaction/redacted-config.js';
import { withoutSecrets } from '../../src/config/redaction/secrets.js';
import { buildConfigJsonSchema } from '../../src/config/schema/json-schema.js';
import {
  USER_CHOSEN_KEY_WILDCARD,
  CONFIG_FILE_SECRECY_RULES,
  type SecrecyRulesByField,
  type SecrecyRule,
} from '../../src/config/secret-fields.js';
import { TWO_NODE_CONFIG } from './two-nodes.js';

interface Schema {
  properties?: Record<string, Schema>;
  additionalProperties?: Schema | false;
  items?: Schema;
  anyOf?: Schema[];
}

interface Key {
  path: string;
  rule: SecrecyRule | undefined;
}

/** Lists every key of the schema with its rule. A rule for a single value does not cover named keys below that value. */
function listKeys(schema: Schema, rule: SecrecyRule | undefined, path: string): Key[] {
  const fields: SecrecyRulesByField = typeof rule === 'object' && !Array.isArray(rule) ? rule : {};
  const { properties = {}, additionalProperties, items, anyOf = [] } = schema;
  return [
    ...anyOf.flatMap((form) => listKeys(form, rule, path)),
    ...(items ? listKeys(items, Array.isArray(rule) ? rule[0] : undefined, path) : []),
    ...(additionalProperties ? listKeys(additionalProperties, fields[USER_CHOSEN_KEY_WILDCARD], `${path}.web`) : []),
    ...Object.entries(properties).flatMap(([key, inner]) => [
      { path: `${path}.${key}`, rule: fields[key] },
      ...listKeys(inner, fields[key], `${path}.${key}`),
    ]),
  ];
}

const KEYS: Key[] = listKeys(buildConfigJsonSchema() as Schema, CONFIG_FILE_SECRECY_RULES, '');

test('every key of the schema is declared as secret or public in src/config/secret-fields.ts', () => {
  expect(KEYS.map(({ path }) => path)).toContain('.quorum.arbiter.etcd.endpoints');
  expect(KEYS.filter(({ rule }) => rule === undefined).map(({ path }) => path)).toEqual([]);
});

const COMMAND = '[/bin/run, Hunter2]';
const PROGRAMS = [
  `{ exec: { start: ${COMMAND}, stop: ${COMMAND}, monitor: ${COMMAND} } }`,
  `{ service: ${COMMAND} }`,
  `{ service: { command: ${COMMAND} } }`,
  '{ ocf: { agent: "ocf:heartbeat:Dummy", parameters: { password: Hunter2, db_pwd: Hunter2, url: "http://Hunter2@db/?t=Hunter2", args: "--token Hunter2" } } }',
].join(', ');
const PACKAGE_KEYS = [
  'exclusive: false',
  `drain: 30s, onDrain: ${COMMAND}`,
  `checks: [{ http: "http://127.0.0.1/?Hunter2" }, { http: "http://127.0.0.1/ping/Hunter2-f81d4f#Hunter2" }, { command: ${COMMAND} }]`,
  `reachability: { checks: [{ http: "http://203.0.113.10/?Hunter2" }, { command: ${COMMAND} }] }`,
  `providerAddresses: [{ address: 203.0.113.10, ids: { alpha: a, beta: b }, claim: ${COMMAND}, holder: ${COMMAND} }]`,
  `hooks: [{ on: [active, stop], command: ${COMMAND} }]`,
  `copy: [{ path: /srv/www, when: ${COMMAND}, ssh: ${COMMAND} }]`,
].join(', ');
const EXAMPLE = `${TWO_NODE_CONFIG.replace('10.77.0.9:2379', 'me:Hunter2@10.77.0.9:2379/Hunter2?Hunter2').replace('resources: [', `${PACKAGE_KEYS}, resources: [${PROGRAMS}, `)}
fenceAgents: [{ agent: fence_ipmilan, parameters: { password: Hunter2 } }, { command: ${COMMAND} }]
notify:
  - webhook: https://hook/Hunter2
  - webhook: { url: https://hook/Hunter2, secret: Hunter2, headers: { Authorization: Hunter2 } }
  - webhook: { url: https://hook/, proxy: 'http://me:Hunter2@proxy:3128', format: pagerduty, routingKey: Hunter2 }
  - webhook: { url: https://hook/, template: '{"token": "Hunter2"}' }
  - mail: { to: a@b, from: a@b, server: "smtp://me:Hunter2@mail" }
  - mail: { to: a@b, from: a@b, server: mail, user: me, password: Hunter2 }
  - snmp: { host: nms, community: Hunter2 }
  - exec: ${COMMAND}
`;

function listPathsWithPassword(value: unknown, path: string): string[] {
  if (typeof value !== 'object' || value === null) return String(value).includes('Hunter2') ? [path] : [];
  const below = Object.entries(value).flatMap(([key, inner]) =>
    listPathsWithPassword(inner, Array.isArray(value) ? path : `${path}.${key}`),
  );
  return below.length > 0 ? [path, ...below] : [];
}

test('the example in this file has a password in every secret key', () => {
  const covered = listPathsWithPassword(parseYamlDocument(EXAMPLE, { asWritten: true }).value, '');
  const secret = KEYS.filter(({ rule }) => typeof rule === 'string' && rule !== 'public').map(({ path }) => path);
  expect(secret).toContain('.notify.webhook.secret');
  expect(secret.filter((path) => !covered.includes(path))).toEqual([]);
});

test('every secret key is masked in the shown file, in recordings and in support archives', () => {
  expect(textWithoutSecrets(EXAMPLE)).not.toContain('Hunter2');
  expect(JSON.stringify(withoutSecrets(parseCluster(EXAMPLE)))).not.toContain('Hunter2');
  expect(scanConfigForSecrets(EXAMPLE).secrets).toContain('Hunter2');
});

test.each([
  'notify: [{ webhook: { url: "https://hook/", password: Hunter2 } }]',
  'notify: [{ exec: /bin/page Hunter2 }]',
  'notify: { webhook: "https://hook/Hunter2" }',
])('a secret in an invalid receiver is masked: %s', (line) => {
  const text = `${TWO_NODE_CONFIG}${line}\n`;
  expect(redactNotifySecretsInText(text) + textWithoutSecrets(text)).not.toContain('Hunter2');
});

test('quorum: none is not masked, because baton plan and baton apply parse the masked file', () => {
  const withQuorum = (value: string): string => TWO_NODE_CONFIG.replace(/^quorum: .*$/m, `quorum: ${value}`);
  expect(parseCluster(textWithoutSecrets(withQuorum('none'))).quorum).toBe('none');
  expect(textWithoutSecrets(withQuorum('http://me:Hunter2@etcd'))).not.toContain('Hunter2');
});

test('a command under a misspelled key is masked', () => {
  const text = TWO_NODE_CONFIG.replace('resources: [', `resources: [{ exce: { start: ${COMMAND} } }, `);
  expect(textWithoutSecrets(text)).toContain('exce');
  expect(textWithoutSecrets(text)).not.toContain('Hunter2');
});

function errorOf(text: string): string {
  try {
    parseCluster(text);
    return '';
  } catch (error) {
    return (error as Error).message;
  }
}

/** Returns a copy of the value for each of its parts, with that part replaced. */
function replaceEachPart(value: unknown, planted: string): unknown[] {
  if (typeof value !== 'object' || value === null) return [planted];
  const copies = Object.entries(value).flatMap(([key, inner]) =>
    replaceEachPart(inner, planted).map((part) => Object.assign(structuredClone(value), { [key]: part })),
  );
  return [planted, ...copies];
}

test('no validation error quotes a credential, whichever field it is in', () => {
  const files = replaceEachPart(parseYamlDocument(EXAMPLE, { asWritten: true }).value, 'htp://me:Hunter2@host/');
  const errors = files.map((file) => errorOf(stringifyYaml(file))).filter(Boolean);
  expect(errors.length).toBeGreaterThan(80);
  expect(errors.filter((text) => text.includes('Hunter2'))).toEqual([]);
});

test.each([
  'notify: [{ snmp: { host: nms, community:Hunter2 } }]',
  'notify: [{ snmp: { host: nms, community: one,Hunter2 } }]',
  'notify: [{ webhook: hook/Hunter2 }]',
  'notify: [{ webhook: { "https://hook/Hunter2" } }]',
  'notify: [{ webhook: { url: "https://hook/", headers: { Authorization Hunter2 } } }]',
  'fenceAgents: [{ agent: fence_x, parameters: { password=Hunter2 } }]',
  'fenceAgents: [{ agent: fence_x, parameters: { password: one,Hunter2 } }]',
  'password: |Hunter2',
  'password: !a!Hunter2',
  'password: !Hunter2!',
  'password: ]Hunter2',
  'password: "\\UHunter2x"',
])('the error for a mistyped secret gives its line but not its text: %s', (line) => {
  const error = errorOf(`${TWO_NODE_CONFIG}${line}\n`);
  expect(error).toContain('cluster.yaml:16:');
  expect(error).not.toContain('Hunter2');
});

test.each([
  ['Hunter2'],
  ['-pHunter2'],
  ['-u', 'me:Hunter2'],
  ['-H', 'Authorization: Bearer Hunter2'],
  ['-c', 'PGPASSWORD=Hunter2 psql'],
  ['https://me:Hunter%32@host/'],
  ['https://host/?token=Hunter2'],
])('a credential among the arguments is masked in the output of a command: %s', (...args) => {
  const secrets = secretsInCommand(['/bin/run', ...args, 'start', '/etc/web1.conf']);
  expect(redactSecrets('start /etc/web1.conf: Hunter2 is wrong', secrets)).toBe('start /etc/web1.conf: *** is wrong');
});

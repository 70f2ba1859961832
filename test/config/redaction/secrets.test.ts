import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fenceAgentSecrets } from '../../../src/base/configured/fence-agents.js';
import { parseCluster } from '../../../src/config/parse.js';
import { textWithoutSecrets } from '../../../src/config/redaction/redacted-config.js';
import { checkWorldReadableSecrets, findUrlTokens, withoutSecrets } from '../../../src/config/redaction/secrets.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { TWO_NODE_CONFIG } from '../two-nodes.js';

test('a redacted configuration file contains no password and is otherwise equivalent', () => {
  const file = (password: string): string =>
    `${TWO_NODE_CONFIG}fenceAgents: [{ agent: fence_ipmilan, parameters: { ip: 'bmc-{node}', password: ${password} } }] # 0123\n`;
  const told = textWithoutSecrets(file("'0123'"));
  expect(told).not.toMatch(/0123/);
  expect(parseCluster(told)).toEqual(parseCluster(file("'***'")));
});

const withAgent = (agent: string): string => `${TWO_NODE_CONFIG}fenceAgents: [${agent}]\n`;

test.each([
  ['password', '{ agent: fence_ipmilan, parameters: { ip: x, password: Hunter2 } }'],
  ['the key of a BMC', '{ agent: fence_ipmilan, parameters: { ip: x, hexadecimal_kg: Hunter2 } }'],
  ['SNMP', '{ agent: fence_apc_snmp, parameters: { ip: x, community: Hunter2 } }'],
  ['encrypted SNMP', '{ agent: fence_apc_snmp, parameters: { ip: x, snmp_priv_passwd: Hunter2 } }'],
  ['a key of a cloud', '{ agent: fence_aws, parameters: { region: x, access_key: Hunter2 } }'],
  ['a proxy', "{ agent: fence_aws, parameters: { region: x, proxy: 'http://me:Hunter2@proxy' } }"],
  ['a command, long option', '{ command: [/sbin/shut, --password=Hunter2] }'],
  ['a command, two words', '{ command: [/sbin/shut, --password, Hunter2] }'],
  ['a command, short option', '{ command: [/sbin/shut, -P, Hunter2] }'],
  ['a command, URL', "{ command: [/sbin/shut, 'https://me:Hunter2@pdu/off'] }"],
])('a fence agent secret is masked in agent output, recordings and the displayed configuration: %s', (_what, agent) => {
  const text = withAgent(agent);
  const cluster = parseCluster(text);
  expect(fenceAgentSecrets(cluster.fenceAgents[0]!).join()).toContain('Hunter2');
  expect(JSON.stringify(withoutSecrets(cluster)) + textWithoutSecrets(text)).not.toContain('Hunter2');
});

test('file names, ports and addresses are not treated as secrets', () => {
  const agent = '{ agent: fence_ipmilan, parameters: { ip: bmc, password_script: /a, token_file: /b, ipport: 623 } }';
  expect(fenceAgentSecrets(parseCluster(withAgent(agent)).fenceAgents[0]!)).toEqual([]);
  const command = '{ command: [/sbin/shut, -p, 22, --host, pdu, -k, https://pdu] }';
  expect(fenceAgentSecrets(parseCluster(withAgent(command)).fenceAgents[0]!)).toEqual([]);
});

test('a world-readable configuration file with a password is reported with the chmod that fixes it', () => {
  const folder = directoryForTest('secrets');
  const path = join(folder, 'cluster.yaml');
  const told = (text: string, mode: number): string[] => {
    writeFileSync(path, text);
    chmodSync(path, mode);
    return checkWorldReadableSecrets(path, parseCluster(text)).map(({ text, fix }) => `${text}; ${fix}`);
  };
  const secret = withAgent('{ agent: fence_ipmilan, parameters: { ip: x, password: Hunter2 } }');
  expect(told(secret, 0o644)).toEqual([
    `${path} is readable by all users and contains the password for fence_ipmilan; run: chmod o= ${path}`,
  ]);
  expect(told(secret, 0o640)).toEqual([]);
  expect(told(TWO_NODE_CONFIG, 0o644)).toEqual([]);
});

test('redacting a health check command keeps only the program path', () => {
  const checks = 'checks: [{ command: [/bin/check, --password=Hunter2] }, { tcp: 80 }]';
  const text = TWO_NODE_CONFIG.replace('web: { ', `web: { ${checks}, `);
  const told = JSON.stringify(withoutSecrets(parseCluster(text))) + textWithoutSecrets(text);
  expect(told).not.toContain('Hunter2');
  expect(told).toContain('/bin/check');
  expect(parseCluster(textWithoutSecrets(text)).packages[0]!.checks).toHaveLength(2);
});

test('redacting the commands of programs keeps only the program path', () => {
  const command = '[/bin/web, --password=Hunter2]';
  const programs = `{ exec: { start: ${command}, stop: ${command}, monitor: ${command} } }, { service: ${command} }, { service: { command: ${command} } }`;
  const text = TWO_NODE_CONFIG.replace('resources: [', `exclusive: false, resources: [${programs}, `);
  const told = JSON.stringify(withoutSecrets(parseCluster(text))) + textWithoutSecrets(text);
  expect(told).not.toContain('Hunter2');
  expect(parseCluster(textWithoutSecrets(text)).packages[0]!.resources.slice(0, 3)).toMatchObject([
    { name: 'web' },
    { name: 'web#2' },
    { name: 'web#3' },
  ]);
});

test('the query string of an HTTP check is redacted', () => {
  const text = TWO_NODE_CONFIG.replace('web: { ', "web: { checks: [{ http: 'http://127.0.0.1/health?t=Hunter2' }], ");
  const [recorded, shown] = [withoutSecrets(parseCluster(text)), parseCluster(textWithoutSecrets(text))];
  for (const { packages } of [recorded, shown]) {
    expect(packages[0]!.checks![0]!.target).toEqual({ kind: 'http', url: 'http://127.0.0.1/health?***' });
  }
});

test.each([
  ['https://example.com/hooks/abcdefghijKLMNOPQRST', ['abcdefghijKLMNOPQRST']],
  ['https://example.com/ping/5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278', ['5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278']],
  ['https://example.com/?id=0123456789-0123456789&key=short', ['short', '0123456789-0123456789']],
  ['https://the-hooks-of-our-shop-2.example.com/messages-of-the-cluster', []],
])('secret tokens, if any, are detected in the URL %s', (url, tokens) => {
  expect(findUrlTokens(url)).toEqual(tokens);
});

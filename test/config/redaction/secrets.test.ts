import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { openSecrets, tokensIn, withoutSecrets } from '../../src/daemon/secrets.js';
import { textWithoutSecrets } from '../../src/daemon/shown-file.js';
import { secretsOf } from '../../src/membership/fence-agent.js';
import { TWO_NODES } from '../config/two-nodes.js';

test('a cluster file that is told has no password, and is the same cluster otherwise', () => {
  const file = (password: string): string =>
    `${TWO_NODES}fenceAgents: [{ agent: fence_ipmilan, parameters: { ip: 'bmc-{node}', password: ${password} } }] # 0123\n`;
  const told = textWithoutSecrets(file("'0123'"));
  expect(told).not.toMatch(/0123/);
  expect(parseCluster(told)).toEqual(parseCluster(file("'***'")));
});

const withAgent = (agent: string): string => `${TWO_NODES}fenceAgents: [${agent}]\n`;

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
])('a secret is masked in what agents say, and told nobody: %s', (_what, agent) => {
  const text = withAgent(agent);
  const cluster = parseCluster(text);
  expect(secretsOf(cluster.fenceAgents[0]!).join()).toContain('Hunter2');
  expect(JSON.stringify(withoutSecrets(cluster)) + textWithoutSecrets(text)).not.toContain('Hunter2');
});

test('what is no secret stays in sight: names of files, ports, addresses', () => {
  const agent = '{ agent: fence_ipmilan, parameters: { ip: bmc, password_script: /a, token_file: /b, ipport: 623 } }';
  expect(secretsOf(parseCluster(withAgent(agent)).fenceAgents[0]!)).toEqual([]);
  const command = '{ command: [/sbin/shut, -p, 22, --host, pdu, -k, https://pdu] }';
  expect(secretsOf(parseCluster(withAgent(command)).fenceAgents[0]!)).toEqual([]);
});

test('a file with a password that everybody may read is named, with the chmod that ends it', () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-secrets-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'cluster.yaml');
  const told = (text: string, mode: number): string[] => {
    writeFileSync(path, text);
    chmodSync(path, mode);
    return openSecrets(path, parseCluster(text)).map(({ text, fix }) => `${text}; ${fix}`);
  };
  const secret = withAgent('{ agent: fence_ipmilan, parameters: { ip: x, password: Hunter2 } }');
  expect(told(secret, 0o644)).toEqual([
    `every user of this host may read ${path}, and in it the password for fence_ipmilan; do: chmod o= ${path}`,
  ]);
  expect(told(secret, 0o640)).toEqual([]);
  expect(told(TWO_NODES, 0o644)).toEqual([]);
});

test('of the command of a check only the program is told', () => {
  const checks = 'checks: [{ command: [/bin/check, --password=Hunter2] }, { tcp: 80 }]';
  const text = TWO_NODES.replace('web: { ', `web: { ${checks}, `);
  const told = JSON.stringify(withoutSecrets(parseCluster(text))) + textWithoutSecrets(text);
  expect(told).not.toContain('Hunter2');
  expect(told).toContain('/bin/check');
  expect(parseCluster(textWithoutSecrets(text)).packages[0]!.checks).toHaveLength(2);
});

test('of the commands of programs only the program is told', () => {
  const command = '[/bin/web, --password=Hunter2]';
  const programs = `{ exec: { start: ${command}, stop: ${command}, monitor: ${command} } }, { service: ${command} }, { service: { command: ${command} } }`;
  const text = TWO_NODES.replace('resources: [', `exclusive: false, resources: [${programs}, `);
  const told = JSON.stringify(withoutSecrets(parseCluster(text))) + textWithoutSecrets(text);
  expect(told).not.toContain('Hunter2');
  expect(parseCluster(textWithoutSecrets(text)).packages[0]!.resources.slice(0, 3)).toMatchObject([
    { name: 'web' },
    { name: 'web#2' },
    { name: 'web#3' },
  ]);
});

test('the query of a check is told nobody', () => {
  const text = TWO_NODES.replace('web: { ', "web: { checks: [{ http: 'http://127.0.0.1/health?t=Hunter2' }], ");
  const [recorded, shown] = [withoutSecrets(parseCluster(text)), parseCluster(textWithoutSecrets(text))];
  for (const { packages } of [recorded, shown])
    expect(packages[0]!.checks![0]!.target).toEqual({ kind: 'http', url: 'http://127.0.0.1/health?***' });
});

test.each([
  ['https://example.com/hooks/abcdefghijKLMNOPQRST', ['abcdefghijKLMNOPQRST']],
  ['https://example.com/ping/5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278', ['5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278']],
  ['https://example.com/?id=0123456789-0123456789&key=short', ['short', '0123456789-0123456789']],
  ['https://the-hooks-of-our-shop-2.example.com/messages-of-the-cluster', []],
])('the tokens in %s', (url, tokens) => {
  expect(tokensIn(url)).toEqual(tokens);
});

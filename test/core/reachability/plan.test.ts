import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { probedPackages } from '../../../src/core/reachability/plan.js';
import { decodePortReport, encodePortReport } from '../../../src/core/wire/port-report.js';
import { decodeReachabilityReport, encodeReachabilityReport } from '../../../src/core/wire/reachability-report.js';

const cluster = (keys: string) =>
  parseCluster(`
cluster: shop
key: /etc/baton/key
quorum: none
nets: { public: { heartbeat: public, targets: [10.0.0.254] } }
nodes:
  alpha: { public: { primary: eth0, address: [10.0.0.1/24, 'fd00::1/64'] } }
  beta: { public: { primary: eth0, address: [10.0.0.2/24, 'fd00::2/64'] } }
packages:
  web: { nodes: [alpha, beta], resources: [{ address: 10.0.0.100, net: public }, { address: 'fd00::100', net: public }], ${keys} }
`);

const checks = (keys: string) => probedPackages(cluster(keys))[0]!.probes.filter(({ kind }) => kind === 'check');

test.each([
  ['http://127.0.0.1/health', 'http://10.0.0.100/health', '127.0.0.1', '10.0.0.100', 80],
  ['https://localhost', 'https://10.0.0.100/', 'localhost', '10.0.0.100', 443],
  ['http://[::1]:8080/up', 'http://[fd00::100]:8080/up', '[::1]:8080', 'fd00::100', 8080],
])('the local check %s is repeated as %s', (local, url, host, address, port) => {
  expect(checks(`checks: [{ http: '${local}' }]`)).toMatchObject([
    { target: { url, host }, listener: { address, port } },
  ]);
});

test.each([
  ['{ dns: example.lan }', '10.0.0.100', 53],
  ["{ dns: example.lan, server: '[::1]:5353' }", 'fd00::100', 5353],
])('the local check %s is repeated against %s, beside the first http check', (local, host, port) => {
  expect(checks(`checks: [{ http: 'http://127.0.0.1/' }, ${local}, { dns: other.lan }]`)).toMatchObject([
    { target: { kind: 'http' } },
    { target: { kind: 'dns', name: 'example.lan', host, port } },
  ]);
});

test.each([
  'checks: [{ dns: example.lan, server: 10.0.0.9 }]',
  'checks: [{ tcp: 3306 }]',
  "checks: [{ http: 'http://10.0.0.9/backend' }]",
  "checks: [{ http: 'http://localhost.example.com/' }]",
  "checks: [{ http: 'http://127.0.0.1/?token=x' }]",
  "checks: [{ http: 'http://127.0.0.1/', nodes: [alpha] }]",
  "checks: [{ http: 'http://127.0.0.1/', weight: 2 }], nodePriorities: { alpha: 101, beta: 100 }",
  "checks: [{ http: 'http://127.0.0.1/' }], reachability: { checks: [] }",
])('no outside check is derived from %s', (keys) => {
  expect(checks(keys)).toEqual([]);
});

test.each([
  ['{ checks: [{ tcp: 80 }] }', 'must name the address that clients use'],
  ["{ checks: [{ http: 'http://localhost/' }] }", 'must name the address that clients use'],
  ["{ checks: [{ http: 'http://0.0.0.0/' }] }", 'must name the address that clients use'],
  ['{ checks: [{ dns: example.lan, server: 53 }] }', 'must name the address that clients use'],
  ['{ checks: [{ dns: example.lan }] }', 'needs both dns and server'],
  ['{ checks: [{ every: 1s }] }', 'exactly one of these keys'],
  ['{ checks: [{ http: nonsense }] }', 'a URL'],
  ['sometimes', 'true or false'],
])('reachability: %s is rejected', (value, message) => {
  expect(() => cluster(`reachability: ${value}`)).toThrow(message);
});

test('explicit defaults do not change the digest', () => {
  for (const value of ['true', '{ ping: true }']) {
    expect(cluster(`reachability: ${value}`).digest).toBe(cluster('').digest);
  }
});

test('a report has eight bytes for each probe', () => {
  const entries = [{ probe: 258, tag: 7, result: 'fails' as const, lagMs: 3000 }];
  const { bytes } = encodeReachabilityReport(entries);
  expect([...bytes]).toEqual([0, 1, 2, 0, 7, 3, 1, 44]);
  expect(decodeReachabilityReport(bytes)).toEqual(entries);
  expect(decodeReachabilityReport(bytes.subarray(1))).toBeNull();
});

test('ports apply to every virtual IP, and the checks add theirs', () => {
  const keys = "ports: [443, 53/udp, 443/tcp], checks: [{ tcp: 8080 }, { tcp: 443 }, { tcp: '10.0.0.9:25' }]";
  const named = [
    { protocol: 'tcp', port: 443, origin: 'configured' },
    { protocol: 'udp', port: 53, origin: 'configured' },
    { protocol: 'tcp', port: 8080, origin: 'check' },
  ];
  expect(probedPackages(cluster(keys))[0]!.ports).toEqual(
    ['10.0.0.100', 'fd00::100'].flatMap((address) => named.map((port) => ({ address, ...port }))),
  );
  expect(cluster('').packages[0]).not.toHaveProperty('ports');
});

test.each(['[]', '[0]', '[65536]', '[53/sctp]', '[80-90]'])('ports: %s is refused', (ports) => {
  expect(() => cluster(`ports: ${ports}`)).toThrow(/ports/);
});

test('a report about ports keeps its wire format, and a truncated one is refused', () => {
  const bytes = Uint8Array.from(
    Buffer.from('000001' + '0035' + '0407' + '0102' + '06020202' + '000009000003' + '012c', 'hex'),
  );
  const entries = decodePortReport(bytes)!;
  expect(entries).toMatchObject([
    {
      address: 1,
      port: 53,
      isUdp: true,
      isActive: true,
      isProven: true,
      isServed: false,
      asksObservers: true,
      tag: 258,
      verdict: 'failing',
      fault: 'no-reply',
      failedOn: 2,
      connection: 'fails',
      attempts: 9,
      answered: 3,
      lagMs: 3000,
    },
  ]);
  expect(encodePortReport(entries).bytes).toEqual(bytes);
  expect(decodePortReport(bytes.subarray(1))).toBeNull();
});

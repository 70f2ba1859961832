import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../src/base/cluster.js';
import { parseCluster, parseClusterFile, readClusterFile } from '../../src/config/parse.js';
import { ClusterFileError, formatConfigProblem } from '../../src/config/problem.js';

const HEAD = 'cluster: shop\nkey: /etc/baton/cluster.key\n';
const LONE = `${HEAD}nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
`;
const TWO = `${HEAD}nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, "fd77::1/64"] } }
  beta: { public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, "fd77::2/64"] } }
`;

function withVirtualIps(text: string, count: number): string {
  const resources = Array.from({ length: count }, (_, i) => ({ address: `10.77.0.${100 + i}` }));
  return `${text}packages: { web: { nodes: [alpha], resources: ${JSON.stringify(resources)} } }\n`;
}

/** A configuration with one node and two networks that share a standby NIC. */
const SHARED = `${HEAD}nets: { public: { targets: [10.77.0.254] }, lan: {} }
nodes: { alpha: {
  public: { primary: eth0, standby: eth1, address: 10.77.0.1/24 }, lan: { primary: eth2, standby: eth1, address: 10.88.0.1/24 } } }
`;

function problemsOf(text: string): string[] {
  try {
    parseClusterFile(text, 'c.yaml');
    return [];
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error;
    return error.problems.map((problem) => formatConfigProblem('c.yaml', problem));
  }
}

describe('a valid configuration file', () => {
  test('a minimal configuration with one node and two NICs is valid and gets all defaults', () => {
    const { cluster, warnings } = parseClusterFile(LONE, 'c.yaml');
    expect(warnings).toEqual([]);
    expect(cluster).toMatchObject({
      name: 'shop',
      key: '/etc/baton/cluster.key',
      nets: [
        {
          name: 'public',
          targets: [{ family: 4, address: '10.77.0.254' }],
          failureDetection: 'inonly_or_inout',
          autoSwitchBack: true,
          upDelayMs: 5000,
          flapMax: 3,
          flapWindowMs: 600_000,
          announceEveryMs: 30_000,
        },
      ],
      nodes: [
        {
          name: 'alpha',
          nets: [
            {
              net: 'public',
              primary: 'eth0',
              standby: ['eth1'],
              addresses: [{ family: 4, address: '10.77.0.1', prefixLength: 24 }],
            },
          ],
        },
      ],
      timing: { pollMs: 200, pollMisses: 3, carrierPollMs: 20, heartbeatMs: 200, nodeTimeoutMs: 1000 },
      port: 7789,
      record: false,
      log: { level: 'info', keep: 7 },
    });
    expect(Object.keys(cluster)).not.toContain('quorum');
    expect(cluster.digest).toMatch(/^[0-9a-f]{64}$/);
  });

  test('the parser converts addresses to their canonical form', () => {
    const text = LONE.replace('10.77.0.1/24', '"FD77:0:1:0:0:0:0:00A1/64"').replace(
      '[10.77.0.254]',
      '["fd77:0:1::FE"]',
    );
    const cluster = parseCluster(text);
    expect(cluster.nodes[0]?.nets[0]?.addresses[0]?.address).toBe('fd77:0:1::a1');
    expect(cluster.nets[0]?.targets[0]?.address).toBe('fd77:0:1::fe');
  });

  test.each([
    ['comments and spacing', (text: string) => `# hello\n${text}\n\n`, true],
    ['order of keys', (text: string) => text.replace(HEAD, 'key: /etc/baton/cluster.key\ncluster: shop\n'), true],
    ['a default written out', (text: string) => `${text}port: 7789\n`, true],
    ['another spelling of a duration', (text: string) => text.replace('254] }', '254], upDelay: 5000ms }'), true],
    ['another port', (text: string) => `${text}port: 7790\n`, false],
    ['another standby', (text: string) => text.replace('eth1', 'eth2'), false],
    ['the default log format', (text: string) => `${text}log: { format: json }\n`, true],
    ['the text log format', (text: string) => `${text}log: { format: text }\n`, false],
  ])('the configuration digest changes only if the meaning of the file changes: %s', (_what, change, same) => {
    const digest = parseCluster(change(LONE)).digest;
    expect(digest === parseCluster(LONE).digest).toBe(same);
  });

  test("spelling out a fence agent's default timeout keeps the configuration digest, but makes the timeout a hard limit", () => {
    const withTime = (time: string) => parseCluster(`${LONE}fenceAgents: [{ agent: fence_x${time} }]\n`);
    const [open, fixed, other] = ['', ', timeout: 20s', ', timeout: 21s'].map(withTime) as [Cluster, Cluster, Cluster];
    expect(fixed.digest).toBe(open.digest);
    expect(other.digest).not.toBe(open.digest);
    expect([open, fixed].map(({ fenceAgents }) => fenceAgents[0]!.mayTakeLonger)).toEqual([true, undefined]);
  });

  test('stating every or fall turns crash detection off, and keeps the configuration digest', () => {
    const path = fileURLToPath(new URL('../../docs/samples/checks.yaml', import.meta.url));
    const head = readFileSync(path, 'utf8').split(/^packages:/m)[0]!;
    const clusters = ['', ', every: 2s', ', fall: 3'].map((keys) =>
      parseCluster(
        `${head}packages: { web: { nodes: [alpha, beta], checks: [{ tcp: 80${keys} }], resources: [{ address: 10.77.0.100, net: public }] } }`,
      ),
    );
    expect(new Set(clusters.map(({ digest }) => digest)).size).toBe(1);
    expect(clusters.map(({ packages }) => packages[0]!.checks![0]!.detectsCrash)).toEqual([true, undefined, undefined]);
  });

  test.each([
    'systemd: { unit: a.service',
    'exec: { start: /a, stop: /b, monitor: /c',
    "ocf: { agent: 'ocf:heartbeat:nginx'",
  ])('stating every in "%s" turns crash detection off, and keeps the configuration digest', (program) => {
    const path = fileURLToPath(new URL('../../docs/samples/checks.yaml', import.meta.url));
    const head = readFileSync(path, 'utf8').split(/^packages:/m)[0]!;
    const clusters = ['', ', every: 10s'].map((keys) =>
      parseCluster(
        `${head}packages: { web: { nodes: [alpha, beta], exclusive: false, resources: [{ ${program}${keys} } }] } }`,
      ),
    );
    expect(clusters[0]!.digest).toBe(clusters[1]!.digest);
    expect(clusters.map(({ packages }) => 'detectsCrash' in packages[0]!.resources[0]!)).toEqual([true, false]);
  });

  test('the reference configuration parses without warnings and states the real defaults', () => {
    const path = fileURLToPath(new URL('../../src/config/reference.yaml', import.meta.url));
    const { cluster, warnings } = readClusterFile(path);
    expect(warnings).toEqual([]);
    const short = parseCluster(LONE);
    expect(cluster.timing).toEqual(short.timing);
    expect(cluster.port).toBe(short.port);
    expect(cluster.record).toBe(short.record);
    expect(cluster.nets[0]).toMatchObject({ ...short.nets[0], targets: expect.any(Array) as unknown });
    expect(cluster.packages.map(({ resources }) => resources.map(({ kind }) => kind))).toEqual([
      ['address', 'address', 'address', 'exec', 'systemd', 'script', 'service'],
      ['service', 'ocf', 'systemd', 'exec', 'exec', 'exec'],
      ['address'],
      ['address'],
    ]);
    expect(
      readFileSync(path, 'utf8')
        .split('\n')
        .every((line) => line.length <= 120),
    ).toBe(true);
  });

  test.each(['checks', 'cured', 'single-points'])('docs/samples/%s.yaml parses and defines a package', (name) => {
    const path = fileURLToPath(new URL(`../../docs/samples/${name}.yaml`, import.meta.url));
    expect(readClusterFile(path).cluster.packages.length).toBeGreaterThan(0);
  });

  test.each([
    ['tcp: 0', 'a port, or an address and port'],
    ['http: ftp://x', 'a URL that begins with http'],
    ["http: 'http://me:secret@x/'", 'without user and password'],
    ["tcp: 80, http: 'http://x'", 'exactly one of these keys: tcp, http, command, process, file, noFile'],
    ...["''", '53.0.0.1', 'a..lan', '.lan', "'a b'", 'bücher.lan', 'a'.repeat(64), `${'a.'.repeat(127)}a`].map(
      (name) => [`dns: ${name}`, 'a domain name'],
    ),
    ...['0', '65536', 'ns.example.lan', 'localhost:53', '10.77.0.9:0', '10.77.0'].map((server) => [
      `dns: example.lan, server: ${server}`,
      'a port, an IP address, or both',
    ]),
    ['tcp: 53, server: 10.77.0.9', 'the key server applies only to a dns check'],
    ['every: 2s', 'exactly one of'],
    ['tcp: 80, every: 1ms', 'a duration of 100ms or more'],
    ['command: check-web', 'an absolute path'],
  ])('an invalid health check is rejected: %s', (check, expected) => {
    const text = `${TWO}packages: { web: { nodes: [alpha], checks: [{ ${check} }], resources: [{ address: 10.77.0.9, net: public }] } }\n`;
    expect(() => parseCluster(text)).toThrow(expected);
  });

  test.each([
    ['', '127.0.0.1', 53],
    ['server: 5353', '127.0.0.1', 5353],
    ['server: 10.77.0.8', '10.77.0.8', 53],
    ['server: 10.77.0.8:5353', '10.77.0.8', 5353],
    ["server: '::1'", '::1', 53],
    ["server: '[::1]:5353'", '::1', 5353],
  ])('a dns check with "%s" asks %s on port %i', (server, host, port) => {
    const text = `${TWO}quorum: none\npackages: { dns: { nodes: [alpha], checks: [{ dns: example.lan, ${server} }], resources: [{ address: 10.77.0.9, net: public }] } }\n`;
    expect(parseCluster(text).packages[0]!.checks![0]!.target).toEqual({
      kind: 'dns',
      name: 'example.lan',
      host,
      port,
    });
  });

  test('a package without health checks has no checks property, so its digest is unchanged', () => {
    const text = `${TWO}quorum: none\npackages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.9, net: public }] } }\n`;
    expect(parseCluster(text).packages[0]).not.toHaveProperty('checks');
  });

  test('the sample configuration from the manual parses', () => {
    const text = `${TWO}quorum: { arbiter: { etcd: { endpoints: ["http://10.79.0.9:2379"] } } }
packages:
  web:
    nodes: [alpha, beta]
    exclusive: false
    resources:
      - { address: 10.77.0.100, net: public }
      - exec: { start: [/usr/local/sbin/web, start], stop: [/usr/local/sbin/web, stop], every: 2s }
notify: [{ webhook: "http://127.0.0.1:9000/alert" }]
`;
    expect(parseCluster(text).packages[0]?.resources).toEqual([
      {
        kind: 'address',
        address: { family: 4, address: '10.77.0.100', prefixLength: 32 },
        net: 'public',
        source: false,
      },
      {
        kind: 'exec',
        id: expect.stringMatching(/^[0-9a-f]{8}$/) as string,
        name: 'web',
        commands: { start: ['/usr/local/sbin/web', 'start'], halt: ['/usr/local/sbin/web', 'stop'] },
        deferred: false,
        everyMs: 2000,
        timeoutMs: 60_000,
        restarts: 0,
        restartWindowMs: 600_000,
      },
    ]);
  });
});

test('fence agent parameters and plugs are kept as written, even if they look like YAML numbers', () => {
  const values = ['01234567', '007', '1e5', '1.10', '0x1F', '12345678901234567890', 'True', '"08"', '1.5', '42'];
  const text = `${LONE}fenceAgents:
  - { agent: fence_x, parameters: { ${values.map((value, i) => `p${i}: ${value}`).join(', ')} }, plugs: { alpha: 01 } }
`;
  const run = parseCluster(text).fenceAgents[0]?.run;
  expect(run).toMatchObject({ plugs: { alpha: '01' } });
  expect(run && 'parameters' in run && Object.values(run.parameters)).toEqual(
    values.map((value) => value.replaceAll('"', '')),
  );
  expect(parseCluster(`${LONE}port: 0x1E6D\nlog: { keep: 7.0 }\n`)).toMatchObject({ port: 7789, log: { keep: 7 } });
});

const PACKAGE = 'packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }\n';

describe('errors in an invalid configuration file', () => {
  test.each<[string, string, string[]]>([
    ['empty', '', ['c.yaml:1:1: the file is empty; it needs at least the keys cluster, key, nets and nodes']],
    [
      'not YAML',
      `${LONE}port: [`,
      ['c.yaml:5:8: not valid YAML: Flow sequence in block collection must be sufficiently indented and end with a ]'],
    ],
    ['a duplicate key', `${LONE}cluster: b\n`, ['c.yaml:5:1: not valid YAML: Map keys must be unique']],
    [
      'a list',
      '- 1\n',
      ['c.yaml:1:1: found a list; expected a YAML mapping with at least the keys cluster, key, nets and nodes'],
    ],
    [
      'missing keys',
      'nets: { public: }\nnodes: { a: { public: { primary: eth0 } } }\n',
      [
        'c.yaml:1:1: cluster: this required key is missing; expected a name of at most 63 letters, digits and dashes that starts and ends with a letter or digit',
        'c.yaml:1:1: key: this required key is missing; expected an absolute path',
      ],
    ],
    ['unknown key', `${LONE}prot: 1\n`, ['c.yaml:5:1: prot: unknown key "prot"; did you mean "port"?']],
    [
      'an unknown key together with another error',
      `${LONE}prot: 1\ntiming: { margin: 990ms }\n`,
      [
        'c.yaml:5:1: prot: unknown key "prot"; did you mean "port"?',
        expect.stringMatching(/^c.yaml:6:\d+: timing.heartbeat: /),
      ],
    ],
    [
      'an unknown key with no similar name',
      LONE.replace('primary: eth0', 'primary: eth0, speed: 10'),
      ['c.yaml:4:44: nodes.alpha.public.speed: unknown key "speed"; known: primary, standby, address, targets'],
    ],
    [
      'unknown net',
      LONE.replace('alpha: { public', 'alpha: { publik: { primary: eth7 }, public'),
      ['c.yaml:4:19: nodes.alpha.publik: unknown network "publik"; did you mean "public"?'],
    ],
    [
      'a duration without a unit',
      LONE.replace('254] }', '254], upDelay: 5 }'),
      ['c.yaml:3:52: nets.public.upDelay: found 5; expected a duration such as 200ms, 1s or 5m'],
    ],
    [
      'an announcement interval of zero',
      LONE.replace('254] }', '254], announceEvery: 0s }'),
      ['c.yaml:3:58: nets.public.announceEvery: found "0s"; expected a duration of 1s or more, such as 30s or 5m'],
    ],
    [
      'an invalid enum value',
      LONE.replace('254] }', '254], failureDetection: out }'),
      ['c.yaml:3:61: nets.public.failureDetection: found "out"; expected inonly_or_inout or inout'],
    ],
    [
      'an invalid address',
      LONE.replace('10.77.0.254', '10.77.0.256'),
      [
        'c.yaml:3:29: nets.public.targets[0]: found "10.77.0.256"; expected an IPv4 or IPv6 address without prefix length, such as 10.77.0.254',
      ],
    ],
    [
      'no prefix length',
      LONE.replace('10.77.0.1/24', '10.77.0.1'),
      [
        'c.yaml:4:70: nodes.alpha.public.address: found "10.77.0.1"; expected an address with its prefix length, such as 10.77.0.1/24 or "fd77::1/64"',
      ],
    ],
    [
      'octal look-alike',
      LONE.replace('10.77.0.1/24', '010.77.0.1/24'),
      [
        'c.yaml:4:70: nodes.alpha.public.address: found "010.77.0.1/24"; expected an address with its prefix length, such as 10.77.0.1/24 or "fd77::1/64"',
      ],
    ],
    [
      'an invalid node name',
      LONE.replace('alpha', '"al pha"'),
      [
        'c.yaml:4:10: nodes.al pha: found "al pha"; expected a name of at most 63 letters, digits and dashes that starts and ends with a letter or digit',
      ],
    ],
    [
      'an invalid interface name',
      LONE.replace('eth0', 'eth0123456789abcdef'),
      [
        'c.yaml:4:38: nodes.alpha.public.primary: found "eth0123456789abcdef"; expected an interface name such as eth0 (at most 15 characters)',
      ],
    ],
    [
      'a duplicate standby interface',
      LONE.replace('[eth1]', '[eth1, eth1]'),
      [
        'c.yaml:4:60: nodes.alpha.public.standby[1]: eth1 is already a standby interface of network public on alpha; list each interface only once, unless it is a standby that several networks share',
      ],
    ],
    [
      'a standby that is the primary of another net',
      SHARED.replace('primary: eth2', 'primary: eth1').replace('standby: eth1, address: 10.88', 'address: 10.88'),
      [
        'c.yaml:5:84: nodes.alpha.lan.primary: eth1 is already a standby interface of network public on alpha; list each interface only once, unless it is a standby that several networks share',
      ],
    ],
    [
      'networks that share a standby but have different settings',
      SHARED.replace('lan: {}', 'lan: { upDelay: 9s, mac: follow }'),
      [
        'c.yaml:5:99: nodes.alpha.lan.standby[0]: eth1 of alpha is a standby for the networks public and lan, which have different values for upDelay; use the same value in both',
        'c.yaml:5:99: nodes.alpha.lan.standby[0]: eth1 of alpha is a standby for the networks public and lan, but the setting mac: follow on network lan needs a standby that is not shared; remove mac: follow, or give each network its own standby',
      ],
    ],
    [
      'standby is primary',
      LONE.replace('[eth1]', 'eth0'),
      [
        'c.yaml:4:53: nodes.alpha.public.standby[0]: eth0 is the primary interface and cannot also be its standby; choose another interface',
      ],
    ],
    [
      'a node without nets',
      LONE.replace('} } }', '} }, beta: {} }'),
      ['c.yaml:4:88: nodes.beta: node beta is not on any network; add at least one network with its primary interface'],
    ],
    [
      'the same address twice',
      TWO.replace('10.77.0.2/24', '10.77.0.1/24'),
      [
        'c.yaml:7:63: nodes.beta.public.address[0]: 10.77.0.1 is already the address of node alpha on network public; each address can be used only once',
      ],
    ],
    [
      'a broadcast address',
      LONE.replace('10.77.0.1/24', '10.77.0.255/24'),
      [
        'c.yaml:4:70: nodes.alpha.public.address[0]: 10.77.0.255/24 is the broadcast address of its prefix; use an ordinary unicast host address',
      ],
    ],
    [
      'a loopback address',
      LONE.replace('10.77.0.1/24', '"::1/64"'),
      [
        'c.yaml:4:70: nodes.alpha.public.address[0]: ::1/64 is a loopback address; use an ordinary unicast host address',
      ],
    ],
    [
      'a ping target outside the subnet',
      LONE.replace('10.77.0.254', '10.78.0.254'),
      [
        'c.yaml:3:29: nets.public.targets[0]: the ping target 10.78.0.254 is outside the subnet of node alpha (10.77.0.1/24); choose a target in that subnet',
      ],
    ],
    [
      'a target that is a node',
      LONE.replace('10.77.0.254', '10.77.0.1'),
      [
        'c.yaml:3:29: nets.public.targets[0]: 10.77.0.1 is the address of node alpha on network public; a ping target must be a machine outside the cluster, such as the router',
      ],
    ],
    [
      'a network named like a node setting',
      LONE.replace('public: { targets', 'serial: {}, public: { targets'),
      [
        'c.yaml:3:9: nets.serial: found "serial"; expected a network name of at most 63 letters, digits and dashes, other than serial or capacity (these are settings of a node)',
      ],
    ],
    [
      'two nodes, packages, no arbiter',
      `${TWO}${PACKAGE}`,
      [
        'c.yaml:8:1: packages: a two-node cluster with packages needs an arbiter (tie-breaker), because neither node has a majority alone; run "baton join alpha --tie-breaker" on a third host, add quorum: { arbiter: ... }, or set quorum: none to accept split brain when the nodes lose contact',
      ],
    ],
    [
      'etcd and disk',
      `${TWO}quorum: { arbiter: { etcd: { endpoints: ["http://e"] }, disk: /d } }\n`,
      ['c.yaml:8:20: quorum.arbiter: an arbiter needs exactly one of the keys baton, etcd and disk'],
    ],
    [
      'an invalid quorum value',
      `${TWO}quorum: majority\n`,
      [
        'c.yaml:8:9: quorum: found "majority"; expected none, or a mapping such as { arbiter: { baton: { address: HOST } } } (omit the quorum key to use a majority of the nodes)',
      ],
    ],
    [
      'a package on an unknown node',
      `${TWO}quorum: none\n${PACKAGE.replace('beta', 'betta')}`,
      ['c.yaml:9:35: packages.web.nodes[1]: unknown node "betta"; did you mean "beta"?'],
    ],
    [
      'a package on an unknown net',
      `${TWO}quorum: none\n${PACKAGE.replace('net: public', 'net: pubic')}`,
      ['c.yaml:9:83: packages.web.resources[0].net: unknown network "pubic"; did you mean "public"?'],
    ],
    [
      'two kinds in a resource',
      `${TWO}quorum: none\n${PACKAGE.replace('net: public', 'net: public, script: /s')}`,
      [
        'c.yaml:9:54: packages.web.resources[0]: a resource needs exactly one of these keys: address, exec, ocf, systemd, script, service, hostname, route, rule',
      ],
    ],
    [
      'a serial line in a one-node cluster',
      LONE.replace('alpha: {', 'alpha: { serial: { device: /dev/ttyS0 },'),
      [
        'c.yaml:4:19: nodes.alpha.serial: a serial line can be used only in a two-node cluster, and this cluster has 1; remove serial',
      ],
    ],
    [
      'a switch hint with an unknown interface',
      `${LONE}switches: { left: [alpha.eth7] }\n`,
      ['c.yaml:5:20: switches.left[0]: unknown interface "alpha.eth7"; did you mean "alpha.eth0"?'],
    ],
  ])('the parser reports the position and a fix for this error: %s', (_what, text, expected) => {
    expect(problemsOf(text)).toEqual(expected);
  });

  test('the parser reports all errors at once, in file order', () => {
    const text = LONE.replace('shop', '"sh op"').replace('eth0', 'eth:0').replace('254', '299');
    expect(problemsOf(text).map((it) => it.split(': ')[0])).toEqual(['c.yaml:1:10', 'c.yaml:3:29', 'c.yaml:4:38']);
  });

  test('a circular package dependency is reported once', () => {
    const one = (name: string, on: string) =>
      `  ${name}: { nodes: [alpha], dependsOn: [${on}], exclusive: false, resources: [{ script: /s }] }\n`;
    const text = `${LONE}packages:\n${one('a', 'b')}${one('b', 'c')}${one('c', 'a')}`;
    expect(problemsOf(text)).toEqual([
      'c.yaml:6:24: packages.a.dependsOn: the packages have a circular dependency: a → b → c → a; remove one of these dependencies',
    ]);
  });

  test('packages tied together by dependsOn must have a node on which all of them can run', () => {
    const one = (name: string, more: string) =>
      `  ${name}: { ${more}, exclusive: false, resources: [{ script: /s }] }\n`;
    const two = `${TWO}quorum: none\n`;
    const told = (...packages: string[]) =>
      problemsOf(`${two}packages:\n${packages.join('')}`).map((problem) => problem.replace(/^c\.yaml:[\d:]+ /, ''));
    const db = one('db', 'nodes: [beta]');
    expect(told(db, one('web', 'nodes: [alpha, beta], dependsOn: [db]'))).toEqual([]);
    expect(told(db, one('web', 'nodes: [alpha], dependsOn: [db]'))).toEqual([
      'packages.web.dependsOn: packages db, web must run on the same node because of dependsOn, but their nodes lists have no node in common; add a common node',
    ]);
    const store = one('store', 'nodes: [alpha, beta], dependsOn: [db]');
    expect(told(db, store, one('web', 'nodes: [beta], dependsOn: [store], excludes: [db]'))).toEqual([
      'packages.web.dependsOn: packages db, store, web must run on the same node because of dependsOn, but web excludes db; remove the dependency or the exclusion',
    ]);
  });

  test('the error for an unreadable configuration file says what to do', () => {
    expect(() => readClusterFile('/nonexistent/cluster.yaml')).toThrow(
      'cannot read the configuration file /nonexistent/cluster.yaml: there is no such file; give its path with --config or BATON_CONFIG, or copy it from another node',
    );
  });

  test('a YAML alias bomb is rejected', () => {
    const bomb = `a: &a [x,x,x,x,x,x,x,x,x,x]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b,*b]\n`;
    const more = ['d', 'e', 'f', 'g'].map((name, i) => `${name}: &${name} [${`*${'cdef'[i]!},`.repeat(10)}]\n`);
    expect(problemsOf(bomb + more.join(''))).toEqual([
      'c.yaml:2:8: the YAML aliases in this file expand to more than 200000 values; use fewer nested aliases',
    ]);
  });
});

describe('warnings', () => {
  test.each<[string, string, RegExp[]]>([
    [
      'one node without a ping target',
      LONE.replace('targets: [10.77.0.254]', ''),
      [/^c.yaml:3:9: nets.public: this network has one node and no ping target/],
    ],
    [
      'a network with two NICs and no ping target',
      TWO.replace(', targets: [10.77.0.254]', '').replaceAll('standby: [eth1], ', ''),
      [/nets.public: this network has only two interfaces \(alpha\/eth0, beta\/eth0\)/],
    ],
    ['two nodes with standbys and no ping target', TWO.replace(', targets: [10.77.0.254]', ''), []],
    ['quorum: none', `${TWO}quorum: none\n`, [/quorum: with quorum: none, both nodes may serve .* \(split brain\)/]],
    [
      'a node without an address on a heartbeat network',
      TWO.replace(', address: [10.77.0.2/24, "fd77::2/64"]', ''),
      [],
    ],
    [
      'announcements faster than a switch allows',
      LONE.replace('254] }', '254], announceRate: 50 }'),
      [/announceRate: 50 announcements per second/],
    ],
    ['as many virtual IPs as ARP inspection allows', withVirtualIps(LONE, 2), []],
    ['more virtual IPs than that', withVirtualIps(LONE, 3), [/3 virtual IPs may make a switch with ARP inspection/]],
    ['more virtual IPs with a rate limit', withVirtualIps(LONE.replace('254] }', '254], announceRate: 5 }'), 3), []],
  ])(
    'the configuration parser warns only about settings that are valid but risky (case: %s)',
    (_what, text, expected) => {
      const warnings = parseClusterFile(text, 'c.yaml').warnings.map((problem) =>
        formatConfigProblem('c.yaml', problem),
      );
      expect(warnings).toHaveLength(expected.length);
      for (const [i, pattern] of expected.entries()) expect(warnings[i]).toMatch(pattern);
    },
  );
});

/**
 * Checks that each kind of bad input gives a clear message on standard error, nothing on standard output and the right
 * exit code. The real command runs in a network namespace:
 *
 *     eth0, eth1, eth3 ── veth pairs      eth2 ── port of br0      lo ── another link type
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { addNamespace, deleteNamespace } from '../kit/namespace.js';

const baton = fileURLToPath(new URL('../../bin/baton.js', import.meta.url));
const namespace = `bt-bad-${process.pid}`;
const folder = createTempDirectory('bad');
const at = (name: string): string => join(folder, name);

/** The simulated demo computes for about 15 s. */
const DEMO_TIMEOUT_MS = 120_000;

interface Case {
  what: string;
  args: string[];
  /** The content of cluster.yaml. */
  file?: string;
  /** A shell command that runs before baton, in a separate mount namespace. */
  mount?: string;
  /** A wrapper command under which `node` runs. */
  under?: string[];
  code: number;
  stderr: RegExp;
}

interface Ran {
  code: number | null;
  stdout: string;
  stderr: string;
}

function run({ args, file, mount, under = [] }: Omit<Case, 'what' | 'code' | 'stderr'>, timeout = 25_000): Ran {
  writeFileSync(at('cluster.yaml'), file ?? cluster());
  const command = [...under, process.execPath, baton, ...args, '--config', at('cluster.yaml')];
  command.push('--run-dir', at('run'), '--state-dir', at('state'));
  const inside = asRoot ? ['ip', 'netns', 'exec', namespace, ...command] : command;
  const whole = mount === undefined ? inside : ['unshare', '-m', 'sh', '-c', `${mount} && exec "$@"`, 'sh', ...inside];
  const { status, stdout, stderr } = spawnSync(whole[0]!, whole.slice(1), {
    encoding: 'utf8',
    timeout,
    env: { ...process.env, NODE_ENV: '', FORCE_COLOR: '0' },
  });
  return { code: status, stdout, stderr };
}

function cluster(net = 'primary: eth0, standby: [eth1]', key = 'key'): string {
  return `cluster: shop
key: ${at(key)}
nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { ${net}, address: 10.77.0.1/24 } } }
`;
}

const KEY = `${'0123456789abcdef'.repeat(4)}\n`;

beforeAll(() => {
  if (!existsSync(fileURLToPath(new URL('../../dist/src/cli/commands', import.meta.url)))) {
    throw new Error('not built; do: npm run setup');
  }
  writeFileSync(at('key'), KEY, { mode: 0o600 });
  writeFileSync(at('open-key'), KEY);
  chmodSync(at('open-key'), 0o644);
  for (const name of ['run', 'state']) mkdirSync(at(name), { mode: 0o755 });
  if (!asRoot) return;
  const ip = (...args: string[]): void => void execFileSync('ip', args);
  addNamespace(namespace);
  for (const nic of ['eth0', 'eth1', 'eth2', 'eth3']) {
    ip('-n', namespace, 'link', 'add', nic, 'type', 'veth', 'peer', 'name', `${nic}-far`);
    ip('-n', namespace, 'link', 'set', nic, 'up');
  }
  ip('-n', namespace, 'link', 'set', 'lo', 'up');
  ip('-n', namespace, 'link', 'add', 'br0', 'type', 'bridge');
  ip('-n', namespace, 'link', 'set', 'eth2', 'master', 'br0');
  ip('-n', namespace, 'address', 'add', '10.77.0.1/24', 'dev', 'eth0');
  ip('-n', namespace, 'address', 'add', '10.9.0.5/24', 'dev', 'eth3');
});

afterAll(() => {
  if (asRoot) deleteNamespace(namespace);
  removeDirectory(folder);
});

const plainCases: Case[] = [
  {
    what: 'broken YAML',
    args: ['check'],
    file: 'cluster: [\n',
    code: 2,
    stderr: /^baton: \S+cluster\.yaml:2:1: not valid YAML: /,
  },
  {
    what: 'unknown key',
    args: ['check'],
    file: `${cluster()}prot: 1\n`,
    code: 2,
    stderr: /^baton: \S+cluster\.yaml:5:1: prot: unknown key "prot"; did you mean "port"\?\n$/,
  },
  {
    what: 'a key that has no effect',
    args: ['check'],
    file: `${cluster()}packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public, source: true }] } }\n`,
    code: 2,
    stderr:
      /^baton: \S+cluster\.yaml:5:\d+: packages\.web\.resources\[0\]\.source: source has no effect on an IPv4 address, .*\n$/,
  },
  {
    what: 'a missing configuration file',
    args: ['check', '/nonexistent.yaml'],
    code: 2,
    stderr:
      /^baton: cannot read the configuration file \/nonexistent\.yaml: there is no such file; give its path with --config/,
  },
  { what: 'unknown command', args: ['frobnicate'], code: 2, stderr: /frobnicate is not a baton command/ },
  {
    what: 'unknown flag',
    args: ['status', '--frob'],
    code: 2,
    stderr: /^baton: Nonexistent flag: --frob\nbaton: For usage, run: baton status --help\n$/,
  },
  {
    what: 'a missing required flag',
    args: ['link', 'switch'],
    code: 2,
    stderr: /^baton: link switch needs --net\nbaton: Run: baton link switch --net NETWORK --config .*\n$/,
  },
  {
    what: 'a non-numeric value for --last',
    args: ['events', '--last', 'x'],
    code: 2,
    stderr: /^baton: Parsing --last; Expected an integer but received: x\n/,
  },
  {
    what: 'an unknown network in baton test',
    args: ['test', '--net', 'pubic'],
    code: 2,
    stderr: /^baton: unknown network "pubic"; did you mean "public"\?\n$/,
  },
  {
    what: 'unknown node',
    args: ['daemon', '--node', 'alhpa'],
    code: 2,
    stderr: /^baton: unknown node "alhpa"; did you mean "alpha"\?\n$/,
  },
  {
    what: 'what-if without a fault',
    args: ['what-if'],
    code: 2,
    stderr: /^baton: no fault was specified\. Put each fault in quotes, /,
  },
  {
    what: 'a fault on an unknown node',
    args: ['what-if', 'power-off alhpa'],
    code: 2,
    stderr: /^baton: "power-off alhpa": unknown node "alhpa"; .*\n(.*\n)+baton: +switches: public\n/,
  },
  {
    what: 'more --at times than faults',
    args: ['what-if', 'cut alpha.eth0', '--at', '0s,2s'],
    code: 2,
    stderr: /^baton: --at needs one time for each fault \(times given: 2, faults given: 1\)\n$/,
  },
  {
    what: 'missing key',
    args: ['daemon', '--node', 'alpha'],
    file: cluster(undefined, 'no-key'),
    code: 2,
    stderr:
      /^baton: cluster key \S+no-key: the file does not exist; copy it from another node or, for a new cluster, run: baton keygen --out \S+no-key\n$/,
  },
  {
    what: 'world-readable key',
    args: ['daemon', '--node', 'alpha'],
    file: cluster(undefined, 'open-key'),
    code: 2,
    stderr:
      /^baton: cluster key \S+open-key: other users have access to the file \(mode 0644\); run: chmod 0600 \S+open-key\n$/,
  },
  {
    what: 'no daemon',
    args: ['status'],
    code: 3,
    stderr: /^baton: cannot connect to batond: .*\nbaton: To start batond, run: systemctl start batond\n$/,
  },
  {
    what: 'a missing package argument',
    args: ['package', 'move'],
    code: 2,
    stderr: /^baton: package move needs NAME\nbaton: For example: baton package move web\n$/,
  },
  {
    what: 'a missing node argument',
    args: ['takeover'],
    code: 2,
    stderr: /^baton: takeover needs NODE\nbaton: For example: baton takeover beta\n$/,
  },
  {
    what: 'a missing argument whose description is longer than a line',
    args: ['why'],
    code: 2,
    stderr: /^baton: why needs SUBJECT\nbaton: For example: baton why web\n$/,
  },
  ...['package move web --to beta', 'node halt beta', 'cluster run', 'surrender', 'takeover beta'].map(
    (command): Case => ({
      what: `"${command}" without a running daemon`,
      args: command.split(' '),
      code: 3,
      stderr: /^baton: cannot connect to batond: .*\nbaton: To start batond, run: systemctl start batond\n$/,
    }),
  ),
  {
    what: 'a reboot without a watchdog',
    args: ['check'],
    file: `${cluster()}packages: { web: { nodes: [alpha], exclusive: true, onLeaseLoss: reboot, resources: [{ systemd: postgresql.service }] } }\n`,
    code: 2,
    stderr: /^baton: \S+cluster\.yaml:5:\d+: packages\.web\.onLeaseLoss: .*reboot needs a watchdog/,
  },
  {
    what: 'an invalid lock duration',
    args: ['link', 'lock', 'eth0', '--for', 'ever'],
    code: 2,
    stderr: /^baton: --for: found "ever"; expected a duration/,
  },
  {
    what: 'keygen onto an existing key file',
    args: ['keygen', '--out', at('key')],
    code: 1,
    stderr: /^baton: \S+key already exists and was not changed; use that key, or choose another file with --out\n$/,
  },
  {
    what: 'no such scenario',
    args: ['scenario', 'run', 'no-such-story'],
    code: 2,
    stderr: /^baton: there is no scenario no-such-story/,
  },
];

const rootCases: Case[] = [
  {
    what: 'a nonexistent NIC in check --host',
    args: ['check', '--host', '--node', 'alpha'],
    file: cluster('primary: eth0, standby: [eth7]'),
    code: 2,
    stderr: /^baton: interface eth7 does not exist on this host \(.*eth0.*\); did you mean eth1\?\n$/,
  },
  {
    what: 'a daemon start where no configured NIC exists',
    args: ['daemon', '--node', 'alpha'],
    file: cluster('primary: enp1s0, standby: [enp2s0]'),
    code: 2,
    stderr:
      /^baton: none of the interfaces configured for node alpha exist: interface enp1s0 does not exist on this host/,
  },
  ...['check --host', 'daemon'].map((command): Case => {
    return {
      what: `a bridge port as standby in ${command}`,
      args: [...command.split(' '), '--node', 'alpha'],
      file: cluster('primary: eth0, standby: [eth2]'),
      code: 2,
      stderr:
        /^baton: eth2 is a port of the bridge br0; use br0 instead of eth2 in the configuration file, or run: ip link set eth2 nomaster\n$/,
    };
  }),
  {
    what: 'a standby with an address in check --host',
    args: ['check', '--host', '--node', 'alpha'],
    file: cluster('primary: eth0, standby: [eth3]'),
    code: 2,
    stderr:
      /^baton: the standby interface eth3 should have no address, but it has 10\.9\.0\.5\/24; .* run: ip address del 10\.9\.0\.5\/24 dev eth3/,
  },
  ...['check --host', 'daemon'].map((command): Case => {
    return {
      what: `a standby of another link type in ${command}`,
      args: [...command.split(' '), '--node', 'alpha'],
      file: cluster('primary: eth0, standby: [lo]'),
      code: 2,
      stderr:
        /baton: the standby interface lo has the link type loopback, but the primary interface eth0 has ether; use a standby interface of the same link type/,
    };
  }),
  {
    what: 'a missing key in check --host',
    args: ['check', '--host', '--node', 'alpha'],
    file: cluster(undefined, 'no-key'),
    code: 2,
    stderr: /^baton: cluster key \S+no-key: the file does not exist/,
  },
  {
    what: 'missing capabilities',
    args: ['daemon', '--node', 'alpha'],
    under: ['setpriv', '--bounding-set=-all'],
    code: 1,
    stderr:
      /^baton: batond needs CAP_NET_ADMIN and CAP_NET_RAW\nbaton: run batond as root, or grant those capabilities to its service\n$/,
  },
  {
    what: 'read-only run directory',
    args: ['daemon', '--node', 'alpha'],
    mount: `mount -t tmpfs -o ro none ${at('run')}`,
    code: 1,
    stderr:
      /^baton: the run directory \S+run cannot be used: the file system is read-only\nbaton: Fix the directory, or choose another one with --run-dir\.\n$/,
  },
  {
    what: 'a run directory owned by another user',
    args: ['daemon', '--node', 'alpha'],
    mount: `mount -t tmpfs -o uid=65534,mode=755 none ${at('run')}`,
    code: 1,
    stderr: /^baton: the run directory \S+run is owned by user 65534 instead of root; run: chown root: \S+run\n$/,
  },
  {
    what: 'a world-writable run directory',
    args: ['daemon', '--node', 'alpha'],
    mount: `mount -t tmpfs -o mode=777 none ${at('run')}`,
    code: 1,
    stderr: /^baton: the run directory \S+run is writable by all users; run: chmod 0755 \S+run\n$/,
  },
  {
    what: 'read-only state directory',
    args: ['daemon', '--node', 'alpha'],
    mount: `mount -t tmpfs -o ro none ${at('state')}`,
    code: 1,
    stderr:
      /^baton: the state directory \S+state cannot be used: the file system is read-only\nbaton: Fix the directory, or choose another one with --state-dir\.\n$/,
  },
  {
    what: 'keygen on a full disk',
    args: ['keygen', '--out', at('state/key')],
    mount: `mount -t tmpfs -o size=4k none ${at('state')} && head -c 4096 /dev/zero > ${at('state/all')}`,
    code: 1,
    stderr: /^baton: cannot write \S+state\/key: the disk is full\n$/,
  },
  {
    what: 'a read-only output folder for scenario explore',
    args: ['scenario', 'explore', '--seeds', '1', '--out', at('state/found')],
    mount: `mount -t tmpfs -o ro none ${at('state')}`,
    code: 2,
    stderr: /^baton: cannot write \S+found: EROFS\n$/,
  },
];

function expectRejected(one: Case): void {
  const { code, stdout, stderr } = run(one);
  expect(stderr).toMatch(one.stderr);
  expect(stderr).not.toMatch(/^\s+at /m);
  expect(stdout).toBe('');
  expect(code).toBe(one.code);
}

describe('bad input', () => {
  test.each(plainCases)(
    'baton prints a clear error for $what and exits with code $code',
    { tags: 'release' },
    expectRejected,
  );

  test('baton check prints each finding once: warnings on stdout and errors on stderr', () => {
    const resources =
      'resources: [{ address: 10.77.0.100, net: public, source: true }, { address: 10.9.0.9, net: public }]';
    const file = `${cluster()}packages: { web: { nodes: [alpha], ${resources} } }\n`;
    const { stdout, stderr } = run({ args: ['check'], file });
    expect(stdout).toMatch(
      /^warning \S+: packages\.web\.resources\[1\]\.address: the virtual IP 10\.9\.0\.9 is outside the nodes' subnets .*\n$/,
    );
    expect(stderr).toMatch(
      /^baton: \S+: packages\.web\.resources\[0\]\.source: source has no effect on an IPv4 address, .*\n$/,
    );
    const { warnings } = JSON.parse(run({ args: ['check', '--json'], file }).stdout) as { warnings: string[] };
    expect(warnings).toHaveLength(2);
  });
});

describe.skipIf(!asRoot)('bad input (needs root: network namespaces)', () => {
  test.each(rootCases)(
    'baton prints a clear error for $what and exits with code $code',
    { tags: 'release' },
    expectRejected,
  );

  test.each(['check --host', 'daemon'])(
    'baton %s rejects an address assigned by DHCP with exit code 2',
    { tags: 'release' },
    (command) => {
      const ip = (...args: string[]): void => void execFileSync('ip', ['-n', namespace, 'address', ...args]);
      ip('add', '10.77.0.9/24', 'dev', 'eth0', 'valid_lft', '600', 'preferred_lft', '600');
      try {
        const { code, stderr } = run({ args: [...command.split(' '), '--node', 'alpha'] });
        expect(stderr).toMatch(
          /^baton: 10\.77\.0\.9\/24 on eth0 appears to come from DHCP \(it expires in \d+ s\), .*; give eth0 a static address and stop its DHCP client\n$/,
        );
        expect(code).toBe(2);
      } finally {
        ip('del', '10.77.0.9/24', 'dev', 'eth0');
      }
    },
  );

  test('baton daemon exits with code 1 if another daemon answers on the control socket', async () => {
    const server = createServer().listen(at('run/control.sock'));
    await new Promise((resolve) => server.once('listening', resolve));
    try {
      const { code, stderr } = run({ args: ['daemon', '--node', 'alpha'] });
      expect(stderr).toMatch(
        /^baton: another batond answers on \S+control\.sock\nbaton: Stop that batond first\. To run with --shadow beside it, pass a separate --run-dir and --state-dir\.\n$/,
      );
      expect(code).toBe(1);
    } finally {
      await new Promise((resolve) => server.close(resolve));
    }
  });

  test(
    'without nft, baton demo runs on the simulator and says what to install',
    { tags: 'release', timeout: DEMO_TIMEOUT_MS },
    () => {
      const hidden = '/usr/sbin/nft /usr/bin/nft';
      const mount = `for it in ${hidden}; do test ! -e $it || mount --bind /dev/null $it; done`;
      const { code, stdout } = run({ args: ['demo'], mount }, DEMO_TIMEOUT_MS);
      expect(stdout).toMatch(/^On the simulator.*\n.* needs nft\. Run: apt-get install nftables\)/);
      expect(code).toBe(0);
    },
  );

  test('baton check --host reports a correct setup as valid', () => {
    const { code, stdout, stderr } = run({ args: ['check', '--host', '--node', 'alpha'] });
    expect(stderr).toBe('');
    expect(stdout).toMatch(/^valid \S+cluster\.yaml: cluster shop, 1 network, 1 node, digest [0-9a-f]{12}\n$/);
    expect(code).toBe(0);
  });
});

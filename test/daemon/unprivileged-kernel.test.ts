/** Tests batond in a user namespace, where root has privileges only inside the container. */

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const baton = resolve('bin/baton.js');
const TIMEOUT_MS = 120_000;

const FILE = `cluster: lone
key: cluster.key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }] } }
`;

/** Shell commands that create two NICs on a bridge. */
const CREATE_NICS = `
ip link add br0 type bridge
for i in 0 1; do ip link add eth$i type veth peer name port$i; ip link set port$i master br0 up; ip link set eth$i up; done
ip link set br0 up; ip link set lo up; ip address add 10.77.0.1/24 dev eth0
`;

describe.skipIf(!asRoot)('in an unprivileged container (needs root)', () => {
  let folder: string;
  beforeEach(() => {
    folder = directoryForTest('container');
    writeFileSync(join(folder, 'cluster.yaml'), FILE.replace('cluster.key', join(folder, 'cluster.key')));
    spawnSync(process.execPath, [baton, 'keygen', '--out', join(folder, 'cluster.key')]);
  });

  function inside(script: string): { status: number | null; stdout: string; stderr: string } {
    const env = {
      ...process.env,
      BATON: `${process.execPath} ${baton}`,
      BATON_CONFIG: join(folder, 'cluster.yaml'),
      BATON_RUN_DIR: join(folder, 'run'),
      BATON_STATE_DIR: join(folder, 'state'),
    };
    const isolated = [
      '--user',
      '--map-root-user',
      '--net',
      '--mount',
      '--pid',
      '--fork',
      '--mount-proc',
      '--kill-child',
    ];
    return spawnSync('unshare', [...isolated, 'sh', '-c', CREATE_NICS + script], {
      cwd: folder,
      env,
      encoding: 'utf8',
    });
  }

  it(
    'batond serves in an unprivileged container, and reports the missing privileges at startup and in baton check',
    { timeout: TIMEOUT_MS },
    () => {
      const { stdout, stderr } = inside(`
      mount --bind /proc/sys /proc/sys; mount -o remount,bind,ro /proc/sys
      $BATON check --host --node alpha; echo "check ended with $?"
      $BATON daemon --node alpha > log & daemon=$!
      for i in $(seq 300); do ip address show eth0 | grep -q 10.77.0.100 && break; sleep 0.1; done
      $BATON doctor --node alpha > doctor
      ip -br address show eth0; kill $daemon; wait $daemon; echo "batond ended with $?"; cat log`);
      expect(stderr).toBe('');
      expect(stdout).toContain('check ended with 0');
      expect(stdout).toContain('10.77.0.100/32');
      expect(stdout).toContain('batond ended with 0');
      const sentences = [
        'cannot enlarge its socket buffers',
        'cannot get real-time priority',
        "cannot change the interfaces' kernel settings",
      ];
      // Each sentence appears once in the output of `check` and once in the log.
      for (const sentence of sentences) expect(stdout.split(sentence)).toHaveLength(3);
      expect(stdout).not.toContain('"stack"');
      const doctor = readFileSync(join(folder, 'doctor'), 'utf8');
      expect(doctor).toMatch(/real-time priority.*\n.*timing: calm/);
      expect(doctor).toMatch(/kernel settings.*\n.*sysctl -w .*eth1\/accept_ra=0/);
      expect(stdout + doctor).not.toMatch(/another program|install the kernel modules \S+ and \S+$/m);
    },
  );

  it('the warning about real-time priority ends with the timing that it recommends', { timeout: TIMEOUT_MS }, () => {
    const { stdout } = inside(`echo 'timing: calm' >> cluster.yaml; $BATON check --host --node alpha`);
    expect(stdout).toContain('cannot enlarge its socket buffers');
    expect(stdout).not.toContain('real-time priority');
  });

  it(
    'baton apply saves a file that is a mount point, and refuses while it is read-only',
    { timeout: TIMEOUT_MS },
    () => {
      const { stdout, stderr } = inside(`
      mount --bind cluster.yaml cluster.yaml; mount -o remount,bind,ro cluster.yaml
      $BATON daemon --node alpha > log & daemon=$!
      for i in $(seq 300); do ip address show eth0 | grep -q 10.77.0.100 && break; sleep 0.1; done
      sed s/0.100/0.101/ cluster.yaml > next.yaml
      $BATON apply next.yaml --no-rehearsal; echo "read-only: $?"
      mount -o remount,bind,rw cluster.yaml
      $BATON apply next.yaml --no-rehearsal; echo "writable: $?"
      kill $daemon; wait $daemon`);
      expect(stderr).toMatch(/alpha: \S+cluster.yaml is mounted read-only[^]*nothing was changed/);
      expect(stdout).toMatch(/^read-only: 1$[^]*^writable: 0$/m);
      expect(readFileSync(join(folder, 'cluster.yaml'), 'utf8')).toContain('10.77.0.101');
    },
  );

  it('batond brings its standby up again in a restarted container that kept /run', { timeout: TIMEOUT_MS }, () => {
    const script = `
      ip link set eth1 down
      $BATON daemon --node alpha > log &
      for i in $(seq 200); do ip address show eth0 | grep -q 10.77.0.100 && ip link show eth1 | grep -q ,UP && echo up && break; sleep 0.1; done`;
    expect([inside(script).stdout, inside(script).stdout]).toEqual(['up\n', 'up\n']);
  });

  it.each(['net_admin', 'net_raw'])(
    'batond refuses to start with a short error if it lacks the capability %s',
    { timeout: TIMEOUT_MS },
    (capability) => {
      const { stdout, stderr } = inside(`
      exec setpriv --bounding-set -${capability} --inh-caps -${capability} $BATON daemon --node alpha`);
      expect(stdout).toBe('');
      expect(stderr.split('\n')).toEqual([
        `baton: batond needs CAP_${capability.toUpperCase()}`,
        'baton: run batond as root, or grant those capabilities to its service',
        '',
      ]);
    },
  );
});

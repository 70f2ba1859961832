/** Tests batond in a user namespace, where root has privileges only inside the container. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';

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
    folder = mkdtempSync(join(tmpdir(), 'baton-container-'));
    writeFileSync(join(folder, 'cluster.yaml'), FILE.replace('cluster.key', join(folder, 'cluster.key')));
    spawnSync(process.execPath, [baton, 'keygen', '--out', join(folder, 'cluster.key')]);
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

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
    },
  );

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

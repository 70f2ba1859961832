/**
 * Passes the files of every release through batond's startup checks, in a network namespace of their own. The daemon is not
 * run any further, because the samples name real watchdogs, disks and fence devices.
 *
 * In CI, test/config/released-files.test.ts covers this feature.
 * @module-tag release
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { writeNewKeyFile } from '../../../src/config/key.js';
import { parseCluster } from '../../../src/config/parse.js';
import { packageRoot } from '../../../src/config/version.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { RELEASES, shippedClusterFiles, whyReleasesUnavailable } from '../../release.js';

const reason = kernelLabUnavailableReason() ?? whyReleasesUnavailable();

/** The digest that each release computes for its files. It is null for a file that the release refused to run. */
const DIGESTS = JSON.parse(readFileSync(new URL('test/config/released-digests.json', packageRoot()), 'utf8')) as Record<
  string,
  Record<string, string | null>
>;

const PREFLIGHT = `
  import('${new URL('dist/src/daemon/startup/startup-config.js', packageRoot()).href}')
    .then(({ preflight }) => preflight(JSON.parse(process.argv[2])))
    .then(
      ({ cluster, warnings }) => ({ digest: cluster.digest, warnings }),
      ({ message }) => ({ refusal: message }),
    )
    .then((result) => console.log(JSON.stringify(result)));`;

interface Outcome {
  digest?: string;
  warnings?: string[];
  refusal?: string;
}

/** Starts the file's first node on a host that has its interfaces. `prepare` gets the state directory and the file's text. */
function startWith(sample: string, addresses: string[] = [], prepare?: (state: string, text: string) => void): Outcome {
  const folder = directoryForTest('released');
  const [config, runDir, stateDir, key, script] = ['cluster.yaml', 'run', 'state', 'key', 'preflight.mjs'].map((name) =>
    join(folder, name),
  ) as [string, string, string, string, string];
  const text = sample.replace(/^key: .*/m, `key: ${key}`);
  writeFileSync(config, text, { mode: 0o600 });
  writeFileSync(script, PREFLIGHT);
  writeNewKeyFile(key);
  mkdirSync(stateDir, 0o700);
  prepare?.(stateDir, text);
  const { name: node, nets } = parseCluster(text).nodes[0]!;
  const nics = [...new Set(nets.flatMap(({ primary, standby }) => [primary, ...standby]))];
  const commands = [
    ...nics.map((nic, i) => `ip link add ${nic} type veth peer name far${i}`),
    ...addresses.map((address) => `ip address add ${address} dev ${nics[0]}`),
    'exec "$@"',
  ];
  const options = JSON.stringify({ config, runDir, stateDir, node, shadow: false });
  const words = ['-n', 'sh', '-ec', commands.join('\n'), 'sh', process.execPath, script, options];
  const { stdout, stderr } = spawnSync('unshare', words, { encoding: 'utf8', timeout: 60_000 });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout) as Outcome;
}

describe.skipIf(reason)(`batond passes its startup checks ${reason ?? ''}`, () => {
  const started = new Set<string>();

  test.each(RELEASES)('with every file that %s shipped and ran', { timeout: 600_000 }, (release) => {
    const files = shippedClusterFiles(release);
    const accepted = Object.entries(DIGESTS[release]!).filter(([, digest]) => digest !== null);
    expect(accepted).not.toEqual([]);
    for (const [name, digest] of accepted) {
      if (started.has(files[name]!)) continue;
      started.add(files[name]!);
      expect(startWith(files[name]!), name).toMatchObject({ digest });
    }
  });

  const ONLY_ADDRESS = `cluster: shop
key: /etc/baton/cluster.key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100/24, net: public }] } }
`;
  const ran = (state: string, text: string): void =>
    writeFileSync(join(state, 'accepted.json'), JSON.stringify({ text, key: '/nonexistent' }));

  test.each<[string, 'warnings' | 'refusal', ((state: string, text: string) => void)?]>([
    ['0.1.0 has run on the node', 'warnings', (state) => writeFileSync(join(state, 'state.record'), '')],
    ['the node has run the file', 'warnings', ran],
    ['the node is new', 'refusal'],
  ])("with a virtual IP as the host's only address, if %s: %s", (_, expected, prepare) => {
    expect(String(startWith(ONLY_ADDRESS, ['10.77.0.100/24'], prepare)[expected])).toContain('the only address');
  });

  test("with the active configuration, if an edited file has a virtual IP as the host's only address", () => {
    const withoutPackages = (text: string): string => text.replace(/^packages:.*\n/m, '');
    const { digest } = startWith(ONLY_ADDRESS, ['10.77.0.100/24'], (state, text) => ran(state, withoutPackages(text)));
    expect(digest).toBe(parseCluster(withoutPackages(ONLY_ADDRESS)).digest);
  });
});

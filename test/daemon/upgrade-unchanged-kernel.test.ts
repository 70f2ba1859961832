/**
 * A rolling upgrade with an unchanged file raises no critical alarm and moves nothing. The last release writes the file itself.
 *
 * In CI, test/daemon/upgrade-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import type { NodeStatus } from '../../src/core/status.js';
import { catalogEntry } from '../../src/render/alarm/catalog.js';
import { describeAlarms } from '../../src/render/alarm/describe.js';
import { serviceStates } from '../../src/render/alarm/service-state.js';
import { plainNetwork } from '../bench/network.js';
import { waitUntil } from '../kit/wait.js';
import { buildLastRelease, whyReleasesUnavailable } from '../release.js';

const reason = kernelLabUnavailableReason() ?? whyReleasesUnavailable();
const NODES = ['alpha', 'beta'];
/** This is longer than the reachability probes and the confirmation of a priority need to move a package. */
const OBSERVATION_MS = 15_000;
const LIMIT = { timeout: 600_000 };

/** Each instance has one virtual IP. Its lines are the same on both nodes, and `owner` has the higher priority. */
const INSTANCES = [
  { address: '10.77.0.101', owner: 'alpha', lines: ['track_file {\n prefer weight 20\n }'] },
  { address: '10.77.0.102', owner: 'beta', lines: ['track_script {\n marker\n }'] },
  { address: '10.77.0.103', owner: 'alpha', lines: ['track_process {\n cache weight 10\n }'] },
  { address: '10.77.0.104', owner: 'beta', lines: ['track_script {\n service\n }', 'track_interface {\n eth0\n }'] },
  { address: '10.77.0.105', owner: 'alpha', lines: ['track_script {\n service weight 5 reverse\n }'] },
];

/** The tracked file and the marker are absent, and the tracked process does not run. Clients need none of them. */
function keepalivedConf(node: string, absent: string): string {
  const instances = INSTANCES.map(
    ({ address, owner, lines }, i) => `vrrp_instance VI_${i + 1} {
  state BACKUP
  interface eth0
  virtual_router_id ${i + 1}
  priority ${node === owner ? 101 : 100}
  virtual_ipaddress {
    ${address}/24
  }
  ${lines.join('\n  ')}
}`,
  );
  return `global_defs {\n script_user root\n }
vrrp_track_file prefer {\n file ${absent}\n }
vrrp_track_process cache {\n process baton-absent\n }
vrrp_script marker {\n script "/usr/bin/test -e ${absent}"\n interval 2\n weight 20\n }
vrrp_script service {\n script "/bin/true"\n interval 2\n fall 3\n }
${instances.join('\n')}
`;
}

async function buildLab(addresses: string[], file: object): Promise<NamespacesLab> {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  await lab.build(plainNetwork(NODES, addresses, file));
  for (const node of NODES) lab.install(node, buildLastRelease());
  return lab;
}

async function waitUntilSettled(lab: NamespacesLab): Promise<void> {
  await waitUntil('both nodes are online, and see all packages running', async () => {
    const all = await Promise.all(NODES.map((node) => lab.status(node)));
    return all.every((it) => it?.peers[0]?.health === 'alive' && it.packages.every(({ state }) => state === 'running'));
  });
}

function criticalProblems(status: NodeStatus): string[] {
  return [
    ...describeAlarms(status).flatMap(({ severity, problem }) => (severity === 'critical' ? problem : [])),
    ...serviceStates(status).flatMap(({ severity, name, reason }) =>
      severity === 'critical' ? `${name}: ${reason}` : [],
    ),
  ];
}

/** Upgrades one node after the other, and watches the nodes and the clients all the while. */
async function expectQuietUpgrade(lab: NamespacesLab, addresses: string[]): Promise<void> {
  const begun = lab.now();
  const owners = addresses.map((address) => lab.currentOwner(address));
  expect(owners).not.toContain(null);
  // A node may go on reporting what it reported before, until it is upgraded.
  const excused = new Map<string, string[]>();
  for (const node of NODES) excused.set(node, criticalProblems((await lab.status(node))!));
  const critical = new Set<string>();
  const watchDuring = async (work: Promise<unknown>, nodes: string[]): Promise<void> => {
    const done = work.then(() => true);
    do {
      for (const node of nodes) {
        for (const problem of criticalProblems((await lab.status(node))!)) {
          if (!excused.get(node)?.includes(problem)) critical.add(`${node}: ${problem}`);
        }
      }
    } while (!(await Promise.race([done, sleep(250, false)])));
  };
  for (const node of NODES) {
    lab.install(node);
    excused.delete(node);
    const restart = lab.injectFault({ fault: 'restart', node }).then(() => waitUntilSettled(lab));
    await watchDuring(
      restart,
      NODES.filter((other) => other !== node),
    );
    await watchDuring(sleep(OBSERVATION_MS), NODES);
  }
  const events = lab.journal().filter(({ at }) => at > begun);
  expect(events.filter(({ event }) => event === 'node-started').map(({ node }) => node)).toEqual(NODES);
  expect([...critical]).toEqual([]);
  // This covers the alarms that are always critical, even if they ended between two looks at the status.
  const raised = events.filter(({ event }) => event === 'alarm-raised');
  expect(raised.filter(({ cause }) => catalogEntry(cause).danger !== undefined)).toEqual([]);
  expect(events.filter(({ event }) => event === 'placed')).toEqual([]);
  expect(addresses.map((address) => lab.currentOwner(address))).toEqual(owners);
  // A busy machine delays some replies. Losing an address would last for a large part of a restart.
  const gaps = lab.probes().flatMap((probe) => probe.gaps);
  expect(gaps.filter(({ fromMs, toMs }) => fromMs > begun && toMs - fromMs > 500)).toEqual([]);
  expect(lab.overlaps()).toEqual([]);
}

describe.skipIf(reason)(`a rolling upgrade raises no critical alarm and moves nothing ${reason ?? ''}`, () => {
  test('from the last release, with the output of its import', LIMIT, async () => {
    const addresses = INSTANCES.map(({ address }) => address);
    // The lab watches the virtual IPs of the file that it writes. The import then has to start without them.
    const resources = addresses.map((address) => ({ address, net: 'public' }));
    const lab = await buildLab(addresses, { quorum: 'none', packages: { all: { nodes: NODES, resources } } });
    const path = lab.pathOf('alpha', 'cluster.yaml');
    const base = parse(readFileSync(path, 'utf8')) as object;
    writeFileSync(path, stringify({ ...base, quorum: undefined, packages: undefined }));
    const sources = NODES.map((node) => {
      writeFileSync(lab.pathOf(node, 'keepalived.conf'), keepalivedConf(node, lab.pathOf('alpha', 'absent')));
      return `${node}=${lab.pathOf(node, 'keepalived.conf')}`;
    });
    const imported = await lab.runCommand('alpha', ['import', ...sources, '--node', 'alpha', '--write']);
    expect(imported, imported.stderr).toMatchObject({ code: 0 });
    copyFileSync(path, lab.pathOf('beta', 'cluster.yaml'));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await waitUntilSettled(lab);
    await waitUntil('each virtual IP is on its preferred node', () =>
      INSTANCES.every(({ address, owner }) => lab.currentOwner(address) === owner),
    );

    await expectQuietUpgrade(lab, addresses);

    const services = serviceStates((await lab.status('alpha'))!);
    // Only the script and the process are worth a warning, because baton cannot know that they are optional.
    expect(services.map(({ state }) => state)).toEqual(['up', 'degraded', 'degraded', 'up', 'up']);
  });
});

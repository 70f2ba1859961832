/**
 * Builds the image from the package that `npm run package:deb` writes, and runs three nodes with the Compose file.
 *
 * Proves: docs/samples/container/Containerfile, docs/samples/container/compose.yml
 *
 * In CI, test/daemon/container-kernel.test.ts and test/daemon/unprivileged-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { hasTool } from '../../packaging/tools.js';
import type { Diagnosis } from '../../src/cli/doctor/diagnosis.js';
import { asRoot } from '../drivers/linux/inside.js';
import { clusterFile, EXPECTED_FAILOVERS, FailoverSite } from '../platforms/failovers.js';
import { PodmanPlatform } from '../platforms/podman.js';

const hasTools = ['podman', 'runc', 'mmdebstrap', 'micromamba'].every((tool) => hasTool(tool));

describe.skipIf(!asRoot || !hasTools)('the image (needs root, podman and micromamba)', { timeout: 600_000 }, () => {
  let podman: PodmanPlatform;
  let site: FailoverSite;

  beforeAll(async () => {
    podman = new PodmanPlatform();
    site = new FailoverSite(podman);
    await podman.buildImage();
  }, 1_800_000);
  afterAll(async () => {
    podman.remove();
    await site.remove();
  }, 120_000);

  test('S1: the address survives a move, a hung daemon and a power loss, and two nodes never answer at once', async () => {
    const seen = await site.run().catch(async (error: Error) => {
      throw new Error(`${error.message}\n${await podman.logs()}`);
    });
    expect(seen).toMatchObject(EXPECTED_FAILOVERS);
    expect(seen.move.answered).toBeGreaterThan(1000);
  });

  test('F9: a new file and a restart of each container add an address, and interrupt no other', async () => {
    const text = clusterFile('/etc/baton/cluster.key').replace('}]', '}, { address: 10.77.0.101, net: public }]');
    const deploy = (node: string): Promise<string> => {
      podman.writeClusterFile(node, text);
      return podman.compose(node, 'restart', '--timeout', '60');
    };
    expect(await site.lostDuringRollout(deploy, '10.77.0.101'), await podman.logs()).toBe(0);
  });

  test('the manual shows the Compose file that is tested', () => {
    const [, shown] = /```yaml other\n(.*?)```/s.exec(readFileSync('docs/deploying/containers.md', 'utf8'))!;
    expect(parse(shown!)).toEqual(parse(readFileSync('docs/samples/container/compose.yml', 'utf8')));
  });

  test('baton doctor accepts the Node.js and the capabilities, and leaves only the sysctls to the host', async () => {
    const found = JSON.parse((await podman.baton('gamma', 'doctor', '--json')).stdout) as Diagnosis[];
    const kinds = found.map(({ what }) => what);
    expect(kinds).toContain('settings');
    for (const kind of ['node-end-of-life', 'buffers', 'setting', 'tool']) expect(kinds).not.toContain(kind);
    // With real-time group scheduling, the kernel gives a new control group no real-time budget.
    expect(kinds.includes('real-time')).toBe(existsSync('/sys/fs/cgroup/cpu/cpu.rt_runtime_us'));
    expect((await podman.exec('gamma', 'nice', '-n', '-10', 'nice')).stdout).toMatch(/^-10$/m);
  });

  test("the manual's command removes the gate after the container is gone", async () => {
    const [, command] = /^docker compose run --rm baton (.+)$/m.exec(
      readFileSync('docs/deploying/containers.md', 'utf8'),
    )!;
    const tables = (): string => site.namespaceOf('gamma').run('nft', 'list', 'tables');
    await podman.compose('gamma', 'down');
    expect(tables()).toContain('table inet baton');
    await podman.compose('gamma', 'run', '--rm', '-T', 'baton', ...command!.split(' '));
    expect(tables()).toBe('');
  });
});

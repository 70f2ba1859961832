/** Gives a running pair with `quorum: none` its third vote with `baton join`, while a client pings every millisecond. */

import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { BackgroundProcess, runIpBatch, runUnchecked } from '../../../drivers/namespaces/shell.js';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { plainNetwork } from '../../bench/network.js';
import { waitUntil } from '../../kit/wait.js';

const ADDRESS = '10.77.0.100';
const PAIR = ['alpha', 'beta'];
const BATON = resolve('bin/baton.js');
/** The client counts a probe as lost once it has sent this many more. */
const PROBES_IN_FLIGHT = 1024;
const reason = kernelLabUnavailableReason();

/** Starts the pair beside the idle host gamma. Also returns a script that replaces ssh, and runs commands on alpha. */
async function startPair(): Promise<{ lab: NamespacesLab; ssh: string }> {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  const packages = { web: { nodes: PAIR, resources: [{ address: ADDRESS, net: 'public' }] } };
  const pair = plainNetwork(PAIR, [ADDRESS], { packages, quorum: 'none' });
  const three = plainNetwork([...PAIR, 'gamma'], [ADDRESS], { packages });
  await lab.build({ ...three, cluster: pair.cluster });
  await runIpBatch(lab.namespaceOf('gamma'), ['address replace 10.77.0.3/24 dev eth0']);
  await Promise.all(PAIR.map((node) => lab.startDaemon(node)));
  await waitUntil('alpha serves', () => lab.currentOwner(ADDRESS) === 'alpha');
  const [alpha, gamma] = ['alpha', 'gamma'].map((node) => resolve(lab.pathOf(node, '.')));
  const ssh = `#!/bin/sh
export PATH=${alpha}:$PATH BATON_RUN_DIR=${alpha}/run BATON_STATE_DIR=${alpha}/state SSH_CONNECTION='10.77.0.3 1 10.77.0.1 22'
sed -u 's|${gamma}|${alpha}|g' | ip netns exec ${lab.namespaceOf('alpha')} sh -c "$2"
`;
  writeFileSync(`${alpha}/baton`, `#!/bin/sh\nexec '${process.execPath}' '${BATON}' "$@"\n`, { mode: 0o755 });
  writeFileSync(`${alpha}/ssh`, ssh, { mode: 0o755 });
  return { lab, ssh: `${alpha}/ssh` };
}

/** Runs `join`, and checks that it loses no packet, and that beta can then take over with the third vote. */
async function expectLosslessJoin(lab: NamespacesLab, third: string, join: () => Promise<void>): Promise<void> {
  const settledProbes = async (): Promise<{ lost?: number; answered: number }> => {
    const { sent } = lab.probes()[0]!;
    await waitUntil('the probes are counted', () => lab.probes()[0]!.sent > sent + PROBES_IN_FLIGHT);
    return lab.probes()[0]!;
  };
  await waitUntil('the client is answered', () => (lab.probes()[0]?.answered ?? 0) > 0);
  const before = await settledProbes();
  await join();
  const after = await settledProbes();
  expect(after.answered).toBeGreaterThan(before.answered + PROBES_IN_FLIGHT);
  expect(after.lost! - before.lost!).toBe(0);
  expect((await lab.status('beta'))!.membership!.voters).toEqual([...PAIR, third]);
  await lab.injectFault(parseFault('kill alpha'));
  await waitUntil('beta serves', () => lab.currentOwner(ADDRESS) === 'beta');
  expect(lab.overlaps()).toEqual([]);
}

async function joinAsTieBreaker(lab: NamespacesLab, ssh: string): Promise<void> {
  const credentials = lab.pathOf('gamma', 'tie-breaker.key');
  // Without systemd, the tie-breaker has to be running before the command can apply the file.
  const { stdout } = await lab.runCommand('alpha', ['arbiter', 'credentials', '--address', '10.77.0.3']);
  writeFileSync(credentials, stdout, { mode: 0o600 });
  const serve = ['arbiter', 'serve', '--credentials', credentials, '--state-dir', lab.pathOf('gamma', 'record')];
  const inGamma = ['netns', 'exec', lab.namespaceOf('gamma')];
  const server = new BackgroundProcess('ip', [...inGamma, process.execPath, BATON, ...serve]);
  onTestFinished(() => void (server.isRunning && process.kill(server.pid!, 'SIGKILL')));
  await waitUntil('the tie-breaker listens', async () =>
    (await runUnchecked('ip', [...inGamma, 'ss', '-ltn'])).stdout.includes(':7788'),
  );
  const words = ['join', 'alpha', '--tie-breaker', '--ssh', ssh, '--credentials', credentials];
  const joined = await lab.runCommand('gamma', words);
  expect(joined.stdout, joined.stderr).toMatch(/configuration is active\.\nThe cluster now uses this tie-breaker/);
}

describe.skipIf(reason)(`joining a running pair with quorum: none ${reason ?? ''}`, () => {
  test('F13: baton join --tie-breaker loses no packet', async () => {
    const { lab, ssh } = await startPair();
    await expectLosslessJoin(lab, '@arbiter', () => joinAsTieBreaker(lab, ssh));
  }, 180_000);

  test('V1: baton join on its host retires the tie-breaker', { tags: 'release', timeout: 180_000 }, async () => {
    const { lab, ssh } = await startPair();
    await joinAsTieBreaker(lab, ssh);
    const words = ['join', 'alpha', '--node', 'gamma', '--ssh', ssh];
    await expectLosslessJoin(lab, 'gamma', async () => {
      await lab.runCommand('gamma', words);
      expect(readFileSync(lab.pathOf('alpha', 'cluster.yaml'), 'utf8')).toContain('arbiter');
      await lab.startDaemon('gamma');
      const { stdout, stderr } = await lab.runCommand('gamma', words);
      expect(stdout, stderr).toContain('You can now stop the tie-breaker');
      expect((await lab.status('beta'))!.membership!.arbiter).toBeUndefined();
    });
  });

  test('F13: baton join on a third node loses no packet', { tags: 'release', timeout: 180_000 }, async () => {
    const { lab, ssh } = await startPair();
    const join = (): ReturnType<typeof lab.runCommand> =>
      lab.runCommand('gamma', ['join', 'alpha', '--node', 'gamma', '--ssh', ssh]);
    await expectLosslessJoin(lab, 'gamma', async () => {
      const first = await join();
      expect(first.stdout, first.stderr).toMatch(/Next, start batond on this host/);
      expect(readFileSync(lab.pathOf('gamma', 'cluster.yaml'), 'utf8')).not.toContain('quorum');
      await lab.startDaemon('gamma');
      expect((await lab.runCommand('alpha', ['plan'])).stdout).toContain('no interruption');
      const second = await join();
      expect(second.stdout, second.stderr).toMatch(/gamma is now a node of cluster/);
    });
  });
});

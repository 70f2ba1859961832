/** Applies edits to real daemons, and checks what becomes of the edited files and of a disk that is not exclusive. */

import { appendFileSync, chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { plainNetwork } from '../../bench/network.js';
import { waitUntil } from '../../kit/wait.js';

const reason = kernelLabUnavailableReason();
const NODES = ['alpha', 'beta'];
const WEB = { nodes: NODES, resources: [{ address: '10.77.0.100', net: 'public' }] };
const MAIL =
  "notify: [{ mail: { to: [a@example.com], from: b@example.com, server: 'smtp://me:sesame7@127.0.0.1:9' } }]\n";

async function startPair() {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  await lab.build(plainNetwork(NODES, [], { quorum: 'none', packages: { web: WEB } }));
  for (const node of NODES) await lab.startDaemon(node);
  lab.begin();
  await waitUntil('the address is served', () => lab.currentOwner('10.77.0.100') !== null);
  const path = (node: string): string => lab.pathOf(node, 'cluster.yaml');
  return {
    lab,
    path,
    editPackage: (node: string, keys: object): void => {
      const file = parse(readFileSync(path(node), 'utf8')) as object;
      writeFileSync(path(node), stringify({ ...file, packages: { web: { ...WEB, ...keys } } }));
    },
    apply: (node: string) => lab.runCommand(node, ['apply', '--yes', '--no-rehearsal']),
    hasPeer: (node: string, isOnline: boolean) =>
      waitUntil(`the peer of ${node} is ${isOnline ? 'online' : 'lost'}`, async () => {
        const status = await lab.status(node);
        return status?.peers[0]?.health === (isOnline ? 'alive' : 'lost') && status.membership?.coordinator != null;
      }),
  };
}

test.skipIf(reason)(
  `apply refuses a new shared disk, and makes a file private only for a password ${reason ?? ''}`,
  async () => {
    const { path, editPackage, apply, hasPeer } = await startPair();
    const modes = (): number[] => NODES.map((node) => statSync(path(node)).mode & 0o777);
    for (const node of NODES) {
      await hasPeer(node, true);
      chmodSync(path(node), 0o644);
    }
    const parameters = { device: '/dev/mapper/shared', directory: '/srv', fstype: 'ext4' };
    editPackage('alpha', { exclusive: false, resources: [{ ocf: { agent: 'ocf:heartbeat:Filesystem', parameters } }] });
    const refused = await apply('alpha');
    expect(refused.code).not.toBe(0);
    expect(refused.stderr).toContain('uses the disk /dev/mapper/shared but is not exclusive');

    editPackage('alpha', { movesMax: 71 });
    expect(await apply('alpha')).toMatchObject({ code: 0 });
    expect(modes()).toEqual([0o644, 0o644]);

    appendFileSync(path('alpha'), MAIL);
    expect(await apply('alpha')).toMatchObject({ code: 0 });
    await waitUntil('beta has the password', () => readFileSync(path('beta'), 'utf8').includes('sesame7'));
    expect(modes()).toEqual([0o600, 0o600]);
  },
);

test.skipIf(reason)(
  `F16: the edit that loses after a split stays in its file, and the status reports it ${reason ?? ''}`,
  async () => {
    const { lab, path, editPackage, apply, hasPeer } = await startPair();
    const split = parseFault('split alpha|beta');
    for (const node of NODES) await hasPeer(node, true);
    await lab.injectFault(split);
    for (const node of NODES) await hasPeer(node, false);
    await Promise.all(
      NODES.map(async (node, i) => {
        editPackage(node, { movesMax: 71 + i });
        expect(await apply(node)).toMatchObject({ code: 0 });
      }),
    );
    await lab.clearFault(split);
    const valueIn = (text: string): string | undefined => /movesMax: (\d+)/.exec(text)?.[1];
    const shown = (): Promise<unknown[]> =>
      Promise.all(NODES.map(async (node) => valueIn((await lab.runCommand(node, ['file', 'show'])).stdout)));
    await waitUntil('both nodes show one revision', async () => new Set(await shown()).size === 1);
    const [winner, loser] = (await shown())[0] === '71' ? NODES : NODES.toReversed();
    expect((await lab.runCommand(loser!, ['status'])).stdout).toMatch(/revision 2 was\s+dropped/);
    expect((await lab.runCommand(winner!, ['status'])).stdout).not.toContain('dropped');
    expect(NODES.map((node) => valueIn(readFileSync(path(node), 'utf8')))).toEqual(['71', '72']);

    expect(await apply(loser!)).toMatchObject({ code: 0 });
    expect((await lab.runCommand(loser!, ['status'])).stdout).not.toContain('dropped');
    await waitUntil(
      'the files agree',
      () => new Set(NODES.map((node) => valueIn(readFileSync(path(node), 'utf8')))).size === 1,
    );
  },
);

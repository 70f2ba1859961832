/** Tests, on simulated clusters, how a machine rejoins after it was rolled back to a snapshot with memory (rule P4). */

import { describe, expect, test } from 'vitest';
import { allowViolation } from '../../../kit/simulator.js';
import { start, VIP, type Kind } from '../simulated-cluster.js';

const REWOUND_PACKAGE = 'The snapshot returns a halted package to the state `running`, without a logged transition.';

async function startWithSnapshot(kind: Kind, node: string) {
  const cluster = await start(kind);
  const machine = () => cluster.lab.network.daemons.get(node)!.node!;
  await cluster.inject(`snapshot ${node}`);
  const record = () => machine().state.membership.record;
  return { ...cluster, runId: () => machine().options.incarnation, record };
}

describe('P4: a node that is rolled back', () => {
  test.each<Kind>(['quorum: none', 'etcd', 'an arbiter disk', 'three nodes'])(
    'begins one new run as the same voter, ignores replays, and takes over (%s)',
    async (kind) => {
      const { lab, inject, wait, outages, runId, record } = await startWithSnapshot(kind, 'alpha');
      const [first, { storageId }] = [runId(), record()];
      await wait(20);
      await inject('roll-back alpha');
      expect(runId()).toBe(first);
      await wait(2);
      const second = runId();
      expect(second).not.toBe(first);
      await inject('replay left');
      await wait(3);
      expect([runId(), record().storageId, outages()]).toEqual([second, storageId, []]);
      await inject('power-off beta');
      await wait(3);
      expect(lab.watcher.answering(VIP)).toEqual(['alpha']);
    },
  );

  test.each<Kind>(['quorum: none', 'three nodes'])('drops the lease that it had in the snapshot (%s)', async (kind) => {
    const { lab, inject, wait, run } = await startWithSnapshot(kind, 'beta');
    expect((await run('alpha', 'package move web --to alpha')).code).toBe(0);
    await wait(10);
    allowViolation('S11', REWOUND_PACKAGE);
    await inject('roll-back beta');
    for (const seconds of [0.3, 5]) {
      await wait(seconds);
      expect(lab.watcher.answering(VIP)).toEqual(['alpha']);
    }
  });

  test('does not elect itself as the only voter that it once was', async () => {
    const { lab, inject, heal, wait, run, membership } = await start('onArbiterLoss: keep');
    await inject('power-off alpha');
    await wait(5);
    expect((await membership()).voters).toEqual(['beta']);
    await inject('snapshot beta');
    await heal('power-off alpha');
    await wait(6);
    expect((await run('alpha', 'package move web --to alpha')).code).toBe(0);
    await wait(10);
    allowViolation('S11', REWOUND_PACKAGE);
    await inject('roll-back beta');
    await wait(5);
    expect([lab.watcher.answering(VIP), (await membership()).coordinator]).toEqual([['alpha'], 'alpha']);
  });

  test('adopts the term of its peers without a vote, while no coordinator tells it', async () => {
    const { inject, wait, membership, record, term } = await startWithSnapshot('five nodes', 'gamma');
    await inject('power-off beta');
    await wait(5);
    const later = (await membership('alpha')).term;
    expect(later).toBeGreaterThan(term);
    for (const node of ['delta', 'epsilon']) await inject(`power-off ${node}`);
    await wait(3);
    await inject('roll-back gamma');
    await wait(1);
    expect(record()).toMatchObject({ term: later, votedFor: null });
  });

  test.each(['copy beta', 'copy alpha', 'replay left', 'freeze-for beta 3s', 'restart alpha'])(
    'is not mistaken for a healthy node after "%s"',
    async (fault) => {
      const { inject, wait, runId } = await startWithSnapshot('three nodes', 'beta');
      const before = runId();
      if (fault.startsWith('copy')) {
        allowViolation('S5', 'The checker does not watch a clone, and takes its authentic messages for forged ones.');
      }
      await inject(fault);
      await wait(6);
      expect(runId()).toBe(before);
    },
  );
});

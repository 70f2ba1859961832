/** Tests when an unreachable package moves, and how a planned move is verified, on simulated clusters with default timing. */

import { describe, expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { serviceStates } from '../../../../src/render/alarm/service-state.js';
import { packageFindings } from '../../../../src/render/diagnosis/package-findings.js';
import { plainNetwork } from '../../../bench/network.js';
import { startLabAtOnce } from '../../../kit/simulator.js';

const VIP = '10.77.0.100';
const ADDRESS = { address: VIP, net: 'public' };
const NODES = ['alpha', 'beta', 'gamma'];

async function start(keys: object = {}) {
  const web = { nodes: NODES, checks: [{ tcp: 80 }], resources: [ADDRESS], ...keys };
  const lab = await startLabAtOnce(plainNetwork(NODES, [], { packages: { web } }));
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  lab.network.clients.get('client')!.ports.use([VIP]);
  await wait(12);
  return {
    lab,
    wait,
    inject: (fault: string) => lab.injectFault(parseFault(fault)),
    heal: (fault: string) => lab.clearFault(parseFault(fault)),
    status: async () => (await lab.status('gamma'))!,
    run: (command: string) => lab.runCommand('beta', command.split(' ')),
    moves: () =>
      lab
        .journal()
        .flatMap(({ event, from, to, cause }) => (event === 'placed' && from && to !== 'halt' ? `${cause} ${to}` : [])),
  };
}

describe('a move that does not help', () => {
  const HTTP = { checks: [{ http: 'http://127.0.0.1:8081/health' }] };
  const STOPPED = { cause: 'move-did-not-help', package: 'web', ends: 'reset' };

  test.each(['manual', 'automatic'])('is the last until an operator resets it, with failback: %s', async (failback) => {
    const { inject, wait, moves, status, run } = await start({ ...HTTP, failback });
    for (const node of NODES) await inject(`block-service ${node}`);
    await wait(25);
    expect(moves()).toEqual(['probe-failed beta']);
    const stopped = await status();
    expect(stopped.avoided).toEqual([STOPPED]);
    expect(packageFindings(stopped, [stopped], serviceStates(stopped))).toMatchObject([
      { fix: { command: 'baton package reset-failed web' } },
    ]);
    await run('package reset-failed web');
    await wait(25);
    expect([moves().length, (await status()).avoided]).toEqual([2, [STOPPED]]);
  });

  test('does not prevent a move after clients have been served steadily', async () => {
    const { inject, heal, wait, moves, status } = await start(HTTP);
    for (const node of NODES) await inject(`block-service ${node}`);
    await wait(25);
    for (const node of NODES) await heal(`block-service ${node}`);
    await wait(10);
    expect((await status()).avoided).toBeUndefined();
    await inject('block-service beta');
    await wait(20);
    expect(moves()).toEqual(['probe-failed beta', 'probe-failed alpha']);
  });

  test('does not prevent a failover from a dead node', async () => {
    const { inject, wait, moves } = await start(HTTP);
    for (const node of NODES) await inject(`block-service ${node}`);
    await wait(25);
    await inject('power-off beta');
    await wait(5);
    expect(moves()).toEqual(['probe-failed beta', expect.stringMatching(/^node-lost /)]);
  });
});

test.each([
  [{}, []],
  [{ reachability: { failover: true } }, ['probe-failed beta']],
  [{ reachability: { checks: [{ tcp: `${VIP}:80` }] } }, ['probe-failed beta']],
])('with %j, the failure of one of two ports causes the moves %j', async (keys, expected) => {
  const { lab, inject, wait, moves } = await start({ ports: [80, 443], ...keys });
  await inject('block-port alpha 80');
  await wait(20);
  expect(lab.journal()).toContainEqual(expect.objectContaining({ event: 'reachability', cause: 'probe-failed' }));
  expect(moves()).toEqual(expected);
});

describe('the moves of an unreachable package', () => {
  /** Blocks the port on the active node of a pair that often. */
  async function chase(times: number, keys: object = {}) {
    const cluster = await start({ nodes: ['alpha', 'beta'], ...keys });
    for (let i = 0; i < times; i++) {
      const fault = `block-port ${NODES[i % 2]} 80`;
      await cluster.inject(fault);
      await cluster.wait(16);
      await cluster.heal(fault);
    }
    return cluster;
  }

  test.each([
    ['failover-delayed', 6, 6, {}],
    ['failover-limit', 2, 1, { stopAfterMoves: 1 }],
  ])('end in %s, which does not hold for a failed check', async (cause, faults, count, keys) => {
    const { inject, wait, moves, status } = await chase(faults, keys);
    expect(moves()).toHaveLength(count);
    expect((await status()).avoided).toContainEqual(expect.objectContaining({ cause }));
    await inject(`service-off ${NODES[count % 2]} web`);
    await wait(6);
    expect(moves().slice(count)).toEqual([`check-failed ${NODES[(count + 1) % 2]}`]);
  });

  const WEIGHTED = {
    ports: [80],
    checks: [{ tcp: 80, weight: -50 }],
    nodePriorities: { alpha: 110, beta: 100 },
    failback: 'automatic',
  };

  test.each([
    ['power-off beta', 'node-lost alpha', { stopAfterMoves: 1 }],
    ['service-off beta web', 'check-failed alpha', WEIGHTED],
  ])('do not keep it from the node that it has left after %s', async (fault, move, keys) => {
    const { inject, wait, moves } = await chase(1, keys);
    await inject(fault);
    await wait(10);
    expect(moves()).toEqual(['probe-failed beta', move]);
  });
});

describe('a planned move is verified by its ports', () => {
  const MOVE = 'package move web --to beta';

  test('it succeeds promptly and without a warning if all is well, and both nodes have counted clients', async () => {
    const { lab, run } = await start();
    const before = lab.now();
    expect(await run(MOVE)).toMatchObject({ code: 0, stdout: 'web is running on beta\n' });
    expect(lab.now() - before).toBeLessThan(2300);
    const hasCounted = async (node: string) => (await lab.status(node))!.packages[0]!.ports![0]!.totals.answered > 0;
    expect(await Promise.all(NODES.map(hasCounted))).toEqual([true, true, false]);
  });

  test.each([MOVE, 'node halt alpha'])('%s warns of a missing listener, and is undone', async (command) => {
    const { inject, wait, run, moves } = await start();
    await inject('unbind-service beta');
    await wait(3);
    const dryRun = await run(`${command} --dry-run`);
    expect([dryRun.code, dryRun.stdout]).toEqual([0, expect.stringMatching(/Warning: .*:80\/tcp.*ip_nonlocal_bind/)]);
    expect((await run('package move web --to gamma --dry-run')).stdout).not.toContain('Warning');
    const { code, stderr } = await run(command);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/bind-dynamic.* was moved back to alpha/)]);
    expect(moves().slice(1)).toEqual(['moved-back alpha']);
  });

  test.each([{}, { reachability: { checks: [] } }])(
    'with %j, it is undone if one of two busy ports is blocked',
    async (keys) => {
      const { inject, run, moves } = await start({ ports: [80, 443], ...keys });
      await inject('block-port beta 443');
      expect(await run(MOVE)).toMatchObject({ code: 1 });
      expect(moves()).toEqual(['operator beta', 'moved-back alpha']);
    },
  );

  test('it is undone if only the relay has brought clients to the new node', async () => {
    const { inject, run, moves } = await start();
    await inject(`static-neighbor client ${VIP}`);
    expect(await run(MOVE)).toMatchObject({ code: 1 });
    expect(moves()).toEqual(['operator beta', 'moved-back alpha']);
  });

  test('it stands if the service binds when the address arrives', async () => {
    const { lab, inject, heal, wait, run, moves } = await start();
    await inject('unbind-service beta');
    await wait(3);
    lab.network.sim.clock.after(2000, () => void heal('unbind-service beta'));
    expect(await run(MOVE)).toMatchObject({ code: 0, stdout: expect.stringContaining('Warning') as string });
    await wait(15);
    expect(moves()).toEqual(['operator beta']);
  });

  test('a failback that loses a listener is undone although no client tries, and is not repeated', async () => {
    const { inject, wait, run, moves } = await start({ failback: 'automatic', reachability: { ping: false } });
    await run('node halt alpha');
    await inject('unbind-service alpha');
    await wait(3);
    await inject('client-off client');
    await run('node run alpha');
    await wait(35);
    expect(moves().slice(1)).toEqual(['failback alpha', 'moved-back beta']);
  });
});

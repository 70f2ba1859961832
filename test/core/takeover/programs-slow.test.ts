/** Tests the life cycle of a package with programs, on whole simulated clusters. */

import { describe, expect, test } from 'vitest';
import { ADDRESS, execResource, NODES, startProgramLab, serviceResource } from './program-lab.js';

const ENDS = ['0', '1', '2', 'time-out', 'killed'];
const commandFault = (node: string, command: string, end: string): string =>
  end === 'time-out' ? `program-hang ${node} web ${command}` : `program-fail ${node} web ${command} ${end}`;

describe('R6: the effect of each outcome of a command', { tags: 'release' }, () => {
  // The columns are the case, the event that triggers it, the command that gets the outcome, and the node that runs the
  // package afterwards.
  // prettier-ignore
  const TABLE = [
    //                                                             0        1           2        time-out killed
    ['start',        'package move web',        'beta start',    ['beta',  'disabled', 'alpha', 'alpha', 'alpha']],
    ['halt',         'package move web',        'alpha halt',    ['beta',  'disabled', 'beta',  'beta',  'beta']],
    ['monitor',      '',                        'alpha monitor', ['alpha', 'beta',     'beta',  'beta',  'beta']],
    // A service that does not exit has no timeout, because it is simply running.
    ['service died', 'program-die alpha web 2', 'alpha start',   ['beta',  'beta',     'beta',  'alpha', 'beta']],
    ['net down',     'cut alpha.eth0',          'alpha halt',    ['beta',  'disabled', 'beta',  'beta',  'beta']],
    ['node lost',    'split alpha|beta,gamma',  'alpha halt',    ['beta',  'beta',     'beta',  'beta',  'beta']],
    ['node lost',    'power-off alpha',         'beta start',    ['beta',  'disabled', 'gamma', 'gamma', 'gamma']],
  ] as const;

  test.each(TABLE.flatMap(([what, fault, whose, after]) => ENDS.map((end, i) => [what, whose, end, after[i]!, fault])))(
    'the exit status of a resource\'s command determines where the package ends up (case "%s", command "%s", ends with %s, resulting node or state: %s)',
    async (what, whose, end, after, fault) => {
      const services = what === 'service died' ? [serviceResource('b', { restarts: 2 })] : [];
      const it = await startProgramLab({ resources: [ADDRESS, execResource('a', { restarts: 1 }), ...services] });
      const [node, command] = whose.split(' ');
      await it.strike(commandFault(node!, command!, end));
      if (fault.startsWith('package')) expect((await it.operate(fault)).code).toBe(after === 'beta' ? 0 : 1);
      else if (fault !== '') await it.strike(fault);
      if (fault.startsWith('split')) {
        // The node runs its stop command only when it learns that the package has moved (rule R7).
        await it.wait(3000);
        await it.heal(fault);
      }
      await it.wait(8000);
      expect(it.holder() ?? 'disabled').toBe(after);
      expect(await it.web()).toMatchObject(
        after === 'disabled' ? { state: 'failed', enabled: false } : { state: 'running', enabled: true },
      );
      expect(await it.living()).toEqual(NODES.map((name) => (name === after ? 1 + services.length : 0)));
      expect(it.lab.overlaps()).toEqual([]);
    },
  );
});

describe('R3: start and stop order', () => {
  const resources = [{ ...execResource('late'), deferred: true }, execResource('a'), ADDRESS, execResource('b')];

  test.each([
    ['whole', 'there'],
    ['in-order', 'answers'],
  ])(
    "during a move, a package's programs and address stop in reverse order and start in order (setting `answers: %s`)",
    async (answers, atStart) => {
      const it = await startProgramLab({ resources, answers });
      it.commands();
      await it.operate('package move web');
      await it.wait(200);
      const steps = it.ran.filter(({ run }) => run.does !== 'monitor');
      expect(
        steps.map(
          (one) =>
            `${one.node} ${one.run.does} ${one.run.name}: ${!one.hasAddress ? 'off' : one.answers ? 'answers' : 'there'}`,
        ),
      ).toEqual([
        ...['alpha halt late: answers', 'alpha halt b: answers', 'alpha halt a: off'],
        ...['beta start a: off', `beta start b: ${atStart}`, 'beta start late: answers'],
      ]);
    },
  );

  test('restarting a program also restarts the programs started after it, but leaves the address up', async () => {
    const it = await startProgramLab({
      resources: [execResource('a'), execResource('b', { restarts: 1 }), ADDRESS, execResource('c')],
    });
    it.commands();
    await it.strike('program-die alpha web 2');
    await it.wait(2000);
    expect(it.ran.every(({ hasAddress, answers }) => hasAddress && answers)).toBe(true);
    expect(it.commands()).toEqual(['alpha halt c', 'alpha halt b', 'alpha start b', 'alpha start c']);
    expect((await it.web('alpha')).programs![1]).toEqual({ name: 'b', kind: 'exec', state: 'running', restarts: 1 });
  });

  test('a package without an address can be moved', async () => {
    const it = await startProgramLab({ resources: [serviceResource('a')] });
    expect((await it.operate('package move web')).stdout).toBe('web is running on beta\n');
    expect(await it.living()).toEqual([0, 1, 0]);
  });
});

test('scripts receive the node, the reason, the previous node and the last failure in environment variables', async () => {
  const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
  await it.strike('program-die alpha web 1');
  await it.wait(3000);
  const [, halt, start] = it.ran.filter(({ run }) => run.does !== 'monitor').map(({ environment }) => environment);
  expect(halt).toMatchObject({
    BATON_ACTION: 'halt',
    BATON_LAST_FAILURE: 'the monitor command of a exited with code 1',
  });
  expect(start).toEqual({
    BATON_PACKAGE: 'web',
    BATON_PROGRAM: 'a',
    BATON_ACTION: 'start',
    BATON_NODE: 'beta',
    BATON_EPOCH: (await it.web()).epoch,
    BATON_ADDRESSES: '10.77.0.100',
    BATON_REASON: 'program-failed',
    BATON_PREVIOUS_NODE: 'alpha',
    BATON_LAST_FAILURE: '',
  });
});

test('only restarts within restartWindow count toward the restart limit', async () => {
  const it = await startProgramLab({
    resources: [ADDRESS, serviceResource('a', { restarts: 1, restartWindow: '3s' })],
  });
  const holders = [];
  for (const ms of [4000, 1000, 1000]) {
    await it.strike('program-die alpha web 1');
    await it.wait(ms);
    holders.push(it.holder());
  }
  expect(holders).toEqual(['alpha', 'alpha', 'beta']);
});

test('a single monitor timeout does not count as a failure', async () => {
  const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
  await it.strike('program-hang alpha web monitor');
  await it.wait(600);
  await it.heal('program-hang alpha web monitor');
  await it.wait(4000);
  expect(it.commands()).toEqual(['alpha start a']);
});

test.each([
  ['halt', 'alpha'],
  ['kill', 'beta'],
])(
  'the onFailure setting determines whether failover waits for a slow stop command (onFailure: %s, active node one second after a program dies: %s)',
  async (onFailure, holder) => {
    const it = await startProgramLab({
      onFailure,
      resources: [ADDRESS, execResource('a', { timeout: '9s' }), serviceResource('b')],
    });
    await it.strike('program-slow alpha web halt 4s');
    await it.strike('program-die alpha web 2');
    await it.wait(1000);
    expect(it.holder()).toBe(holder);
    await it.wait(5000);
    expect(it.commands()).toContain('alpha halt a');
    expect(await it.living()).toEqual([0, 2, 0]);
  },
);

test('a slow start within its timeout is not a failure and raises no alarm', { tags: 'release' }, async () => {
  const it = await startProgramLab({ resources: [ADDRESS, execResource('a', { timeout: '60s' })] });
  await it.strike('program-slow beta web start 30s');
  it.lab.startCommand('gamma', ['package', 'move', 'web']);
  await it.wait(32_000);
  const told = it.lab.journal().filter(({ at, event }) => at > 4000 && ['operator', 'alarm-raised'].includes(event));
  expect(told.map(({ evidence }) => evidence!['text'])).toEqual([expect.stringMatching(/^web is running on beta\n/)]);
});

test.each([
  ['1', 'package enable web'],
  ['2', 'package start web'],
])(
  'if the start exits with %s on every node, each node reports the package as down, and "%s" brings it back',
  { tags: 'release' },
  async (code, command) => {
    const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
    for (const node of NODES) await it.strike(commandFault(node, 'start', code));
    await it.operate('package move web');
    await it.wait(6000);
    // After exit code 2, all three nodes have tried, and the first retry has followed its back-off.
    expect(it.commands().filter((one) => one.includes('start'))).toHaveLength(code === '1' ? 2 : 5);
    for (const node of NODES) {
      expect((await it.lab.status(node))!.alarms.map(({ what }) => what)).toContain('package-down');
      await it.heal(commandFault(node, 'start', code));
    }
    expect((await it.operate(command)).code).toBe(0);
    await it.wait(1000);
    expect(await it.web()).toMatchObject({ state: 'running', enabled: true });
  },
);

test('a package fails over to a node that an earlier failure had ruled out if no other node is available', async () => {
  const it = await startProgramLab({ nodes: ['alpha', 'beta'], resources: [ADDRESS, serviceResource('a')] });
  await it.strike('program-die alpha web 1');
  await it.wait(2000);
  expect(await it.web()).toMatchObject({ node: 'beta', barred: ['alpha'] });
  await it.strike('power-off beta');
  await it.wait(3000);
  expect(it.holder()).toBe('alpha');
});

test('every node lists a ban, and reset-failed names it and ends it', async () => {
  const it = await startProgramLab({ nodes: ['alpha', 'beta'], resources: [ADDRESS, serviceResource('a')] });
  const avoided = (): Promise<unknown[]> =>
    Promise.all(['alpha', 'beta'].map(async (node) => (await it.lab.status(node))!.avoided));
  await it.strike('program-die alpha web 1');
  await it.wait(3000);
  const ban = { cause: 'program-failed', package: 'web', node: 'alpha' };
  expect(await avoided()).toMatchObject([[{ ...ban, ends: 'time', times: 1 }], [{ ...ban, ends: 'node' }]]);
  expect((await it.operate('package reset-failed web')).stdout).toContain(
    'node alpha for web, after a program failure',
  );
  await it.wait(1000);
  expect(await avoided()).toEqual([undefined, undefined]);
});

test('a systemd unit that does not stop is killed', async () => {
  const it = await startProgramLab({ resources: [ADDRESS, { systemd: { unit: 'a', timeout: '1s' } }] });
  await it.strike('program-hang alpha web halt');
  await it.operate('package move web');
  expect(it.commands()).toEqual(['alpha start a', 'alpha halt a', 'alpha kill a', 'beta start a']);
});

test(
  'a daemon that is shutting down waits for slow stop commands, whether or not another node can take over',
  { tags: 'release' },
  async () => {
    for (const nodes of [['alpha'], NODES]) {
      const it = await startProgramLab({
        nodes,
        resources: [ADDRESS, execResource('a', { timeout: '30s' }), execResource('b', { timeout: '30s' })],
      });
      await it.strike('program-slow alpha web halt 10s');
      await it.strike('stop alpha');
      await it.wait(22_000);
      expect(await it.living()).toEqual([0, nodes.length > 1 ? 2 : 0, 0]);
      expect(await it.lab.status('alpha')).toBeNull();
    }
  },
);

describe('R7: programs on a node without a lease', { tags: 'release' }, () => {
  test.each([
    [false, 5000, []],
    [true, 1500, []],
    [true, 5000, ['alpha halt a', 'alpha start a']],
  ])('with exclusive: %s, a partition of %i ms runs the commands %j', async (exclusive, ms, commands) => {
    const it = await startProgramLab({ nodes: ['alpha'], exclusive, resources: [ADDRESS, execResource('a')] });
    it.commands();
    await it.strike('split alpha|beta,gamma');
    await it.wait(ms);
    expect(it.holder()).toBeNull();
    await it.heal('split alpha|beta,gamma');
    await it.wait(3000);
    expect([it.holder(), it.commands()]).toEqual(['alpha', commands]);
  });

  test.each([0, 130, 260])('the package stays where it runs after a blackout of 5 s and %i ms', async (ms) => {
    const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
    const owner = NODES[(ms / 130) % 3]!;
    await it.operate(`package move web --to ${owner}`);
    await it.wait(2000);
    it.commands();
    await it.strike('split alpha|beta|gamma');
    await it.wait(5000 + ms);
    expect(it.holder()).toBeNull();
    await it.heal('split alpha|beta|gamma');
    await it.wait(4000);
    expect([it.holder(), it.commands()]).toEqual([owner, []]);
  });

  test('a node stops its programs as soon as it learns that the package has moved', async () => {
    const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
    it.commands();
    await it.strike('split alpha|beta,gamma');
    await it.wait(5000);
    expect([it.holder(), it.commands()]).toEqual(['beta', ['beta start a']]);
    await it.heal('split alpha|beta,gamma');
    await it.wait(2000);
    expect([it.holder(), it.commands()]).toEqual(['beta', ['alpha halt a']]);
  });

  const web = (...programs: object[]) => ({
    web: { nodes: ['alpha'], exclusive: false, resources: [ADDRESS, ...programs] },
  });
  test.each([
    ['a different timeout', web(execResource('a', { timeout: '2s' }), execResource('b')), []],
    ['a different program', web(execResource('a'), execResource('c')), ['alpha halt b', 'alpha start c']],
    [
      'a different program order',
      web(execResource('b'), execResource('a')),
      ['alpha halt b', 'alpha halt a', 'alpha start b', 'alpha start a'],
    ],
    ['no programs', { web: { nodes: ['alpha'], resources: [ADDRESS] } }, ['alpha halt b', 'alpha halt a']],
    ['no packages', {}, ['alpha halt b', 'alpha halt a']],
  ])(
    'after a daemon restart with a configuration that has %s, only the affected programs are stopped and started',
    async (_, packages, commands) => {
      const it = await startProgramLab(web(execResource('a'), execResource('b')).web, {
        story: { later: { packages } },
      });
      it.commands();
      for (const node of NODES) for (const fault of ['new-file', 'restart']) await it.strike(`${fault} ${node}`);
      await it.wait(12_000);
      expect(it.commands()).toEqual(commands);
    },
  );
});

test('R2: a package that may safely run on two nodes at once fails over without waiting for the fence agent', async () => {
  const fenced = {
    topology: { fences: { pdu: { shuts: 'power' } } },
    file: { fenceAgents: [{ command: ['/lab/pdu'] }] },
  };
  const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] }, fenced);
  await it.strike('fence-hang pdu');
  await it.strike('power-off alpha');
  await it.wait(2000);
  expect(it.holder()).toBe('beta');
});

describe('a stop command that exits with 1 after a failure', { tags: 'release' }, () => {
  test.each([
    ['after a failed check', 'service-off alpha web'],
    ['after the death of another program', 'program-die alpha web 1'],
    ['after a time without quorum', 'split alpha|beta,gamma'],
  ])('a stop command that exits with 1 %s does not disable the package', async (_, fault) => {
    const it = await startProgramLab({
      checks: [{ tcp: 80, every: '200ms' }],
      resources: [ADDRESS, serviceResource('a'), execResource('b')],
    });
    await it.strike('program-fail alpha web halt 1');
    await it.strike(fault);
    await it.wait(5000);
    if (fault.startsWith('split')) await it.heal(fault);
    await it.wait(4000);
    expect(it.commands()).toContain('alpha halt b');
    expect(await it.web()).toMatchObject({ state: 'running', enabled: true });
  });
});

test.each(['restart', 'power-off'])(
  'a package that was disabled by a failed start keeps its alarm after a %s of its node',
  { tags: 'release' },
  async (fault) => {
    const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
    await it.strike('program-fail beta web start 1');
    await it.operate('package move web');
    await it.wait(1000);
    await it.strike(`${fault} beta`);
    await it.wait(6000);
    expect((await it.web()).state).toBe('failed');
    expect((await it.lab.status('gamma'))!.alarms.map(({ what }) => what)).toContain('package-down');
  },
);

test('a service that dies while no daemon is running counts as failed', async () => {
  const it = await startProgramLab({ resources: [ADDRESS, serviceResource('a')] });
  await it.strike('kill alpha');
  await it.strike('program-die alpha web 1');
  await it.heal('kill alpha');
  await it.wait(3000);
  expect(await it.web()).toMatchObject({ node: 'beta', barred: ['alpha'] });
});

test('a stop command that dies with the process supervisor is run again', async () => {
  const it = await startProgramLab({ resources: [ADDRESS, execResource('a')] });
  await it.strike('program-slow alpha web halt 700ms');
  it.lab.startCommand('gamma', ['package', 'move', 'web']);
  await it.wait(400);
  await it.strike('keeper-kill alpha');
  await it.wait(2000);
  expect(it.commands()).toEqual(['alpha start a', 'alpha halt a', 'alpha halt a', 'beta start a']);
});

test('a renamed package starts only after it was stopped under its old name', async () => {
  const web = {
    nodes: ['alpha'],
    exclusive: false,
    resources: [ADDRESS, execResource('a'), execResource('b', { timeout: '9s' })],
  };
  const it = await startProgramLab(web, { story: { later: { packages: { www: web } } } });
  it.commands();
  await it.strike('program-slow alpha web halt 6s');
  for (const node of NODES) for (const fault of ['new-file', 'restart']) await it.strike(`${fault} ${node}`);
  await it.wait(12_000);
  expect(it.commands()).toEqual(['alpha halt b', 'alpha halt a', 'alpha start a', 'alpha start b']);
});

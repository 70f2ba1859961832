/** The life of a package with programs, on whole simulated clusters. */
import { describe, expect, test } from 'vitest';
import { ADDRESS, exec, NODES, programLab, service } from './program-lab.js';

const ENDS = ['0', '1', '2', 'time-out', 'killed'];
const trouble = (node: string, command: string, end: string): string =>
  end === 'time-out' ? `program-hang ${node} web ${command}` : `program-fail ${node} web ${command} ${end}`;

describe('R6: what each end of a command leads to', () => {
  // What happens, whose command ends so, and who runs the package afterwards.
  // prettier-ignore
  const TABLE = [
    //                                                             0        1           2        time-out killed
    ['start',        'package move web',        'beta start',    ['beta',  'disabled', 'alpha', 'alpha', 'alpha']],
    ['halt',         'package move web',        'alpha halt',    ['beta',  'disabled', 'beta',  'beta',  'beta']],
    ['monitor',      '',                        'alpha monitor', ['alpha', 'beta',     'beta',  'beta',  'beta']],
    // A service that does not end has no time-out: it runs.
    ['service died', 'program-die alpha web 2', 'alpha start',   ['beta',  'beta',     'beta',  'alpha', 'beta']],
    ['net down',     'cut alpha.eth0',          'alpha halt',    ['beta',  'disabled', 'beta',  'beta',  'beta']],
    ['node lost',    'split alpha|beta,gamma',  'alpha halt',    ['beta',  'beta',     'beta',  'beta',  'beta']],
    ['node lost',    'power-off alpha',         'beta start',    ['beta',  'disabled', 'gamma', 'gamma', 'gamma']],
  ] as const;

  test.each(TABLE.flatMap(([what, blow, whose, after]) => ENDS.map((end, i) => [what, whose, end, after[i]!, blow])))(
    '%s, %s ends with %s: %s',
    async (what, whose, end, after, blow) => {
      const services = what === 'service died' ? [service('b', { restarts: 2 })] : [];
      const it = await programLab({ resources: [ADDRESS, exec('a', { restarts: 1 }), ...services] });
      const [node, command] = whose.split(' ');
      await it.strike(trouble(node!, command!, end));
      if (blow.startsWith('package')) expect((await it.operate(blow)).code).toBe(after === 'beta' ? 0 : 1);
      else if (blow !== '') await it.strike(blow);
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

describe('R3: order', () => {
  const resources = [{ ...exec('late'), deferred: true }, exec('a'), ADDRESS, exec('b')];

  test.each([
    ['whole', 'there'],
    ['in-order', 'answers'],
  ])('answers: %s', async (answers, atStart) => {
    const it = await programLab({ resources, answers });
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
  });

  test('a restart takes along what was started later, and leaves the address', async () => {
    const it = await programLab({ resources: [exec('a'), exec('b', { restarts: 1 }), ADDRESS, exec('c')] });
    it.commands();
    await it.strike('program-die alpha web 2');
    await it.wait(2000);
    expect(it.ran.every(({ hasAddress, answers }) => hasAddress && answers)).toBe(true);
    expect(it.commands()).toEqual(['alpha halt c', 'alpha halt b', 'alpha start b', 'alpha start c']);
    expect((await it.web('alpha')).programs![1]).toEqual({ name: 'b', kind: 'exec', state: 'running', restarts: 1 });
  });

  test('a package needs no address', async () => {
    const it = await programLab({ resources: [service('a')] });
    expect((await it.operate('package move web')).stdout).toBe('web runs on beta\n');
    expect(await it.living()).toEqual([0, 1, 0]);
  });
});

test('scripts are told where, why, and what went before', async () => {
  const it = await programLab({ resources: [ADDRESS, exec('a')] });
  await it.strike('program-die alpha web 1');
  await it.wait(3000);
  const [, halt, start] = it.ran.filter(({ run }) => run.does !== 'monitor').map(({ environment }) => environment);
  expect(halt).toMatchObject({ BATON_ACTION: 'halt', BATON_LAST_FAILURE: 'the monitor of a ended with exit code 1' });
  expect(start).toEqual({
    ...{ BATON_PACKAGE: 'web', BATON_PROGRAM: 'a', BATON_ACTION: 'start', BATON_NODE: 'beta' },
    ...{ BATON_EPOCH: (await it.web()).epoch, BATON_ADDRESSES: '10.77.0.100' },
    ...{ BATON_REASON: 'program-failed', BATON_PREVIOUS_NODE: 'alpha', BATON_LAST_FAILURE: '' },
  });
});

test('restarts count within their window only', async () => {
  const it = await programLab({ resources: [ADDRESS, service('a', { restarts: 1, restartWindow: '3s' })] });
  const holders = [];
  for (const ms of [4000, 1000, 1000]) {
    await it.strike('program-die alpha web 1');
    await it.wait(ms);
    holders.push(it.holder());
  }
  expect(holders).toEqual(['alpha', 'alpha', 'beta']);
});

test('one monitor that hangs is no failure', async () => {
  const it = await programLab({ resources: [ADDRESS, exec('a')] });
  await it.strike('program-hang alpha web monitor');
  await it.wait(600);
  await it.heal('program-hang alpha web monitor');
  await it.wait(4000);
  expect(it.commands()).toEqual(['alpha start a']);
});

test.each([
  ['halt', 'alpha'],
  ['kill', 'beta'],
])('onFailure: %s, and a halt that is slow: a second later %s has it', async (onFailure, holder) => {
  const it = await programLab({ onFailure, resources: [ADDRESS, exec('a', { timeout: '9s' }), service('b')] });
  await it.strike('program-slow alpha web halt 4s');
  await it.strike('program-die alpha web 2');
  await it.wait(1000);
  expect(it.holder()).toBe(holder);
  await it.wait(5000);
  expect(it.commands()).toContain('alpha halt a');
  expect(await it.living()).toEqual([0, 2, 0]);
});

test('a start that takes long is no failure, and raises no alarm', async () => {
  const it = await programLab({ resources: [ADDRESS, exec('a', { timeout: '60s' })] });
  await it.strike('program-slow beta web start 30s');
  it.lab.ask('gamma', ['package', 'move', 'web']);
  await it.wait(32_000);
  const told = it.lab.journal().filter(({ at, event }) => at > 4000 && ['operator', 'alarm-raised'].includes(event));
  expect(told.map(({ evidence }) => evidence!['text'])).toEqual(['web runs on beta']);
});

test.each([
  ['1', 'package enable web'],
  ['2', 'package start web'],
])('down after exit code %s on every node: each says so, and %s brings it back', async (code, command) => {
  const it = await programLab({ resources: [ADDRESS, exec('a')] });
  for (const node of NODES) await it.strike(trouble(node, 'start', code));
  await it.operate('package move web');
  await it.wait(6000);
  expect(it.commands().filter((one) => one.includes('start'))).toHaveLength(code === '1' ? 2 : 4);
  for (const node of NODES) {
    expect((await it.lab.status(node))!.alarms.map(({ what }) => what)).toContain('package-down');
    await it.heal(trouble(node, 'start', code));
  }
  expect((await it.operate(command)).code).toBe(0);
  await it.wait(1000);
  expect(await it.web()).toMatchObject({ state: 'running', enabled: true });
});

test('a node that is barred is better than none', async () => {
  const it = await programLab({ nodes: ['alpha', 'beta'], resources: [ADDRESS, service('a')] });
  await it.strike('program-die alpha web 1');
  await it.wait(2000);
  expect(await it.web()).toMatchObject({ node: 'beta', barred: ['alpha'] });
  await it.strike('power-off beta');
  await it.wait(3000);
  expect(it.holder()).toBe('alpha');
});

test('a unit that does not stop is killed', async () => {
  const it = await programLab({ resources: [ADDRESS, { systemd: { unit: 'a', timeout: '1s' } }] });
  await it.strike('program-hang alpha web halt');
  await it.operate('package move web');
  expect(it.commands()).toEqual(['alpha start a', 'alpha halt a', 'alpha kill a', 'beta start a']);
});

test('a daemon that stops waits for a slow halt, with or without a node to go to', async () => {
  for (const nodes of [['alpha'], NODES]) {
    const it = await programLab({
      nodes,
      resources: [ADDRESS, exec('a', { timeout: '30s' }), exec('b', { timeout: '30s' })],
    });
    await it.strike('program-slow alpha web halt 10s');
    await it.strike('stop alpha');
    await it.wait(22_000);
    expect(await it.living()).toEqual([0, nodes.length > 1 ? 2 : 0, 0]);
    expect(await it.lab.status('alpha')).toBeNull();
  }
});

describe('R7: without a lease', () => {
  test.each([
    [1500, []],
    [5000, ['alpha halt a', 'alpha start a']],
  ])('cut off for %i ms', async (ms, commands) => {
    const it = await programLab({ nodes: ['alpha'], resources: [ADDRESS, exec('a')] });
    it.commands();
    await it.strike('split alpha|beta,gamma');
    await it.wait(ms);
    expect(it.holder()).toBeNull();
    await it.heal('split alpha|beta,gamma');
    await it.wait(3000);
    expect([it.holder(), it.commands()]).toEqual(['alpha', commands]);
  });

  const web = (...programs: object[]) => ({
    web: { nodes: ['alpha'], exclusive: false, resources: [ADDRESS, ...programs] },
  });
  test.each([
    ['another time-out', web(exec('a', { timeout: '2s' }), exec('b')), []],
    ['another program', web(exec('a'), exec('c')), ['alpha halt b', 'alpha start c']],
    ['another order', web(exec('b'), exec('a')), ['alpha halt b', 'alpha halt a', 'alpha start b', 'alpha start a']],
    ['no programs', { web: { nodes: ['alpha'], resources: [ADDRESS] } }, ['alpha halt b', 'alpha halt a']],
    ['no packages', {}, ['alpha halt b', 'alpha halt a']],
  ])('restarted under a cluster file with %s', async (_, packages, commands) => {
    const it = await programLab(web(exec('a'), exec('b')).web, { story: { later: { packages } } });
    it.commands();
    for (const node of NODES) for (const blow of ['new-file', 'restart']) await it.strike(`${blow} ${node}`);
    await it.wait(12_000);
    expect(it.commands()).toEqual(commands);
  });
});

test('R2: programs that do no harm twice do not wait for a fence agent', async () => {
  const fenced = {
    topology: { fences: { pdu: { shuts: 'power' } } },
    file: { fenceAgents: [{ command: ['/lab/pdu'] }] },
  };
  const it = await programLab({ resources: [ADDRESS, exec('a')] }, fenced);
  await it.strike('fence-hang pdu');
  await it.strike('power-off alpha');
  await it.wait(2000);
  expect(it.holder()).toBe('beta');
});

describe('a halt that ends with 1 disables nothing', () => {
  test.each([
    ['after a failed check', 'service-off alpha web'],
    ['after the death of another program', 'program-die alpha web 1'],
    ['after a time without quorum', 'split alpha|beta|gamma'],
  ])('%s', async (_, blow) => {
    const it = await programLab({
      checks: [{ tcp: 80, every: '200ms' }],
      resources: [ADDRESS, service('a'), exec('b')],
    });
    await it.strike('program-fail alpha web halt 1');
    await it.strike(blow);
    await it.wait(5000);
    if (blow.startsWith('split')) await it.heal(blow);
    await it.wait(4000);
    expect(it.commands()).toContain('alpha halt b');
    expect(await it.web()).toMatchObject({ state: 'running', enabled: true });
  });
});

test.each(['restart', 'power-off'])('a disabled package keeps its alarm after a %s of its node', async (blow) => {
  const it = await programLab({ resources: [ADDRESS, exec('a')] });
  await it.strike('program-fail beta web start 1');
  await it.operate('package move web');
  await it.wait(1000);
  await it.strike(`${blow} beta`);
  await it.wait(6000);
  expect((await it.web()).state).toBe('failed');
  expect((await it.lab.status('gamma'))!.alarms.map(({ what }) => what)).toContain('package-down');
});

test('a service that dies while no daemon runs has failed', async () => {
  const it = await programLab({ resources: [ADDRESS, service('a')] });
  await it.strike('kill alpha');
  await it.strike('program-die alpha web 1');
  await it.heal('kill alpha');
  await it.wait(3000);
  expect(await it.web()).toMatchObject({ node: 'beta', barred: ['alpha'] });
});

test('a halt that ends with its keeper is run again', async () => {
  const it = await programLab({ resources: [ADDRESS, exec('a')] });
  await it.strike('program-slow alpha web halt 700ms');
  it.lab.ask('gamma', ['package', 'move', 'web']);
  await it.wait(400);
  await it.strike('keeper-kill alpha');
  await it.wait(2000);
  expect(it.commands()).toEqual(['alpha start a', 'alpha halt a', 'alpha halt a', 'beta start a']);
});

test('a package that was renamed starts after it was halted under its former name', async () => {
  const web = { nodes: ['alpha'], exclusive: false, resources: [ADDRESS, exec('a'), exec('b', { timeout: '9s' })] };
  const it = await programLab(web, { story: { later: { packages: { www: web } } } });
  it.commands();
  await it.strike('program-slow alpha web halt 6s');
  for (const node of NODES) for (const blow of ['new-file', 'restart']) await it.strike(`${blow} ${node}`);
  await it.wait(12_000);
  expect(it.commands()).toEqual(['alpha halt b', 'alpha halt a', 'alpha start a', 'alpha start b']);
});

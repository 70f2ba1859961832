/** A cluster on the kernel whose file is changed as an operator does it: by the commands, and by editing and reloading. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { NamespacesLab, refusal } from '../../drivers/namespaces/lab.js';
import { lastReading } from '../../src/daemon/last-reading.js';
import { plainNetwork } from '../bench/network.js';
import { nameOf, until } from './systemd.js';

const NODES = ['alpha', 'beta', 'gamma'];
const at = (last: number) => `10.77.0.${last}`;
const packagesWith = (...lasts: number[]) => ({
  web: { nodes: NODES, resources: lasts.map((last) => ({ address: at(last), net: 'public' })) },
});
const reason = refusal();

describe.skipIf(reason)(`another cluster file ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const baton = (node: string, words: string) => lab.operate(node, words.split(' '));
  const fileOn = (node: string) => readFileSync(lab.pathOf(node, 'cluster.yaml'), 'utf8');
  const write = (node: string, name: string, keys: object) => {
    writeFileSync(lab.pathOf(node, name), stringify({ ...parse(fileOn(node)), ...keys }));
    return lab.pathOf(node, name);
  };
  const allRun = (number: number) =>
    until(`all have revision ${number}`, async () => {
      const all = await Promise.all(NODES.map((node) => lab.status(node)));
      return all.every((it) => it?.file?.number === number && it.file.state === 'settled');
    });

  beforeAll(async () => {
    await lab.build(plainNetwork(NODES, [], { packages: packagesWith(100) }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await until('web is served', () => lab.holder(at(100)) === 'alpha');
  });
  afterAll(() => lab.destroy());

  test('is planned, with what each address will suffer', async () => {
    const { code, stdout } = await baton(
      'beta',
      `plan ${write('beta', 'next.yaml', { packages: packagesWith(100, 101) })}`,
    );
    expect(code).toBe(0);
    expect(stdout).toMatch(
      /10\.77\.0\.101 +- +web on alpha +begins to answer\n+1 address stays as it is: no interruption/,
    );
  });

  test('is refused where one node lacks a NIC of it', async () => {
    const { nodes } = parse(fileOn('alpha')) as { nodes: { gamma: { public: { standby?: string[] } } } };
    nodes.gamma.public.standby = ['eth7'];
    const { code, stderr } = await baton('alpha', `apply ${write('alpha', 'next.yaml', { nodes })}`);
    expect(code).toBe(1);
    expect(stderr).toMatch(/gamma: .*eth7[^]*nothing is changed/);
  });

  test('that is put on all nodes is named, and is one revision when all reload at once', async () => {
    for (const node of NODES) write(node, 'cluster.yaml', { packages: packagesWith(100, 101) });
    const { stdout } = await baton('beta', 'status');
    expect(stdout).toContain('the cluster file of this node was edited, and is not in force');
    expect((await baton('beta', 'file diff')).stdout).toMatch(/^\+.*10\.77\.0\.101/m);
    const results = await Promise.all(NODES.map((node) => baton(node, 'apply --reload')));
    expect(results.map(({ code }) => code)).toEqual([0, 0, 0]);
    await allRun(2);
  });

  test('is taken back by its number, and written on each node that has no edit of its own', async () => {
    write('gamma', 'cluster.yaml', { packages: packagesWith(100, 102) });
    expect(await baton('alpha', 'apply --revision 1 --no-rehearsal')).toMatchObject({ code: 0 });
    await allRun(3);
    await until('beta has written it', () => !fileOn('beta').includes(at(101)));
    const [runDir, config] = [lab.pathOf('beta', 'run'), lab.pathOf('beta', 'cluster.yaml')];
    await until('a restart of beta need not read it', () => lastReading(runDir, config) !== null);
    expect(fileOn('gamma')).toContain(at(102));
    expect((await baton('gamma', 'apply --reload')).stderr).toMatch(/revision 3 came from alpha since/);
    const log: unknown = JSON.parse((await baton('beta', 'file log --json')).stdout);
    expect(log).toMatchObject({ revisions: [{ number: 3, by: 'alpha' }, { number: 2 }, { number: 1 }] });
    expect((await baton('beta', 'file show 2')).stdout).toContain(at(101));
    expect(lab.overlaps()).toEqual([]);
  });

  test('with a console brings a companion, which is back after its death and ends with batond', async () => {
    const pidsOfBeta = () => execFileSync('ip', ['netns', 'pids', lab.namespaceOf('beta')], { encoding: 'utf8' });
    const companion = () =>
      pidsOfBeta()
        .split('\n')
        .find((pid) => nameOf(pid) === 'baton-companion');
    const alarms = async () => (await lab.status('beta'))?.alarms.map(({ what }) => what);
    expect(companion()).toBeUndefined();
    const next = write('beta', 'next.yaml', { console: { listen: '127.0.0.1:7780' } });
    expect(await baton('beta', `apply ${next} --no-rehearsal`)).toMatchObject({ code: 0 });
    await until('beta has written it', () => fileOn('beta').includes('7780'));
    process.kill(Number(companion()), 'SIGKILL');
    await until('the alarm', async () => (await alarms())?.includes('companion'));

    const headers = { authorization: `Bearer ${(await baton('beta', 'console --token')).stdout.trim()}` };
    const scrape = `fetch('http://127.0.0.1:7780/metrics', ${JSON.stringify({ headers })}).then((it) => it.text()).then(console.log, () => {})`;
    const inBeta = ['netns', 'exec', lab.namespaceOf('beta'), process.execPath, '-e', scrape];
    await until('it serves metrics', () => /^baton_up.* 1$/m.test(execFileSync('ip', inBeta, { encoding: 'utf8' })));

    await lab.inflict({ fault: 'kill', node: 'beta' });
    await until('it ends', () => companion() === undefined);
  });
});

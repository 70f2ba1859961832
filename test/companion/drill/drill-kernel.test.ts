/** Drills of real daemons, by the command and by the schedule, and the report beside a client that pings each millisecond. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NamespacesLab, refusal } from '../../drivers/namespaces/lab.js';
import type { DrillResult } from '../../src/practice/drill.js';
import type { Report } from '../../src/report/report.js';
import { until } from '../daemon/systemd.js';
import { ADDRESS, behind, network, NODES } from './network.js';

const reason = refusal();
/** Of the program. It is longer than a ping is held up by load. */
const START_MS = 300;
const WEB = behind({ exec: { start: ['/bin/sleep', String(START_MS / 1000)], stop: ['/bin/true'] } });
const TIMING = { heartbeat: '100ms', nodeTimeout: '3s', margin: '200ms', pollMisses: 10 };

describe.skipIf(reason)(`drills on the kernel ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const baton = (node: string, words: string) => lab.operate(node, words.split(' '));
  const json = async <T>(node: string, words: string) => {
    const { code, stdout } = await baton(node, `${words} --json`);
    return { code, ...(JSON.parse(stdout) as T) };
  };
  const drills = () => lab.journal().filter(({ event }) => event === 'drill');
  const isWell = async (node: string) => {
    const status = await lab.status(node);
    return status?.alarms.length === 0 && status.packages[0]!.state === 'running' && status.packages[0]!.ready?.ok;
  };
  const allWell = () => until('all is well', async () => (await Promise.all(NODES.map(isWell))).every(Boolean));

  beforeAll(async () => {
    await lab.build(network(WEB, { timing: TIMING }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    await allWell();
    await until('the client is answered', () => lab.reaches('client', ADDRESS));
    lab.begin();
  });
  afterAll(() => lab.destroy());

  test('one passes, and one that is slower than promised fails', async () => {
    const passed = await json<DrillResult>('gamma', 'drill web --stay 100ms --within 20s --by ann');
    expect(passed, passed.text).toMatchObject({ code: 0, ok: true, legs: [{ to: 'beta' }, { to: 'alpha' }] });
    for (const { outageMs } of passed.legs) expect(outageMs).toBeGreaterThan(START_MS / 2);
    await allWell();
    const failed = await baton('alpha', 'drill web --stay 100ms --within 100ms');
    expect(failed.code).toBe(1);
    expect(failed.stdout).toMatch(/alpha → beta .*%[^]*failed: the move to beta was too slow.*web is served by alpha/);
  });

  test('a schedule goes into the file of each node, and the holder keeps it', async () => {
    const path = (node: string) => lab.pathOf(node, 'cluster.yaml');
    const scheduled = await json('beta', 'drill web --every 5s --notice 0s --stay 100ms --within 20s');
    expect(scheduled).toMatchObject({ code: 0, ok: true, revision: 2 });
    await until('gamma has it', () => readFileSync(path('gamma'), 'utf8').includes('every: 5s'));
    const isScheduled = ({ evidence }: { evidence?: object }) => evidence !== undefined && 'due' in evidence;
    await until('it is drilled', () => drills().some((line) => isScheduled(line) && line.cause === 'passed'));
    // No further drill while the report is compared.
    await baton('alpha', 'node lock gamma --owner ann --reason report');
    await until('no drill is under way', () => drills().at(-1)!.cause !== 'announced');
    expect(
      new Set(
        drills()
          .filter(isScheduled)
          .map(({ node }) => node),
      ),
    ).toEqual(new Set(['alpha']));
    writeFileSync(path('beta'), `${readFileSync(path('beta'), 'utf8')}record: true\n`);
    expect((await baton('beta', 'drill web --every never')).stderr).toMatch(/is not the cluster file in force/);
  });

  test('the report adds up to what the client measured, also with the daemon gone', async () => {
    await allWell();
    await lab.inflict({ fault: 'kill', node: 'gamma' });
    const page = lab.pathOf('alpha', 'report.html');
    const reports = await Promise.all([
      json<Report>('alpha', `report --html ${page}`),
      json<Report>('gamma', 'report'),
    ]);
    expect(existsSync(page)).toBe(true);
    const gaps = lab.probes()[0]!.gaps.filter(({ fromMs, toMs }) => fromMs > 0 && toMs - fromMs > START_MS);
    const measuredMs = gaps.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
    expect(gaps.length).toBeGreaterThanOrEqual(6);
    for (const { packages } of reports) {
      const { outages, outMs, moves } = packages[0]!;
      expect([outages.length, moves.length]).toEqual([gaps.length, gaps.length]);
      expect(Math.abs(outMs - measuredMs)).toBeLessThan(measuredMs / 3);
    }
    expect(reports.map(({ packages }) => packages[0]!.drills[0]?.verdict)).toEqual(['failed', 'passed']);
    expect(reports[1].packages[0]!.unknown.at(-1)).toMatchObject({ cause: 'no-daemon' });
    expect(lab.overlaps()).toEqual([]);
  });

  test.runIf(process.env['BATON_CUT_OFF'])(
    'one that is cut off leaves the package served, and says where',
    async () => {
      await lab.heal({ fault: 'kill', node: 'gamma' });
      await until('gamma is back', () => isWell('gamma'));
      /** Signals the process of the next drill, once that has moved the package. Returns the drill's result in the journal. */
      const cutOff = async (signal: NodeJS.Signals) => {
        await until('it has moved', () => drills().at(-1)!.cause === 'announced' && lab.holder(ADDRESS) === 'beta');
        process.kill(Number(drills().at(-1)!.evidence!['pid']), signal);
        await until('it has a result', () => drills().at(-1)!.cause !== 'announced');
        return drills().at(-1)!.evidence!['text'];
      };
      const schedule = async (words: string) =>
        expect(await baton('alpha', `drill web --every ${words}`)).toMatchObject({ code: 0 });
      await schedule('never');
      await baton('alpha', 'node unlock gamma');
      await allWell();
      const command = baton('alpha', 'drill web --stay 1m');
      expect(await cutOff('SIGINT')).toMatch(/it was called off; .*web is served by alpha$/);
      expect((await command).code).toBe(1);
      await schedule('10s --notice 0s --stay 1m');
      expect(await cutOff('SIGKILL')).toMatch(/it was cut off; web is served by beta; to bring it back/);
      expect(lab.overlaps()).toEqual([]);
    },
    180_000,
  );
});

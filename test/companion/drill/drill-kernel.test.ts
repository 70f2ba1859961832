/**
 * Tests drills of real daemons, started by command and by schedule, and compares the uptime report with a client that
 * pings every millisecond.
 *
 * In CI, test/companion/drill/drill-slow.test.ts and test/daemon/control/roles-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import type { DrillResult } from '../../../src/companion/drill/drill.js';
import type { AvailabilityReport } from '../../../src/uptime/report.js';
import { waitUntil } from '../../kit/wait.js';
import { WEB_ADDRESS, packageWithProgram, makeDrillScenario, NODES } from './network.js';

const reason = kernelLabUnavailableReason();
/** The time that the program takes to start. It is longer than any delay that load causes to a ping. */
const START_MS = 300;
const WEB = packageWithProgram({ exec: { start: ['/bin/sleep', String(START_MS / 1000)], stop: ['/bin/true'] } });
const TIMING = { heartbeat: '100ms', nodeTimeout: '3s', margin: '200ms', pollMisses: 10 };

describe.skipIf(reason)(`live drills on the real kernel ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const baton = (node: string, words: string) => lab.runCommand(node, words.split(' '));
  const json = async <T>(node: string, words: string) => {
    const { code, stdout } = await baton(node, `${words} --json`);
    return { code, ...(JSON.parse(stdout) as T) };
  };
  const drills = () => lab.journal().filter(({ event }) => event === 'drill');
  const isWell = async (node: string) => {
    const status = await lab.status(node);
    return status?.alarms.length === 0 && status.packages[0]!.state === 'running' && status.packages[0]!.ready?.ok;
  };
  const allWell = () => waitUntil('all is well', async () => (await Promise.all(NODES.map(isWell))).every(Boolean));

  beforeAll(async () => {
    await lab.build(makeDrillScenario(WEB, { timing: TIMING }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    await allWell();
    await waitUntil('the client is answered', () => lab.reaches('client', WEB_ADDRESS));
    lab.begin();
  });
  afterAll(() => lab.destroy());

  test('a failover drill passes within its time limit, and fails when a move exceeds the limit', async () => {
    const passed = await json<DrillResult>('gamma', 'drill web --stay 100ms --within 20s --by ann');
    expect(passed, passed.text).toMatchObject({ code: 0, ok: true, legs: [{ to: 'beta' }, { to: 'alpha' }] });
    for (const { outageMs } of passed.legs) expect(outageMs).toBeGreaterThan(START_MS / 2);
    await allWell();
    const failed = await baton('alpha', 'drill web --stay 100ms --within 100ms');
    expect(failed.code).toBe(1);
    expect(failed.stdout).toMatch(
      /alpha → beta .* ms\n[^]*failed: the move to beta was too slow.*web is running on alpha/,
    );
  });

  test('a failover drill schedule is written to the configuration file of every node, and the active node runs it', async () => {
    const path = (node: string) => lab.pathOf(node, 'cluster.yaml');
    const scheduled = await json('beta', 'drill web --every 5s --notice 0s --stay 100ms --within 20s');
    expect(scheduled).toMatchObject({ code: 0, ok: true, revision: 2 });
    await waitUntil('gamma has it', () => readFileSync(path('gamma'), 'utf8').includes('every: 5s'));
    const isScheduled = ({ evidence }: { evidence?: object }) => evidence !== undefined && 'due' in evidence;
    await waitUntil('it is drilled', () => drills().some((line) => isScheduled(line) && line.cause === 'passed'));
    // The lock prevents further drills while the report is compared.
    await baton('alpha', 'node lock gamma --owner ann --reason report');
    await waitUntil('no drill is under way', () => drills().at(-1)!.cause !== 'announced');
    expect(
      new Set(
        drills()
          .filter(isScheduled)
          .map(({ node }) => node),
      ),
    ).toEqual(new Set(['alpha']));
    writeFileSync(path('beta'), `${readFileSync(path('beta'), 'utf8')}record: true\n`);
    expect((await baton('beta', 'drill web --every never')).stderr).toMatch(/differs from the active configuration/);
  });

  test('the uptime report matches the downtime that the client measured, even on a node whose daemon is not running', async () => {
    await allWell();
    await lab.injectFault({ fault: 'kill', node: 'gamma' });
    const page = lab.pathOf('alpha', 'report.html');
    const reports = await Promise.all([
      json<AvailabilityReport>('alpha', `report --html ${page}`),
      json<AvailabilityReport>('gamma', 'report'),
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

  test(
    'an interrupted failover drill leaves the package running and reports which node runs it',
    { timeout: 180_000 },
    async () => {
      await lab.clearFault({ fault: 'kill', node: 'gamma' });
      await waitUntil('gamma is back', () => isWell('gamma'));
      /**
       * Sends a signal to the process of the next drill once it has moved the package. Returns the drill's result from
       * the event log.
       */
      const cutOff = async (signal: NodeJS.Signals) => {
        await waitUntil(
          'it has moved',
          () => drills().at(-1)!.cause === 'announced' && lab.currentOwner(WEB_ADDRESS) === 'beta',
        );
        process.kill(Number(drills().at(-1)!.evidence!['pid']), signal);
        await waitUntil('it has a result', () => drills().at(-1)!.cause !== 'announced');
        return drills().at(-1)!.evidence!['text'];
      };
      const schedule = async (words: string) =>
        expect(await baton('alpha', `drill web --every ${words}`)).toMatchObject({ code: 0 });
      await schedule('never');
      await baton('alpha', 'node unlock gamma');
      await allWell();
      const command = baton('alpha', 'drill web --stay 1m');
      expect(await cutOff('SIGINT')).toMatch(/the drill was canceled; .*web is running on alpha$/);
      expect((await command).code).toBe(1);
      await schedule('10s --notice 0s --stay 1m');
      expect(await cutOff('SIGKILL')).toMatch(
        /ended before the drill finished; web is running on beta; to move it back/,
      );
      expect(lab.overlaps()).toEqual([]);
    },
  );
});

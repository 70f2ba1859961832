/** Runs the cells with real daemons and LLDP, and checks that the status, the matrix, the history and the console agree. */

import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/fault.js';
import { mergePoints, type LinkHistory } from '../../src/client/link-history.js';
import type { LiveUpdate } from '../../src/companion/console/protocol.js';
import type { LinkQualityStatus } from '../../src/core/reporting/link-status.js';
import { diagnose } from '../../src/render/diagnosis/diagnose.js';
import { isTargetPath, pathKey } from '../../src/render/measured-paths.js';
import { routeOf } from '../../src/simulation/invariant/network-parts.js';
import { LLDPD, startLldpd } from '../daemon/lldpd.js';
import {
  CELLS,
  HOSTS,
  HOSTS_BY_SWITCH,
  isNamed,
  monitorScenario,
  NAMED_WITHIN_MS,
  OBSERVER,
  TOPOLOGY,
  type Cell,
} from './cells.js';

const IN_CI = ['a dead trunk'];
const CONSOLE = '127.0.0.1:7780';
const EXIT_DEGRADED = 5;
/** The history needs a few samples, and each command a moment. */
const SOON = { timeout: 30_000, interval: 1000 };
const SLOW_MS = 50;
/** The kernel drops frames at random, so the time that proves a loss has a long tail. The simulator checks the usual limit. */
const LOSS_NAMED_WITHIN_MS = 3 * NAMED_WITHIN_MS;

const lacks = kernelLabUnavailableReason() ?? (existsSync(LLDPD) ? null : 'needs lldpd');

async function qualityOn(lab: NamespacesLab, host = OBSERVER): Promise<LinkQualityStatus> {
  return (await lab.status(host))!.nets[0]!.quality;
}

async function startMonitor(): Promise<NamespacesLab> {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  await lab.build(monitorScenario({ console: { listen: CONSOLE } }));
  for (const name of Object.keys(HOSTS_BY_SWITCH)) startLldpd(lab.namespaceOf(name), name);
  await Promise.all(HOSTS.map((host) => lab.startDaemon(host)));
  await vi.waitFor(
    async () => {
      const { paths, attachments = {}, faults } = await qualityOn(lab);
      expect(paths.filter(({ roundTripMs }) => roundTripMs !== undefined)).toHaveLength(
        HOSTS.length * (HOSTS.length - 1),
      );
      expect([Object.keys(attachments).length, faults]).toEqual([HOSTS.length, []]);
    },
    { timeout: 90_000, interval: 500 },
  );
  lab.begin();
  return lab;
}

async function readJson<Answer>(lab: NamespacesLab, ...command: string[]): Promise<Answer & { code: number | null }> {
  const { code, stdout } = await lab.runCommand(OBSERVER, [...command, '--json']);
  return { ...(JSON.parse(stdout) as Answer), code };
}

/** Returns the first update that a browser would receive. */
async function readConsole(lab: NamespacesLab, token: string): Promise<LiveUpdate['regions']> {
  const request = ['-H', `authorization: Bearer ${token}`, '-d', '{"name":""}', `http://${CONSOLE}/live`];
  const command = ['curl', '-sN', '--noproxy', '*', '--max-time', '20', ...request];
  const curl = spawn('ip', ['netns', 'exec', lab.namespaceOf(OBSERVER), ...command]);
  try {
    for await (const line of createInterface(curl.stdout)) return (JSON.parse(line) as LiveUpdate).regions;
    throw new Error('the console sent no update');
  } finally {
    curl.kill();
  }
}

/** Expects that there are such paths, and that all of them cross the faulty part. */
function expectOnlyAffected({ part }: Cell, paths: readonly { from: string; to: string }[]): void {
  expect(paths).not.toEqual([]);
  const spared = paths.filter(
    (path) => !routeOf(TOPOLOGY, path.from, isTargetPath(path) ? 'router/eth0' : path.to).includes(part),
  );
  expect(spared.map(pathKey)).toEqual([]);
}

async function checkCell(cell: Cell): Promise<void> {
  const lab = await startMonitor();
  await Promise.all(cell.faults.map((fault) => lab.injectFault(parseFault(fault))));
  await vi.waitFor(
    async () => {
      const status = (await lab.status(OBSERVER))!;
      const { faults } = status.nets[0]!.quality;
      expect(isNamed(cell, faults), JSON.stringify(faults)).toBe(true);
      expect(JSON.stringify(diagnose(status))).toMatch(cell.mention);
    },
    { timeout: cell.state === 'lossy' ? LOSS_NAMED_WITHIN_MS : NAMED_WITHIN_MS, interval: 500 },
  );
  console.log(`${cell.title} was named after ${(lab.now() / 1000).toFixed(1)} s`);

  const status = await lab.runCommand(OBSERVER, ['status', '--check']);
  expect(status.stdout + status.stderr).toMatch(cell.mention);
  expect(status.code).not.toBe(0);

  const { code, quality } = await readJson<{ quality: Record<string, LinkQualityStatus> }>(lab, 'links', '--matrix');
  const { paths, targetPaths = [], faults } = quality['public']!;
  expect([code, isNamed(cell, faults)], JSON.stringify(faults)).toEqual([EXIT_DEGRADED, true]);
  expectOnlyAffected(
    cell,
    [...paths, ...targetPaths].filter(({ state }) => state === cell.state),
  );

  await vi.waitFor(async () => {
    const { history } = await readJson<{ history: LinkHistory }>(lab, 'links', '--history');
    const recorded = history.paths.filter(({ points }) => {
      const { peakLossRatio, spreadMs } = mergePoints(points, history.until);
      return { dead: peakLossRatio === 1, lossy: peakLossRatio > 0.01, slow: (spreadMs?.[3] ?? 0) > SLOW_MS }[
        cell.state
      ];
    });
    expectOnlyAffected(cell, recorded);
  }, SOON);

  const { watch } = await readJson<{ watch: { token: string } }>(lab, 'console');
  await vi.waitFor(async () => {
    const { drawing = '', hearing = '' } = await readConsole(lab, watch.token);
    expect(/class="culprit".*/s.exec(drawing)?.[0]).toMatch(cell.culprit);
    const cells = hearing.matchAll(new RegExp(`<td class="${cell.state}" title="(\\S+) → ([\\w/.]+)`, 'g'));
    expectOnlyAffected(
      cell,
      [...cells].map(([, from, to]) => ({ from: from!, to: to! })),
    );
  }, SOON);
}

describe.skipIf(lacks !== null)(`six hosts on three switches (${lacks ?? 'root'})`, { timeout: 240_000 }, () => {
  for (const cell of CELLS) {
    test(`${cell.title} is named everywhere`, IN_CI.includes(cell.title) ? {} : { tags: 'release' }, () =>
      checkCell(cell),
    );
  }

  test('a router that limits pings raises no alarm', { tags: 'release' }, async () => {
    const lab = await startMonitor();
    await lab.injectFault(parseFault('limit-pings router 10'));
    await lab.runUntil(2 * NAMED_WITHIN_MS);
    const events = lab.journal().filter(({ at }) => at > 0);
    expect(events.filter(({ cause }) => cause === 'target-missed')).not.toEqual([]);
    expect(events.filter(({ event, cause }) => event === 'alarm-raised' && cause !== 'node-slow')).toEqual([]);
    for (const host of HOSTS) expect((await qualityOn(lab, host)).faults).toEqual([]);
    expect((await lab.runCommand(OBSERVER, ['links', '--matrix'])).code).toBe(0);
  });
});

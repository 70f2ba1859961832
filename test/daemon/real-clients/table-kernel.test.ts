/** Compares what baton reports and does with what the clients of real servers get, for every row of `rows.ts`. */

import { existsSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { observe, type Observation } from './observe.js';
import { HARMLESS_CHANGES, OUTAGES, type Outage, type Row } from './rows.js';
import { NODES, type Family } from './site.js';

const NOTICED_WITHIN_MS = 15_000;
/** A client tries this often, so a package may turn green this long before a client is served again. */
const CLIENT_INTERVAL_MS = 1100;
const WATCH_MS = { ci: 18_000, release: 25_000 };
/** No row has clients on more ports, so a scan must not add any. */
const PORTS_MAX = 2;
const CI_TOOLS = ['sbin/nginx', 'sbin/dnsmasq'];
const ALL_TOOLS = [
  ...CI_TOOLS,
  'sbin/unbound',
  'bin/redis-server',
  'bin/fail2ban-server',
  'bin/nmap',
  'bin/socat',
  'sbin/openvpn',
];

/** Asserts that the package worked before the change, and that the change had its intended effect. */
function expectCaseReached({ error, samples, groups, filteredPackets, story }: Observation): void {
  expect(error, story).toBeNull();
  for (const { severity, activeNode } of samples.slice(0, NODES.length)) {
    expect({ severity, activeNode }, story).toEqual({ severity: null, activeNode: 'alpha' });
  }
  expect(filteredPackets, story).not.toBe(0);
  for (const { habit, only, fails, attempts } of groups) {
    if (habit === 'flood' || habit === 'syslog') continue;
    if (only !== 'after') expect(attempts[0], story).toMatchObject({ error: null });
    if (only !== 'before') expect(attempts.at(-1)?.at, story).toBeGreaterThan(NOTICED_WITHIN_MS);
    if (fails) expect(attempts.filter(({ at, error }) => at > 0 && error).length, story).toBeGreaterThan(2);
  }
}

function expectOutageNoticed({ outcome }: Outage, { changedAt, samples, groups, moves, story }: Observation): void {
  const { attempts } = groups.find(({ fails }) => fails)!;
  const lastFailureAt = attempts.findLast(({ error }) => error !== null)!.at;
  const late = samples.filter(({ at }) => at >= changedAt + NOTICED_WITHIN_MS);
  expect(late).not.toEqual([]);
  const greenInOutage = late.filter(({ at, severity }) => severity === null && at < lastFailureAt - CLIENT_INTERVAL_MS);
  expect(greenInOutage, story).toEqual([]);

  const isServedAgain = outcome === 'alpha' || outcome === 'beta';
  expect(attempts.at(-1)!.error === null, story).toBe(isServedAgain);
  for (const last of samples.slice(-NODES.length)) {
    expect(last, story).toMatchObject(isServedAgain ? { activeNode: outcome } : { severity: outcome });
  }
  if (outcome === 'beta') expect(moves, story).toEqual(['probe-failed']);
  else expect(moves.length, story).toBeLessThanOrEqual({ alpha: 2, critical: 1, warning: 0 }[outcome]);
}

function expectNoHarm({ mayMoveOnce }: Row, { samples, groups, moves, story }: Observation): void {
  const allowed = mayMoveOnce ? 1 : 0;
  expect(moves.filter((cause) => cause !== 'operator').length, story).toBeLessThanOrEqual(allowed);
  for (const node of NODES) {
    const isCritical = samples.filter((it) => it.node === node).map(({ severity }) => severity === 'critical');
    const pages = isCritical.filter((it, i) => it && !isCritical[i - 1]);
    expect(pages.length, story).toBeLessThanOrEqual(allowed);
    expect(isCritical.at(-1), story).toBe(false);
  }
  const failures = groups.flatMap(({ fails, attempts }) => (fails ? [] : attempts.filter(({ error }) => error)));
  expect(failures, story).toEqual([]);
  expect(Math.max(...samples.map(({ portCount }) => portCount)), story).toBeLessThanOrEqual(PORTS_MAX);
}

/** Runs the rows in one cluster. The rows of CI need only the tools that CI installs. */
function describeRows(title: string, rows: readonly (Row | Outage)[], family: Family, tier: 'ci' | 'release'): void {
  const missing = (tier === 'ci' ? CI_TOOLS : ALL_TOOLS).find((tool) => !existsSync(`/usr/${tool}`));
  const reason = kernelLabUnavailableReason() ?? (missing && `needs /usr/${missing}`);
  const options = tier === 'release' ? { tags: 'release' } : {};
  describe.skipIf(reason)(`${title} over IPv${family}${reason ? ` (${reason})` : ''}`, options, () => {
    let observations: Map<Row, Observation>;
    beforeAll(async () => {
      observations = await observe(rows, family, WATCH_MS[tier]);
    }, 280_000);

    for (const row of rows) {
      it(row.title, () => {
        const observation = observations.get(row)!;
        expectCaseReached(observation);
        if ('outcome' in row) expectOutageNoticed(row, observation);
        else expectNoHarm(row, observation);
      });
    }
  });
}

const CI_ROWS = [...OUTAGES, ...HARMLESS_CHANGES].filter(({ isInCi }) => isInCi);

describeRows('some outages and harmless changes', CI_ROWS, 4, 'ci');
for (const family of [4, 6] as const) {
  describeRows('all outages', OUTAGES, family, 'release');
  describeRows('all harmless changes', HARMLESS_CHANGES, family, 'release');
}

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { NodeNet } from '../../src/base/cluster.js';
import { watchStandbyFirewall } from '../../src/daemon/standby-firewall.js';
import type { FirewallRule } from '../../src/host/network/firewall.js';

const text = 'iifname "eth0" tcp dport 5432 drop';
const BLOCKING: FirewallRule[] = [{ table: 'inet filter', chain: 'input', listed: text, text }];

type Rules = FirewallRule[] | null;

function startWatch(standby = ['eth1'], nftables: Rules = []) {
  const host = { version: 1, nftables, legacy: [] as Rules };
  const reads = { nftables: 0, legacy: 0 };
  const read = (kind: keyof typeof reads) => async () => {
    reads[kind]++;
    return host[kind];
  };
  const reports: string[][] = [];
  const stop = watchStandbyFirewall(
    [{ net: 'public', primary: 'eth0', standby, addresses: [] } satisfies NodeNet],
    { version: async () => host.version, nftables: read('nftables'), legacy: read('legacy') },
    (gaps) => reports.push(gaps.map((it) => it.standby)),
  );
  onTestFinished(stop);
  return { host, reads, reports, stop };
}

const pass = (seconds: number) => vi.advanceTimersByTimeAsync(1000 * seconds);
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('nftables is read only after a change and at most every 5 s, and iptables-legacy once a minute', async () => {
  const { host, reads, reports, stop } = startWatch();
  await pass(121);
  expect(reads).toEqual({ nftables: 1, legacy: 3 });
  for (let second = 0; second < 20; second++) {
    host.version++;
    await pass(1);
  }
  expect(reads.nftables).toBe(5);
  stop();
  await pass(120);
  expect(reads).toEqual({ nftables: 5, legacy: 3 });
  expect(reports).toEqual([[]]);
});

test.each(['nftables', 'legacy'] as const)('a gap in %s lasts until a reading shows that it is gone', async (kind) => {
  const { host, reports } = startWatch();
  await pass(1);
  for (const [rules, expected] of [
    [BLOCKING, ['eth1']],
    [null, ['eth1']],
    [[], []],
  ] as [Rules, string[]][]) {
    if (rules !== null && rules.length === 0) host[kind] = rules;
    else Object.assign(host, { [kind]: rules, version: host.version + 1 });
    await pass(60);
    expect(reports.at(-1)).toEqual(expected);
  }
});

test('a firewall that has never been read is not reported as being without gaps', async () => {
  const { reads, reports } = startWatch(['eth1'], null);
  await pass(11);
  expect([reads.nftables, reports]).toEqual([3, []]);
});

test('a node without a standby interface reads nothing', async () => {
  const { reads } = startWatch([]);
  await pass(120);
  expect(reads).toEqual({ nftables: 0, legacy: 0 });
});

import { describe, expect, it } from 'vitest';
import { AddressOwnerObserver } from '../../../drivers/namespaces/watcher.js';

const ADDRESS = '10.77.0.100';
const nodes: Record<string, string> = { '02:00:00:00:00:01': 'alpha', '02:00:00:00:00:02': 'beta' };

function macOf(node: string): string {
  return Object.keys(nodes).find((mac) => nodes[mac] === node) ?? '02:00:00:00:00:ff';
}

/** Feeds the given replies to a new watcher. Probe rounds are 20 ms apart, and round 1 is at 20 ms. */
function watch(...answers: [node: string, round: number, at: number, watcher?: string][]): AddressOwnerObserver {
  const watch = new AddressOwnerObserver((mac) => nodes[mac] ?? null);
  const asked = new Map<string, number>();
  for (const [node, round, at, watcher = 'w'] of answers) {
    for (let r = (asked.get(watcher) ?? 0) + 1; r <= round; r++) {
      watch.handleReport(watcher, { round: r, asked: r * 20 });
    }
    asked.set(watcher, Math.max(round, asked.get(watcher) ?? 0));
    watch.handleReport(watcher, { who: ADDRESS, round, at, mac: macOf(node) });
  }
  return watch;
}

describe('S1: split brain detection', () => {
  it('two nodes that answer the same probe are reported as a split brain', () => {
    expect(watch(['alpha', 5, 100.2], ['beta', 5, 100.4]).overlaps(0)).toEqual([
      { address: ADDRESS, nodes: ['alpha', 'beta'], fromMs: 100, toMs: 100.4 },
    ]);
  });

  it("a split brain is detected even if the second node's reply arrives after the next probe", () => {
    expect(watch(['alpha', 5, 100.2], ['alpha', 6, 120.2], ['beta', 5, 121]).overlaps(0)).toHaveLength(1);
  });

  it('a failover between two probes is not reported as a split brain', () => {
    const seen = watch(['alpha', 5, 100.2], ['beta', 6, 120.2], ['beta', 7, 140.2]);
    expect(seen.overlaps(0)).toEqual([]);
    expect(seen.currentOwner(ADDRESS)).toBe('beta');
    expect(seen.allOwners(ADDRESS)).toEqual(['alpha', 'beta']);
  });

  it('a node that answers both before and after another node is a split brain, even if they are seen on different switches', () => {
    const seen = watch(['alpha', 5, 101, 'left'], ['beta', 5, 110, 'right'], ['alpha', 6, 121, 'left']);
    expect(seen.overlaps(100)).toEqual([{ address: ADDRESS, nodes: ['alpha', 'beta'], fromMs: 1, toMs: 21 }]);
  });

  it('an address that moves away and back over more than three probes is not reported as a split brain', () => {
    expect(watch(['alpha', 5, 100], ['beta', 7, 140], ['alpha', 9, 180]).overlaps(0)).toEqual([]);
  });

  it('replies from two NICs of one node, or from a host outside the cluster, are not reported as a split brain', () => {
    expect(watch(['alpha', 5, 100], ['alpha', 5, 100.1], ['stranger', 5, 100.2]).overlaps(0)).toEqual([]);
  });

  it('a split brain that continues over several probes is reported once', () => {
    const seen = watch(['alpha', 5, 100.2], ['beta', 5, 100.4], ['alpha', 6, 120.2], ['beta', 6, 120.4]);
    expect(seen.overlaps(0)).toEqual([{ address: ADDRESS, nodes: ['alpha', 'beta'], fromMs: 100, toMs: 120.4 }]);
  });
});

describe('the observed owner of an address', () => {
  it('an address has no observed owner before the first reply, or after three unanswered probes', () => {
    const seen = watch(['alpha', 5, 100]);
    expect(seen.currentOwner('10.77.0.101')).toBeNull();
    seen.handleReport('w', { round: 7, asked: 140 });
    expect(seen.currentOwner(ADDRESS)).toBe('alpha');
    seen.handleReport('w', { round: 8, asked: 160 });
    expect(seen.currentOwner(ADDRESS)).toBeNull();
  });
});

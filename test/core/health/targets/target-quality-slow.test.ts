import { describe, expect, it } from 'vitest';
import { measureTargetPaths, type MeasuredTargetPath } from '../../../../src/core/health/targets/target-quality.js';
import { ETHERTYPE_POLL, readEtherType } from '../../../../src/core/wire/ethernet.js';
import { Fabric, seededRandom, type FabricOptions } from '../fabric.js';

const PAIR = { alpha: { eth0: 'A' }, beta: { eth0: 'A' } };
const ROUTED = { net: { routed: true } } as const;

type Kind = 'ping' | 'arp';

/** A network whose router ignores the requests that `drops` selects. */
class Site extends Fabric {
  drops: (kind: Kind) => boolean = () => false;
  pings = 0;

  constructor(options: Partial<FabricOptions> = {}) {
    super({ nodes: PAIR, targets: ['10.77.0.254'], ...options });
    const perform = this.perform.bind(this);
    this.perform = (host, action) => {
      if (action.kind === 'send-echo' && host.name === 'alpha') this.pings++;
      const isArp = action.kind === 'send-frame' && readEtherType(action.bytes) !== ETHERTYPE_POLL;
      if (!(isArp || action.kind === 'send-echo') || !this.drops(isArp ? 'arp' : 'ping')) perform(host, action);
    };
    this.run(3000);
  }

  row(nic = 'eth0'): MeasuredTargetPath {
    const { env, state } = this.hosts['alpha']!;
    return measureTargetPaths({ env, state, now: this.now }, state.nics[nic]!)[0]!;
  }

  /** Runs for that long, and returns the states that alpha's row has had. */
  statesDuring(forMs: number): string[] {
    const states = new Set<string>();
    for (const end = this.now + forMs; this.now < end; this.run(250)) states.add(this.row().state);
    return [...states].sort();
  }

  /** Returns a token bucket that all nodes share, as a filter. */
  limit(perSecond: number, burst: number): () => boolean {
    let [tokens, at] = [burst, this.now];
    return () => {
      [tokens, at] = [Math.min(burst, tokens + ((this.now - at) * perSecond) / 1000), this.now];
      if (tokens < 1) return true;
      tokens--;
      return false;
    };
  }
}

function randomLoss(ratio: number, seed = 1): () => boolean {
  const random = seededRandom(seed);
  return () => random() < ratio;
}

describe("loss on the router's link", () => {
  it.each([
    ['a layer 2 network', 0.2, {}],
    ['a layer 2 network', 0.1, {}],
    ['a layer 2 network', 0.5, {}],
    ['a routed network', 0.2, ROUTED],
  ])('is reported on %s at %f, stays reported, and ends with the fault', (_, ratio, options) => {
    const site = new Site(options);
    expect(site.row()).toMatchObject({ state: 'clean', lossRatio: 0 });
    site.drops = randomLoss(ratio);
    site.until(25_000, () => site.row().state === 'lossy');
    expect(site.statesDuring(30_000)).toEqual(['lossy']);
    expect(site.row().lossRatio / ratio).toBeCloseTo(1, 0);
    expect(site.row().total.lost).toBeGreaterThan(0);
    site.drops = () => false;
    site.run(20_000);
    expect(site.row()).toMatchObject({ state: 'clean', lossRatio: 0 });
  });

  it('is not reported below the configured threshold', () => {
    const site = new Site({ net: { quality: { lossRatio: 0.4 } } });
    site.drops = randomLoss(0.1);
    expect(site.statesDuring(40_000)).toEqual(['clean', 'unknown']);
  });

  it('is not reported after one burst', () => {
    const site = new Site();
    site.drops = randomLoss(0.5);
    site.run(1000);
    site.drops = () => false;
    expect(site.statesDuring(35_000)).toEqual(['clean', 'unknown']);
    expect(site.row()).toMatchObject({ state: 'clean', total: { lost: 0 } });
  });
});

describe('a router that limits its replies', () => {
  it.each([
    ['pings', 1, 5, {}],
    ['pings', 8, 5, {}],
    ['pings', 8, 1, {}],
    ['pings and ARP', 5, 5, {}],
    ['pings and ARP', 4, 3, { nodes: { alpha: { eth0: 'A' } } }],
    ['pings on a routed network', 8, 5, ROUTED],
  ])('is not lossy if it limits %s to %i a second in bursts of %i', (limited, perSecond, burst, options) => {
    const site = new Site(options);
    const isOver = site.limit(perSecond, burst);
    site.drops = (kind) => (kind === 'ping' || limited === 'pings and ARP') && isOver();
    expect(site.statesDuring(60_000)).toEqual(['clean', 'unknown']);
    expect(site.row()).toMatchObject({ lossRatio: 0, total: { lost: 0 } });
  });

  it('raises no alarm on a node that gets no replies, because another node uses them all up', () => {
    const site = new Site();
    site.drops = site.limit(9, 1);
    site.run(30_000);
    const hosts = Object.values(site.hosts);
    expect(hosts.some(({ state }) => state.nics['eth0']!.targets['10.77.0.254']!.quality!.total.lost > 0)).toBe(true);
    expect(hosts.flatMap((host) => host.events('alarm-raised'))).toEqual([]);
  });

  it('is not lossy if it skips pings at random, but answers ARP', () => {
    const site = new Site();
    const isSkipped = randomLoss(0.3);
    site.drops = (kind) => kind === 'ping' && isSkipped();
    expect(site.statesDuring(40_000)).toEqual(['clean', 'unknown']);
    site.pings = 0;
    expect(site.statesDuring(20_000)).toEqual(['clean']);
    expect(site.pings).toBeLessThan(5 * 20);
  });
});

describe('a slow or silent router', () => {
  it.each([80, 160, 400, 430])('is slow after 10 s if its link adds %i ms', (delayMs) => {
    const site = new Site();
    site.targetDelayMs = { echo: delayMs, probe: delayMs };
    expect(site.statesDuring(9000)).not.toContain('slow');
    site.run(4000);
    expect(site.statesDuring(20_000)).toEqual(['slow']);
    expect(site.row().roundTripMs).toBeCloseTo(delayMs, -1);
    site.targetDelayMs = { echo: 0, probe: 0 };
    site.run(2000);
    expect(site.row().state).not.toBe('slow');
  });

  it.each([120, 300])('is not slow if it delays only pings, by %i ms', (delayMs) => {
    const site = new Site();
    site.targetDelayMs.echo = delayMs;
    expect(site.statesDuring(20_000)).toEqual(['clean']);
  });

  it('is dead after 3 s, and clean as soon as it returns, without a test', () => {
    const site = new Site();
    site.targetAlive = false;
    expect(site.statesDuring(2500)).toEqual(['clean']);
    site.run(1000);
    expect(site.statesDuring(20_000)).toEqual(['dead']);
    expect(site.row()).toMatchObject({ lossRatio: 1, roundTripMs: null });
    site.targetAlive = true;
    site.run(1500);
    expect(site.statesDuring(5000)).toEqual(['clean']);
  });

  it('is unknown to a standby that has stopped asking it', () => {
    const site = new Site({ nodes: { alpha: { eth0: 'A', eth1: 'A' } } });
    expect(site.row('eth1').state).toBe('clean');
    site.targetAlive = false;
    site.run(20_000);
    expect([site.row().state, site.row('eth1').state]).toEqual(['dead', 'unknown']);
  });
});

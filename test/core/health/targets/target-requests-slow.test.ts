import { describe, expect, it } from 'vitest';
import * as health from '../../../../src/core/health/health.js';
import { decodeArp } from '../../../../src/core/wire/arp.js';
import { decodeEthernet, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../../../src/core/wire/ethernet.js';
import { isMulticastMac } from '../../../../src/core/wire/mac.js';
import { decodeNdp } from '../../../../src/core/wire/ndp.js';
import { DEFAULT_TIMING, Fabric, FAST_TIMING, type FabricOptions } from '../fabric.js';

const ROUTER = '10.77.0.254';
const PAIR = { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'A', eth1: 'B' } };
const SINGLE = { alpha: { eth0: 'A', eth1: 'B' } };

/** A request to a ping target. A ping has no `sender`. */
interface Request {
  at: number;
  nic: string;
  target: string;
  sender?: string;
  isBroadcast?: boolean;
}

/** A network that records the requests to its ping targets, and loses those that `drops` selects. */
class Site extends Fabric {
  requests: Request[] = [];
  drops: (request: Request) => boolean = () => false;

  constructor(options: Partial<FabricOptions> = {}) {
    super({ nodes: PAIR, targets: [ROUTER], ...options });
    const perform = this.perform.bind(this);
    this.perform = (host, action) => {
      const about = action.kind === 'send-frame' ? readRequest(action.bytes) : action.kind === 'send-echo' && action;
      if (about && 'nic' in action) {
        const request = { ...about, at: this.now, nic: `${host.name}/${action.nic}` };
        this.requests.push(request);
        if (this.drops(request)) return;
      }
      perform(host, action);
    };
  }

  /** Runs for that long, and returns the requests that were sent meanwhile. */
  watch(forMs: number): Request[] {
    const first = this.requests.length;
    this.run(forMs);
    return this.requests.slice(first);
  }

  answers(nic: string, target = ROUTER): boolean | undefined {
    const { env, state } = this.hosts['alpha']!;
    return health.status(env, state, this.now).nics.find(({ name }) => name === nic)!.targets[target]?.answers;
  }

  wasAnyNicDown(): boolean {
    const entries = Object.values(this.hosts).flatMap(({ journal }) => journal);
    return entries.some((entry) => 'to' in entry && entry.to === 'down');
  }
}

function readRequest(bytes: Uint8Array): Pick<Request, 'target' | 'sender' | 'isBroadcast'> | null {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') return null;
  const isBroadcast = isMulticastMac(frame.destination);
  const arp = frame.etherType === ETHERTYPE_ARP ? decodeArp(frame.payload) : '';
  if (typeof arp !== 'string') return { target: arp.tpa, sender: arp.spa, isBroadcast };
  const ndp = frame.etherType === ETHERTYPE_IPV6 ? decodeNdp(frame.payload) : '';
  return typeof ndp === 'string' ? null : { target: ndp.target, sender: ndp.source, isBroadcast };
}

const isClaim = ({ sender }: Request): boolean => sender === '0.0.0.0' || sender === '::';
const isPing = ({ sender }: Request): boolean => sender === undefined;
const isBorrowed = ({ nic, sender }: Request): boolean => nic === 'alpha/eth1' && sender === '10.77.0.1';
const routers = (count: number): string[] => Array.from({ length: count }, (_, i) => `10.77.0.${254 - i}`);

/** Returns the most requests that one NIC sent within any second. */
function peakPerSecond(requests: Request[]): number {
  const following = (first: Request): number =>
    requests.filter(({ nic, at }) => nic === first.nic && at >= first.at && at < first.at + 1000).length;
  return Math.max(0, ...requests.map(following));
}

describe('a ping target that reboots', () => {
  it.each([
    ['IPv4', ROUTER],
    ['IPv6', 'fd77::fe'],
  ])('sees no claim to its %s address, whenever it goes and however long it stays away', (_, target) => {
    const site = new Site({ targets: [target], withoutLinkLocal: true });
    site.run(2000);
    for (const awayMs of [30, 130, 270, 420, 610, 1150, 2950, 3300, 6000]) {
      site.targetAlive = false;
      // A reply may still be on its way.
      site.run(1);
      expect(site.watch(awayMs).filter(isClaim)).toEqual([]);
      site.targetAlive = true;
      site.run(2037);
      expect([site.answers('eth0', target), site.answers('eth1', target)]).toEqual([true, true]);
    }
    expect(site.wasAnyNicDown()).toBe(false);
  });

  it.each([
    ['joined', true],
    ['separate', false],
  ])('sees no claim from nodes that start before it, on %s switches', (_, trunk) => {
    const site = new Site();
    Object.assign(site, { targetAlive: false, trunk });
    const requests = site.watch(5000);
    expect(requests.length).toBeGreaterThan(0);
    expect(requests.filter((it) => isClaim(it) || isBorrowed(it))).toEqual([]);
  });

  it('sees no claim after a reply that waited for a stalled daemon', () => {
    const site = new Site();
    site.run(2000);
    site.drops = isPing;
    const alpha = site.hosts['alpha']!;
    const waits = (): boolean => 'waitingPace' in alpha.state.nics['eth1']!.targets[ROUTER]!.probes.role;
    site.until(2000, waits);
    expect(waits()).toBe(true);
    Object.assign(site, { now: site.now + 1500, requests: [] });
    alpha.handleInput({ kind: 'echo-answered', nic: 'eth0', target: ROUTER });
    expect(site.requests).toEqual([]);
  });

  it("is not told a standby's MAC address for the node's address", () => {
    const site = new Site();
    site.run(2000);
    site.targetAlive = false;
    site.run(2000);
    const requests = site.watch(3000);
    site.targetAlive = true;
    expect([...requests, ...site.watch(3000)].filter(isBorrowed)).toEqual([]);
  });

  it('costs no interface its health if it is the last of many targets to return', () => {
    const site = new Site({ targets: routers(6) });
    site.run(3000);
    site.drops = () => true;
    site.run(6000);
    site.drops = ({ target }) => target !== ROUTER;
    site.run(15_000);
    expect([site.answers('eth0'), site.answers('eth1'), site.wasAnyNicDown()]).toEqual([true, true, false]);
  });
});

describe('a standby interface', () => {
  it.each([1, 2])('is marked down if it alone does not reach the only live target of %i', (count) => {
    const site = new Site({ targets: routers(count) });
    site.drops = ({ target }) => target !== ROUTER;
    site.run(5000);
    expect(site.watch(2000).filter(isBorrowed)).toEqual([]);
    site.drops = ({ nic, target }) => nic === 'alpha/eth1' || target !== ROUTER;
    site.run(2000);
    expect(site.verdicts()).toMatchObject({ 'alpha/eth0': 'up', 'alpha/eth1': 'down unreachable' });
    site.run(3000);
    site.drops = () => false;
    site.run(1500);
    expect(site.answers('eth1')).toBe(true);
  });

  it.each([1, 3])('shows that the primary has failed, although poll frames pass, with %i targets', (count) => {
    const site = new Site({ nodes: SINGLE, targets: routers(count) });
    site.run(3000);
    site.drops = ({ nic }) => nic === 'alpha/eth0';
    const first = site.requests.length;
    expect(site.until(5000, () => site.verdicts()['alpha/eth0'] === 'down unreachable')).toBeLessThan(700);
    const requests = site.requests.slice(first);
    const borrowed = requests.find(isBorrowed)!;
    expect(borrowed.isBroadcast).toBe(false);
    const repair = requests.find((it) => it.nic === 'alpha/eth0' && it.at > borrowed.at && it.at < borrowed.at + 1);
    expect(repair).toMatchObject({ sender: '10.77.0.1', target: borrowed.target });
  });

  it('shows that the primary has failed if the target ignores pings', () => {
    const site = new Site({ side: 'B' });
    site.drops = isPing;
    site.run(2000);
    site.trunk = false;
    expect(site.until(5000, () => site.verdicts()['alpha/eth0'] === 'down unreachable')).toBeLessThan(1000);
  });

  it('finds a target that the primary has never reached', () => {
    const site = new Site({ nodes: SINGLE, side: 'B' });
    site.trunk = false;
    site.run(4000);
    expect(site.requests.find(({ nic }) => nic === 'alpha/eth1')).toMatchObject({ sender: '10.77.0.0' });
    expect(site.verdicts()).toMatchObject({ 'alpha/eth0': 'down unreachable' });
  });
});

describe('the rate of requests', () => {
  it.each([
    [1, 'default', DEFAULT_TIMING],
    [12, 'default', DEFAULT_TIMING],
    [3, 'fast', FAST_TIMING],
  ])('with %i targets and %s timing is one a second at idle, and never more than ten', (count, _, timing) => {
    const site = new Site({ nodes: SINGLE, targets: routers(count), timing });
    site.run(5000);
    expect(routers(count).map((target) => site.answers('eth1', target))).not.toContain(false);
    expect(peakPerSecond(site.watch(3000).filter((it) => !isPing(it)))).toBe(1);
    site.targetAlive = false;
    site.run(6000);
    expect(peakPerSecond(site.watch(4000))).toBe(1);
    site.targetAlive = true;
    site.run(4000);
    expect(peakPerSecond(site.requests.filter((it) => !isPing(it)))).toBeLessThanOrEqual(10);
    expect([site.answers('eth0'), site.answers('eth1'), site.wasAnyNicDown()]).toEqual([true, true, false]);
  });

  it.each([0, 1, 4])('falls if the router answers only %i pings a second', (limit) => {
    const site = new Site();
    let answeredAt = -Infinity;
    site.drops = (request) => {
      if (!isPing(request)) return false;
      if (request.at - answeredAt < 1000 / limit || limit === 0) return true;
      answeredAt = request.at;
      return false;
    };
    site.run(5000);
    const requests = site.watch(22_000).filter(({ nic }) => nic.startsWith('alpha'));
    expect(requests.filter(isPing).length).toBeLessThan(22);
    expect(requests.filter(({ isBroadcast }) => isBroadcast)).toEqual([]);
    expect([site.answers('eth0'), site.answers('eth1'), site.wasAnyNicDown()]).toEqual([true, true, false]);
    site.drops = () => false;
    site.run(17_000);
    expect(site.watch(2000).filter((it) => it.nic === 'alpha/eth0' && !isPing(it))).toEqual([]);
  });
});

import { describe, expect, it } from 'vitest';
import type { Action } from '../../src/action.js';
import { start } from '../../src/health/start.js';
import { reviewWaysOut } from '../../src/health/way-out.js';
import type { Ms, Route } from '../../src/input.js';
import { cluster, noteHost, ordinaryKernel, worldOf } from '../takeover/stand.js';

/** A node with default routes of both families over eth0, looked at each second. */
function node(targets: string[] = []) {
  const world = worldOf(cluster({ targets }));
  const kernel = ordinaryKernel();
  const state = start(world, 0);
  for (const nic of Object.values(state.nics)) nic.link = 'up';
  const out: Action[] = [];
  let now: Ms = 0;
  const pass = (ms: Ms): string[] => {
    noteHost(world, kernel.look(['eth0', 'eth1']));
    for (const until = now + ms; now < until; now += 1000) reviewWaysOut({ world, state, now, out });
    return Object.values(state.alarms).map(({ text }) => text);
  };
  const remove = (goes: (route: Route) => boolean): Route[] => {
    const gone = kernel.routes.filter(goes);
    for (const route of gone) kernel.routes.splice(kernel.routes.indexOf(route), 1);
    return gone;
  };
  return { state, kernel, pass, remove };
}

const GONE = 'is gone from all NICs of the cluster file; if that is meant, restart batond';

describe('the way out', () => {
  it('is told once it has been gone for five seconds, and until it is back', () => {
    const { kernel, pass, remove } = node();
    expect(pass(10_000)).toEqual([]);
    const gone = remove(({ destination }) => destination === '0.0.0.0/0');
    expect(pass(5000)).toEqual([]);
    expect(pass(1000)).toEqual([`nobody beyond the router is reached: the IPv4 default route via 10.77.0.254 ${GONE}`]);
    kernel.routes.push(...gone);
    expect(pass(1000)).toEqual([]);
  });

  it('is each family of its own, and each table', () => {
    const { kernel, pass, remove } = node();
    kernel.routes.push({ ...kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!, table: 77 });
    pass(1000);
    remove(({ destination, table }) => destination === '::/0' || table === 77);
    expect(pass(6000)).toHaveLength(2);
  });

  it('was never there: that is meant', () => {
    const { pass, remove } = node();
    remove(({ destination }) => destination.endsWith('/0'));
    expect(pass(10_000)).toEqual([]);
  });

  it.each([
    ['answers', 0, 0],
    ['has missed more than a poll or two', 20, 1],
  ])('leads over a router that is a target and %s', (_, missed, alarms) => {
    const { state, pass } = node(['10.77.0.254']);
    const asked = { since: 0, askedAt: 0, answeredAt: 0, missed, lossNow: 0, lossHeld: 0 };
    state.nics['eth1']!.targets['10.77.0.254'] = { ...asked, byProbe: true, owesProbes: true, shunsEchoes: false };
    expect(pass(6000)).toHaveLength(alarms);
  });
});

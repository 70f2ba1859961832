import { describe, expect, it } from 'vitest';
import { PACKAGE_ROUTE_PROTOCOL } from '../../../../src/base/configured/routed.js';
import type { Ms } from '../../../../src/base/time.js';
import type { Action } from '../../../../src/core/action.js';
import { initialState } from '../../../../src/core/health/initial-state.js';
import {
  isDefaultRouteLossReported,
  updateDefaultRouteAlarms,
} from '../../../../src/core/health/routes/default-route.js';
import { newPingTargetTracker } from '../../../../src/core/health/targets/target-path.js';
import type { Route } from '../../../../src/core/input.js';
import { makeBenchCluster, recordHostObservation, makeTypicalKernel, makeBenchWorld } from '../../takeover/bench.js';

/** Creates a node with IPv4 and IPv6 default routes through eth0, which are checked every second. */
function node(targets: string[] = []) {
  const env = makeBenchWorld(makeBenchCluster({ targets }));
  const kernel = makeTypicalKernel();
  const state = initialState(env, 0);
  for (const nic of Object.values(state.nics)) nic.link = 'up';
  const out: Action[] = [];
  let now: Ms = 0;
  const pass = (ms: Ms): string[] => {
    recordHostObservation(env, kernel.observeHost(['eth0', 'eth1']));
    for (const until = now + ms; now < until; now += 1000) updateDefaultRouteAlarms({ env, state, now, out });
    return Object.values(state.alarms).map(({ text }) => text);
  };
  const remove = (goes: (route: Route) => boolean): Route[] => {
    const gone = kernel.routes.filter(goes);
    for (const route of gone) kernel.routes.splice(kernel.routes.indexOf(route), 1);
    return gone;
  };
  return { state, kernel, pass, remove };
}

const GONE = 'has disappeared from all interfaces that baton manages. If you removed it on purpose, restart batond';

describe('default route monitoring', () => {
  it('an alarm is raised once the default route has been missing for five seconds, and clears when the route returns', () => {
    const { kernel, pass, remove } = node();
    expect(pass(10_000)).toEqual([]);
    const gone = remove(({ destination }) => destination === '0.0.0.0/0');
    expect(pass(5000)).toEqual([]);
    expect(pass(1000)).toEqual([
      `this node cannot reach other subnets: the IPv4 default route via 10.77.0.254 ${GONE}`,
    ]);
    kernel.routes.push(...gone);
    expect(pass(1000)).toEqual([]);
  });

  it('a missing default route is reported separately for each address family and routing table', () => {
    const { kernel, pass, remove } = node();
    kernel.routes.push({ ...kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!, table: 77 });
    pass(1000);
    remove(({ destination, table }) => destination === '::/0' || table === 77);
    expect(pass(6000)).toHaveLength(2);
  });

  it("a package's default route may leave, while the host's own may not", () => {
    const { kernel, pass, remove } = node();
    kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!.protocol = PACKAGE_ROUTE_PROTOCOL;
    pass(1000);
    remove(({ destination }) => destination.endsWith('/0'));
    expect(pass(10_000)).toEqual([expect.stringContaining('IPv6')]);
  });

  it.each([
    { why: 'is on the renamed primary', others: [4 as const], alarms: 0 },
    { why: 'is on no interface', others: [], alarms: 1 },
  ])('a route from before the boot that $why raises $alarms alarms', ({ others, alarms }) => {
    const { state, pass, remove } = node();
    remove(({ destination }) => destination.endsWith('/0'));
    state.storedDefaultRoutes = [{ family: 4, net: state.nics['eth0']!.net, via: ['10.77.0.254'] }];
    state.nics['eth0']!.link = 'missing';
    pass(1000);
    state.otherDefaultRoutes = others;
    expect(pass(10_000)).toHaveLength(alarms);
    expect(isDefaultRouteLossReported(state, 4)).toBe(alarms > 0);
  });

  it("a route on another program's interface does not replace one that this daemon has seen", () => {
    const { state, pass, remove } = node();
    pass(1000);
    remove(({ destination }) => destination === '0.0.0.0/0');
    state.otherDefaultRoutes = [4];
    expect(pass(10_000)).toHaveLength(1);
  });

  it('no alarm is raised for a default route that never existed', () => {
    const { pass, remove } = node();
    remove(({ destination }) => destination.endsWith('/0'));
    expect(pass(10_000)).toEqual([]);
  });

  it.each([
    ['answers', 0, 0],
    ['has missed more than a poll or two', 20, 1],
  ])(
    'a default gateway that is also a ping target raises an alarm only if it stops answering (it %s)',
    (_, missed, alarms) => {
      const { state, pass } = node(['10.77.0.254']);
      const target = (state.nics['eth1']!.targets['10.77.0.254'] = newPingTargetTracker(0));
      Object.assign(target.contact, { askedAt: 0, answeredAt: 0, missed });
      target.probes.role = { is: 'addressless', isSilenceEvidence: true };
      expect(pass(6000)).toHaveLength(alarms);
    },
  );
});

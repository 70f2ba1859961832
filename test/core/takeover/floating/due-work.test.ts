/** S23: the work on virtual IPs must not depend on the kind of input that happens to arrive. */

import { expect, it } from 'vitest';
import { FLOATING_V4, FloatingBench, packageWithAddresses, versionInFirstTerm } from './floating-bench.js';

it('S23: an address is not renewed while less than a second of the lease is left', () => {
  const bench = new FloatingBench({ fence: 'lifetime' }).start();
  bench.grant({ web: 1 }, 1900);
  expect(bench.addresses()).toHaveLength(2);
  bench.now += 1600;
  bench.orders.length = 0;
  bench.observe();
  expect(bench.orders).toEqual([]);
  bench.renew(1900);
  expect(bench.orders).toHaveLength(2);
});

it('S23: a relay report that is due is repeated on any input', () => {
  const bench = new FloatingBench().start();
  bench.grant({ web: 1 });
  const giver = { node: 'alpha', epoch: versionInFirstTerm(1), relay: 'run' } as const;
  bench.servingPermission.may = {};
  bench.servingPermission.clusterState = {
    ...bench.servingPermission.clusterState!,
    digest: bench.env.cluster.digest,
    version: versionInFirstTerm(2),
    placements: { web: { node: 'beta', epoch: versionInFirstTerm(2), state: 'run', giver } },
  };
  bench.wake();
  expect(bench.sentToPeers).toHaveLength(1);
  bench.now = bench.state.relays!.repeatAt!;
  bench.handleInput({ kind: 'frame-received', nic: 'eth0', bytes: new Uint8Array(60) });
  expect(bench.sentToPeers).toHaveLength(2);
});

it('S23: all overdue rounds of a MAC test are sent on the first input after a stall', () => {
  const web = packageWithAddresses('web', FLOATING_V4);
  for (const resource of web.resources) Object.assign(resource, { mac: '02:00:5e:00:01:10' });
  const bench = new FloatingBench({ packages: [web] });
  bench.peers = ['beta'];
  bench.refuses = (step) => step.do === 'add-macvlan';
  bench.start().grant({ web: 1 });
  const roundsSent = () => Object.values(bench.state.floating.macTests.own).map(({ asking }) => asking?.sent);
  expect(roundsSent()).toEqual([1]);
  bench.now += 151;
  // Nothing else is due, so the step skips the evaluation of the addresses.
  bench.state.floating.lookAt = null;
  bench.handleInput({ kind: 'stalled', forMs: 151 });
  expect(roundsSent()).toEqual([3]);
});

import { expect, test } from 'vitest';
import { makeTypicalKernel } from '../bench.js';
import { FloatingBench, FLOATING_V4, type GateOrder, packageWithAddresses } from './floating-bench.js';

const packages = [packageWithAddresses('web', FLOATING_V4)];

test('the gate guards an address from keepalived as soon as baton has adopted it', () => {
  const kernel = makeTypicalKernel();
  const { addresses } = kernel.nics['eth0']!;
  addresses.push({ family: 4, local: FLOATING_V4, prefixLength: 32, scope: 0, flags: 0, validS: 60 });
  const bench = new FloatingBench({ packages }, kernel);
  const writes: GateOrder[] = [];
  bench.gateAnswer = (order) => (writes.push(order), { ok: true });
  bench.start([FLOATING_V4]).grant({ web: 5 });
  expect(writes[0]!.ungated).toEqual([FLOATING_V4]);
  bench.pass(1);
  expect(bench.job().state).toBe('running');
  expect(writes.at(-1)!.held).toEqual([FLOATING_V4]);
  expect(writes.at(-1)!.ungated).toBeUndefined();
});

test.each([
  [false, 'running'],
  [true, 'halted'],
])(
  'O8: after "cluster run" with force: %s, a package that returns is %s before any probe could end',
  (force, state) => {
    const bench = new FloatingBench({ packages }).start([]);
    bench.grant({ web: 5 });
    bench.pass(1000);
    bench.grant({});
    bench.pass(1000);
    bench.handleInput({ kind: 'operator-asked', id: 1, request: { ask: 'cluster-run', force } });
    bench.grant({ web: 9 });
    bench.pass(100);
    expect(bench.job().state).toBe(state);
    bench.pass(400);
    expect(bench.job().state).toBe('running');
  },
);

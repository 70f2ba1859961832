import { expect, test } from 'vitest';
import type { Input, NicObservation } from '../../../src/core/input.js';
import { RecordedHost } from '../../../src/simulation/replay/recorded-host.js';

const seen = (carrier: boolean): Input => {
  const none = { addresses: [], routes: [], neighbours: [], groups: [], settings: {}, children: [] };
  const nic: NicObservation = {
    nic: 'eth0',
    ifindex: 2,
    mac: '02:00:00:00:00:01',
    mtu: 1500,
    linkType: 1,
    admin: true,
    carrier,
    ...none,
  };
  return { kind: 'host-observed', nics: [nic], missing: [] };
};

test('in a replay, the lock-free carrier poll takes precedence over a later kernel observation of the NIC', () => {
  const host = new RecordedHost(false, () => 0);
  const carrier = (): boolean[] => [...host.nics()].map((nic) => nic.carrier);
  host.handleInput(seen(false));
  expect(carrier()).toEqual([false]);
  host.handleInput({ kind: 'carrier-changed', nic: 'eth0', state: 'up' });
  expect(carrier()).toEqual([true]);
  host.handleInput(seen(false));
  expect(carrier()).toEqual([true]);
  host.handleInput({ kind: 'carrier-changed', nic: 'eth0', state: 'down' });
  host.handleInput(seen(true));
  expect(carrier()).toEqual([false]);
});

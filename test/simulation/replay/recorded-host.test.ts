import { expect, test } from 'vitest';
import { RecordedHost } from '../../../src/drill/replay/recorded-host.js';
import type { Input, NicObservation } from '../../../src/input.js';

const seen = (carrier: boolean): Input => {
  const none = { addresses: [], routes: [], neighbours: [], groups: [], settings: {}, children: [] };
  const nic: NicObservation = {
    ...{ nic: 'eth0', ifindex: 2, mac: '02:00:00:00:00:01', mtu: 1500, linkType: 1 },
    ...{ admin: true, carrier, ...none },
  };
  return { kind: 'host-observed', nics: [nic], missing: [] };
};

test('a NIC has its carrier since the lock-free poll saw it, whatever the kernel said of it later', () => {
  const host = new RecordedHost(false, () => 0);
  const carrier = (): boolean[] => [...host.nics()].map((nic) => nic.carrier);
  host.take(seen(false));
  expect(carrier()).toEqual([false]);
  host.take({ kind: 'carrier-changed', nic: 'eth0', state: 'up' });
  expect(carrier()).toEqual([true]);
  host.take(seen(false));
  expect(carrier()).toEqual([true]);
  host.take({ kind: 'carrier-changed', nic: 'eth0', state: 'down' });
  host.take(seen(true));
  expect(carrier()).toEqual([false]);
});

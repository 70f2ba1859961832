/** Tests what the simulator's bonds lack: two VLANs, an ARP monitor, a refusing kernel, and a port outside its aggregate. */

import { expect, test } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import type { LagPort } from '../../../../src/core/input.js';
import type { BondObservation } from '../../../../src/core/io/bond-io.js';
import { Fabric, type FabricHost } from '../fabric.js';

const ACTIVE: LagPort = { nic: 'eth0', state: 'active' };
const BACKUP: LagPort = { nic: 'eth1', state: 'backup' };

/** One node has two VLANs on a bond, whose active port never changes. */
class BondedFabric extends Fabric {
  backupVlans = ['vlan7', 'vlan8'];
  readonly requestedPorts: string[] = [];

  constructor() {
    const nodes = { alpha: { vlan7: 'A', vlan8: 'storage:A' } };
    super({ nodes, targets: ['10.77.0.254'], aimed: 'public', net: { bondPorts: 'steer' } });
  }

  observeBond(settings: Partial<BondObservation>, ports = [ACTIVE, BACKUP]) {
    const alpha = this.hosts['alpha']!;
    const bond: BondObservation = { name: 'bond0', mode: 'active-backup', hasArpMonitor: false, ...settings };
    const nics = Object.values(alpha.host).map((nic) => Object.assign(nic, { bond, ports }));
    alpha.handleInput({ kind: 'host-observed', nics, missing: [] });
  }

  override perform(host: FabricHost, action: Action) {
    if (action.kind === 'set-active-port') this.requestedPorts.push(action.port);
    if (action.kind === 'send-echo' || action.kind === 'journal') super.perform(host, action);
    if (
      action.kind === 'send-frame' &&
      this.backupVlans.includes(action.nic) &&
      !this.card(`alpha/${action.nic}`).dropOut
    ) {
      host.handleInput({ kind: 'port-frame-received', nic: action.nic, port: 'eth1', bytes: action.bytes });
    }
  }
}

test.each([
  { why: 'the backup carries both VLANs; the ignored request is withdrawn', requested: ['eth1', 'eth0'] },
  { why: 'the backup never had the other VLAN', first: ['vlan7'], later: ['vlan7'], requested: [] },
  { why: 'the backup has lost the other VLAN', later: ['vlan7'], requested: [] },
  { why: 'the bond has an ARP monitor', bond: { hasArpMonitor: true }, requested: [] },
])('a dead VLAN on the active port requests $requested if $why', ({ first, later, bond = {}, requested }) => {
  const fabric = new BondedFabric();
  fabric.observeBond(bond);
  for (const vlans of [first, later]) {
    fabric.backupVlans = vlans ?? fabric.backupVlans;
    fabric.run(5000);
  }
  fabric.card('alpha/vlan7').dropOut = true;
  fabric.run(5000);
  expect(fabric.requestedPorts).toEqual(requested);
});

test('a port is reported after ten seconds outside its aggregate, until it joins', () => {
  const fabric = new BondedFabric();
  const verdicts = () => fabric.hosts['alpha']!.events('port-health', 'vlan7').map(({ to }) => to);
  fabric.observeBond({ mode: 'lacp' }, [ACTIVE, { ...BACKUP, isOutsideAggregate: true }]);
  fabric.run(9000);
  expect(verdicts()).toEqual([]);
  fabric.run(2000);
  fabric.observeBond({ mode: 'lacp' }, [ACTIVE, { ...BACKUP, state: 'active' }]);
  expect(verdicts()).toEqual(['failed not-aggregated', 'untested']);
});

test.each([
  { why: 'the driver listens', bond: {}, verdict: { health: 'failed', reason: 'deaf' } },
  { why: 'the driver has no socket', bond: { isUntestable: true as const }, verdict: { health: 'untested' } },
])('a backup that falls silent is $verdict.health if $why', ({ bond, verdict }) => {
  const fabric = new BondedFabric();
  fabric.observeBond({});
  fabric.run(5000);
  fabric.backupVlans = [];
  fabric.observeBond(bond);
  fabric.run(5000);
  expect(fabric.hosts['alpha']!.state.nics['vlan7']!.bond!.ports[1]!.verdict).toEqual(verdict);
});

test.each([
  { why: 'its ports can be tested', bond: {}, requested: ['eth1', 'eth0'] },
  {
    why: 'it has just lost its socket, and with it all evidence',
    bond: { isUntestable: true as const },
    requested: [],
  },
])('a bond whose target and backup fall silent requests $requested if $why', ({ bond, requested }) => {
  const fabric = new BondedFabric();
  fabric.observeBond({});
  fabric.run(5000);
  fabric.backupVlans = [];
  fabric.observeBond(bond);
  fabric.card('alpha/vlan7').dropOut = true;
  fabric.run(5000);
  expect(fabric.requestedPorts).toEqual(requested);
});

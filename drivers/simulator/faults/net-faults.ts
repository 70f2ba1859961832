/**
 * Injects faults between nodes: blocked traffic and partitions, a conflicting host that claims an address, and failures
 * of the arbiter or the serial line.
 */

import { ipFamily } from '../../../src/base/ip.js';
import { gratuitousArpReply, gratuitousArpRequest } from '../../../src/core/wire/arp.js';
import { unsolicitedAdvertisement } from '../../../src/core/wire/ndp.js';
import { isDiskOnlyFault, type ArbiterFault, type SerialFault } from '../../scenario/scenario.js';
import type { Arbiter } from '../arbiter/arbiter.js';
import type { SharedDisk } from '../arbiter/shared-disk.js';
import type { Client } from '../clients/client.js';
import type { Host } from '../host/host.js';
import type { Network } from '../network/network.js';
import type { SerialWire } from '../network/serial-wire.js';
import type { HealFault } from '../wire.js';
import { addAddressManually } from './node-faults.js';

/** Used in place of a node name, this refers to the client host that runs the arbiter. */
const ARBITER = 'arbiter';

export function hostNamed(network: Network, name: string): Host {
  const host = name === ARBITER ? network.arbiter?.host : network.hosts.get(name);
  if (!host) throw new Error(`the topology has no node "${name}"`);
  return host;
}

/** Blocks all frames from one host to another. Blocks are cumulative, so each must be healed separately. */
export function blockTraffic(network: Network, from: string, to: string): HealFault {
  if (network.sharedDisk !== null && (from === ARBITER || to === ARBITER)) {
    return network.sharedDisk.cutOff(from === ARBITER ? to : from);
  }
  const receiver = hostNamed(network, to);
  const macs = [...hostNamed(network, from).nics.values()].map((nic) => nic.mac);
  for (const mac of macs) receiver.deafTo.set(mac, (receiver.deafTo.get(mac) ?? 0) + 1);
  network.sim.changed();
  return () => {
    for (const mac of macs) {
      const left = (receiver.deafTo.get(mac) ?? 0) - 1;
      if (left > 0) receiver.deafTo.set(mac, left);
      else receiver.deafTo.delete(mac);
    }
    network.sim.changed();
  };
}

export function partitionNetwork(network: Network, groups: readonly (readonly string[])[]): HealFault {
  const heals: HealFault[] = [];
  for (const [n, group] of groups.entries()) {
    for (const [m, other] of groups.entries()) {
      if (n !== m) for (const from of group) for (const to of other) heals.push(blockTraffic(network, from, to));
    }
  }
  return () => {
    for (const heal of heals) heal();
  };
}

export function injectAddressConflict(client: Client, address: string): HealFault {
  const { nic, host } = client;
  const heal = addAddressManually(host, nic, address);
  if (ipFamily(address) === 4) {
    nic.transmitBytes(gratuitousArpRequest(nic.mac, address));
    nic.transmitBytes(gratuitousArpReply(nic.mac, address));
  } else {
    nic.transmitBytes(unsolicitedAdvertisement(nic.mac, address, false));
  }
  return heal;
}

export function injectEtcdFault(arbiter: Arbiter | null, fault: ArbiterFault): HealFault | null {
  if (!arbiter) throw new Error('the topology has no arbiter');
  if ('member' in fault) throw new Error('the simulator does not model individual members of the arbiter');
  if (isDiskOnlyFault(fault)) {
    throw new Error(`the fault ${fault.fault} needs a disk arbiter, but this cluster has none`);
  }
  switch (fault.fault) {
    case 'arbiter-off':
      arbiter.stop();
      return () => arbiter.start();
    case 'arbiter-freeze':
      arbiter.freeze();
      return () => arbiter.thaw();
    case 'arbiter-slow':
      arbiter.slowMs = fault.byMs;
      return () => (arbiter.slowMs = 0);
    case 'arbiter-forget':
      arbiter.forget();
      return null;
    case 'arbiter-backup':
      arbiter.backUp();
      return null;
    case 'arbiter-restore':
      arbiter.restore();
      return null;
  }
}

export function injectSharedDiskFault(disk: SharedDisk, fault: ArbiterFault): HealFault | null {
  const become = (state: SharedDisk['state']): HealFault => {
    disk.state = state;
    return () => (disk.state = 'well');
  };
  switch (fault.fault) {
    case 'arbiter-off':
      return become('dead');
    case 'arbiter-read-only':
      return become('read-only');
    case 'arbiter-full':
      return become('full');
    case 'arbiter-foreign':
      return become('foreign');
    case 'arbiter-freeze':
      disk.freeze();
      return () => disk.thaw();
    case 'arbiter-slow':
      disk.slowMs = fault.byMs;
      return () => (disk.slowMs = 0);
    case 'arbiter-stale':
      disk.startStaleReads();
      return () => disk.stopStaleReads();
    case 'arbiter-torn':
      disk.corruptBlock(fault.node);
      return null;
    case 'arbiter-backup':
    case 'arbiter-restore':
      throw new Error(`the fault ${fault.fault} needs an etcd arbiter, but this cluster uses a disk arbiter`);
    case 'arbiter-forget':
      disk.forget();
      return null;
  }
}

export function injectSerialFault(line: SerialWire | null, fault: SerialFault): HealFault {
  if (line === null) throw new Error('the cluster has no serial line');
  switch (fault.fault) {
    case 'serial-cut':
      line.isCut = true;
      return () => (line.isCut = false);
    case 'serial-unplug':
      return line.unplug(fault.node);
    case 'serial-noise':
      line.noise = fault.percent / 100;
      return () => (line.noise = 0);
  }
}

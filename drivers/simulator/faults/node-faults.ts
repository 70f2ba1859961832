/** Injects faults into a node: its daemon, power, disk, clock or kernel tables. */

import { ipFamily } from '../../../src/base/ip.js';
import { isRouteTo } from '../../route-text.js';
import type { Fault } from '../../scenario/scenario.js';
import type { Daemon } from '../daemon/daemon.js';
import type { Host } from '../host/host.js';
import { powerOff } from '../host/power.js';
import { addAddress, applyIpv6Setting, deleteAddress } from '../kernel/addresses.js';
import { IFA_F, type Nic } from '../kernel/nic.js';
import type { Network } from '../network/network.js';
import type { HealFault } from '../wire.js';

export type DaemonFault = Extract<
  Fault,
  {
    fault:
      | 'kill'
      | 'kill-at'
      | 'restart'
      | 'slow-restart'
      | 'stop'
      | 'freeze'
      | 'freeze-for'
      | 'pause'
      | 'start'
      | 'snapshot'
      | 'roll-back';
  }
>;
export type HostFault = Extract<
  Fault,
  {
    fault:
      | 'power-off'
      | 'drift'
      | `disk-${string}`
      | 'kernel-slow'
      | 'new-file'
      | 'draft-file'
      | 'flush-firewall'
      | 'close-port'
      | 'service-off'
      | 'remove-address'
      | 'remove-route'
      | 'disable-ipv6';
  }
>;

const NO_SPACE = { code: 'ENOSPC', text: 'No space left on device' };
const READ_ONLY = { code: 'EROFS', text: 'Read-only file system' };

export function injectDaemonFault(daemon: Daemon, fault: DaemonFault): HealFault | null {
  switch (fault.fault) {
    case 'kill':
      daemon.kill();
      return () => daemon.startSoon();
    case 'kill-at':
      daemon.killAtChange(fault.step);
      return () => {
        if (daemon.runs) {
          throw new Error(
            `batond on ${fault.node} was not killed, because it made fewer than ${fault.step} network changes`,
          );
        }
        daemon.startSoon();
      };
    case 'restart':
      daemon.stop('restart', () => daemon.startSoon());
      return null;
    case 'slow-restart':
      daemon.stop('restart', () => daemon.startSoon(fault.forMs));
      return null;
    case 'stop':
      daemon.stop('stop');
      return () => daemon.startSoon();
    case 'freeze':
      return daemon.freeze();
    case 'start':
      daemon.killAtChange(Infinity);
      if (!daemon.runs) daemon.startSoon();
      return null;
    case 'pause':
      daemon.pauseBefore(fault.before, fault.nth, fault.forMs);
      return null;
    case 'snapshot':
      daemon.takeSnapshot();
      return null;
    case 'roll-back':
      daemon.rollBack();
      return null;
    case 'freeze-for':
      daemon.host.sim.clock.after(fault.forMs, daemon.freeze());
      return null;
  }
}

export function injectHostFault(network: Network, daemon: Daemon, fault: HostFault): HealFault | null {
  const { host } = daemon;
  switch (fault.fault) {
    case 'power-off':
      return powerOff(network.boots, daemon);
    case 'drift':
      host.clock.drift(fault.ppm);
      return () => host.clock.drift(0);
    case 'disk-full':
    case 'disk-read-only':
      daemon.disk.refusal = fault.fault === 'disk-full' ? NO_SPACE : READ_ONLY;
      return () => (daemon.disk.refusal = null);
    case 'disk-slow':
      daemon.disk.slowness = fault.times;
      return () => (daemon.disk.slowness = 1);
    case 'disk-frozen':
      return daemon.disk.freeze();
    case 'disk-torn':
      daemon.corruptDisk();
      return null;
    case 'kernel-slow':
      host.slowMs = fault.byMs;
      return () => (host.slowMs = 0);
    case 'disk-lost':
      daemon.loseDisk();
      return null;
    case 'new-file':
    case 'draft-file':
      daemon.replaceFile(fault.fault === 'draft-file');
      return null;
    case 'flush-firewall':
      host.gate.flush();
      return null;
    case 'close-port':
      host.closedPort = daemon.port;
      return () => (host.closedPort = null);
    case 'service-off':
      host.setService(fault.package, false, fault.nth);
      return () => host.setService(fault.package, true, fault.nth);
    case 'remove-address':
      removeAddress(host, fault.address);
      return null;
    case 'remove-route':
      return removeRoute(host, fault.destination);
    case 'disable-ipv6':
      return disableIpv6(host);
  }
}

function removeAddress(host: Host, address: string): void {
  const holders = [...host.nics.values()].flatMap((nic) =>
    nic.addresses.filter((held) => held.local === address).map((held) => ({ nic, held })),
  );
  if (holders.length === 0) throw new Error(`${host.name} does not have the address ${address}`);
  for (const { nic, held } of holders) deleteAddress(host, nic, held);
}

function disableIpv6(host: Host): HealFault {
  const set = (isDisabled: boolean): void => {
    for (const nic of host.nics.values()) {
      host.sysctls.write(`ipv6/conf/${nic.name}/disable_ipv6`, isDisabled ? '1' : '0');
      applyIpv6Setting(host, nic);
    }
  };
  set(true);
  return () => set(false);
}

function removeRoute(host: Host, destination: string): HealFault {
  const found = host.routes.list.filter((route) => isRouteTo(route, destination));
  for (const route of found) host.routes.delete(route);
  return () => {
    for (const route of found) host.routes.put(route, 'append');
  };
}

/** Adds an address such as `10.77.0.100/32`, as an administrator would. It is usable immediately. */
export function addAddressManually(host: Host, nic: Nic, text: string): HealFault {
  const [local, length] = text.split('/') as [string, string | undefined];
  const family = ipFamily(local);
  const prefixLength = length === undefined ? (family === 4 ? 32 : 128) : Number(length);
  const flags = family === 6 ? IFA_F.nodad : 0;
  addAddress(host, nic, { family, local, prefixLength, scope: 0, flags });
  return () => {
    const held = nic.addresses.find((one) => one.local === local);
    if (held) deleteAddress(host, nic, held);
  };
}

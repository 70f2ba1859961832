/**
 * Tests harmlessly whether NICs can change their MAC address, which they must on a network with `mac: follow` (the MAC
 * moves with the addresses in an interface failover). A NIC in service is skipped, because a MAC change flushes its
 * neighbor entries. A standby is assigned its current MAC, which reveals a driver without support. A NIC that is down
 * gets its spare MAC and then its own again, which also reveals restrictions by a hypervisor or firmware.
 */

import { toolOutput } from '../../../drivers/host-tool.js';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { derivePlaceholderMac } from '../../core/wire/mac.js';
import type { HostFinding } from '../finding.js';
import type { HostNic } from '../host.js';

export interface MacChangeSupportFinding extends HostFinding<'error' | 'warning'> {
  nic: string;
  net: string;
  what: 'mac-fixed' | 'mac-untried';
}

/** Runs `ip` with these arguments. On failure it throws an Error whose message ends with the kernel's error. */
export type IpCommandRunner = (args: readonly string[]) => Promise<unknown>;

/**
 * Tests whether NICs can change their MAC, on all networks with `mac: follow` (the MAC moves with the addresses in an
 * interface failover). A missing NIC is reported elsewhere.
 */
export async function checkMacChangeSupport(
  cluster: Cluster,
  self: ClusterNode,
  host: readonly HostNic[],
  ip: IpCommandRunner = (args) => toolOutput('ip', args),
): Promise<MacChangeSupportFinding[]> {
  const found: MacChangeSupportFinding[] = [];
  for (const { net, primary, standby } of self.nets) {
    if (cluster.nets.find(({ name }) => name === net)?.mac !== 'follow') continue;
    for (const name of [primary, ...standby]) {
      const nic = host.find((it) => it.nic === name);
      if (nic === undefined || isInService(nic)) continue;
      const kernelError = await tryMacChange(nic, ip);
      if (kernelError !== null) found.push(toFinding(name, net, kernelError));
    }
  }
  return found;
}

function isInService({ admin, addresses }: HostNic): boolean {
  return admin && addresses.some(({ linkLocal }) => !linkLocal);
}

/** Tries to set the NIC's MAC address. Returns the kernel's error, or null if the NIC supports the change. */
async function tryMacChange({ nic, mac, admin }: HostNic, ip: IpCommandRunner): Promise<string | null> {
  const set = (address: string): Promise<unknown> => ip(['link', 'set', 'dev', nic, 'address', address]);
  try {
    if (admin) {
      await set(mac);
    } else {
      await set(derivePlaceholderMac(mac));
      await set(mac);
    }
    return null;
  } catch (error) {
    const kernelError = (error as Error).message.trim().split('\n').at(-1) ?? '';
    // A "busy" error is not a problem. It means that the NIC accepts a new MAC only while it is down, and an interface
    // failover sets the NIC down for the change.
    return /busy/i.test(kernelError) ? null : kernelError.replace(/^.*RTNETLINK answers: /, '');
  }
}

function toFinding(nic: string, net: string, kernelError: string): MacChangeSupportFinding {
  if (/not permitted|permission/i.test(kernelError)) {
    return {
      nic,
      net,
      what: 'mac-untried',
      severity: 'warning',
      text: `baton could not test whether ${nic} can change its MAC address, which network ${net} requires: ${kernelError}`,
      fix: 'run the command as root',
    };
  }
  return {
    nic,
    net,
    what: 'mac-fixed',
    severity: 'error',
    text: `network ${net} has the setting mac: follow, but ${nic} cannot change its MAC address: ${kernelError}`,
    fix: `remove mac: follow from network ${net}, or use another interface`,
  };
}

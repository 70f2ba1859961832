/**
 * One of the per-NIC sysctls that interface failover depends on. `name` is a path below /proc/sys/net with `{nic}` in
 * place of the NIC's name, and `NicObservation.settings` is keyed by the same unexpanded names.
 *
 * For rp_filter the kernel uses the greater of `all` and the NIC's own value, so setting the NIC to 2 (loose) also
 * overrides `all = 1`.
 */

import type { KernelNetworkChange } from '../../action.js';
import type { NicObservation } from '../../input.js';

interface Setting {
  name: string;
  value: string;
  /** Which of the node's NICs get this setting. */
  role: 'both' | 'standby';
}

/** The sysctl that keeps a NIC from answering ARP for the addresses of the host's other NICs. */
export const ARP_IGNORE_SYSCTL = 'ipv4/conf/{nic}/arp_ignore';

export const NIC_SYSCTLS: readonly Setting[] = [
  { name: ARP_IGNORE_SYSCTL, value: '1', role: 'both' },
  { name: 'ipv4/conf/{nic}/arp_announce', value: '2', role: 'both' },
  { name: 'ipv4/conf/{nic}/rp_filter', value: '2', role: 'both' },
  { name: 'ipv6/conf/{nic}/keep_addr_on_down', value: '1', role: 'both' },
  { name: 'ipv6/conf/{nic}/accept_ra', value: '0', role: 'standby' },
  { name: 'ipv6/conf/{nic}/autoconf', value: '0', role: 'standby' },
];

/** The sysctl that is set where removing a virtual IP would also remove the host's own address. */
export const PROMOTE_SECONDARIES_SYSCTL = 'ipv4/conf/{nic}/promote_secondaries';

/** The sysctls that are read but not written at startup. Readiness checks and announcements use them. */
const READ_SETTINGS: readonly string[] = [
  'ipv6/conf/{nic}/disable_ipv6',
  'ipv6/conf/{nic}/forwarding',
  PROMOTE_SECONDARIES_SYSCTL,
];

/**
 * All sysctls that are read for each NIC. One whose file does not exist, as on a kernel without IPv6, is omitted from
 * the observation.
 */
export const OBSERVED_SYSCTLS: readonly string[] = [...NIC_SYSCTLS.map((s) => s.name), ...READ_SETTINGS];

/**
 * A sysctl that baton changed, with its original value. `ifindex` distinguishes a new device of the same name, whose
 * settings are fresh.
 */
export interface SysctlChange {
  nic: string;
  ifindex: number;
  name: string;
  original: string;
  value: string;
}

/** Returns the changes for the NIC's sysctls that differ from their required values. */
export function requiredSysctlChanges(observed: NicObservation, role: 'primary' | 'standby'): SysctlChange[] {
  return NIC_SYSCTLS.filter((s) => s.role === 'both' || s.role === role).flatMap((s) => {
    const original = observed.settings[s.name];
    return original === undefined || original === s.value
      ? []
      : [{ nic: observed.nic, ifindex: observed.ifindex, name: s.name, original, value: s.value }];
  });
}

/**
 * Returns the changes that restore the sysctls that were set for the NIC's previous role, unless something else has
 * changed them since.
 */
export function sysctlsToUndoForRole(
  observed: NicObservation,
  role: 'primary' | 'standby',
  known: readonly SysctlChange[],
): SysctlChange[] {
  const wanted = new Set([
    PROMOTE_SECONDARIES_SYSCTL,
    ...NIC_SYSCTLS.filter((s) => s.role === 'both' || s.role === role).map((s) => s.name),
  ]);
  return known
    .filter(({ nic, ifindex, name }) => nic === observed.nic && ifindex === observed.ifindex && !wanted.has(name))
    .filter(({ name, value }) => observed.settings[name] === value)
    .map((record) => ({ ...record, original: record.value, value: record.original }));
}

export function sysctlStep(record: SysctlChange, value: string): KernelNetworkChange {
  return { do: 'set-sysctl', nic: record.nic, name: record.name.replace('{nic}', record.nic), value };
}

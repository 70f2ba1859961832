/**
 * Kernel settings of a NIC (sysctls) that a local switch stands on. Names are files below /proc/sys/net
 * with `{nic}` for the NIC's name; `NicObservation.settings` is keyed by these names, placeholder and all.
 *
 * rp_filter: the kernel takes the greater of `all` and the NIC's own, so the own value 2 (loose) also undoes `all = 1`.
 */
import type { Step } from '../action.js';
import type { NicObservation } from '../input.js';

interface Setting {
  name: string;
  value: string;
  /** On which NICs of the node it is set. */
  role: 'both' | 'standby';
}

/** Keeps a NIC from answering ARP for the addresses of the host's other NICs. */
export const ARP_IGNORE = 'ipv4/conf/{nic}/arp_ignore';

export const SETTINGS: readonly Setting[] = [
  { name: ARP_IGNORE, value: '1', role: 'both' },
  { name: 'ipv4/conf/{nic}/arp_announce', value: '2', role: 'both' },
  { name: 'ipv4/conf/{nic}/rp_filter', value: '2', role: 'both' },
  { name: 'ipv6/conf/{nic}/keep_addr_on_down', value: '1', role: 'both' },
  { name: 'ipv6/conf/{nic}/accept_ra', value: '0', role: 'standby' },
  { name: 'ipv6/conf/{nic}/autoconf', value: '0', role: 'standby' },
];

/** Set where a floating address would take the host's own along. */
export const PROMOTE = 'ipv4/conf/{nic}/promote_secondaries';

/** Read, and not written at the start: readiness and announcements look at them. */
const READ_SETTINGS: readonly string[] = ['ipv6/conf/{nic}/disable_ipv6', 'ipv6/conf/{nic}/forwarding', PROMOTE];

/** All that the observer reads of each NIC. A name whose file does not exist (kernel without IPv6) is left out of the observation. */
export const OBSERVED_SETTINGS: readonly string[] = [...SETTINGS.map((s) => s.name), ...READ_SETTINGS];

/** What was changed, and what it was before. `ifindex` tells a new card of the same name, whose settings are fresh. */
export interface SettingRecord {
  nic: string;
  ifindex: number;
  name: string;
  original: string;
  value: string;
}

/** Settings of this NIC that differ from what they should be. */
export function wantedSettings(seen: NicObservation, role: 'primary' | 'standby'): SettingRecord[] {
  return SETTINGS.filter((s) => s.role === 'both' || s.role === role).flatMap((s) => {
    const original = seen.settings[s.name];
    return original === undefined || original === s.value
      ? []
      : [{ nic: seen.nic, ifindex: seen.ifindex, name: s.name, original, value: s.value }];
  });
}

/** Those that were set for another role, as long as nobody else has changed them: to be as they were before. */
export function settingsOfOtherRole(
  seen: NicObservation,
  role: 'primary' | 'standby',
  known: readonly SettingRecord[],
): SettingRecord[] {
  const wanted = new Set([PROMOTE, ...SETTINGS.filter((s) => s.role === 'both' || s.role === role).map((s) => s.name)]);
  return known
    .filter(({ nic, ifindex, name }) => nic === seen.nic && ifindex === seen.ifindex && !wanted.has(name))
    .filter(({ name, value }) => seen.settings[name] === value)
    .map((record) => ({ ...record, original: record.value, value: record.original }));
}

export function settingStep(record: SettingRecord, value: string): Step {
  return { do: 'set-sysctl', nic: record.nic, name: record.name.replace('{nic}', record.nic), value };
}

/**
 * Names the macvlans that hold virtual IPs with their own MAC. There is one macvlan per MAC and NIC. Its name is
 * deterministic, so that a new daemon recognizes what a killed daemon left behind. The name is `baton-` plus a hash,
 * and fits the 15-character limit of IFNAMSIZ.
 */

/** The prefix of the names of all macvlans that baton creates. */
export const MACVLAN_PREFIX = 'baton-';
const NAME = /^baton-[0-9a-f]{8}$/;
const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Returns the name of the macvlan for that NIC and MAC. `mac` must be in lowercase. */
export function macvlanName(nic: string, mac: string): string {
  let hash = FNV_OFFSET;
  for (const char of `${mac} ${nic}`) hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), FNV_PRIME);
  return `${MACVLAN_PREFIX}${(hash >>> 0).toString(16).padStart(8, '0')}`;
}

export function isMacvlanName(nic: string): boolean {
  return NAME.test(nic);
}

/**
 * The prefix of a macvlan's alias (IFLA_IFALIAS). It identifies the device in `ip link`, and baton never deletes a
 * device without it.
 */
export const MACVLAN_ALIAS_PREFIX = 'baton ';

export function macvlanAlias(nic: string, mac: string): string {
  return `${MACVLAN_ALIAS_PREFIX}${mac} on ${nic}`;
}

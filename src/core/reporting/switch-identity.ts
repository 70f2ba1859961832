/**
 * Decides which LLDP neighbors are one switch. Neither field is enough alone: some switches send each port's own MAC
 * address as the chassis ID, and many keep their factory name.
 */

import type { SwitchPort } from './link-status.js';

const FACTORY_NAME =
  /^(switch|router|localhost|sonic|cumulus|mikrotik|routeros|openwrt|ubnt|huawei|h3c|hpe?|os10|dell|amnesiac|none|\(none\))(\.|$)/i;
const DOMAIN_NAME = /\.[a-z]{2,}$/i;
const MAC = /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/;
/** The ports of a switch take their MAC addresses from one block, which is no larger than this. */
const MAC_BLOCK = 1024;

export function isSameSwitch(a: SwitchPort, b: SwitchPort): boolean {
  if (a.chassisId === b.chassisId) return true;
  // One port has one chassis ID.
  if (a.switch !== b.switch || a.port === b.port || FACTORY_NAME.test(a.switch)) return false;
  if (!MAC.test(a.chassisId) || !MAC.test(b.chassisId)) return false;
  if (a.managementAddress !== undefined && b.managementAddress !== undefined) {
    return a.managementAddress === b.managementAddress;
  }
  // Only an administrator gives a switch a domain.
  if (DOMAIN_NAME.test(a.switch)) return true;
  const macNumber = ({ chassisId }: SwitchPort): number => parseInt(chassisId.replaceAll(':', ''), 16);
  return Math.abs(macNumber(a) - macNumber(b)) < MAC_BLOCK;
}

/**
 * Returns a function that gives the switch of each of `ports` a name that no other switch among them has. Switches that
 * share a system name get a chassis ID in parentheses. No name is a built-in property of objects, so it can be a key.
 */
export function nameSwitches(ports: readonly SwitchPort[]): (port: SwitchPort) => string {
  const byChassis = Map.groupBy(ports, ({ chassisId }) => chassisId);
  const switches: SwitchPort[][] = [];
  // The order makes the result the same on every node.
  for (const [, chassis] of [...byChassis].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const known = switches.find((members) => areOneSwitch(members, chassis));
    if (known === undefined) switches.push(chassis);
    else known.push(...chassis);
  }
  const names = new Map<string, string>();
  for (const members of switches) {
    const { switch: name, chassisId } = members[0]!;
    const isAmbiguous = name in {} || switches.some((other) => other !== members && other[0]!.switch === name);
    for (const member of members) names.set(member.chassisId, isAmbiguous ? `${name} (${chassisId})` : name);
  }
  return (port) => names.get(port.chassisId) ?? port.switch;
}

function areOneSwitch(some: readonly SwitchPort[], others: readonly SwitchPort[]): boolean {
  const holdsForAnyPair = (test: (a: SwitchPort, b: SwitchPort) => boolean): boolean =>
    some.some((a) => others.some((b) => test(a, b)));
  return holdsForAnyPair(isSameSwitch) && !holdsForAnyPair((a, b) => a.port === b.port);
}

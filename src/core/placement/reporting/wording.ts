/** Builds the phrases about packages that several alarms and responses share. */

import type { Cluster, Package } from '../../../base/cluster.js';
import { programsInStartOrder } from '../../../base/configured/package-programs.js';

/** Above this number, a label counts virtual IPs or programs instead of naming each one. */
const NAMED_MAX = 3;

/** Returns the name with the virtual IPs and programs: "web (10.0.0.100, haproxy.service)". */
export function formatPackageLabel(name: string, addresses: readonly string[], programs: readonly string[]): string {
  const few = (all: readonly string[]): readonly string[] =>
    all.length > NAMED_MAX ? [...all.slice(0, NAMED_MAX - 1), `${all.length - NAMED_MAX + 1} more`] : all;
  const parts = [...few(addresses), ...few(programs)];
  return parts.length === 0 ? name : `${name} (${parts.join(', ')})`;
}

export function packageLabel(pkg: Package): string {
  const addresses = pkg.resources.flatMap((it) => (it.kind === 'address' ? [it.address.address] : []));
  return formatPackageLabel(pkg.name, addresses, namesForLabel(programsInStartOrder(pkg)));
}

/** Leaves out routes and rules, whose names do not help to recognize the package. */
export function namesForLabel(programs: readonly { name: string; isRouting?: true }[]): string[] {
  return programs.filter(({ isRouting }) => !isRouting).map(({ name }) => name);
}

/** Returns the label of the named package, or just its name if it has been removed from the configuration. */
export function packageLabelByName({ packages }: Cluster, name: string): string {
  const pkg = packages.find((it) => it.name === name);
  return pkg === undefined ? name : packageLabel(pkg);
}

/** Explains a placement for which the coordinator gave only a cause code, and no text. */
export function explainPlacementCause(cause: string): string {
  return cause === 'first-placement' ? 'the package is being started for the first time' : cause;
}

/** Says that a command is about to end the service at these addresses. A package without addresses has an empty list. */
export function describeLostService(name: string, addresses: readonly string[]): string {
  const label = formatPackageLabel(name, addresses, []);
  return `Clients will lose ${label}, because no node will serve ${addresses.length > 1 ? 'these addresses' : 'it'}.`;
}

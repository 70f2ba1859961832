/** Tells whether an agent's complaint is about a virtual IP that only the package's active node has. */

import type { Package, PackageProgram } from '../../base/cluster.js';
import { resourcesInStartOrder } from '../../config/rules/storage-order.js';
import { parseAddress } from '../../config/values/address.js';
import { isOnThisHost } from './route-sources.js';

/** An address does not count if it is part of a longer address, or of the name of a file. */
const IPV4 = /(?<![\w.-]|\w\/)\d+(?:\.\d+){3}(?!\.?[\w-])/g;
const IPV6 = /(?<![\w:.-]|\w\/)[\da-f]*:[\da-f:]*:[\da-f]+(?![.:]?[\w-])/gi;

/** Returns the IP addresses in the text, in their canonical form. */
export function addressesIn(text: string): string[] {
  return [...text.matchAll(IPV4), ...text.matchAll(IPV6)].flatMap(([word]) => parseAddress(word)?.address ?? []);
}

/** Returns whether the output names a virtual IP that the package adds before the program, and that this host lacks. */
export function namesAbsentAddress(pkg: Package, program: PackageProgram, output: string): boolean {
  const order = resourcesInStartOrder(pkg);
  const earlier = order
    .slice(0, order.indexOf(program))
    .flatMap((it) => (it.kind === 'address' ? it.address.address : []));
  return addressesIn(output).some((address) => earlier.includes(address) && !isOnThisHost(address));
}

/** Finds the instances in the nodes' files that belong together, and fills in the nodes whose file is missing. */

import { withZone } from '../../../base/ip.js';
import { shellWord } from '../../../config/shell-quote.js';
import type { ImportedAddress } from './addresses.js';
import { withAddressesOf } from './node-addresses.js';
import type { ImportContext } from './node-file.js';
import type { PackageView } from './node-packages.js';
import { OWNER_PRIORITY } from './protocol.js';
import { KeepalivedError } from './statement.js';

/** Identifies a virtual IP. The same link-local address can be on several networks. */
export const bareAddress = ({ address, net }: ImportedAddress): string => withZone(address.split('/')[0]!, net);

/** Groups the views that share a virtual IP or a virtual router. The names of instances need not agree. */
export function pairViews(views: readonly PackageView[], { notes }: ImportContext): PackageView[][] {
  const packages: PackageView[][] = [];
  const byKey = new Map<string, PackageView[]>();
  for (const view of views) {
    const addresses = view.addresses.map(bareAddress);
    const byAddress = new Set(addresses.map((key) => byKey.get(key)).filter((it) => it !== undefined));
    const byRouter = view.routers
      .map((key) => byKey.get(key))
      .find((it) => it?.every(({ node }) => node !== view.node));
    const [found = byRouter ?? [], second] = byAddress;
    const conflict = second?.[0] ?? found.find(({ node }) => node === view.node);
    if (conflict) {
      throw new KeepalivedError(
        `${view.at}: ${view.name} and ${conflict.name} (${conflict.at}) claim the same virtual IP, or the nodes group their instances differently; correct the files and import again`,
      );
    }
    if (found.length === 0) {
      packages.push(found);
    } else if (!view.routers.some((key) => found[0]!.routers.includes(key))) {
      notes.add(
        view.at,
        `${view.name} has another virtual_router_id or network than on ${found[0]!.node}, so keepalived may run it on both nodes at once; baton runs it on one`,
      );
    }
    found.push(view);
    for (const key of [...addresses, ...view.routers]) byKey.set(key, found);
  }
  return packages;
}

/** Returns the only known view of a package, followed by the views that the other nodes are assumed to have. */
export function withAssumedViews(view: PackageView, path: string, { cluster, notes }: ImportContext): PackageView[] {
  const own = cluster.nodes.find(({ name }) => name === view.node)!;
  const candidates = cluster.nodes.filter((node) => node !== own);
  const peers = candidates.filter(({ name }) => view.peers?.includes(name));
  const others = peers.length > 0 ? peers : candidates;
  const isFirst = view.startsAsMaster || view.priority === OWNER_PRIORITY;
  const assumed = others.map((other, i): PackageView => {
    const { name, nets } = other;
    const priority = view.priority + (isFirst ? -1 - i : others.length - i);
    const checks = view.checks.map((check) => {
      if (check.command) {
        const command = check.command.map((word) => withAddressesOf(other, own, word));
        if (command.join() !== check.command.join()) {
          notes.add(
            view.at,
            `the check "${check.command.join(' ')}" names an address of ${own.name}, so each node checks its own address instead`,
          );
        }
        return { ...check, command };
      }
      const net = own.nets.find(({ primary }) => primary === check.interface)?.net;
      const nic = nets.find((it) => it.net === net)?.primary;
      return nic === undefined ? check : { ...check, interface: nic };
    });
    return { ...view, node: name, priority: Math.max(1, Math.min(254, priority)), startsAsMaster: !isFirst, checks };
  });
  const names = others.map(({ name }) => name);
  const hasWeights = view.priority !== OWNER_PRIORITY && view.checks.some(({ weight }) => weight);
  const weights = hasWeights
    ? ` (${assumed.map(({ priority }) => priority).join(', ')}, so that any weighted check can cause a failover, which a larger difference would prevent)`
    : '';
  notes.add(
    view.at,
    others.length === 0
      ? `the package runs only on ${own.name}, because the cluster has no other node; add the other servers with baton join, and then to the package's nodes`
      : `only the file of ${own.name} was given, so the import assumed the same settings and a ${isFirst ? 'lower' : 'higher'} priority${weights} on ${names.join(', ')}; to use the real ones, copy their files here and run: baton import ${own.name}=${shellWord(path)} ${names.map((name) => `${name}=${name}.conf`).join(' ')}`,
  );
  return [view, ...assumed];
}

/** Finds the nodes' own addresses in a package. A node whose check tests another node cannot take over when that node fails. */

import type { ClusterNode } from '../../../base/cluster.js';
import { ADDRESS_IN_TEXT, mentionOf } from '../../../config/node-mention.js';
import { parseAddress } from '../../../config/values/address.js';
import type { ImportHost } from './host.js';
import type { ImportContext } from './node-file.js';
import type { PackageView } from './node-packages.js';

/** Replaces each address of `from` with the one that `to` has on the same network, if there is one. */
export function withAddressesOf(to: ClusterNode, from: ClusterNode, word: string): string {
  return word.replace(ADDRESS_IN_TEXT, (text) => {
    const found = parseAddress(text);
    const net = from.nets.find(({ addresses }) => addresses.some(({ address }) => address === found?.address))?.net;
    const theirs = to.nets.find((it) => it.net === net)?.addresses ?? [];
    return theirs.find(({ family }) => family === found?.family)?.address ?? text;
  });
}

/** Returns the places in a check's command and scripts that name the node `other`, but not the node `own`. */
export function findMentionsOfOtherNode(
  host: ImportHost,
  command: readonly string[],
  own: ClusterNode,
  other: ClusterNode,
): { what: string; mention: string }[] {
  const line = command.join(' ');
  const scripts = (line.match(/(?<![\w./:-])\/[\w./@+-]+/g) ?? [])
    .slice(0, 8)
    .filter((path) => !/^\/(?:proc|sys|dev)\//.test(path))
    .map((path) => ({
      what: `the script ${path}, as it is on this host,`,
      text: host.inspect(path)?.text?.replace(/(?:^|\s)#.*/gm, '') ?? '',
    }));
  return [{ what: `the check "${line}"`, text: line }, ...scripts].flatMap(({ what, text }) => {
    const mention = mentionOf(own, text) === undefined ? mentionOf(other, text) : undefined;
    return mention === undefined ? [] : { what, mention };
  });
}

/** Reports each check, route or rule of the view that names another node, but not the view's own. */
export function noteDependenceOnOtherNodes(view: PackageView, { cluster, host, notes }: ImportContext): void {
  const own = cluster.nodes.find(({ name }) => name === view.node)!;
  for (const other of cluster.nodes.filter((node) => node !== own)) {
    for (const { command = [] } of view.checks) {
      for (const { what, mention } of findMentionsOfOtherNode(host, command, own, other)) {
        notes.mustFix(
          view.at,
          `${what} names ${mention}, so the check on ${own.name} may fail when ${other.name} does, and prevent the failover; make it test the local service, for example at 127.0.0.1`,
        );
      }
    }
    for (const text of view.routing.flatMap((it) => Object.values<string>(it))) {
      const source = mentionOf(other, /\bsrc (\S+)/.exec(text)?.[1] ?? '');
      if (source !== undefined) {
        notes.mustFix(
          view.at,
          `${own.name} cannot add the route "${text}", because ${source} belongs to ${other.name}; remove src, or use a virtual IP`,
        );
      }
    }
  }
}

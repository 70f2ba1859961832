/** Translates `virtual_routes` and `virtual_rules` into the arguments of ip(8) that `route` and `rule` resources take. */

import { isLinkLocal } from '../../../base/ip.js';
import { parseAddress, parsePrefix } from '../../../config/values/address.js';
import { findRouteDestination } from '../../../config/values/route.js';
import { subnetHolds } from '../survey.js';
import { underlyingNic, type ImportedAddress } from './addresses.js';
import type { NodeFile } from './node-file.js';
import type { KeepalivedStatement } from './statement.js';

export type ImportedRouting = { route: string } | { rule: string };

interface Grammar {
  /** Matches the options that are followed by a value. */
  withValue: RegExp;
  flags: RegExp;
  /** keepalived's spellings of options that ip(8) spells differently. */
  synonyms: Map<string, string>;
}

const ROUTE: Grammar = {
  withValue:
    /^(?:to|src|via|from|tos|table|protocol|scope|metric|dev|expires|mtu|hoplimit|advmss|rtt|rttvar|reordering|window|cwnd|ssthresh|realms|rto_min|initcwnd|initrwnd|features|quickack|congctl|pref|ttl-propagate|fastopen_no_cookie|weight|vrf|or|track_group)$/,
  flags:
    /^(?:default|onlink|nexthop|unicast|local|broadcast|multicast|throw|unreachable|prohibit|blackhole|anycast|[\da-f]*[.:/][\da-f.:/]*)$/i,
  synonyms: new Map(
    Object.entries({ gw: 'via', oif: 'dev', priority: 'metric', preference: 'metric', default6: '::/0' }),
  ),
};
const RULE: Grammar = {
  withValue:
    /^(?:from|to|table|lookup|priority|pref|tos|dsfield|fwmark|realms|suppress_prefixlength|suppress_ifgroup|iif|oif|tun_id|uidrange|protocol|ipproto|sport|dport|type|goto|track_group)$/,
  flags: /^(?:not|l3mdev|nop|blackhole|unreachable|prohibit)$/,
  synonyms: new Map(
    Object.entries({
      preference: 'priority',
      order: 'priority',
      dev: 'iif',
      sup_pl: 'suppress_prefixlength',
      sup_group: 'suppress_ifgroup',
      'tunnel-id': 'tun_id',
    }),
  ),
};

/** An option and its value, if it has one. */
type Option = [name: string, ...value: string[]];

export function translateRouting(
  file: NodeFile,
  instance: KeepalivedStatement,
  addresses: readonly ImportedAddress[],
): ImportedRouting[] {
  const routes = file.entries(instance, 'virtual_routes').flatMap((entry) => {
    const options = parseOptions(file, entry, ROUTE);
    const route = options && textOf(file, entry, routeOptions(file, instance, entry, options, addresses));
    if (route && findRouteDestination(route.split(' ')) === undefined) {
      file.skip(entry, 'it has no destination');
    } else if (route) {
      noteRouteOrder(file, entry);
      return [{ route }];
    }
    return [];
  });
  const rules = file.entries(instance, 'virtual_rules').flatMap((entry) => {
    const options = parseOptions(file, entry, RULE);
    const rule = options && textOf(file, entry, options);
    return rule ? [{ rule }] : [];
  });
  return [...routes, ...rules];
}

/** Returns the interfaces that the routes and rules name. keepalived enters the fault state if one of them is down. */
export function routingNics(file: NodeFile, instance: KeepalivedStatement): string[] {
  const namedIn = (list: string, option: RegExp): string[] =>
    file.entries(instance, list).flatMap(({ keyword, words }) => {
      const all = [keyword, ...words];
      // A multipath route survives the failure of a single next hop.
      if (all.includes('no_track') || all.includes('nexthop')) return [];
      return words.filter((_, i) => option.test(all[i]!));
    });
  const nics = [...namedIn('virtual_routes', /^(?:dev|oif)$/), ...namedIn('virtual_rules', /^(?:dev|iif)$/)];
  return nics.filter((nic) => nic !== 'lo').flatMap((nic) => underlyingNic(file, instance, nic) ?? []);
}

function noteRouteOrder(file: NodeFile, entry: KeepalivedStatement): void {
  if ([entry.keyword, ...entry.words].some((word) => word === 'add' || word === 'append')) return;
  file.note(
    entry,
    "keepalived puts a route before an existing one with the same destination and metric, such as the host's default route, but baton puts it after; if the host has such a route, give that one a higher metric",
  );
}

function parseOptions(file: NodeFile, entry: KeepalivedStatement, grammar: Grammar): Option[] | null {
  const words = [entry.keyword, ...entry.words];
  const isIpv6 = words.includes('inet6');
  const options: Option[] = [];
  while (words.length > 0) {
    const word = words.shift()!;
    const name = word === 'default' && isIpv6 ? '::/0' : (grammar.synonyms.get(word) ?? word);
    if (/^(?:inet6?|add|append|prepend)$/.test(name)) continue;
    if (name === 'no_track') {
      file.note(entry, 'the option no_track was not imported, because baton restores a route or rule that is removed');
    } else if (grammar.flags.test(name)) {
      options.push([name]);
    } else if (grammar.withValue.test(name) && words.length > 0) {
      options.push([name, ...words.splice(0, /^(?:lock|inet6?)$/.test(words[0]!) ? 2 : 1)]);
    } else {
      file.skip(
        entry,
        `baton import cannot translate the option ${word}; use an exec resource that runs ip`,
        'mustFix',
      );
      return null;
    }
  }
  return options.filter(([name]) => {
    const isDropped = name === 'track_group' || (name === 'protocol' && grammar === ROUTE);
    if (isDropped) {
      file.note(entry, `the option ${name} was not imported, because baton tags and tracks its routes itself`);
    }
    return !isDropped;
  });
}

function textOf(file: NodeFile, entry: KeepalivedStatement, options: readonly Option[]): string | null {
  const text = options.flat().join(' ');
  // baton recognizes IPv6 by a colon in the arguments.
  const losesFamily = [entry.keyword, ...entry.words].includes('inet6') && !text.includes(':');
  if (/^[\w:][\w:./@ -]*$/.test(text) && !losesFamily) return text;
  file.skip(entry, 'a route or rule resource cannot express it; use an exec resource that runs ip', 'mustFix');
  return null;
}

function routeOptions(
  file: NodeFile,
  instance: KeepalivedStatement,
  entry: KeepalivedStatement,
  all: Option[],
  addresses: readonly ImportedAddress[],
): Option[] {
  const valueOf = (name: string): string | undefined => all.find(([it]) => it === name)?.at(-1);
  const needsDev = all.some(([name]) => name === 'onlink' || name === 'nexthop');
  const options = all.flatMap((option): Option[] => {
    if (option[0] !== 'dev') return [option];
    const dev = underlyingNic(file, instance, option[1])!;
    return keepsDev(file, entry, dev, needsDev ? undefined : valueOf('via'), addresses) ? [['dev', dev]] : [];
  });
  if (valueOf('or') === undefined) return options;
  const isGateway = ([name]: Option): boolean => name === 'via' || name === 'or';
  const dev = options.find(([name]) => name === 'dev') ?? [];
  return [
    ...options.filter((it) => !isGateway(it) && it[0] !== 'dev'),
    ...options.filter(isGateway).map(([, ...gateway]): Option => ['nexthop', 'via', ...gateway, ...dev]),
  ];
}

/** `dev` is removed only if the interface can differ, and the gateway's subnet selects the same network. */
function keepsDev(
  file: NodeFile,
  entry: KeepalivedStatement,
  dev: string,
  via: string | undefined,
  addresses: readonly ImportedAddress[],
): boolean {
  const own = file.netOf(dev);
  const onNetwork = file.context.cluster.nodes.flatMap(({ nets }) => nets.filter(({ net }) => net === own?.net));
  if (own === undefined || onNetwork.every(({ primary, standby }) => primary === dev && standby.length === 0)) {
    return true;
  }
  const gateway = parseAddress(via ?? '')?.address;
  const virtual = addresses.filter(({ net }) => net === own.net).map(({ address }) => parsePrefix(address, true)!);
  const subnets = [...own.addresses, ...virtual].filter(({ address }) => !isLinkLocal(address));
  const isImplied = gateway !== undefined && subnets.some((it) => subnetHolds(it, gateway));
  file.note(
    entry,
    isImplied
      ? `dev ${dev} was removed from the route, so that it uses whichever interface is active on the network ${own.net}`
      : `the route needs dev ${dev}, so it works only while the network ${own.net} uses an interface of that name`,
  );
  return !isImplied;
}

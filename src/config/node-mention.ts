/** Finds a node's addresses and name in health checks. A check that tests one node has the same result on all of them. */

import type { CheckTarget, ClusterNode } from '../base/cluster.js';
import { commandOfCheck } from '../base/configured/check-kinds.js';
import { endpointOfCheck } from '../base/model/check-endpoint.js';
import { parseAddress } from './values/address.js';

export const ADDRESS_IN_TEXT = /(?<![\d.])\d+(?:\.\d+){3}(?!\.?\w)|(?<![\w:])[\da-f]*:[\da-f]*:[\da-f:]*(?![\w.])/gi;
const LOOPBACK_IN_TEXT = /\blocalhost\b|\b127\.0\.0\.1\b|(?<![\w:])::1\b/;

/** Returns an address or the host name of the node that occurs in the text. */
export function mentionOf({ name, nets }: ClusterNode, text: string): string | undefined {
  const own = nets.flatMap(({ addresses }) => addresses.map(({ address }) => address));
  const address = text.match(ADDRESS_IN_TEXT)?.find((it) => own.includes(parseAddress(it)?.address ?? ''));
  // A name counts only where a host is expected, because a node may be named like its service.
  const asHost = new RegExp(
    `(?://|@|/dev/tcp/|(?:-h|-H|--host)[ =]?|\\b(?:ping|nc|ncat)(?: -\\w+(?: \\d+)?)* )${name}(?![\\w-])`,
    'i',
  );
  return address ?? (asHost.test(text) ? name : undefined);
}

/** Returns the address or name by which the check connects to the node. */
export function mentionInCheck(node: ClusterNode, target: CheckTarget): string | undefined {
  const text = commandOfCheck(target)?.command.join(' ') ?? `//${endpointOfCheck(target)?.host ?? ''}`;
  // A command that asks the local service may well expect a node's address in the answer.
  return LOOPBACK_IN_TEXT.test(text) ? undefined : mentionOf(node, text);
}

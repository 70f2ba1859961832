/**
 * IPv6 addresses that another machine has, too. The kernel has found that out and does not use ours (RFC 4862 section 5.4.5).
 * Baton leaves it so, and lets the kernel ask again once a minute, and whenever the address moves.
 */
import type { NodeNet } from '../../config/cluster.js';
import type { Ms, NicObservation } from '../../input.js';
import { clear, raise } from '../account.js';
import type { Context } from '../context.js';
import { isDead, TENTATIVE } from '../identity.js';
import { nicsOf } from '../own-nets.js';
import { isMovable } from '../portfolio.js';
import type { NetState } from './state.js';

/** `seen`: all NICs of a net on this node. Where one of them has the address that works, that was the other machine. */
export function duplicates(seen: readonly NicObservation[]): string[] {
  const all = seen.flatMap(({ addresses }) => addresses.filter((x) => x.family === 6 && isMovable(x)));
  const failed = all.filter(isDead);
  if (failed.length === 0) return [];
  const alive = new Set(all.filter((address) => !isDead(address)).map(({ local }) => local));
  return [...new Set(failed.map(({ local }) => local))].filter((local) => !alive.has(local));
}

export function duplicatesOf({ world }: Context, own: NodeNet): string[] {
  return duplicates(nicsOf(own).flatMap((nic) => world.host[nic] ?? []));
}

const ASK_AGAIN: Ms = 60_000;

/** The other machine may be gone. */
export function asksAgain({ now }: Context, net: NetState | undefined): boolean {
  return net?.askAgainAt != null && now >= net.askAgainAt;
}

/** Those on the active NIC. */
export function tellDuplicates(
  context: Context,
  net: NetState,
  { nic, addresses }: NicObservation,
  found: string[],
): void {
  const key = `duplicate ${net.net}`;
  const here = found.filter((local) => addresses.some((address) => address.local === local));
  net.askAgainAt = here.length === 0 ? null : (net.askAgainAt ?? context.now + ASK_AGAIN);
  if (here.length > 0) {
    const text = `another machine has ${here.join(', ')}, too: the kernel keeps it quiet on ${nic}`;
    raise(context, key, 'address-conflict', `${text}, and asks once a minute whether it is free`);
  } else if (!addresses.some(({ flags, family }) => family === 6 && flags & TENTATIVE)) clear(context, key);
}

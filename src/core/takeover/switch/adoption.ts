/**
 * The first look after a start decides where each net lies, by what an earlier run left and by what the kernel has. A plan that
 * a crash cut short is finished. After a restart all stays where it was. A first start takes over what is on the primary.
 */
import type { Step } from '../../action.js';
import type { NodeNet } from '../../config/cluster.js';
import { hasNic } from '../../health/place.js';
import { journal } from '../account.js';
import type { Context } from '../context.js';
import type { RunNet } from '../earlier-run.js';
import { stationary } from '../former-address.js';
import { booked } from '../ledger.js';
import { homesOf, nicsOf } from '../own-nets.js';
import { askKernel } from '../pending-changes.js';
import { emptyPortfolio } from '../portfolio.js';
import { ARP_IGNORE, settingStep } from '../settings.js';
import { nicOf } from './change.js';
import { readCarrier, withFile } from './learning.js';
import { type NetState, NO_RESIDENTS } from './state.js';

export function adopt(context: Context, own: NodeNet, net: NetState): void {
  const { world, state, now } = context;
  const left = state.run?.nets[own.net];
  const known = left && isOfThisFile(left, own) ? left : undefined;
  net.active = known ? (known.plan?.from ?? known.carrier) : whereFound(context, own);
  net.unfinished = known?.plan ? (known.plan.to in world.host ? known.plan.to : known.plan.from) : null;
  net.manual = known?.manual ?? false;
  net.macs = { ...known?.macs };
  net.refusedRoutes = (known?.refusedRoutes ?? []).map((refused) => ({ ...refused, until: now }));
  net.residents = (known?.carrier === net.active ? known.residents : undefined) ?? NO_RESIDENTS;
  const seen = world.host[net.active];
  const found = seen ? readCarrier(context, own, net, seen) : emptyPortfolio(now);
  // A primary with the addresses tells the truth; one without a link may have been stripped.
  const isTruth = seen?.carrier === true && net.active === own.primary && net.unfinished === null;
  net.portfolio = withFile(known && !isTruth ? stationary(context, known.portfolio) : found, own);
  const addresses = net.portfolio.addresses.map((x) => x.local);
  if (known) {
    const cause = known.plan ? 'unfinished' : 'left-by-earlier-run';
    journal(context, {
      event: 'adopted',
      net: net.net,
      nic: net.active,
      cause,
      evidence: { addresses, plan: known.plan },
    });
  } else {
    const cause = left ? 'record-of-other-file' : 'found';
    journal(context, { event: 'adopted', net: net.net, nic: net.active, cause, evidence: { addresses } });
  }
}

/**
 * What an earlier run put on NICs that the cluster file names no more goes: they would answer for the addresses, too. Nobody
 * looks at them, so that a thing which is gone is found out by the hands. Only `arp_ignore` stays, until the daemon stops: the
 * NIC may still have its cable, and would draw heartbeats to where no socket listens.
 */
export function clearUnnamedNics(context: Context): void {
  const { world, state } = context;
  const { addresses, routes, neighbours, groups, settings } = state.ledger;
  const isUnnamed = ({ nic }: { nic: string }): boolean => !hasNic(world.self, nic);
  const putBack = settings.filter((record) => isUnnamed(record) && record.name !== ARP_IGNORE);
  const steps: Step[] = [
    ...routes.filter(isUnnamed).map((route): Step => ({ do: 'delete-route', route })),
    ...addresses.filter(isUnnamed).map(({ nic, address }): Step => ({ do: 'delete-address', nic, address })),
    ...neighbours.filter(isUnnamed).map(({ nic, neighbour }): Step => ({ do: 'delete-neighbour', nic, neighbour })),
    ...groups.filter(isUnnamed).map(({ nic, group }): Step => ({ do: 'leave-group', nic, group })),
    ...putBack.map((record) => settingStep(record, record.original)),
  ];
  if (steps.length === 0) return;
  const nics = [...new Set(steps.map(nicOf))];
  state.ledger = booked(state.ledger, steps, homesOf(world.self));
  state.ledger.settings = settings.filter((record) => !putBack.includes(record));
  journal(context, { event: 'mended', cause: 'left-by-earlier-run', evidence: { nics, steps: steps.length } });
  askKernel(context, { for: 'leftovers', of: 'unnamed-nics' }, { steps });
}

/** A record whose NICs are not those of the cluster file any more makes no sense. */
function isOfThisFile(left: RunNet, own: NodeNet): boolean {
  const nics = nicsOf(own);
  const named = [left.carrier, ...(left.plan ? [left.plan.from, left.plan.to] : [])];
  const expressed = left.portfolio.routes.every((route) => route.nextHops !== undefined || route.nic === own.primary);
  return named.every((nic) => nics.includes(nic)) && expressed;
}

/** The NIC that has most of the addresses of the cluster file, the primary among equals. */
function whereFound({ world }: Context, own: NodeNet): string {
  const wanted = own.addresses.map((prefix) => prefix.address);
  const count = (nic: string): number => world.host[nic]?.addresses.filter((x) => wanted.includes(x.local)).length ?? 0;
  return nicsOf(own).reduce((best, nic) => (count(nic) > count(best) ? nic : best), own.primary);
}

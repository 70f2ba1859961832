/**
 * What of the local switch outlives the daemon: `switch.json` and `ledger.json` of the run directory. They are written
 * with every change of the kernel, before it, so that a daemon killed half-way finds what it was about to do. How they are
 * read back is in `earlier-run.ts`.
 */
import type { RunRecord } from '../action.js';
import type { Context } from './context.js';
import type { FloatingRecord, RunNet, RunSwitch } from './earlier-run.js';
import { floatingAddresses } from './floating-address.js';
import { booked, type Ledger } from './ledger.js';
import { homesOf } from './own-nets.js';
import { placesOf } from './places.js';

/** The record as of now. What changes under way will add is in its ledger already, what they will take out still is. */
export function runRecord({ world, state, now }: Context): RunRecord {
  const nets: Record<string, RunNet> = {};
  for (const each of Object.values(state.nets)) {
    const { net, active, portfolio, change, manual, macs, residents, refusedRoutes } = each;
    const unfinished = each.unfinished ?? (each.linkLost === null ? null : active);
    const waiting = unfinished === null ? null : { from: active, to: unfinished, cause: 'unfinished' };
    const plan = change ? { from: change.from, to: change.to, cause: change.cause } : waiting;
    nets[net] = {
      ...{ carrier: active, portfolio, plan, manual },
      ...(Object.values(residents).some((keys) => keys.length > 0) && { residents }),
      ...(Object.keys(macs).length > 0 && { macs: { ...macs } }),
      ...(refusedRoutes.length > 0 && { refusedRoutes }),
    };
  }
  const locks: RunSwitch['locks'] = {};
  for (const [nic, { owner, reason, until }] of Object.entries(state.locks)) {
    locks[nic] = until === undefined ? { owner, reason } : { owner, reason, leftMs: Math.max(0, until - now) };
  }
  const floating = floatingRecord(world, state.former);
  const record: RunSwitch = {
    ...{ version: 1, cluster: world.cluster.name, node: world.self.name, nets, locks },
    ...(floating.addresses.length > 0 && { floating }),
  };
  return { switch: record, ledger: ledgerWithChanges(world, state) };
}

export function ledgerWithChanges(
  { self }: Pick<Context['world'], 'self'>,
  { ledger, nets }: Context['state'],
): Ledger {
  const steps = Object.values(nets).flatMap(({ change }) => change?.steps.filter(adds) ?? []);
  return steps.length === 0 ? ledger : booked(ledger, steps, homesOf(self));
}

/** With what a former file left, until that is gone. */
export function floatingRecord(
  { cluster, self }: Pick<Context['world'], 'cluster' | 'self'>,
  former: FloatingRecord,
): FloatingRecord {
  const mine = floatingAddresses(cluster).map(({ prefix }) => `${prefix.address}/${prefix.prefixLength}`);
  const places = mine.length === 0 ? [] : placesOf({ cluster, self });
  if (former.places.length === 0) return { places: [...places], addresses: mine };
  return {
    places: [...new Set([...places, ...former.places])],
    addresses: [...new Set([...mine, ...former.addresses])],
  };
}

/** Writes it down. Before the first look it would say less than what an earlier run left. */
export function persist(context: Context): void {
  if (context.state.ready) context.out.push({ kind: 'persist', record: runRecord(context) });
}

function adds(step: { do: string }): boolean {
  return !step.do.startsWith('delete-') && step.do !== 'leave-group';
}

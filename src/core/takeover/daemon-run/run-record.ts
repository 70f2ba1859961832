/**
 * Builds the interface failover state that outlives the daemon, in `switch.json` and `ledger.json` of the run
 * directory. The files are written before every kernel change, so that the next daemon finds what a killed one was
 * about to do. `earlier-run.ts` reads them back.
 */

import type { ClusterNode } from '../../../base/cluster.js';
import type { RunDirectoryRecord } from '../../action.js';
import type { TakeoverContext } from '../context.js';
import { floatingAddresses } from '../floating/floating-address.js';
import { floatingInterfaceNames } from '../floating/floating-interfaces.js';
import { configuredAddressKeys, primaryNicNames } from '../host/own-nets.js';
import { ownedResourcesAfterSteps, type OwnedResources } from '../host/owned-resources.js';
import { addressKey, BATON_ADDRESS_PROTOCOL } from '../nic-config/identity.js';
import { pendingChange } from '../switch/progress.js';
import type { SavedFloatingAddresses, SavedNetState, SavedNicFailoverState } from './earlier-run.js';

type RecordContext = Pick<TakeoverContext, 'env' | 'state' | 'now' | 'out'>;

/**
 * Builds the state that is saved for the next daemon. Its list of objects that baton added already includes what
 * pending kernel changes will add, and still includes what they will remove.
 */
export function buildRunDirectoryRecord({ env, state, now }: RecordContext): RunDirectoryRecord {
  const nets: Record<string, SavedNetState> = {};
  for (const each of Object.values(state.nets)) {
    const { net, active, nicConfig, refusedRoutes } = each;
    const { manual, residents } = each.outcomes;
    const macs = each.mac.originals;
    const change = pendingChange(each);
    const unfinished = each.progress.unfinished ?? (each.linkLoss === null ? null : active);
    const waiting = unfinished === null ? null : { from: active, to: unfinished, cause: 'unfinished' };
    const plan = change ? { from: change.from, to: change.to, cause: change.cause } : waiting;
    nets[net] = {
      carrier: active,
      portfolio: nicConfig,
      plan,
      manual,
      ...(Object.values(residents).some((keys) => keys.length > 0) && { residents }),
      ...(Object.keys(macs).length > 0 && { macs: { ...macs } }),
      ...(refusedRoutes.length > 0 && { refusedRoutes }),
    };
  }
  const locks: SavedNicFailoverState['locks'] = {};
  for (const [nic, { owner, reason, until }] of Object.entries(state.locks)) {
    locks[nic] = until === undefined ? { owner, reason } : { owner, reason, leftMs: Math.max(0, until - now) };
  }
  const floating = buildSavedFloatingAddresses(env, state.former);
  const suppliedAddresses = listSuppliedAddresses(env.self, state);
  const record: SavedNicFailoverState = {
    version: 1,
    cluster: env.cluster.name,
    node: env.self.name,
    nets,
    locks,
    ...(floating.addresses.length > 0 && { floating }),
    ...(suppliedAddresses.length > 0 && { suppliedAddresses }),
    ...(state.firewallGaps && { firewallGaps: state.firewallGaps }),
    ...(state.linksUp && { linksUp: { ...state.linksUp } }),
    ...(state.provider && { providerConfirmed: { ...state.provider.confirmed } }),
  };
  return { switch: record, ledger: ownedResourcesIncludingPending(env, state) };
}

/** Returns the keys of the node's own addresses that baton added under this or an earlier configuration. */
export function listSuppliedAddresses(self: ClusterNode, state: TakeoverContext['state']): string[] {
  const configured = self.nets.flatMap(configuredAddressKeys);
  const tagged = Object.values(state.nets).flatMap(({ nicConfig }) =>
    nicConfig.addresses.filter(({ protocol }) => protocol === BATON_ADDRESS_PROTOCOL).map(addressKey),
  );
  return [...new Set([...(state.suppliedAddresses ?? []), ...tagged.filter((key) => configured.includes(key))])];
}

export function ownedResourcesIncludingPending(
  { self }: Pick<TakeoverContext['env'], 'self'>,
  { ownedResources, nets }: TakeoverContext['state'],
): OwnedResources {
  const steps = Object.values(nets).flatMap((net) => pendingChange(net)?.steps.filter(adds) ?? []);
  return steps.length === 0 ? ownedResources : ownedResourcesAfterSteps(ownedResources, steps, primaryNicNames(self));
}

/**
 * Lists the virtual IPs and their interfaces, including the leftovers of an earlier configuration until they are
 * gone.
 */
export function buildSavedFloatingAddresses(
  { cluster, self }: Pick<TakeoverContext['env'], 'cluster' | 'self'>,
  former: SavedFloatingAddresses,
): SavedFloatingAddresses {
  const mine = floatingAddresses(cluster).map(({ prefix }) => `${prefix.address}/${prefix.prefixLength}`);
  const places = mine.length === 0 ? [] : floatingInterfaceNames({ cluster, self });
  if (former.places.length === 0) return { places: [...places], addresses: mine };
  return {
    places: [...new Set([...places, ...former.places])],
    addresses: [...new Set([...mine, ...former.addresses])],
  };
}

/**
 * Saves the failover state in the run directory. Nothing is saved before the NICs have first been read, because the
 * files would then contain less than the earlier daemon saved.
 */
export function saveRunDirectoryRecord(context: RecordContext): void {
  if (context.state.ready) context.out.push({ kind: 'persist', record: buildRunDirectoryRecord(context) });
}

function adds(step: { do: string }): boolean {
  return !step.do.startsWith('delete-') && step.do !== 'leave-group';
}

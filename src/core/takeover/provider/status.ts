/** Builds the part of a package's status that is about its provider addresses. */

import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { MembershipState } from '../../membership/state.js';
import type { PackageStatus, ProviderAddressStatus, ProviderStatus } from '../../status.js';
import { describeHolder } from './claim.js';
import { providerTargets, type ProviderState, type ProviderTarget } from './state.js';

/** Returns undefined if the package has no provider addresses. */
export function providerStatus(
  env: NodeEnvironment,
  provider: ProviderState | undefined,
  { peers }: MembershipState,
  now: Ms,
  { name, node, state }: Pick<PackageStatus, 'name' | 'node' | 'state'>,
): ProviderStatus | undefined {
  if (findPackage(env.cluster, name)?.providerAddresses === undefined) return undefined;
  const job = node === env.self.name ? env.jobs[name] : peers[node ?? '']?.header?.jobs[name];
  const addresses = providerTargets(env.cluster)
    .filter((target) => target.package === name)
    .map((target) => addressStatus(provider, now, target));
  if (state !== 'running') return { state: 'inactive', addresses };
  // During a relayed move, the package counts as running before its new node reports that.
  return { state: job?.state === 'running' ? (job.provider ?? 'confirmed') : 'waiting', addresses };
}

function addressStatus(provider: ProviderState | undefined, now: Ms, target: ProviderTarget): ProviderAddressStatus {
  const claim = provider?.claims[target.key];
  if (provider === undefined || claim === undefined) return { address: target.label };
  const { seen, error } = claim;
  return {
    address: target.label,
    isConfirmed: target.key in provider.confirmed,
    ...(seen && { holder: describeHolder(target, seen.holder), verifiedAgoMs: Math.round(now - seen.at) }),
    ...(error !== null && { error }),
  };
}

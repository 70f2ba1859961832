/** Describes the state of a provider address for `baton why` and the web console. */

import type { ProviderAddressStatus } from '../../core/status.js';
import { formatTimeSpan } from './words.js';

export function providerAddressText(status: ProviderAddressStatus): string {
  const { address, isConfirmed, holder, verifiedAgoMs = 0, error } = status;
  if (isConfirmed === undefined) return `${address} (only the active node asks the provider about it)`;
  return [
    `${address} is ${isConfirmed ? 'confirmed' : 'waiting for the provider'}`,
    ...(holder === undefined ? [] : [`it led to ${holder} ${formatTimeSpan(verifiedAgoMs)} ago`]),
    ...(error === undefined ? [] : [error]),
  ].join('; ');
}

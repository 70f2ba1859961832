import { isLinkLocal } from '../../base/ip.js';
import type { Address } from '../input.js';

const SCOPE_LINK = 253;

/**
 * Returns whether the address belongs to the network and moves with it. Link-local addresses (fe80::/10, and 169.254/16
 * with link scope) belong to the NIC.
 */
export function isMovableAddress(address: Address): boolean {
  if (address.family === 6) return !isLinkLocal(address.local);
  return !(address.local.startsWith('169.254.') && address.scope === SCOPE_LINK);
}

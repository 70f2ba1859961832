/** Migrates what the versions up to 0.12.0 recorded. */

import type { NodeState } from '../../../core/node.js';
import { UNANNOUNCED_CAPABILITIES } from '../../../core/wire/capabilities.js';

/** These versions recorded a flag for each feature of a peer, and cleared all flags for a peer that they had not heard. */
export function convertCapabilities({ membership }: NodeState): void {
  for (const peer of Object.values(membership.peers)) {
    const { version, kernelRefusesRelays } = { ...UNANNOUNCED_CAPABILITIES, ...peer.capabilities };
    const isHeard = peer.header !== null || version !== UNANNOUNCED_CAPABILITIES.version;
    peer.capabilities = isHeard ? { version, kernelRefusesRelays } : null;
  }
}

/**
 * Removes the virtual IPs that only an earlier configuration had, or had on other NICs. An earlier daemon left
 * them here, and another node may be serving them by now. They are removed before the gate (baton's nftables rules) is
 * first rewritten, because the new rules block only the current configuration's addresses (rule G1).
 */

import { isMacvlanName } from '../../../base/macvlan.js';
import type { KernelNetworkChange } from '../../action.js';
import type { Address } from '../../input.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { isFormerFloatingAddress } from '../daemon-run/former-address.js';
import { saveRunDirectoryRecord } from '../daemon-run/run-record.js';
import { nextRequestId, requestKernelChange } from '../host/pending-changes.js';
import { detachRoutesFromLeavingSources, enablePromoteSecondaries } from '../nic-config/dependent-addresses.js';
import { floatingInterfaceNames, addressIdOn } from './floating-interfaces.js';
import { CLOSED_GATE, usesGate } from './gate-request.js';

/**
 * Removes an earlier configuration's virtual IPs on the first observation. NICs that are no longer configured
 * are not observed, so all recorded addresses are deleted from them and the netlink worker ignores the missing ones.
 */
export function removeFormerFloatingAddresses(context: TakeoverContext): void {
  const { env, state } = context;
  const mine = floatingInterfaceNames(env);
  const steps: KernelNetworkChange[] = mine.flatMap((nic) =>
    (env.host[nic]?.addresses ?? [])
      .filter((address) => isFormerFloatingAddress(context, address, addressIdOn(env, nic, address.local)))
      .map((address): KernelNetworkChange => ({ do: 'delete-address', nic, address })),
  );
  for (const step of steps) if (step.do === 'delete-address') enablePromoteSecondaries(context, step.nic, step.address);
  detachRoutesFromLeavingSources(
    context,
    new Set(steps.flatMap((step) => (step.do === 'delete-address' ? step.address.local : []))),
  );
  const { places, addresses } = state.former;
  for (const nic of places.filter((place) => !mine.includes(place))) {
    if (isMacvlanName(nic)) {
      steps.push({ do: 'delete-macvlan', nic });
    } else {
      steps.push(
        ...addresses.map((text): KernelNetworkChange => ({
          do: 'delete-address',
          nic,
          address: parseAddressWithPrefix(text),
        })),
      );
    }
  }
  if (steps.length === 0) return forgetFormerAddresses(context);
  const nics = [...new Set(steps.flatMap((step) => ('nic' in step ? step.nic : [])))];
  const gone = [...new Set(steps.flatMap((step) => ('address' in step ? step.address.local : [])))];
  logEvent(context, { event: 'mended', cause: 'left-by-former-file', evidence: { nics, addresses: gone } });
  requestKernelChange(context, { for: 'leftovers', of: 'former-file' }, { steps });
}

function parseAddressWithPrefix(text: string): Address {
  const [local = '', length] = text.split('/');
  return { family: local.includes(':') ? 6 : 4, local, prefixLength: Number(length), scope: 0, flags: 0 };
}

/**
 * Handles the kernel's response to the removal. Any address that is left expires by itself, because nothing renews its
 * lifetime.
 */
export function handleFormerAddressesRemoved(context: TakeoverContext): void {
  forgetFormerAddresses(context);
  saveRunDirectoryRecord(context);
}

/**
 * Forgets the virtual IPs of the earlier configuration. If the current configuration uses no gate (nftables
 * rules), the old rules have nothing left to block and are emptied.
 */
function forgetFormerAddresses({ env, state, out }: TakeoverContext): void {
  state.former.places = [];
  const wasThere = state.run !== null || state.former.addresses.length > 0;
  if (wasThere && !usesGate(env.cluster)) out.push({ kind: 'write-gate', id: nextRequestId(state), ...CLOSED_GATE });
}

/** Reads baton's tag on addresses from the kernel, because the `ip` of Debian 12 does not show it. */

import { decodeAddress, encodeAddressDump, RTM_GETADDR } from '../../../drivers/linux/netlink/address.js';
import { RtnetlinkSession } from '../../../drivers/linux/netlink/session.js';
import { BATON_ADDRESS_PROTOCOL } from '../../core/takeover/nic-config/identity.js';

/** Returns the IPv6 addresses that a baton daemon has added to this host. Throws if the kernel cannot be asked. */
export function listTaggedIpv6Addresses(): string[] {
  const session = new RtnetlinkSession();
  try {
    return session
      .dump(RTM_GETADDR, encodeAddressDump(6, 0), decodeAddress)
      .flatMap(({ address }) => (address.protocol === BATON_ADDRESS_PROTOCOL ? address.local : []));
  } finally {
    session.close();
  }
}

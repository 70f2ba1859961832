/**
 * Kernels before 6.9 reject the nftables persist flag with one of these errors. The gate is then created without the
 * flag.
 */

import { constants } from 'node:os';
import { expect, it } from 'vitest';
import { OWNER_FLAG_UNSUPPORTED_ERRNOS } from '../../../drivers/linux/gate/gatekeeper.js';
import { NetlinkError } from '../../../drivers/linux/netlink/message.js';

it.each(['EOPNOTSUPP', 'EINVAL'] as const)(
  '%s is recognized as "unsupported nftables table flags", whatever name libuv gives to the errno',
  (name) => {
    expect(OWNER_FLAG_UNSUPPORTED_ERRNOS).toContain(NetlinkError.fromErrno(constants.errno[name]).code);
  },
);

/** Lists the IP addresses on all of the host's interfaces without blocking the calling thread. */

import { monotonicMs } from '../runtime/wake-timer.js';
import { decodeAddress, RTM_GETADDR } from './address.js';
import { DumpCollector, throwUnlessRetryable } from './dump.js';
import { decodeMessages, encodeMessage, NLM_F_DUMP, NLM_F_REQUEST } from './message.js';
import { NETLINK_REPLY_TIMEOUT_MS } from './session.js';
import { withThreadedSession } from './threaded-session.js';

const NETLINK_ROUTE = 0;
/** An empty struct ifaddrmsg selects every family and interface. */
const REQUEST = encodeMessage(RTM_GETADDR, NLM_F_REQUEST | NLM_F_DUMP, 0, [new Uint8Array(8)]);

/** Resolves to the addresses as canonical text. Rejects with a `NetlinkError`. */
export function listHostAddresses(): Promise<Set<string>> {
  const deadline = monotonicMs() + NETLINK_REPLY_TIMEOUT_MS;
  return withThreadedSession(NETLINK_ROUTE, async (ask) => {
    for (;;) {
      const dump = new DumpCollector((payload) => decodeAddress(payload)?.address.local ?? null);
      try {
        for (let request: Uint8Array = REQUEST; ; request = new Uint8Array(0)) {
          const found = dump.addReplies(decodeMessages(await ask(request)));
          if (found !== null) return new Set(found);
        }
      } catch (error) {
        throwUnlessRetryable(error, deadline);
      }
    }
  });
}

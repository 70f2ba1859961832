/** Planted bugs in leases and the gate, which determine how long a node may serve and enforce that limit. */

import type { Mutant, SourceEdit } from './mutant.js';

/** Makes every renewal a transaction, as on a host where the packets do not work. This edit is no bug by itself. */
const RENEW_BY_TRANSACTIONS: SourceEdit = {
  file: 'drivers/simulator/daemon/gate-worker.ts',
  find: '!written || !timeouts ||',
  replace: 'true ||',
};

export const LEASE_MUTANTS: readonly Mutant[] = [
  {
    name: 'lease-from-arrival',
    plants: 'a node measures its lease from the arrival of the grant, instead of from when it sent its own reply',
    edits: [
      {
        file: 'src/core/membership/leases/lease.ts',
        find: '  const end = sentAt + durationMs;',
        replace: '  const end = now + durationMs;',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'late-word',
    seed: 1,
  },
  {
    name: 'renewal-not-armed',
    plants: 'the gate accepts an update no matter how long ago the lease was checked',
    edits: [
      RENEW_BY_TRANSACTIONS,
      {
        file: 'drivers/gate-write.ts',
        find: "    yield { do: 'arm', held: order.held, relays: order.relays ?? [], forMs: tokenMs };",
        replace: "    yield { do: 'arm', held: order.held, relays: order.relays ?? [], forMs: 1e6 * tokenMs };",
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'stop-in-the-gate',
    seed: 23,
  },
  {
    name: 'gate-stays-open',
    plants: 'the nftables element for the lease has no timeout, so only the daemon can close the gate',
    edits: [
      RENEW_BY_TRANSACTIONS,
      {
        file: 'drivers/gate-write.ts',
        find: "yield { do: 'act', held, relays, forMs }",
        replace: "yield { do: 'act', held, relays, forMs: 1e9 * forMs }",
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'holder-stopped',
    seed: 1,
  },
  {
    name: 'late-packet-renews',
    plants: 'a packet renews the lease although its token and the lease have expired',
    edits: [
      {
        file: 'drivers/simulator/kernel/gate.ts',
        find: 'this.#clock.now >= token.end || !this.isOpen()',
        replace: 'false',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'stop-in-the-gate',
    seed: 23,
  },
  {
    name: 'packet-outlasts-lease',
    plants: 'a packet opens the gate for a quarter longer than the lease has left',
    edits: [
      { file: 'drivers/gate-extension.ts', find: '{ timeoutMs, ...', replace: '{ timeoutMs: 1.25 * timeoutMs, ...' },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'holder-stopped',
    seed: 1,
  },
  {
    name: 'lease-loss-ignored',
    plants: 'a node whose lease has expired keeps serving and renewing its gate until it is told to stop',
    edits: [
      {
        file: 'src/core/membership/leases/lease.ts',
        find: '  if (end > now) return end;',
        replace: '  if (end > 0) return Math.max(end, now + 500);',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'coordinator-cut-off',
    seed: 4,
  },
  {
    name: 'left-in-held',
    plants: 'a released address stays in the set of addresses that the gate allows',
    edits: [
      {
        file: 'drivers/simulator/kernel/gate.ts',
        find: '    if (held.length !== this.#held.size || held.some((address) => !this.#held.has(address))) this.#held = new Set(held);',
        replace: '    this.#held = new Set([...this.#held, ...held]);',
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'leftover',
    seed: 1,
  },
  {
    name: 'announced-after-surrender',
    plants: 'a node keeps announcing an address after it has released it',
    edits: [
      {
        file: 'src/core/takeover/announce/announce.ts',
        find: '  delete state.bursts[burstKey(net, address)];\n}\n\n/** Returns the time',
        replace: '  burstKey(net, address);\n}\n\n/** Returns the time',
      },
      {
        file: 'src/core/takeover/step.ts',
        find: 'return mayAnnounce(context, nic, address) && (context.servingPermission.leaseEnd ?? false);',
        replace: 'return mayAnnounce(context, nic, address) || true;',
      },
    ],
    caughtBy: ['S9'],
    aim: 'moves-on-old-kernels',
    seed: 1,
  },
  {
    name: 'guests-shut-out',
    plants: 'the gate also blocks traffic that the host only forwards',
    edits: [
      {
        file: 'drivers/simulator/host/host.ts',
        find: '    if (mac !== null) this.#emit(route.nic, mac, { ...passed, forwards });',
        replace: '    if (mac !== null) this.#transmit(route.nic, mac, { ...passed, forwards });',
      },
    ],
    caughtBy: ['L1'],
    aim: null,
    seed: 16,
  },
  {
    name: 'gate-written-too-long',
    plants: 'the remaining lease time is written to the kernel without subtracting the time that the update took',
    edits: [
      RENEW_BY_TRANSACTIONS,
      {
        file: 'drivers/gate-write.ts',
        find: 'leaseEnd - now() - tokenMs - SLACK_MS',
        replace: 'leaseEnd - now() + 60 + SLACK_MS',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'holder-stopped',
    seed: 1,
  },
];

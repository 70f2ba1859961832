/** Bugs in leases and gates: how long a node may serve, and what holds it to that. */
import type { Mutant } from './mutant.js';

export const LEASE: readonly Mutant[] = [
  {
    name: 'lease-from-arrival',
    plants: 'a lease counts from when the grant came, not from when its answer was sent',
    edits: [
      {
        file: 'src/membership/lease.ts',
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
    plants: 'the gate takes a write however long ago its lease was checked',
    edits: [
      {
        file: 'drivers/gate-write.ts',
        find: "    yield { do: 'arm', held: order.held, forMs: tokenMs };",
        replace: "    yield { do: 'arm', held: order.held, forMs: 1e6 * tokenMs };",
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'stop-in-the-gate',
    seed: 23,
  },
  {
    name: 'gate-stays-open',
    plants: 'the element of the lease has no time-out: only the daemon closes the gate',
    edits: [
      {
        file: 'drivers/gate-write.ts',
        find: "yield { do: 'act', held, forMs }",
        replace: "yield { do: 'act', held, forMs: 1e9 * forMs }",
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'holder-stopped',
    seed: 1,
  },
  {
    name: 'lease-loss-ignored',
    plants: 'a node whose lease is over goes on until it is told otherwise, and renews its gate',
    edits: [
      {
        file: 'src/membership/lease.ts',
        find: '  return end > now ? end : null;',
        replace: '  return end > 0 ? Math.max(end, now + 500) : null;',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'coordinator-cut-off',
    seed: 4,
  },
  {
    name: 'left-in-held',
    plants: 'an address stays in the set of those that the gate lets speak',
    edits: [
      {
        file: 'drivers/simulator/gate.ts',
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
    plants: 'a burst of announcements goes on after its address was given away',
    edits: [
      {
        file: 'src/takeover/announce/announce.ts',
        find: '  delete state.bursts[burstKey(net, address)];\n}\n\n/** When',
        replace: '  burstKey(net, address);\n}\n\n/** When',
      },
      {
        file: 'src/takeover/turn.ts',
        find: 'return mayAnnounce(context, nic, address) && (context.mandate.leaseEnd ?? false);',
        replace: 'return mayAnnounce(context, nic, address) || true;',
      },
    ],
    caughtBy: ['S9'],
    aim: 'moves-on-old-kernels',
    seed: 1,
  },
  {
    name: 'guests-shut-out',
    plants: 'the gate looks at what only passes through its host, too',
    edits: [
      {
        file: 'drivers/simulator/host.ts',
        find: '    if (mac !== null) this.#emit(way.nic, mac, passed);',
        replace: '    if (mac !== null) this.#transmit(way.nic, mac, passed);',
      },
    ],
    caughtBy: ['L1'],
    aim: null,
    seed: 12,
  },
  {
    name: 'gate-written-too-long',
    plants: 'the remainder of a lease is written into the kernel without the time that arming took',
    edits: [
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

import { parseAnnouncement } from '../../../drivers/simulator/clients/client.js';
import type { Ms } from '../../base/time.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * The gate (baton's nftables rules) blocks the addresses this long before the lease ends, in addition to the time that
 * writing the rules may take (`renewLateMax`, rule G3).
 */
const ROUNDING_MS: Ms = 1;

/**
 * Rule S9: every announcement of an address comes from an owner with a lease, and the last one comes from the current
 * owner. As in rule S1 (one owner per address), a node whose nftables rules were flushed is exempt, and with `quorum:
 * none` two nodes may announce. On a kernel without an nftables egress hook, a frame sent just after the lease expired
 * in the kernel is still accepted.
 */
export class OwnerAnnouncesLastInvariant implements Invariant {
  readonly name = 'S9';
  readonly #facts: ClusterFacts;
  /** Maps each address to the node that announced it last. */
  readonly #last = new Map<string, string>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  spoken(name: string, bytes: Uint8Array): void {
    const facts = this.#facts;
    if (!facts.nodes.includes(name)) return;
    const address = parseAnnouncement(bytes)?.address;
    if (address === undefined || !facts.floating.includes(address) || !facts.host(name).gateStands) return;
    this.#last.set(address, name);
    // Check the lease instead of the NIC, because a node still announces and restores an address that was just removed
    // from its NIC.
    const { leaseLeftMs } = facts.host(name);
    const hasJustClosed = leaseLeftMs <= 0 && leaseLeftMs > -facts.cluster.timing.renewLateMaxMs - ROUNDING_MS;
    if (!facts.host(name).lets(address) && !hasJustClosed) {
      facts.violated('S9', `${name} announced ${address} without a lease`);
    }
    if (facts.cluster.quorum === 'none') return;
    const otherOwner = facts.answering(address).find((other) => other !== name && facts.host(other).gateStands);
    if (otherOwner !== undefined) {
      facts.violated('S9', `${name} announced ${address} while ${otherOwner} was answering for it`);
    }
  }

  ended(): void {
    for (const [address, name] of this.#last) {
      const [holder] = this.#facts.answering(address);
      if (holder !== undefined && holder !== name) {
        this.#facts.violated(
          'S9',
          `the last announcement of ${address} came from ${name}, but the active node is ${holder}`,
        );
      }
    }
  }
}

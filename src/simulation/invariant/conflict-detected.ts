import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import type { Ms } from '../../base/time.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';
import { ConditionTimeLimitTracker } from './overdue.js';

/** The interval within which an owner probes each of its addresses for conflicts, if it has only a few. */
const WITHIN_MS: Ms = 11_000;

/**
 * Rule S9: the last announcement of an address is its owner's, even if a conflicting host uses the address and never
 * announces it. Periodic announcements are not enough: the owner must detect the conflict, log it and defend the
 * address. Only the simulator knows about conflicting hosts, and the rule is checked only while no other fault is
 * active.
 */
export class ConflictDetectedInvariant implements Invariant {
  readonly name = 'S9';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #overdue: ConditionTimeLimitTracker;
  /** The addresses whose owner has detected the conflicting host. */
  readonly #noticed = new Set<string>();
  /** The addresses on routed networks, where baton sends no probes. */
  readonly #routed: readonly string[];

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    this.#routed = floatingAddresses(facts.cluster).flatMap(({ net, prefix }) =>
      isRoutedNet(facts.cluster, net) ? [prefix.address] : [],
    );
    this.#overdue = new ConditionTimeLimitTracker(facts, WITHIN_MS);
  }

  changed(): void {
    const { activeFaults: injections } = this.#lab;
    const claimed = injections.flatMap(addressClaimed);
    const isAlone = claimed.length === injections.length;
    for (const address of this.#facts.floating) {
      if (this.#routed.includes(address)) continue;
      const isClaimed = claimed.includes(address);
      if (!isClaimed) this.#noticed.delete(address);
      const [owner = ''] = this.#facts.answering(address);
      const isOpen = isClaimed && isAlone && owner !== '' && !this.#noticed.has(address);
      this.#overdue.note(owner, address, isOpen, () =>
        this.#facts.violated(
          'S9',
          `another host has been using ${address} for ${WITHIN_MS} ms, and ${owner} has not detected the conflict`,
        ),
      );
    }
  }

  journalled({ event, address }: NodeEvent): void {
    if (event !== 'address-conflict' || address === undefined) return;
    this.#noticed.add(address);
    this.changed();
  }
}

function addressClaimed(fault: Fault): string[] {
  return fault.fault === 'claim' || fault.fault === 'claim-silently' ? [fault.address] : [];
}

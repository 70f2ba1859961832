import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Ms } from '../../input.js';
import type { Fault } from '../fault.js';
import type { Facts, Invariant, Told } from './invariant.js';
import { Overdue } from './overdue.js';

/** A holder asks for each of its addresses so often, where they are few. */
const WITHIN_MS: Ms = 11_000;

/**
 * S9: the last word on an address is its holder's, also where a stranger has the address and never speaks first. What is announced
 * now and then whoever else is there is no answer to that: the holder notices the stranger, says so, and contradicts it. Strangers
 * are facts of the simulator. Judged while nothing else is wrong with the world.
 */
export class StrangerAnswered implements Invariant {
  readonly name = 'S9';
  readonly #facts: Facts;
  readonly #lab: SimulatorLab;
  readonly #overdue: Overdue;
  /** Addresses whose holder has noticed the stranger. */
  readonly #noticed = new Set<string>();

  constructor(facts: Facts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    this.#overdue = new Overdue(facts, WITHIN_MS);
  }

  changed(): void {
    const { blows } = this.#lab;
    const claimed = blows.flatMap(addressClaimed);
    const isAlone = claimed.length === blows.length;
    for (const address of this.#facts.floating) {
      const isClaimed = claimed.includes(address);
      if (!isClaimed) this.#noticed.delete(address);
      const [holder = ''] = this.#facts.answering(address);
      const isOpen = isClaimed && isAlone && holder !== '' && !this.#noticed.has(address);
      this.#overdue.note(holder, address, isOpen, () =>
        this.#facts.violated('S9', `a stranger has ${address} for ${WITHIN_MS} ms, and ${holder} has not noticed`),
      );
    }
  }

  journalled({ event, address }: Told): void {
    if (event !== 'address-conflict' || address === undefined) return;
    this.#noticed.add(address);
    this.changed();
  }
}

function addressClaimed(fault: Fault): string[] {
  return fault.fault === 'claim' || fault.fault === 'claim-silently' ? [fault.address] : [];
}

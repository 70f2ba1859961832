import type { Action } from '../../action.js';
import { isSame } from '../../equality.js';
import type { Input, Ms } from '../../input.js';
import type { Node } from '../../node.js';
import { floatingAddresses, floatingOf } from '../../takeover/floating-address.js';
import type { Facts, Invariant, Told } from './invariant.js';

/** So many times `nodeTimeout` it has to have been calm before, and the address is watched afterwards. */
const TIMEOUTS = 3;

interface Watched {
  node: string;
  package: string;
  hasMac: boolean;
  calmSince: Ms;
  until: Ms;
}

/**
 * S15: a cluster file that is applied while nothing is wrong costs no packet of an address that stands in both files alike, unless
 * the coordinator moves its package.
 */
export class Unbroken implements Invariant {
  readonly name = 'S15';
  readonly #facts: Facts;
  /** By address. */
  readonly #watched = new Map<string, Watched>();
  /** Package → when it was last placed or halted. */
  readonly #placedAt = new Map<string, Ms>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind !== 'file-taken' || input.file.departs !== undefined) return;
    const now = this.#facts.now();
    const forMs = TIMEOUTS * machine.cluster.timing.nodeTimeoutMs;
    const calmSince = this.#facts.calmSince();
    if (calmSince > now - forMs) return;
    for (const was of floatingAddresses(machine.cluster)) {
      const { address } = was.prefix;
      const isAlike = isSame(floatingOf(input.cluster, address), was);
      const isSettled = (this.#placedAt.get(was.package) ?? -Infinity) < now - forMs;
      const mayStay = input.cluster.packages.some(({ name, nodes }) => name === was.package && nodes.includes(node));
      if (isAlike && isSettled && mayStay && this.#facts.answering(address).includes(node))
        this.#watched.set(address, {
          node,
          package: was.package,
          hasMac: was.mac !== undefined,
          calmSince,
          until: now + forMs,
        });
    }
  }

  /** The next file may do with it what it likes. */
  stepped(node: string, _input: Input, actions: readonly Action[]): void {
    if (this.#watched.size === 0) return;
    for (const action of actions) if (action.kind === 'take-file') this.#forget((watched) => watched.node === node);
  }

  journalled({ event, node, package: name }: Told): void {
    // A new primary is switched to. One MAC cannot be at two ports, so it is off the one before it is on the other.
    if (event === 'switch-started') this.#forget((watched) => watched.node === node && watched.hasMac);
    if (event !== 'placed' || name === undefined) return;
    this.#placedAt.set(name, this.#facts.now());
    this.#forget((watched) => watched.package === name);
  }

  changed(): void {
    if (this.#watched.size === 0) return;
    this.#forget(({ calmSince, until }) => calmSince !== this.#facts.calmSince() || this.#facts.now() > until);
    for (const [address, { node }] of this.#watched) {
      if (this.#facts.answering(address).includes(node)) continue;
      this.#watched.delete(address);
      this.#facts.violated('S15', `${node} stops answering for ${address}, which the new cluster file has not touched`);
    }
  }

  #forget(isOver: (watched: Watched) => boolean): void {
    for (const [address, watched] of this.#watched) if (isOver(watched)) this.#watched.delete(address);
  }
}

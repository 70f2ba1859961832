/**
 * Finds the floating addresses for which this host is a real server behind a load balancer: LVS with direct routing or a tunnel,
 * or kube-proxy. A real server has the address on a silent NIC such as `lo`, and answers clients that the holder forwards to it.
 * The gate must let these answers pass although this host holds no lease. An address that is also on an ordinary NIC does not
 * count: that is how a holder has it.
 */
import type { Session } from './netlink/session.js';
import { decodeAddress, RTM_DELADDR, RTM_NEWADDR } from './netlink/address.js';
import type { Message } from './netlink/message.js';
import type { LinkTable } from './link-table.js';
import { dumpAddresses } from './tables.js';

export class RealServer {
  readonly #session: Session;
  readonly #links: LinkTable;
  #floating: ReadonlySet<string>;
  /** Floating addresses on silent NICs, even if they are on other NICs, too. */
  #silent: ReadonlySet<string> = new Set();
  #isStale = true;
  /** What was told last; null: nothing yet. */
  #told: string | null = null;

  constructor(session: Session, links: LinkTable, floating: readonly string[]) {
    this.#session = session;
    this.#links = links;
    this.#floating = new Set(floating);
  }

  /** The floating addresses of another cluster file. */
  follow(floating: readonly string[]): void {
    this.#floating = new Set(floating);
    this.distrust();
  }

  get isStale(): boolean {
    return this.#isStale;
  }

  distrust(): void {
    this.#isStale = true;
  }

  heard({ type, payload }: Message): void {
    if (this.#isStale || (type !== RTM_NEWADDR && type !== RTM_DELADDR)) return;
    const told = decodeAddress(payload);
    if (told === null || !this.#floating.has(told.address.local)) return;
    this.#isStale = this.#silent.has(told.address.local) || this.#links.get(told.ifindex)?.silent === true;
  }

  /** The addresses, if they are others than those told last; else null. Throws NetlinkError. */
  news(): string[] | null {
    if (!this.#isStale) return null;
    const [silent, speaking] = [new Set<string>(), new Set<string>()];
    for (const family of [4, 6] as const) {
      const of = dumpAddresses(this.#session, family, 0);
      for (const { ifindex, silent: isSilent } of this.#links.all())
        for (const { local } of of(ifindex)) if (this.#floating.has(local)) (isSilent ? silent : speaking).add(local);
    }
    this.#silent = silent;
    this.#isStale = false;
    const real = [...silent].filter((address) => !speaking.has(address)).sort();
    const text = real.join(' ');
    if (text === this.#told) return null;
    this.#told = text;
    return real;
  }
}

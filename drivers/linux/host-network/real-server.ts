/**
 * Finds the virtual IPs for which this host is a real server behind a load balancer (LVS with direct routing or
 * a tunnel, or kube-proxy). A real server has the address on a silent interface such as `lo`, and answers the clients
 * that the active node forwards to it. The gate must let those replies pass even though this host holds no lease. An
 * address that is also on a regular NIC does not count, because that is how the active node has it. Neither does one on
 * any interface in the configuration file, even a silent one, because baton itself puts addresses there.
 */

import { BATON_ADDRESS_PROTOCOL } from '../../../src/core/takeover/nic-config/identity.js';
import { decodeAddress, RTM_DELADDR, RTM_NEWADDR } from '../netlink/address.js';
import type { NetlinkMessage } from '../netlink/message.js';
import type { RtnetlinkSession } from '../netlink/session.js';
import type { LinkTable } from './link-table.js';
import { dumpAddresses } from './tables.js';

export class LvsRealServerDetector {
  readonly #session: RtnetlinkSession;
  readonly #links: LinkTable;
  readonly #isConfigured: (nic: string) => boolean;
  #floating: ReadonlySet<string>;
  /** The virtual IPs on interfaces that do not announce them, such as `lo`, even if they are on other NICs too. */
  #silent: ReadonlySet<string> = new Set();
  #isStale = true;
  /** The last reported address list, or null before the first report. */
  #lastReported: string | null = null;

  constructor(
    session: RtnetlinkSession,
    links: LinkTable,
    floating: readonly string[],
    isConfigured: (nic: string) => boolean,
  ) {
    this.#isConfigured = isConfigured;
    this.#session = session;
    this.#links = links;
    this.#floating = new Set(floating);
  }

  /** Switches to the virtual IPs of a new configuration file. */
  applyConfig(floating: readonly string[]): void {
    this.#floating = new Set(floating);
    this.invalidate();
  }

  get isStale(): boolean {
    return this.#isStale;
  }

  invalidate(): void {
    this.#isStale = true;
  }

  handleNotification({ type, payload }: NetlinkMessage): void {
    if (this.#isStale || (type !== RTM_NEWADDR && type !== RTM_DELADDR)) return;
    const decoded = decodeAddress(payload);
    if (decoded === null || !this.#floating.has(decoded.address.local)) return;
    this.#isStale = this.#silent.has(decoded.address.local) || this.#links.get(decoded.ifindex)?.silent === true;
  }

  /**
   * Returns the real server addresses if they differ from the last reported ones, and otherwise null. Throws
   * `NetlinkError`.
   */
  takeChangedAddresses(): string[] | null {
    if (!this.#isStale) return null;
    const [silent, onRegularNics] = [new Set<string>(), new Set<string>()];
    for (const family of [4, 6] as const) {
      const addressesByIfindex = dumpAddresses(this.#session, family, 0);
      for (const { ifindex, name, silent: isSilent } of this.#links.all()) {
        for (const { local, protocol } of addressesByIfindex(ifindex)) {
          if (!this.#floating.has(local)) continue;
          // The protocol tag identifies baton's address on an interface that was renamed or is no longer configured.
          const isManaged = this.#isConfigured(name) || protocol === BATON_ADDRESS_PROTOCOL;
          (isSilent && !isManaged ? silent : onRegularNics).add(local);
        }
      }
    }
    this.#silent = silent;
    this.#isStale = false;
    const real = [...silent].filter((address) => !onRegularNics.has(address)).sort();
    const text = real.join(' ');
    if (text === this.#lastReported) return null;
    this.#lastReported = text;
    return real;
  }
}

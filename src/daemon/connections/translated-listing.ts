/**
 * Keeps a list of the translated connections of the active node's virtual IPs. It has its own pace, because the kernel
 * returns every tracking entry of the host, and a large table must not slow down the listing of sockets.
 */

import type { ConnectionKey } from '../../../drivers/linux/connections/connection-key.js';
import { countTrackedFlows, scanTrackedFlows, type TrackedFlow } from '../../../drivers/linux/netlink/conntrack.js';
import type { Ms } from '../../base/time.js';
import { isOpenTranslatedConnection, translatedConnections, type FindOnNode } from './translated-flows.js';

/** The share of a core that listing may take. */
const CPU_SHARE = 0.008;
/** The longest pause while the number of entries stays the same, which can hide one new entry and one that expired. */
const IDLE_PAUSE_MS: Ms = 2000;
const PAUSE_MAX_MS: Ms = 30_000;

export class TranslatedListing {
  readonly #findOnNode: FindOnNode;
  #keys: readonly ConnectionKey[] = [];
  /** The number of the host's entries before the last listing, or null if the next listing must not be skipped. */
  #entries: number | null = null;
  #listedAt: Ms = 0;
  /** The process's CPU time during the last listings. The least counts, because the others may include other work. */
  #costs: Ms[] = [0];

  constructor(findOnNode: FindOnNode) {
    this.#findOnNode = findOnNode;
  }

  get keys(): readonly ConnectionKey[] {
    return this.#keys;
  }

  /** Must be called when the addresses have changed. */
  invalidate(): void {
    this.#entries = null;
  }

  /** Lists the connections if that is due, and returns whether they have changed. Rejects with a `NetlinkError`. */
  async refresh(now: Ms, addresses: () => readonly string[]): Promise<boolean> {
    const pausedMs = now - this.#listedAt;
    if (this.#entries !== null && pausedMs < Math.min(Math.min(...this.#costs) / CPU_SHARE, PAUSE_MAX_MS)) return false;
    const entries = countTrackedFlows();
    if (entries === this.#entries && pausedMs < IDLE_PAUSE_MS) return false;
    this.#entries = entries;
    this.#listedAt = now;
    const cpuBefore = process.cpuUsage();
    const flows: TrackedFlow[] = [];
    await scanTrackedFlows(addresses(), (flow) => isOpenTranslatedConnection(flow) && flows.push(flow), {
      onlyNat: true,
    });
    const before = this.#keys;
    this.#keys = await translatedConnections(flows, this.#findOnNode);
    const { user, system } = process.cpuUsage(cpuBefore);
    this.#costs = [...this.#costs.slice(-2), (user + system) / 1000];
    return this.#keys.length !== before.length || this.#keys.some((key, i) => key !== before[i]);
  }
}

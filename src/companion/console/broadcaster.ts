/**
 * Streams the web console to the browsers that have it open. The view is rendered once for all of them, and each
 * receives only the regions that differ from what it has.
 */

import type { HttpExchange } from './http-exchange.js';
import type { LiveUpdate, PageRegionId } from './protocol.js';
import { isLargeCluster, isLinkMonitor } from './snapshot.js';
import type { StatusPoller } from './status-poller.js';
import { liveView, type LiveView } from './view/live.js';

export interface ConsoleViewer {
  name: string;
  maySteer: boolean;
  /** Returns whether the viewer's token is still valid. */
  isAdmitted: () => boolean;
  exchange: HttpExchange;
}

export const MAX_VIEWERS = 100;
/**
 * The interval at which updates are repeated while batond does not respond. A browser that receives nothing would
 * report that it is disconnected.
 */
const KEEPALIVE_INTERVAL_MS = 1000;

export class ViewBroadcaster {
  readonly #poller: StatusPoller;
  readonly #viewers = new Map<ConsoleViewer, LiveUpdate['regions']>();
  #timer: NodeJS.Timeout | undefined;

  constructor(poller: StatusPoller) {
    this.#poller = poller;
    poller.onChange = () => this.#broadcast();
  }

  get isFull(): boolean {
    return this.#viewers.size >= MAX_VIEWERS;
  }

  /** Adds a viewer. It gets its first update after a fresh status poll, because the last status may be seconds old. */
  addViewer(viewer: ConsoleViewer): void {
    this.#viewers.set(viewer, {});
    this.#poller.setHasViewers(true);
    if (this.#poller.isSilent) this.#poller.notifyChange();
    viewer.exchange.closed.addEventListener('abort', () => {
      this.#viewers.delete(viewer);
      if (this.#viewers.size > 0) return;
      this.#poller.setHasViewers(false);
      clearTimeout(this.#timer);
    });
  }

  #broadcast(): void {
    clearTimeout(this.#timer);
    const { sight, isSilent, past } = this.#poller;
    if (this.#viewers.size === 0 || sight === null) return;
    if (isSilent) this.#timer = setTimeout(() => this.#poller.notifyChange(), KEEPALIVE_INTERVAL_MS);
    const names = [...this.#viewers.keys()].map(({ name }) => name);
    const { title, regions } = liveView(sight, isSilent, names);
    const silentMs = isSilent ? Math.max(0, Date.now() - sight.wallMs) : 0;
    const times = { now: sight.daemon.status.now + silentMs, wallMs: sight.wallMs + silentMs };
    const { cluster } = sight;
    const shared = {
      ...times,
      statusWallMs: sight.wallMs,
      title,
      isSilent,
      isLarge: isLargeCluster(cluster),
      hasPackages: cluster.packages.length > 0,
      isLinkMonitor: isLinkMonitor(cluster),
      pastVersion: past.version,
    };
    for (const [viewer, has] of this.#viewers) {
      const { exchange, maySteer } = viewer;
      if (!viewer.isAdmitted()) {
        exchange.abort();
        continue;
      }
      const frame: LiveUpdate = { ...shared, maySteer, regions: changedRegions(has, regions) };
      this.#viewers.set(viewer, regions);
      exchange.write(`${JSON.stringify(frame)}\n`);
    }
  }
}

function changedRegions(has: LiveUpdate['regions'], regions: LiveView['regions']): LiveUpdate['regions'] {
  return Object.fromEntries(Object.entries(regions).filter(([name, html]) => has[name as PageRegionId] !== html));
}

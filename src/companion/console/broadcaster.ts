/** Those who have the page open. It is drawn once for all of them, and each gets the regions that differ from what it has. */
import type { ServerResponse } from 'node:http';
import type { Lookout } from './lookout.js';
import { isLarge } from './sight.js';
import { liveView, type LiveView } from './view/live.js';
import type { Frame, RegionName } from './wire.js';

export interface Watcher {
  name: string;
  maySteer: boolean;
  /** Is its token still good? */
  isAdmitted: () => boolean;
  response: ServerResponse;
}

export const WATCHERS_MAX = 100;
/** A page that hears nothing says that it is cut off, so it is told even that batond is still silent. */
const SIGN_OF_LIFE_MS = 1000;
/** A watcher that does not read is dropped once this much waits for it. */
const BACKLOG_MAX = 2 * 1024 * 1024;

export class Audience {
  readonly #lookout: Lookout;
  readonly #watchers = new Map<Watcher, Frame['regions']>();
  #timer: NodeJS.Timeout | undefined;

  constructor(lookout: Lookout) {
    this.#lookout = lookout;
    lookout.onChange = () => this.#show();
  }

  get isFull(): boolean {
    return this.#watchers.size >= WATCHERS_MAX;
  }

  /** It gets its first frame after a new look, since the last one may be seconds old. */
  admit(watcher: Watcher): void {
    this.#watchers.set(watcher, {});
    this.#lookout.setWatched(true);
    if (this.#lookout.isSilent) this.#lookout.tell();
    watcher.response.once('close', () => {
      this.#watchers.delete(watcher);
      if (this.#watchers.size > 0) return;
      this.#lookout.setWatched(false);
      clearTimeout(this.#timer);
    });
  }

  #show(): void {
    clearTimeout(this.#timer);
    const { sight, isSilent, past } = this.#lookout;
    if (this.#watchers.size === 0 || sight === null) return;
    if (isSilent) this.#timer = setTimeout(() => this.#lookout.tell(), SIGN_OF_LIFE_MS);
    const names = [...this.#watchers.keys()].map(({ name }) => name);
    const { title, regions } = liveView(sight, isSilent, names);
    const silentMs = isSilent ? Math.max(0, Date.now() - sight.wallMs) : 0;
    const times = { now: sight.daemon.status.now + silentMs, wallMs: sight.wallMs + silentMs };
    const shared = { ...times, title, isSilent, isLarge: isLarge(sight.cluster), pastVersion: past.version };
    for (const [watcher, has] of this.#watchers) {
      const { response, maySteer } = watcher;
      if (response.writableLength > BACKLOG_MAX || !watcher.isAdmitted()) {
        response.destroy();
        continue;
      }
      const frame: Frame = { ...shared, maySteer, regions: changed(has, regions) };
      response.write(`${JSON.stringify(frame)}\n`);
      this.#watchers.set(watcher, regions);
    }
  }
}

function changed(has: Frame['regions'], regions: LiveView['regions']): Frame['regions'] {
  return Object.fromEntries(Object.entries(regions).filter(([name, html]) => has[name as RegionName] !== html));
}

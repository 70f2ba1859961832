/** What the server and the page in the browser say to each other. Times are the daemon's monotonic milliseconds. */

/** `watch` changes nothing. */
export type Right = 'watch' | 'steer';

/** Ids of the elements that the server fills. */
export type RegionName =
  'title' | 'watchers' | 'verdict' | 'facts' | 'drawing' | 'nodes' | 'packages' | 'hearing' | 'faults';

/** One line of the answer to `POST /live`. One comes at least each second. */
export interface Frame {
  now: number;
  /** Milliseconds since 1970 at `now`. */
  wallMs: number;
  /** For the browser's tab. */
  title: string;
  /** batond does not answer: all but the verdict is as it last said. */
  isSilent: boolean;
  /** So many nodes or packages that each gets a small tile. */
  isLarge: boolean;
  maySteer: boolean;
  /** Rises whenever something has happened. */
  pastVersion: number;
  /** HTML, of those regions that have changed. */
  regions: Partial<Record<RegionName, string>>;
}

/** The body of `POST /past`. */
export interface Stretch {
  spanMs: number;
  /** Null: now. */
  until: number | null;
  widthPx: number;
  /** By which the reader's clock is ahead of UTC. */
  zoneMs: number;
  /** Minor events and quiet lanes, too. */
  isAll: boolean;
  find: string;
}

export interface PastAnswer {
  lanes: string;
  events: string;
}

export const DEED_KINDS = [
  'package-move',
  'package-lock',
  'package-unlock',
  'node-lock',
  'node-unlock',
  'link-switch',
  'link-lock',
  'link-unlock',
  'drill',
] as const;

/** The body of `POST /dry-run`. */
export interface Deed {
  kind: (typeof DEED_KINDS)[number];
  /** Of the package, node, net or NIC. */
  name: string;
  /** The watcher's name. */
  by: string;
  /** Empty: the best one. */
  to: string;
  reason: string;
  /** How long a lock lasts, as `2h`. Empty: until it is unlocked. */
  lasts: string;
}

export interface Outcome {
  ok: boolean;
  text: string;
  /** Of a dry run that found no obstacle: `POST /confirm` takes it, once. */
  confirmation?: string;
}

export interface Fragment {
  html: string;
}

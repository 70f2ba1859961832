/**
 * Defines the messages between the console's server and the browser. Times are milliseconds on the daemon's monotonic
 * clock.
 */

/** The access level of a token: `watch` is read-only, and `steer` allows admin commands. */
export type AccessLevel = 'watch' | 'steer';

/** The IDs of the page elements that the server renders. */
export type PageRegionId =
  | 'title'
  | 'watchers'
  | 'verdict'
  | 'facts'
  | 'drawing'
  | 'nodes'
  | 'packages'
  | 'hearing'
  | 'faults';

/** One line of the response to `POST /live`. At least one is sent every second. */
export interface LiveUpdate {
  now: number;
  /** The wall-clock time at `now`, in milliseconds since 1970. */
  wallMs: number;
  /** The wall-clock time of the status that the page shows. It stands still while batond is not responding. */
  statusWallMs: number;
  /** The title of the browser tab. */
  title: string;
  /** Whether batond is not responding. In that case, everything except the summary banner shows its last known status. */
  isSilent: boolean;
  /** Whether the cluster has so many nodes or packages that each is shown as a small tile. */
  isLarge: boolean;
  /** Whether the cluster has packages. If it has none, the page leads with the network. */
  hasPackages: boolean;
  /** Whether there are no standby interfaces either, so that nothing can fail over. */
  isLinkMonitor: boolean;
  maySteer: boolean;
  /** A counter that increases with every new event. */
  pastVersion: number;
  /** The HTML of each region that has changed. */
  regions: Partial<Record<PageRegionId, string>>;
}

/** The body of `POST /past`, which selects the time range and the events to show. */
export interface TimelineRequest {
  spanMs: number;
  /** The end of the time range, or null for the present. */
  until: number | null;
  widthPx: number;
  /** The offset by which the user's time zone is ahead of UTC. */
  zoneMs: number;
  /** Whether to include minor events and lanes without activity. */
  isAll: boolean;
  find: string;
}

/** The body of `POST /path`, which selects the charts of loss and latency. */
export interface PathChartRequest {
  /** The path of the large chart, as in `alpha/eth0 beta/eth0`. If it is empty, the worst path is shown. */
  path: string;
  /** Whether every path gets a small chart, however many there are. */
  isAll: boolean;
  spanMs: number;
  widthPx: number;
  /** The offset by which the user's time zone is ahead of UTC. */
  zoneMs: number;
}

export interface PathChartResponse extends HtmlFragment {
  /** The time after which the charts have visibly changed. */
  refreshMs: number;
}

export interface TimelineResponse {
  lanes: string;
  events: string;
}

export const ADMIN_ACTION_KINDS = [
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

/** The body of `POST /dry-run`, which describes an admin command. */
export interface AdminActionRequest {
  kind: (typeof ADMIN_ACTION_KINDS)[number];
  /** The name of the package, node, network or NIC. */
  name: string;
  /** The name of the user who requests the action. */
  by: string;
  /** The target node or NIC. If it is empty, baton chooses the best one. */
  to: string;
  reason: string;
  /** How long a lock lasts, such as `2h`. If it is empty, the lock lasts until it is removed. */
  lasts: string;
}

export interface ActionResult {
  ok: boolean;
  text: string;
  /** The ID that `POST /confirm` accepts, exactly once. It is present only after a successful dry run. */
  confirmation?: string;
}

export interface HtmlFragment {
  html: string;
}

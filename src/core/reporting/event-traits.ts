/** Defines the traits by which the event catalog classifies each event code. */

/** A trait that holds always, never, or depending on the event's fields. Absent fields are empty strings. */
export type EventCondition = boolean | ((fields: { cause: string; from: string; to: string }) => boolean);

/** A subset of the events that one part of baton reads. */
export type EventUse =
  /** A command prints it while it waits for an operator's request. */
  | 'progress'
  /** It may be the sign of a move, so `whenMoved` reads the status again. */
  | 'move-watch'
  /** The uptime log keeps it. */
  | 'uptime'
  /** It may change the availability of every package, unless it names one. */
  | 'availability'
  /** The web console lists it by default, unless `summarizeEvent` has a more specific rule. */
  | 'console'
  /** A zoomed view in an HTML report extends to it. */
  | 'zoom';

export interface EventTraits {
  /**
   * - `node`: only the affected node knows of it, so that node sends it to the web consoles of the others.
   * - `cluster`: every node logs it too, or derives it from its own status.
   * - `detail`: it is a routine step that is not sent, because it would displace the node's other events.
   * - `alarm`: the scope depends on the alarm code.
   */
  scope: 'node' | 'cluster' | 'detail' | 'alarm';
  /** It reports a fault, so the daemon logs it as a warning or an error. */
  fault: EventCondition;
  uses: readonly EventUse[];
  /** The daemon logs it as a notice, unless it is a fault. */
  notice?: EventCondition;
  /** `baton events` and the web console show it in red. The default is the value of `fault`. */
  severe?: EventCondition;
  /** `baton events` shows it in green. */
  recovery?: EventCondition;
  /** `baton what-if` leaves it out of the timeline. */
  routine?: EventCondition;
  /** It only reports a condition and leads to no action, so a simulation may end despite it. */
  passive?: true;
  /**
   * The subject under which `baton why` lists it, where the fields do not tell: the node that logged it, the NICs in
   * `from` and `to`, or only the package although `peer` names a node.
   */
  about?: 'own-node' | 'nics' | 'package';
}

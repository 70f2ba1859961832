/** Owns this node's orderly stop, which is never called off, and whether the coordinator knows of it (rule V5). */

export interface DepartureState {
  isLeaving: boolean;
  /** While this node is leaving, the last sequence number before it said so, until a grant shows that the coordinator knows. */
  unseenSince?: number;
}

export function initialDeparture(): DepartureState {
  return { isLeaving: false };
}

/** Also applies when a leaving node passes its role on, because the new coordinator has yet to see the departure. */
export function announceDeparture(departure: DepartureState, lastSequence: number): void {
  departure.isLeaving = true;
  departure.unseenSince = lastSequence;
}

/** A grant that answers a message from after the announcement shows that the coordinator knows of the stop. */
export function coordinatorAnswered(departure: DepartureState, sequence: number): void {
  if (sequence > (departure.unseenSince ?? Infinity)) delete departure.unseenSince;
}

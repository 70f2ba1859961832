/** Milliseconds on the local monotonic clock. Fractions are allowed, and the zero point is arbitrary. */
export type Ms = number;

/** A time far in the past, for events that never happened. The state must survive JSON, which has no -Infinity. */
export const NEVER: Ms = -1e15;
/** A time far in the future, for deadlines that are never reached. */
export const FAR_FUTURE: Ms = 1e15;

/** Milliseconds on the local monotonic clock. Fractions are allowed, and the zero point is arbitrary. */
export type Ms = number;

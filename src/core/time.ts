/** Monotonic milliseconds of the reader's own clock. Fractions are allowed; the zero point means nothing. */
export type Ms = number;

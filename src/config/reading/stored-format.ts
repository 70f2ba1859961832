/** The format number of the JSON records that versions up to 0.3.0 stored without one. */

export const STORED_FORMAT = 1;

/** Returns why this version must not use the record, or null if it has the known format or no format number. */
export function whyFormatIsUnknown(record: unknown): string | null {
  const { format = STORED_FORMAT } = (record ?? {}) as { format?: unknown };
  if (format === STORED_FORMAT) return null;
  return `it has format ${JSON.stringify(format)}, but this version of baton reads only format ${STORED_FORMAT}`;
}

/** Knows how long the Node.js project publishes security fixes for each major version. */

/**
 * Returns the last day of support for a Node version such as `24.16.0`, as YYYY-MM-DD. The dates follow from the release
 * schedule, so they are also known for versions that are newer than this release of baton.
 */
export function nodeEndOfLife(version: string): string {
  const major = Number.parseInt(version, 10);
  // From version 27 on, there is one major version a year, and each has long-term support.
  if (major >= 27) return `${2003 + major}-04-30`;
  const year = 2016 + Math.floor(major / 2);
  return major % 2 === 0 ? `${year}-04-30` : `${year - 2}-06-01`;
}

/** Returns a sentence that reports the end of life of this Node version, or null if the version is still supported. */
export function describeNodeEndOfLife(version: string, now: Date): string | null {
  const lastDay = nodeEndOfLife(version);
  if (now.toISOString().slice(0, 10) <= lastDay) return null;
  return `Node.js ${version} reached its end of life on ${lastDay}, and the Node.js project no longer publishes security fixes for it`;
}

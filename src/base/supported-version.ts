/** Defines the versions of baton beside which this one is supported, as during a rolling upgrade. */

export const OLDEST_SUPPORTED_VERSION = '0.12.0';

export function isUnsupportedVersion(version: string): boolean {
  return /^0\.(?:\d|1[01])\./.test(version);
}

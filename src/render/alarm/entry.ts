/** Defines the structure of an entry in the alarm catalog. */
import type { AlarmName } from '../../core/cause.js';
import type { PackageNotUpReason } from './service-state.js';

/**
 * An entry in the alarm catalog. Its texts are full sentences. Commands are in backquotes, and may contain the
 * placeholders PACKAGE, NODE and NIC.
 */
export interface AlarmEntry {
  /** A short title for the alarm, without a final period. */
  title: string;
  meaning: string;
  /** The effect on clients in general. `describeAlarm` gives the effect at a given moment. */
  effect: string;
  action: string;
  /** The page of the manual that explains the background, as a path from the root of the repository. */
  page: string;
  /** The alarm's text may name a package or a virtual IP. If it does, the alarm is critical while that package is down. */
  isAboutPackage?: true;
  /** The alarm is critical while any package is down for one of these causes. */
  explains?: readonly PackageNotUpReason[];
  /** The alarm is always critical, and this sentence says why. */
  danger?: string;
  /** On a node without packages, whose own addresses are the service, the alarm is critical and this sentence says why. */
  withoutPackages?: string;
}

export type AlarmEntries = Readonly<Partial<Record<AlarmName, AlarmEntry>>>;

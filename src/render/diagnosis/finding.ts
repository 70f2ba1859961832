/** Defines a single problem of the cluster, before it is connected to its causes and consequences. */

import type { Ms } from '../../base/time.js';
import type { Fix } from '../alarm/fix.js';
import type { Fact } from './fact.js';

/** At least one of the two is present. */
export interface Advice {
  fix?: Fix | undefined;
  /** Full sentences that say what to do apart from `fix`. Commands are in backquotes. */
  action?: string | undefined;
  /** Whether `baton doctor` can find the cause. */
  suggestsDoctor?: boolean | undefined;
}

/** Identifies what a finding is about, such as `node beta`, `nics alpha` or `alarm no-quorum`. It need not be unique. */
export type Topic =
  | `${'alarm' | 'node' | 'nics' | 'cable' | 'split' | 'nic-lock' | 'lock' | 'package'} ${string}`
  | 'quorum'
  | 'maintenance'
  | 'impaired';

export interface PackageCause extends Advice {
  /** Clauses without a capital or a period, beginning with the first cause. */
  why: string[];
  /** The data that `why` states. Packages for which it is equal have the same cause. */
  facts?: unknown;
  covers?: Topic[];
}

export interface Finding extends Fact, Advice {
  /** A few words for a heading. */
  title: string;
  /** If `title` and `text` speak for several packages or interfaces, the fact of each, beginning with the finding's own. */
  alike?: Fact[];
  /** The effect on clients. If it is absent, the summary of all packages applies. */
  effect?: string;
  /** Set if some clients may be cut off even though every package is being served. */
  mayAffectClients?: true;
  /** The packages whose verdict this finding reports. */
  packages?: string[];
  /** `node` is absent if every node raises the alarm. */
  alarm?: { code: string; node?: string; ageMs: Ms };
  topic?: Topic;
  /** The text without its advice, if it can have any. */
  statement?: string;
  /** The possible causes, the most likely first. The finding folds under the first that exists. */
  causedBy?: Topic[];
  /** The findings that `text` already accounts for, which fold under this one. */
  covers?: Topic[];
  /** Present for a fault that makes healthy parts look faulty. The findings that it accepts fold under this one. */
  explains?: (fact: Fact) => boolean;
}

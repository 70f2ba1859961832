/** Defines the structure of an entry in the alarm catalog. */
import type { AlarmName } from '../../core/cause.js';
import type { PackageNotUpReason } from './service-state.js';
import type { AlarmFacts, AlarmWords } from '../../core/alarm.js';
import type { NodeEnvironment } from '../../core/environment.js';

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

export interface AlarmText<Code extends AlarmName> {
  /** Words the facts of one raised alarm, without a final period. */
  text?: (facts: Code extends keyof AlarmFacts ? AlarmFacts[Code] : never, env: NodeEnvironment) => string | AlarmWords;
}

export type AlarmEntries = { readonly [Code in AlarmName]?: AlarmEntry & AlarmText<Code> };

/** Returns the words of an alarm that ends with advice. The advice introduces `command`, if there is one. */
export function advised(statement: string, advice: string, command?: string): AlarmWords {
  const text = `${statement}. ${advice}`;
  return command === undefined ? { text, statement } : { text: `${text}: ${command}`, statement, command };
}

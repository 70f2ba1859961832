/** Defines the structure of an entry in the alarm catalog. */

import type { AlarmFacts, AlarmPlace } from '../../core/reporting/alarm.js';
import type { PackageNotUpReason } from '../../core/reporting/availability.js';
import type { AlarmName } from '../../core/reporting/cause.js';
import type { AlarmWords } from '../../core/status.js';

/** The names of what a problem is about. `node` is the node that has the fault, or that raised the alarm. */
export type About = Partial<Record<'package' | 'node' | 'peer' | 'nic' | 'net' | 'address', string | undefined>>;

/** Who sees a problem: every node that can talk to the others, several but possibly not all of them, or only one. */
export type Scope = 'cluster' | 'several' | 'node';

/** What the list of problems needs to know about a kind of problem, whether or not it is an alarm. */
export interface ProblemTraits {
  /** A short statement that the problem exists, and one that it has ended. `{nic}` stands for `about.nic`, and so on. */
  news: readonly [subject: string, recovery: string];
  /** The default is `node`. */
  scope?: Scope;
  /** The names that tell two problems of this kind apart. By default, that is the most specific name. */
  per?: readonly (keyof About)[];
  /** The kinds of one family are states of the same thing, and share its key. */
  family?: 'package' | 'node' | 'nic';
  /** The state always follows from an operator's order. */
  isOrdered?: true;
  /** How long the problem must last before it is notified, if that is longer than the default. */
  delayMs?: number;
  /** After this long, a node notifies the problem itself, because the node that reports for the cluster may not have it. */
  selfReportMs?: number;
  /** It is a fault that people look for, which a message names before its consequences. The lowest number comes first. */
  causeRank?: number;
  /** Notifications treat all alarms with this code as one problem, whatever they are about. */
  isOneProblem?: true;
  /** Incidents leave it out, because an outage or an event tells people the same. */
  isSingleOnly?: true;
}

/**
 * An entry in the alarm catalog. Its texts are full sentences. Commands are in backquotes, and may contain the
 * placeholders PACKAGE, NODE and NIC.
 */
export interface AlarmEntry extends ProblemTraits {
  /** A short title for the alarm, without a final period. */
  title: string;
  meaning: string;
  /** The effect on clients in general. `describeAlarm` gives the effect at a given moment. */
  effect: string;
  action: string;
  /** Set if `baton doctor` can find the cause. `action` does not say so, because the doctor prints it too. */
  suggestsDoctor?: true;
  /** The page of the manual that explains the background, as a path from the root of the repository. */
  page: string;
  /** The alarm always means that clients cannot reach a package, or that this node may not serve any. */
  isOutage?: true;
  /** The alarm is about loss or latency. */
  isAboutQuality?: true;
  /** The alarm names the cause of these verdicts on a package more exactly than they do. The lowest number is preferred. */
  rootCause?: Partial<Record<PackageNotUpReason, number>>;
  /** If the alarm is about a package, it is critical while that package is down. */
  isAboutPackage?: true;
  /** The alarm is critical while any package is down for one of these causes. */
  explains?: readonly PackageNotUpReason[];
  /** The alarm is always critical, and this sentence says why. */
  danger?: string;
  /** What replaces `danger` and `action` in a cluster without packages, where a node's own addresses are the service. */
  withoutPackages?: { danger?: string; action?: string };
}

export interface WordedAlarmEntry<Code extends AlarmName> extends AlarmEntry {
  /** Words the facts of one raised alarm, without a final period. The daemon's own alarms have no `place`. */
  text: (facts: AlarmFacts[Code], place: AlarmPlace) => string | AlarmWords;
}

export type AlarmEntries = { readonly [Code in AlarmName]?: WordedAlarmEntry<Code> };

/** Returns the words of an alarm that ends with advice. The advice introduces `command`, if there is one. */
export function advised(statement: string, advice: string, command?: string): AlarmWords {
  const text = `${statement}. ${advice}`;
  return command === undefined ? { text, statement } : { text: `${text}: ${command}`, statement, command };
}

export const DOCTOR_HINT = '`baton doctor` helps to find the cause.';

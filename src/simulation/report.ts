/**
 * Defines the report of a scenario run: its timeline, the outages that clients saw, the owners of the addresses, and
 * the verdict.
 */

import type { OwnershipInterval, ScenarioTestEnvironment, SplitBrainInterval } from '../../drivers/lab.js';
import { packageAddresses } from '../../drivers/scenario/floating.js';
import { describeScenarioLayout } from '../../drivers/scenario/scenario-layout.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import type { Ms } from '../base/time.js';
import type { JournalEntry } from '../core/status.js';
import type { ScenarioLayout } from '../render/charts/site-layout.js';
import type { PackageDowntime } from './downtime/downtime.js';
import { runConditions, type RunConditions } from './run-conditions.js';

/** The name of the scenario that `baton what-if` simulates. */
export const WHAT_IF_SCENARIO_NAME = 'what-if';

const ANSWERED_LATE_MS = 1000;

export interface TimelineLine {
  at: Ms;
  /** An `outage` is a gap in the ping replies. */
  what: 'say' | 'fault' | 'heal' | 'do' | 'journal' | 'met' | 'unmet' | 'outage' | 'downtime';
  text: string;
  /** The event log entry with its evidence, for `journal` lines. Its `at` is in scenario time. */
  entry?: JournalEntry & { node: string };
}

/** A violation of an invariant. */
export interface Violation {
  /** The name of the invariant, such as `S1`, or `crash` if the state machine itself failed. */
  invariant: string;
  /** The time of the violation, in scenario time. */
  at: Ms;
  text: string;
  /** Set by the explorer if a node only reported something wrong, which is judged by its rate. */
  isReport?: true;
}

/** The result of checking the expectation of one step, and when it was checked. */
export interface ExpectationResult {
  from: Ms;
  at: Ms;
  label: string;
  /** The parts of the expectation that were not met. It is empty on success. */
  wrong: string[];
}

export interface ScenarioFailure {
  /** `fault-state` means that a fault was injected twice, or healed although it was not active. */
  code: 'invariant' | 'expectation' | 'unchecked' | 'command' | 'fault-state' | 'error';
  /** The name of the invariant, or the step's command. */
  subject?: string;
  text: string;
}

/** Returns the failures other than a split brain, which `twoHolders` describes. */
export function failuresBesidesSplitBrain({ failed = [] }: ScenarioReport): string[] {
  return failed.flatMap(({ code, subject, text }) => (code === 'invariant' && subject === 'S1' ? [] : text));
}

export interface ScenarioReport extends RunConditions {
  scenario: string;
  title: string;
  lab: 'simulator' | 'kernel';
  verdict: 'passed' | 'failed' | 'skipped';
  /** The reason why the scenario was skipped. */
  reason?: string;
  failures: string[];
  /** The same as `failures`, with a code for each. It is absent if there are none. */
  failed?: ScenarioFailure[];
  /** The error that ended the run early. The report then covers only what happened before it. */
  broken?: string;
  timeline: TimelineLine[];
  /** The time in which each package's clients were not served. */
  downtime: PackageDowntime[];
  /** The ping statistics per client and address. `gaps` has the same meaning as in `ClientProbeReport`. */
  outages: {
    client: string;
    address: string;
    longestMs: Ms;
    sent: number;
    answered: number;
    /**
     * The number of pings that were lost before a virtual IP first answered. They are part of neither `sent` nor
     * `gaps`.
     */
    lostAtStartup?: number;
    gaps: { fromMs: Ms; toMs: Ms }[];
  }[];
  /** Maps each package to the node that answers for all its addresses at the end, or to null if no node does. */
  holders: Record<string, string | null>;
  connections: { client: string; address: string; alive: boolean; pauseMaxMs: Ms }[];
  /**
   * The periods in which two nodes answered for one virtual IP. It is null if the scenario has no virtual
   * IPs.
   */
  twoHolders: { totalMs: Ms; overlaps: SplitBrainInterval[] } | null;
  /**
   * Each fault, heal and command, with the downtime and the longest ping gap (`felt`) that began before the next one. A value of 0
   * means no gap above 5 ms.
   */
  acts: {
    at: Ms;
    kind: 'fault' | 'heal' | 'do';
    /** The text of the step, such as `cut alpha.eth0` or `alpha: package move web`. */
    what: string;
    label: string;
    downtime: { package: string; totalMs: Ms }[];
    felt: { client: string; address: string; longestMs: Ms }[];
  }[];
  judged: ExpectationResult[];
  /** The layout of the site, under the name that `--json` prints. */
  setting: ScenarioLayout;
  /** The faults that were active before the daemons started. */
  before: string[];
  /** Maps a fault as it is written to the faults that were injected for it, if they differ. */
  resolvedFaults?: Record<string, string[]>;
  /** The periods in which each node answered for each virtual IP. */
  holds: OwnershipInterval[];
  /** The scenario time at which the run ended. Time 0 is when all daemons first responded. */
  endedAt: Ms;
  /** The wall-clock duration of the run. */
  tookMs: Ms;
}

export function skippedReport(
  scenario: Scenario,
  lab: ScenarioTestEnvironment['name'],
  reason: string,
): ScenarioReport {
  const { name, title } = scenario;
  return {
    scenario: name,
    title,
    lab,
    verdict: 'skipped',
    reason,
    ...runConditions(scenario, lab),
    failures: [],
    timeline: [],
    downtime: [],
    outages: [],
    holders: {},
    connections: [],
    twoHolders: null,
    acts: [],
    judged: [],
    setting: describeScenarioLayout(scenario),
    before: scenario.before,
    ...(scenario.resolvedFaults && { resolvedFaults: scenario.resolvedFaults }),
    holds: [],
    endedAt: 0,
    tookMs: 0,
  };
}

/**
 * Returns the node that answers for the address. On a real kernel, a node that answered recently also counts, because
 * replies may still be in flight on a busy machine.
 */
function lastOwner(lab: ScenarioTestEnvironment, address: string): string | null {
  const holder = lab.currentOwner(address);
  if (holder !== null || lab.name === 'simulator') return holder;
  const since = lab.now() - ANSWERED_LATE_MS;
  const late = lab.ownershipIntervals().filter((hold) => hold.address === address && hold.toMs > since);
  return late.sort((a, b) => b.toMs - a.toMs)[0]?.node ?? null;
}

/** Maps each package to the node that answers for all its addresses now, or to null if no node does. */
export function currentPackageOwners(lab: ScenarioTestEnvironment, scenario: Scenario): ScenarioReport['holders'] {
  const floating = packageAddresses(scenario);
  const names = [...new Set(floating.map((one) => one.package))];
  return Object.fromEntries(
    names.map((name) => {
      const [first, ...others] = floating
        .filter((one) => one.package === name)
        .map(({ address }) => lastOwner(lab, address));
      return [name, others.every((node) => node === first) ? first! : null];
    }),
  );
}

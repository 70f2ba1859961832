/**
 * Defines how the state machine obtains sentences. It decides on data alone, but its outputs have text fields that
 * released programs and peers read. `render/wording` fills them, and nothing in the core looks at the result.
 */

import type { Avoidance } from '../../base/avoidance.js';
import type { CheckTarget, Package } from '../../base/cluster.js';
import type { AgentOutcome, CheckFailure, ProgramRun } from '../input.js';
import type { AlarmWords } from '../status.js';
import type { AlarmFacts, AlarmPlace } from './alarm.js';
import type { Reason } from './reason.js';
import type { QuorumWait, ReachabilityEvidence, StandbyFault } from './status-details.js';

export interface Wording {
  alarm<Code extends keyof AlarmFacts>(what: Code, facts: AlarmFacts[Code], env: AlarmPlace): AlarmWords;
  avoidance: (avoidance: Avoidance) => string;
  /** Describes how a command ended, as a phrase that follows the command's name. */
  agentOutcome(outcome: AgentOutcome): string;
  /** States a reason as a clause, followed by its advice if it has any. */
  reason: (reason: Reason) => string;
  runEnd(run: ProgramRun): string;
  /** Names a check, such as `tcp 80`. With `pkg`, the name is unique among the checks of that package. */
  check: (target: CheckTarget, pkg?: Package) => string;
  checkFailure(failure: CheckFailure): string;
  quorumWait(wait: QuorumWait): string;
  reachability(finding: ReachabilityEvidence): string;
  standbyFault: (fault: StandbyFault) => string;
}

/** Returns the reasons as one text, for an output of the core. */
export function describeReasons({ wording }: { wording: Wording }, reasons: readonly Reason[]): string {
  return reasons.map(wording.reason).join('; ');
}

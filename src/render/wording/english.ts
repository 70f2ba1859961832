/** Collects the sentences that the state machine puts into its status, its event log and its answers. */

import type { Wording } from '../../core/reporting/wording.js';
import { alarmWords } from '../alarm/catalog.js';
import { describeAvoidance } from './avoidances.js';
import { describeAgentOutcome, describeCheck, describeCheckFailure, describeRunEnd } from './checks.js';
import { describeReasonWithAdvice } from './reasons.js';
import { describeReachability, describeStandbyFault, quorumWaitWords } from './status-details.js';

export const ENGLISH: Wording = {
  alarm: alarmWords,
  avoidance: describeAvoidance,
  agentOutcome: describeAgentOutcome,
  reason: describeReasonWithAdvice,
  runEnd: describeRunEnd,
  check: describeCheck,
  checkFailure: describeCheckFailure,
  quorumWait: (wait) => quorumWaitWords(wait).text,
  reachability: describeReachability,
  standbyFault: describeStandbyFault,
};

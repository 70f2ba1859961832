/** Collects the sentences that the state machine puts into its status, its event log and its answers. */
import type { Wording } from '../../core/wording.js';
import { alarmWords } from '../alarm/catalog.js';
import { describeReasonWithAdvice } from './reasons.js';
import { describeCheck } from '../../core/health/check-text.js';
import { describeAgentOutcome, describeCheckFailure, describeRunEnd } from './checks.js';

export const ENGLISH: Wording = {
  alarm: alarmWords,
  agentOutcome: describeAgentOutcome,
  reason: describeReasonWithAdvice,
  runEnd: describeRunEnd,
  check: describeCheck,
  checkFailure: describeCheckFailure,
};

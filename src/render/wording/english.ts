/** Collects the sentences that the state machine puts into its status, its event log and its answers. */
import { describeAgentOutcome } from '../../core/journal.js';
import type { Wording } from '../../core/wording.js';
import { alarmWords } from '../alarm/catalog.js';
import { describeReasonWithAdvice } from './reasons.js';

export const ENGLISH: Wording = {
  alarm: alarmWords,
  agentOutcome: describeAgentOutcome,
  reason: describeReasonWithAdvice,
};

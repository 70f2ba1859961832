/**
 * Rewrites the unchanged durable record at intervals, because a quiet cluster would otherwise find a broken disk only
 * when a failover needs a vote. No message waits for such a write, so its failure costs no lease.
 */

import type { Input } from '../../input.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import { isRecordOnDisk } from '../replication/durable.js';
import type { MembershipContext } from '../state.js';
import { DISK_TEST_TIMEOUT_MS, diskTestBegan, diskWriteEnded, diskTestFailed } from './fitness-state.js';

/** The ID of every test write. It is below that of any real write, so its result confirms none of those. */
export const TEST_WRITE_ID = 0;

/** Needs no timer of its own, because the stage runs with every heartbeat. */
export function testDiskIfDue(context: MembershipContext): void {
  const { state, now, out } = context;
  const { diskTest } = state.fitness;
  if (diskTest === undefined || now < diskTest.dueAt) return;
  if (diskTest.isWriting) return failTest(context, `it has not completed within ${DISK_TEST_TIMEOUT_MS / 1000} s`);
  // A node without a lease may be about to vote, and that write must not queue behind a test.
  if (!isRecordOnDisk(state) || (!state.lastStep.hasLease && !diskTest.hasFailed)) return;
  diskTestBegan(state.fitness, now);
  out.push({ kind: 'store', id: TEST_WRITE_ID, record: state.record });
}

/** A real write counts as a test too, but its failure has an alarm of its own. */
export function recordDiskTestResult(
  context: MembershipContext,
  { id, failed }: Extract<Input, { kind: 'persisted' }>,
): void {
  const { state, now } = context;
  if (state.fitness.diskTest === undefined) return;
  diskWriteEnded(state.fitness, failed === undefined, now);
  if (failed === undefined) clearAlarm(context, 'disk-test-failed');
  else if (id === TEST_WRITE_ID) failTest(context, failed.text);
}

function failTest(context: MembershipContext, error: string): void {
  diskTestFailed(context.state.fitness);
  raiseAlarm(context, 'disk-test-failed', 'disk-test-failed', { error });
}

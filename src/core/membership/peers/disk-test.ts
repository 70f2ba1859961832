/**
 * Rewrites the unchanged durable record at intervals, because a quiet cluster would otherwise find a broken disk only
 * when a failover needs a vote. No message waits for such a write, so its failure costs no lease.
 */
import type { Input, Ms } from '../../input.js';
import { isRecordOnDisk } from '../replication/durable.js';
import type { DiskTestState, MembershipContext } from '../state.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';

/** The ID of every test write. It is below that of any real write, so its result confirms none of those. */
export const TEST_WRITE_ID = 0;
export const DISK_TEST_INTERVAL_MS: Ms = 10_000;
const RETRY_MS: Ms = 1000;
/** A busy disk can take seconds for one sync, which must not raise an alarm. */
const TIMEOUT_MS: Ms = 5000;

/** Needs no timer of its own, because the stage runs with every heartbeat. */
export function testDiskIfDue(context: MembershipContext): void {
  const { state, now, out } = context;
  const { diskTest } = state;
  if (diskTest === undefined || now < diskTest.dueAt) return;
  if (diskTest.isWriting) return failTest(context, diskTest, `it has not completed within ${TIMEOUT_MS / 1000} s`);
  // A node without a lease may be about to vote, and that write must not queue behind a test.
  if (!isRecordOnDisk(state) || (!state.told.lease && !diskTest.hasFailed)) return;
  diskTest.isWriting = true;
  diskTest.dueAt = now + TIMEOUT_MS;
  out.push({ kind: 'store', id: TEST_WRITE_ID, record: state.record });
}

/** A real write counts as a test too, but its failure has an alarm of its own. */
export function recordDiskTestResult(
  context: MembershipContext,
  { id, failed }: Extract<Input, { kind: 'persisted' }>,
): void {
  const { state, now } = context;
  const { diskTest } = state;
  if (diskTest === undefined) return;
  diskTest.isWriting = false;
  diskTest.dueAt = now + (failed ? RETRY_MS : DISK_TEST_INTERVAL_MS);
  if (failed === undefined) {
    delete diskTest.hasFailed;
    clearAlarm(context, 'disk-test-failed');
  } else if (id === TEST_WRITE_ID) failTest(context, diskTest, failed.text);
}

function failTest(context: MembershipContext, diskTest: DiskTestState, error: string): void {
  diskTest.hasFailed = true;
  raiseAlarm(context, 'disk-test-failed', 'disk-test-failed', { error });
}

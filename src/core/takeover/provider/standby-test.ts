/**
 * Has a standby node ask the provider who has an address, so that expired credentials or a blocked API show before a
 * failover needs them. There is one test for each account, however many addresses it has, and no claim waits for it.
 */

import type { Cluster } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import type { Ms } from '../../../base/time.js';
import type { Input } from '../../input.js';
import { parseProviderAnswer, PROVIDER_RUN_PREFIX, providerCommandOptions } from '../../io/provider-command.js';
import type { AlarmKey } from '../../reporting/alarm-key.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import { FAILURES_UNTIL_ALARM, RETRY_AFTER_MAX_MS, retryDelayMs } from './claim.js';
import { apiPacing, type ProviderContext } from './context.js';
import { providerTargets, type ProviderTarget, type StandbyTest } from './state.js';

/** A node that has just started may be about to get the package, and then needs no test. */
const FIRST_TEST_AFTER_MS: Ms = 1000;

const alarmKey = (account: string): AlarmKey<'provider-failing'> => `provider-test ${account}`;

const targetsByAccount = memoizeByObject((cluster: Cluster): ReadonlyMap<string, ProviderTarget[]> =>
  Map.groupBy(providerTargets(cluster), ({ entry, api }) => `${entry.provider ?? api} ${entry.environmentFile ?? ''}`),
);

/** `leaseEnd` is null if no command may start. Needs no timer of its own, because it runs with every heartbeat. */
export function advanceStandbyTests(context: ProviderContext, leaseEnd: Ms | null, input: Input): void {
  const { env, provider, now } = context;
  const tests = (provider.tests ??= {});
  const accounts = targetsByAccount(env.cluster);
  for (const [account, test] of Object.entries(tests)) if (!accounts.has(account)) endTest(context, account, test);
  for (const [account, all] of accounts) {
    const targets = all.filter(({ key, entry }) => env.self.name in entry.ids && !(key in provider.claims));
    const test = tests[account];
    // The addresses take turns, so that a fault of one address does not count against the whole account.
    const target = targets[(test?.turn ?? 0) % targets.length];
    if (target === undefined) {
      if (test) endTest(context, account, test);
    } else if (test && input.kind === 'agent-exited' && input.id === test.run) {
      handleResult(context, account, test, target, input);
    } else if (leaseEnd !== null && now < leaseEnd) {
      if (test) startIfDue(context, test, target, leaseEnd);
      else tests[account] = { dueAt: now + FIRST_TEST_AFTER_MS, run: null, turn: 0, failures: 0 };
    }
  }
  const isFailing = Object.values(tests).some((test) => test.isFailing);
  for (const target of providerTargets(env.cluster)) {
    const job = env.jobs[target.package];
    if (job && isFailing) job.failsProviderTest = true;
    else if (job?.failsProviderTest) delete job.failsProviderTest;
  }
}

function startIfDue(context: ProviderContext, test: StandbyTest, target: ProviderTarget, leaseEnd: Ms): void {
  const { env, provider, now, out } = context;
  if (test.run !== null || now < Math.max(test.dueAt, apiPacing(context, target).pausedUntil)) return;
  provider.testRuns = (provider.testRuns ?? 0) + 1;
  test.run = `${PROVIDER_RUN_PREFIX}test ${provider.testRuns}`;
  const names = { cluster: env.cluster.name, package: target.package, node: env.self.name };
  const options = providerCommandOptions(target.entry, 'holder', names);
  out.push({ kind: 'run-agent', id: test.run, ...options, until: leaseEnd });
}

function handleResult(
  context: ProviderContext,
  account: string,
  test: StandbyTest,
  target: ProviderTarget,
  { outcome, output }: Input & { kind: 'agent-exited' },
): void {
  const { now } = context;
  test.run = null;
  if (outcome.how === 'ended') return;
  test.turn++;
  const answer = parseProviderAnswer(context.env.wording, 'holder', outcome, output);
  if (answer.is !== 'failed' && answer.is !== 'rate-limited') {
    test.failures = 0;
    delete test.isFailing;
    test.dueAt = now + target.entry.verifyEveryMs;
    return clearAlarm(context, alarmKey(account));
  }
  test.dueAt = now + retryDelayMs(test.failures++);
  if (answer.is === 'rate-limited') {
    const api = apiPacing(context, target);
    api.pausedUntil = Math.max(api.pausedUntil, now + Math.min(answer.retryAfterMs, RETRY_AFTER_MAX_MS));
  } else if (test.failures < FAILURES_UNTIL_ALARM) {
    return;
  }
  test.isFailing = true;
  raiseAlarm(context, alarmKey(account), 'provider-failing', { error: answer.text });
}

function endTest(context: ProviderContext, account: string, { run }: StandbyTest): void {
  if (run !== null) context.out.push({ kind: 'end-agent', id: run });
  clearAlarm(context, alarmKey(account));
  delete context.provider.tests?.[account];
}

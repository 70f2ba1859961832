import { describe, expect, it, test } from 'vitest';
import type { Cluster } from '../../../../src/base/cluster.js';
import type { Action } from '../../../../src/core/action.js';
import type { NodeEnvironment } from '../../../../src/core/environment.js';
import {
  buildCheckReports,
  checkResultOnNode,
  discardChecksAfterDaemonStall,
  runDueChecks,
  handleCheckReport,
  handleCheckResult,
} from '../../../../src/core/health/checks/check.js';
import { initialState } from '../../../../src/core/health/initial-state.js';
import { encodeCheckReport } from '../../../../src/core/wire/check-report.js';
import { PACKAGE_DEFAULTS } from '../../../bare-cluster.js';
import { Fabric } from '../fabric.js';

const EVERY_MS = 2000;

/** Simulates node alpha with `count` health checks for the package `web`. */
class Host {
  now = 10_000;
  readonly out: Action[] = [];
  readonly env: NodeEnvironment;
  readonly state;

  constructor(count = 1, nodes = ['alpha', 'beta']) {
    const { env } = new Fabric({ nodes: { alpha: { eth0: 'A' }, beta: { eth0: 'A' } } }).hosts['alpha']!;
    const check = { everyMs: EVERY_MS, timeoutMs: 1000, fall: 3, rise: 2 };
    const checks = Array.from({ length: count }, (_, i) => ({
      ...check,
      target: { kind: 'tcp' as const, host: '127.0.0.1', port: 80 + i },
    }));
    const cluster: Cluster = { ...env.cluster, packages: [{ ...PACKAGE_DEFAULTS, name: 'web', nodes, checks }] };
    this.env = { ...env, cluster };
    this.state = initialState(this.env, this.now);
  }

  get #context() {
    return { env: this.env, state: this.state, now: this.now, out: this.out };
  }

  /** Runs the checks that are due and returns their IDs. */
  wake(): number[] {
    const from = this.out.length;
    runDueChecks(this.#context);
    return this.out.slice(from).flatMap((action) => (action.kind === 'run-check' ? [action.id] : []));
  }

  answer(id: number, result: 'passes' | 'fails' | 'unknown', more = {}): void {
    this.now += 1;
    handleCheckResult(this.#context, { kind: 'check-answered', id, result, failure: { code: 'refused' }, ...more });
  }

  /** Runs one round of checks with the given result: `+` passes, `-` fails and `?` is unknown. */
  round(sign: string): void {
    for (const id of this.wake()) this.answer(id, sign === '+' ? 'passes' : sign === '-' ? 'fails' : 'unknown');
    this.now += EVERY_MS;
  }

  /** Answers each attempt when it is due, and returns the time from the first to the last. `x` finds the service gone. */
  attempts(signs: string): number {
    const from = Math.max(this.now, this.state.checks.dueAt);
    for (const sign of signs) {
      this.now = Math.max(this.now, this.state.checks.dueAt);
      this.answer(this.wake()[0]!, sign === '+' ? 'passes' : 'fails', sign === 'x' ? { isGone: true } : {});
    }
    return Math.round((this.now - from) / 100) * 100;
  }

  receivePeerReport(passes: boolean, failure = 0): void {
    const told = { passes, failing: passes ? null : 0, failure };
    handleCheckReport(this.#context, 'beta', encodeCheckReport({ first: 0, packages: [told] }).bytes);
  }

  stall(): void {
    discardChecksAfterDaemonStall(this.#context);
  }

  verdict(node = 'alpha') {
    return checkResultOnNode(this.env, this.state, node, 'web')!;
  }

  report() {
    return buildCheckReports(this.#context);
  }
}

describe('a health check with fall 3 and rise 2', () => {
  test.each([
    ['', null],
    ['+', true],
    ['--', null],
    ['---', false],
    ['+--', true],
    ['+--+--', true],
    ['+---', false],
    ['+---+', false],
    ['+---+-+', false],
    ['+---++', true],
    ['+-?-?-', false],
    ['+???????', true],
  ])(
    'a health check goes down after 3 failures in a row and up after 2 passes in a row (results "%s")',
    (signs, passes) => {
      const host = new Host();
      for (const sign of signs) host.round(sign);
      expect(host.verdict().passes).toBe(passes);
    },
  );

  it("each change of a health check's state is written to the event log with the check and its error text", () => {
    const host = new Host();
    for (const sign of '+---++') host.round(sign);
    const told = host.out.flatMap((action) => (action.kind === 'journal' ? [action.entry] : []));
    expect(told.map(({ event, from, to, evidence }) => [event, from, to, evidence])).toEqual([
      ['check', 'passes', 'fails', { check: 'tcp 80', text: 'ECONNREFUSED' }],
      ['check', 'fails', 'passes', { check: 'tcp 80' }],
    ]);
  });
});

test.each([
  ['a crash is confirmed quickly', 'xxxx', 600, false],
  ['timeouts and error statuses take whole intervals', '---', 4000, false],
  ['a restart is tolerated', 'xxx+', 600, true],
  ['two restarts do not add up', 'xxx+xxx', 3000, true],
  ['a restarted service has whole intervals to get ready', 'xxx--', 2600, true],
  ['a service that keeps crashing before it is ready fails', 'x-x-x-', 4600, false],
  ['a slow restart passes again quickly', 'xxxxx++', 1200, true],
])('%s', (_, signs, tookMs, passes) => {
  const host = new Host();
  host.attempts('+');
  expect(host.attempts(signs)).toBe(tookMs);
  expect(host.verdict().passes).toBe(passes);
});

test('a service that has not started yet, or has long been gone, is checked at the normal interval', () => {
  const host = new Host();
  expect(host.attempts('xxx')).toBe(4000);
  host.attempts(`++${'x'.repeat(40)}`);
  expect(host.attempts('xx')).toBe(2000);
});

test('a standby that fails every other attempt still becomes a destination', () => {
  const host = new Host();
  host.attempts('+');
  host.receivePeerReport(false, 1);
  host.attempts('-+-+');
  expect(host.verdict()).toMatchObject({ passes: true, failure: 0 });
  host.attempts('-+');
  expect(host.verdict()).toMatchObject({ passes: true, failure: 1 });
});

describe('several health checks for one package', () => {
  it('a package with several health checks passes only when all of them have passed', () => {
    const host = new Host(2);
    const [first, second] = host.wake() as [number, number];
    host.answer(first, 'passes');
    expect(host.verdict().passes).toBeNull();
    host.answer(second, 'passes');
    expect(host.verdict()).toEqual({ passes: true, failing: null, failure: 0 });
  });

  it('a health check is not started again while it is still running, however long it takes', () => {
    const host = new Host(2);
    const [first] = host.wake() as [number, number];
    host.answer(first, 'passes');
    host.now += 10 * EVERY_MS;
    expect(host.wake()).toEqual([3]);
  });
});

describe('health check results from other nodes', () => {
  it('a node runs its own health check immediately when a peer reports a new failure', () => {
    const host = new Host();
    host.round('+');
    host.now -= EVERY_MS / 2;
    expect(host.wake()).toEqual([]);
    host.receivePeerReport(true);
    expect(host.wake()).toEqual([]);
    host.receivePeerReport(false, 1);
    expect(host.verdict('beta').passes).toBe(false);
    expect(host.verdict().failure).toBe(0);
    expect(host.wake()).toEqual([2]);
    // The failure is repeated in every heartbeat, but it triggers a check only once.
    host.answer(2, 'passes');
    host.receivePeerReport(false, 1);
    expect(host.wake()).toEqual([]);
    expect(host.verdict().failure).toBe(1);
  });

  it('health check failures get sequence numbers that order them across all nodes', () => {
    const host = new Host();
    host.receivePeerReport(true, 4);
    for (const sign of '+---') host.round(sign);
    expect(host.verdict()).toEqual({ passes: false, failing: 0, failure: 5 });
    host.receivePeerReport(false, 9);
    expect(host.verdict().failure).toBe(5);
  });

  it('a failure that occurred before any peer report arrived is renumbered as newer than all failures known to the peers', () => {
    const host = new Host();
    for (const sign of '---') host.round(sign);
    expect(host.verdict().failure).toBe(1);
    host.receivePeerReport(true, 4);
    expect(host.verdict().failure).toBe(5);
  });

  it('a node that may not run a package does not run its health checks and has no result for it', () => {
    const host = new Host(1, ['beta']);
    expect(host.wake()).toEqual([]);
    expect(host.verdict().passes).toBeNull();
    expect(host.report()).toHaveLength(1);
  });
});

it('the result of a health check that was running while the daemon stalled is discarded', () => {
  const host = new Host();
  host.round('+');
  const [id] = host.wake() as [number];
  host.stall();
  host.answer(id, 'fails');
  expect(host.state.dropped['check-unasked']).toBe(1);
  expect(host.wake()).toEqual([id + 1]);
});

it('a hung service fails its health check even if the daemon stalls during every attempt', () => {
  const host = new Host();
  host.round('+');
  for (let attempt = 0; attempt < 12; attempt++) {
    const [id] = host.wake();
    host.stall();
    host.answer(id!, 'fails');
    host.now += EVERY_MS;
  }
  expect(host.verdict().passes).toBe(false);
});

test('a node repeats its checks at once for each newer failure of a peer, because one crash fails several checks', () => {
  const host = new Host(2);
  host.receivePeerReport(true);
  const attemptsAfter = (failure: number): number => {
    host.receivePeerReport(false, failure);
    const ids = host.wake();
    for (const id of ids) host.answer(id, 'passes');
    return ids.length;
  };
  expect([1, 1, 2, 2].map(attemptsAfter)).toEqual([2, 0, 2, 0]);
});

import { describe, expect, it, test } from 'vitest';
import type { Action } from '../../src/action.js';
import type { Cluster } from '../../src/config/cluster.js';
import { encodeCheckReport } from '../../src/frame/check-report.js';
import {
  checkReport,
  checkVerdict,
  forgiveChecks,
  runChecks,
  takeCheckReport,
  takeResult,
} from '../../src/health/check.js';
import { start } from '../../src/health/start.js';
import type { World } from '../../src/world.js';
import { BARE_PACKAGE } from '../bare-cluster.js';
import { Fabric } from './fabric.js';

const EVERY_MS = 2000;

/** Node alpha, with as many checks of package `web`. */
class Host {
  now = 10_000;
  readonly out: Action[] = [];
  readonly world: World;
  readonly state;

  constructor(count = 1, nodes = ['alpha', 'beta']) {
    const { world } = new Fabric({ nodes: { alpha: { eth0: 'A' }, beta: { eth0: 'A' } } }).hosts['alpha']!;
    const check = { everyMs: EVERY_MS, timeoutMs: 1000, fall: 3, rise: 2 };
    const checks = Array.from({ length: count }, (_, i) => ({
      ...check,
      target: { kind: 'tcp' as const, host: '127.0.0.1', port: 80 + i },
    }));
    const cluster: Cluster = { ...world.cluster, packages: [{ ...BARE_PACKAGE, name: 'web', nodes, checks }] };
    this.world = { ...world, cluster };
    this.state = start(this.world, this.now);
  }

  get #context() {
    return { world: this.world, state: this.state, now: this.now, out: this.out };
  }

  /** Ids of the checks that are begun. */
  wake(): number[] {
    const from = this.out.length;
    runChecks(this.#context);
    return this.out.slice(from).flatMap((action) => (action.kind === 'run-check' ? [action.id] : []));
  }

  answer(id: number, result: 'passes' | 'fails' | 'unknown'): void {
    this.now += 1;
    takeResult(this.#context, { kind: 'check-answered', id, result, text: 'ECONNREFUSED' });
  }

  /** `+` succeeds, `-` fails, `?` is not known. */
  round(sign: string): void {
    for (const id of this.wake()) this.answer(id, sign === '+' ? 'passes' : sign === '-' ? 'fails' : 'unknown');
    this.now += EVERY_MS;
  }

  hear(passes: boolean, failure = 0): void {
    const told = { passes, failing: passes ? null : 0, failure };
    takeCheckReport(this.#context, 'beta', encodeCheckReport({ first: 0, packages: [told] }).bytes);
  }

  stall(): void {
    forgiveChecks(this.#context);
  }

  verdict(node = 'alpha') {
    return checkVerdict(this.world, this.state, node, 'web')!;
  }

  report() {
    return checkReport(this.#context, 0);
  }
}

describe('fall 3, rise 2', () => {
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
  ])('%s', (signs, passes) => {
    const host = new Host();
    for (const sign of signs) host.round(sign);
    expect(host.verdict().passes).toBe(passes);
  });

  it('tells the journal of each change, with its check and what was said', () => {
    const host = new Host();
    for (const sign of '+---++') host.round(sign);
    const told = host.out.flatMap((action) => (action.kind === 'journal' ? [action.entry] : []));
    expect(told.map(({ event, from, to, evidence }) => [event, from, to, evidence])).toEqual([
      ['check', 'passes', 'fails', { check: 'tcp 80', text: 'ECONNREFUSED' }],
      ['check', 'fails', 'passes', { check: 'tcp 80' }],
    ]);
  });
});

describe('several checks', () => {
  it('pass when all of them do, and fail by the first that does', () => {
    const host = new Host(2);
    const [first, second] = host.wake() as [number, number];
    host.answer(first, 'passes');
    expect(host.verdict().passes).toBeNull();
    host.answer(second, 'passes');
    expect(host.verdict()).toEqual({ passes: true, failing: null, failure: 0 });
  });

  it('none is begun again while it is under way, however long', () => {
    const host = new Host(2);
    const [first] = host.wake() as [number, number];
    host.answer(first, 'passes');
    host.now += 10 * EVERY_MS;
    expect(host.wake()).toEqual([3]);
  });
});

describe('other nodes', () => {
  it('once one fails, this one looks at once', () => {
    const host = new Host();
    host.round('+');
    host.now -= EVERY_MS / 2;
    expect(host.wake()).toEqual([]);
    host.hear(true);
    expect(host.wake()).toEqual([]);
    host.hear(false, 1);
    expect(host.verdict('beta').passes).toBe(false);
    expect(host.verdict().failure).toBe(0);
    expect(host.wake()).toEqual([2]);
    // Said with each beat, and heard of once.
    host.answer(2, 'passes');
    host.hear(false, 1);
    expect(host.wake()).toEqual([]);
    expect(host.verdict().failure).toBe(1);
  });

  it('failures are numbered over all nodes', () => {
    const host = new Host();
    host.hear(true, 4);
    for (const sign of '+---') host.round(sign);
    expect(host.verdict()).toEqual({ passes: false, failing: 0, failure: 5 });
    host.hear(false, 9);
    expect(host.verdict().failure).toBe(5);
  });

  it('what failed before others were heard is newer than all that they know', () => {
    const host = new Host();
    for (const sign of '---') host.round(sign);
    expect(host.verdict().failure).toBe(1);
    host.hear(true, 4);
    expect(host.verdict().failure).toBe(5);
  });

  it('a node that may not run it looks at nothing, and knows nothing', () => {
    const host = new Host(1, ['beta']);
    expect(host.wake()).toEqual([]);
    expect(host.verdict().passes).toBeNull();
    expect(host.report()).toHaveLength(1);
  });
});

it('what was under way while the daemon slept counts for nothing', () => {
  const host = new Host();
  host.round('+');
  const [id] = host.wake() as [number];
  host.stall();
  host.answer(id, 'fails');
  expect(host.state.dropped['check-unasked']).toBe(1);
  expect(host.wake()).toEqual([id + 1]);
});

/** Tests when the provider commands run, by answering them one at a time in virtual time. */

import { expect, test } from 'vitest';
import { parseCluster } from '../../../../src/config/parse.js';
import type { Action } from '../../../../src/core/action.js';
import type { LocalPackageState, NodeEnvironment } from '../../../../src/core/environment.js';
import type { HealthState } from '../../../../src/core/health/state.js';
import type { AgentOutcome, Input } from '../../../../src/core/input.js';
import { parseProviderAnswer } from '../../../../src/core/io/provider-command.js';
import { advanceProviderAddresses } from '../../../../src/core/takeover/provider/provider.js';
import { initialProviderState } from '../../../../src/core/takeover/provider/state.js';
import { initialTakeoverState } from '../../../../src/core/takeover/state.js';
import { ENGLISH } from '../../../../src/render/wording/english.js';
import { twoNodeConfigWith } from '../../../config/two-nodes.js';

type Run = Action & { kind: 'run-agent' };

function clusterWith(count: number, keys = 'claim: /c, holder: /h, ids: { alpha: a, beta: b }') {
  const entry = (i: number) => `{ address: 203.0.113.${i}, ${keys} }`;
  const entries = Array.from({ length: count }, (_, i) => entry(i + 1)).join(', ');
  return parseCluster(twoNodeConfigWith([['web: { ', `web: { providerAddresses: [${entries}], `]]));
}

function activeNode(count = 1, confirmed: Record<string, string> = {}, keys?: string) {
  const job: LocalPackageState = { state: 'running', epoch: { term: 1, revision: 1 }, since: 0, held: true };
  const cluster = clusterWith(count, keys);
  const env = { cluster, self: cluster.nodes[0]!, jobs: { web: job }, wording: ENGLISH };
  const state = initialTakeoverState(env as unknown as NodeEnvironment, 0);
  const provider = initialProviderState(confirmed);
  const beta = { health: 'alive' };
  const node = {
    job,
    env,
    beta,
    now: 0,
    hasLease: true,
    running: [] as Run[],
    /** Each started command, as in `claim@0`. */
    started: [] as string[],
    causes: [] as string[],
    alarms: () => Object.values(state.alarms).map(({ what }) => what),
    step(input: Input = { kind: 'woke' }): void {
      const out: Action[] = [];
      const context = { env: env as unknown as NodeEnvironment, state, provider, now: node.now, out };
      const health = { peers: { beta } } as unknown as HealthState;
      advanceProviderAddresses(context, health, node.hasLease ? node.now + 900 : null, input);
      for (const action of out) {
        if (action.kind === 'run-agent') node.running.push(action);
        if (action.kind === 'run-agent') node.started.push(`${action.environment['BATON_ACTION']}@${node.now}`);
        if (action.kind === 'end-agent') node.running = node.running.filter(({ id }) => id !== action.id);
        if (action.kind === 'journal' && action.entry.event === 'provider') node.causes.push(action.entry.cause);
      }
    },
    /** Waits for the next command and answers it. */
    answer(output: string, code = 0): void {
      while (node.running.length === 0) {
        node.now = provider.dueAt!;
        expect(node.now).not.toBeNull();
        node.step();
      }
      const outcome = { how: 'exited', code } as const;
      node.step({ kind: 'agent-exited', id: node.running.shift()!.id, outcome, output, tookMs: 0 });
    },
    answerTimes(times: number, output: string, code = 0): void {
      for (let i = 0; i < times; i++) node.answer(output, code);
    },
  };
  node.step();
  return node;
}

test('an accepted claim is not done: the node polls, raises an alarm, and claims again after the timeout', () => {
  const node = activeNode();
  node.answerTimes(11, 'holder=b');
  expect(node.started.slice(0, 6)).toEqual([
    'claim@0',
    'holder@0',
    'holder@500',
    'holder@1500',
    'holder@3500',
    'holder@7500',
  ]);
  expect([node.job.provider, node.alarms()]).toEqual(['waiting', ['provider-unconfirmed']]);
  node.answerTimes(2, 'holder=a');
  expect(node.started.slice(-3)).toEqual(['holder@32500', 'claim@33500', 'holder@33500']);
  expect([node.job.provider, node.alarms()]).toEqual([undefined, []]);
});

test('verification is frequent for two minutes, and again after a peer has come online', () => {
  const node = activeNode();
  node.answerTimes(27, 'holder=a');
  expect(node.started.slice(-3)).toEqual(['holder@115000', 'holder@120000', 'holder@180000']);
  for (const health of ['lost', 'alive']) {
    node.beta.health = health;
    node.step();
  }
  node.answerTimes(2, 'holder=a');
  expect(node.started.slice(-2)).toEqual(['holder@185000', 'holder@190000']);
});

test('after failures, the two commands take turns with a back-off of up to 30 s', () => {
  const node = activeNode();
  node.answer('', 1);
  expect(node.alarms()).toEqual([]);
  node.answerTimes(7, '', 1);
  expect(node.started.join(' ')).toBe(
    'claim@0 holder@1000 claim@3000 holder@7000 claim@15000 holder@31000 claim@61000 holder@91000',
  );
  expect(node.alarms()).toEqual(['provider-failing', 'provider-unconfirmed']);
  expect(node.causes).toEqual(['claiming', 'failed', 'failed']);
});

test('a failed verification neither ends the confirmation nor causes a claim', () => {
  const node = activeNode();
  node.answerTimes(2, 'holder=a');
  node.answerTimes(5, 'no answer', 1);
  expect([node.job.provider, node.alarms()]).toEqual(['unverified', ['provider-failing']]);
  expect(node.started.filter((it) => it.startsWith('claim'))).toHaveLength(1);
});

test('an address that is taken away is claimed back at once, and later if that keeps happening', () => {
  const node = activeNode();
  node.answerTimes(2, 'holder=a');
  const delays = Array.from({ length: 5 }, () => {
    node.answer('holder=b');
    const lostAt = node.now;
    expect(node.job.provider).toBe('waiting');
    node.answerTimes(2, 'holder=a');
    return node.now - lostAt;
  });
  expect(delays).toEqual([0, 0, 1000, 2000, 4000]);
});

test.each<[string, (node: ReturnType<typeof activeNode>) => unknown]>([
  ['its lease', (node) => (node.hasLease = false)],
  ['the package', (node) => (node.job.state = 'halting')],
])('a node that loses %s ends its claim and never retries', (_, lose) => {
  const node = activeNode();
  const [run] = node.running;
  expect(run!.until).toBe(900);
  lose(node);
  node.step();
  expect(node.running).toEqual([]);
  node.now = 60_000;
  node.step({ kind: 'agent-exited', id: run!.id, outcome: { how: 'exited', code: 1 }, output: '', tookMs: 0 });
  expect(node.started.filter((command) => command.startsWith('claim'))).toEqual(['claim@0']);
});

test.each([
  ['1.1', 'holder@0', undefined],
  ['1.0', 'claim@0', 'waiting'],
])('a saved confirmation from epoch %s leads to %s in epoch 1.1', (epoch, first, state) => {
  const node = activeNode(1, { 'web 203.0.113.1': epoch });
  expect([node.started, node.job.provider]).toEqual([[first], state]);
});

test('a rate limit pauses all addresses, which then resume one at a time', () => {
  const node = activeNode(10);
  expect(node.running).toHaveLength(4);
  node.answerTimes(5, 'retry-after=20', 75);
  expect(node.started.slice(4)).toEqual(['claim@20000']);
  node.answer('');
  expect(node.started.slice(5)).toEqual(Array(1 + 4).fill('claim@40000'));
});

test('100 confirmed addresses are all verified, with one request in 2 s', () => {
  const node = activeNode(100);
  node.answerTimes(200, 'holder=a');
  expect(node.job.provider).toBeUndefined();
  node.answerTimes(100, 'holder=a');
  expect(node.now).toBe(5000 + 99 * 2000);
});

test('removing an address from the configuration ends its command and its alarms', () => {
  const node = activeNode();
  node.answerTimes(2, '', 1);
  node.now = 20_000;
  node.step();
  node.env.cluster = clusterWith(0);
  node.step({ kind: 'file-taken' } as Input);
  expect([node.running, node.alarms(), node.job.provider]).toEqual([[], [], undefined]);
});

const exited = (code: number): AgentOutcome => ({ how: 'exited', code });

test.each<[AgentOutcome, string, object]>([
  [exited(0), 'a warning\nholder=eni-1\r\nanother', { is: 'holder', id: 'eni-1' }],
  [exited(0), 'holder=', { is: 'holder', id: '' }],
  [exited(0), 'eni-1', { is: 'failed', text: 'the holder command printed no line of the form holder=ID: eni-1' }],
  [exited(1), 'holder=eni-1', { is: 'failed' }],
  [{ how: 'timed-out' }, '', { is: 'failed', text: 'the holder command timed out' }],
  [exited(75), 'retry-after=1.5', { is: 'rate-limited', retryAfterMs: 1500 }],
  [exited(75), 'retry-after=soon', { is: 'rate-limited', retryAfterMs: 0 }],
])('the outcome %j with the output %j means %j', (outcome, output, answer) => {
  expect(parseProviderAnswer(ENGLISH, 'holder', outcome, output)).toMatchObject(answer);
});

test('a standby asks once per minute for any number of addresses, and a claim does not wait for that', () => {
  const node = activeNode(20);
  node.job.state = 'halted';
  node.started = [];
  for (; node.now < 121_000; node.now += 500) {
    node.step();
    if (node.running.length > 0) node.answer('holder=b');
  }
  node.step();
  expect(node.started).toEqual(['holder@1000', 'holder@61000', 'holder@121000']);
  node.job.state = 'running';
  node.step();
  expect(node.running.map(({ environment }) => environment['BATON_ACTION'])).toEqual(Array(4).fill('claim'));
});

test('Hetzner claims run one at a time, but their confirmations do not hold up the next one', () => {
  const node = activeNode(3, {}, 'provider: hetzner-floating-ip, ids: { alpha: 1, beta: 2 }');
  const running = (): unknown[] => node.running.map(({ environment }) => environment['BATON_ACTION']).sort();
  expect(running()).toEqual(['claim']);
  node.answer('');
  expect(running()).toEqual(['claim', 'holder']);
  expect(activeNode(3).running).toHaveLength(3);
});

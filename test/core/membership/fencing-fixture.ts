/** A test fixture for a coordinator that has fence agents and whose package runs on another node. */

import type { Cluster, FenceAgent, Package } from '../../../src/base/cluster.js';
import type { Action } from '../../../src/core/action.js';
import type { AgentOutcome } from '../../../src/core/input.js';
import * as member from '../../../src/core/membership/membership.js';
import { MembershipBench, makeVersion, type MembershipBenchOptions } from './bench.js';

export function fenceAgent(command: string, change: Partial<FenceAgent> = {}): FenceAgent {
  return {
    nodes: ['beta', 'gamma'],
    run: { command: [command] },
    action: 'off',
    unfence: 'heard',
    timeoutMs: 10_000,
    ...change,
  };
}

export const FIRST_AGENT = fenceAgent('/sbin/first');
export const SECOND_AGENT = fenceAgent('/sbin/second');
export const AGENT_SUCCEEDED: AgentOutcome = { how: 'exited', code: 0 };
export const AGENT_FAILED: AgentOutcome = { how: 'exited', code: 1 };

export const ADDRESS_RESOURCE = {
  kind: 'address',
  address: { family: 4, address: '10.77.0.100', prefixLength: 32 },
  net: 'public',
  source: false,
} as const;
type Resources = Package['resources'];

export interface FencingFixtureOptions extends MembershipBenchOptions {
  agents?: FenceAgent[];
  fence?: Cluster['fence'];
  resources?: Resources;
}

/**
 * Returns a fixture in which alpha is the coordinator in term 1, web is placed on beta as version 1.2, and beta has
 * just answered.
 */
export function fencingFixture({
  agents = [FIRST_AGENT],
  fence = 'gate',
  resources = [ADDRESS_RESOURCE],
  ...options
}: FencingFixtureOptions = {}): MembershipBench {
  const made = MembershipBench.coordinator({
    ...options,
    change: (cluster) => ({
      ...cluster,
      fence,
      fenceAgents: agents,
      packages: cluster.packages.map((each) => ({ ...each, resources })),
    }),
  });
  const out: Action[] = [];
  member.proposeStateChange(
    made.env,
    made.state,
    made.now,
    { placements: { web: { node: 'beta', state: 'run' } } },
    'operator',
    out,
  );
  made.actions.push(...out);
  made.sync();
  made.receiveAnswer('gamma', 2, makeVersion(1, 2));
  made.receiveAnswer('beta', 2, makeVersion(1, 2));
  return made;
}

export type RunAgentAction = Extract<Action, { kind: 'run-agent' }>;
export const agentRuns = (one: MembershipBench): RunAgentAction[] =>
  one.actions.filter((action) => action.kind === 'run-agent');
export const isWebReleased = (one: MembershipBench): boolean =>
  member.isPackageReleasedByOwner(one.env, one.state, one.now, 'web');
export const countGrantsToBeta = (one: MembershipBench): number => one.messages('beta', 'grant').length;
export const fencingEvents = (one: MembershipBench): string[] =>
  one.journal.filter(({ event }) => /fencing$/.test(event)).map(({ event, to }) => `${event} ${to}`);

/** Advances time while gamma answers every round and `node` stays silent, so that it becomes `suspect` and then `lost`. */
export function runWithSilentNode(one: MembershipBench, forMs: number, node = 'beta'): MembershipBench {
  const until = one.now + forMs;
  const since = one.now;
  for (let sequence = 100; one.now < until; sequence++) {
    one.wakeUntil(Math.min(until, one.now + 100));
    one.receiveAnswer('gamma', sequence + since, one.state.durable!.document!.version);
    if (one.now - since >= 1000) one.health.peers[node]!.health = 'lost';
    else if (one.now - since >= 500) one.health.peers[node]!.health = 'suspect';
  }
  return one.wakeUntil(until);
}

export function finishAgent(one: MembershipBench, outcome: AgentOutcome, output = ''): MembershipBench {
  one.handleInput({ kind: 'agent-exited', id: agentRuns(one).at(-1)!.id, outcome, output, tookMs: 5 });
  return one;
}

/** A coordinator with fence agents, whose package is on another node. */
import type { Action } from '../../src/action.js';
import type { Cluster, FenceAgent, Package } from '../../src/config/cluster.js';
import type { AgentOutcome } from '../../src/input.js';
import * as member from '../../src/membership/member.js';
import { Stand, v, type StandOptions } from './stand.js';

export function agent(command: string, change: Partial<FenceAgent> = {}): FenceAgent {
  return {
    nodes: ['beta', 'gamma'],
    run: { command: [command] },
    action: 'off',
    unfence: 'heard',
    timeoutMs: 10_000,
    ...change,
  };
}

export const FIRST = agent('/sbin/first');
export const SECOND = agent('/sbin/second');
export const OK: AgentOutcome = { how: 'exited', code: 0 };
export const FAILED: AgentOutcome = { how: 'exited', code: 1 };

export const ADDRESS = {
  kind: 'address',
  address: { family: 4, address: '10.77.0.100', prefixLength: 32 },
  net: 'public',
  source: false,
} as const;
type Resources = Package['resources'];

export interface Options extends StandOptions {
  agents?: FenceAgent[];
  fence?: Cluster['fence'];
  resources?: Resources;
}

/** alpha is coordinator in term 1, web is on beta as 1.2, whose last answer is of now. */
export function stand({ agents = [FIRST], fence = 'gate', resources = [ADDRESS], ...options }: Options = {}): Stand {
  const made = Stand.coordinator({
    ...options,
    change: (cluster) => ({
      ...cluster,
      fence,
      fenceAgents: agents,
      packages: cluster.packages.map((each) => ({ ...each, resources })),
    }),
  });
  const out: Action[] = [];
  member.propose(
    made.world,
    made.state,
    made.now,
    { placements: { web: { node: 'beta', state: 'run' } } },
    'operator',
    out,
  );
  made.actions.push(...out);
  made.sync();
  made.hearAnswer('gamma', 2, v(1, 2));
  made.hearAnswer('beta', 2, v(1, 2));
  return made;
}

export type Run = Extract<Action, { kind: 'run-agent' }>;
export const runs = (one: Stand): Run[] => one.actions.filter((action) => action.kind === 'run-agent');
export const released = (one: Stand): boolean => member.isReleased(one.world, one.state, one.now, 'web');
export const grants = (one: Stand): number => one.messages('beta', 'grant').length;
export const told = (one: Stand): string[] =>
  one.journal.filter(({ event }) => /fencing$/.test(event)).map(({ event, to }) => `${event} ${to}`);

/** gamma answers each round, beta is silent, and `lost` once that is so. */
export function silence(one: Stand, forMs: number, node = 'beta'): Stand {
  const until = one.now + forMs;
  const since = one.now;
  for (let sequence = 100; one.now < until; sequence++) {
    one.wakeUntil(Math.min(until, one.now + 100));
    one.hearAnswer('gamma', sequence + since, one.state.durable!.document!.version);
    if (one.now - since >= 1000) one.health.peers[node]!.health = 'lost';
    else if (one.now - since >= 500) one.health.peers[node]!.health = 'suspect';
  }
  return one.wakeUntil(until);
}

export function exit(one: Stand, outcome: AgentOutcome, output = ''): Stand {
  one.take({ kind: 'agent-exited', id: runs(one).at(-1)!.id, outcome, output, tookMs: 5 });
  return one;
}

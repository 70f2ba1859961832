/** The coordinator's step: what should be, compared with the document, and at most one change proposed. */
import { journal, record } from '../journal.js';
import * as health from '../health/monitor.js';
import { showVersion, type Orders } from '../membership/document.js';
import * as membership from '../membership/member.js';
import type { Placements } from './candidate.js';
import { withFailedDisabled } from './failed-programs.js';
import { withLocksAged } from './locks.js';
import { gather, type Holding } from './picture.js';
import { withoutStale } from './order.js';
import { decide, type Decided } from './placement.js';
import type { Picture, Context } from './state.js';
import { followTasks, planTasks, postpone } from './task.js';
import { countsAsMove, type Verdict } from './verdict.js';
import { holdBack } from './warning.js';

/** Null: the document cannot be changed now. */
export function steer(context: Context, holding: Holding): { picture: Picture; decided: Decided } | null {
  const document = membership.changeable(context.world, context.membership, context.now);
  if (document === null) return null;
  const picture = gather(context, document, holding);
  forgetFailures(context, picture);
  followTasks(context, picture);
  const beginning = planTasks(context, picture);
  const wished = decide(picture, beginning.orders);
  const held = holdBack(context, picture, wished, holding);
  const decided = held.size === 0 ? wished : decide(picture, beginning.orders, held);
  const placed = { ...unwished(context, picture), ...decided.change };
  const wanted = withoutStale(withFailedDisabled(picture, withLocksAged(picture, beginning.orders)), placed);
  const orders = sameOrders(wanted, document.orders) ? null : wanted;
  if (orders === null && Object.keys(decided.change).length === 0) {
    for (const task of beginning.tasks) task.begun = true;
    if (beginning.tasks.length > 0) followTasks(context, picture);
    return { picture, decided };
  }
  const causes = Object.keys(decided.change).map((name) => decided.verdicts[name]!.cause);
  const cause = causes[0] ?? 'operator';
  const reasons = Object.fromEntries(
    Object.keys(decided.change).map((name) => {
      const { cause: its, why } = decided.verdicts[name]!;
      return [name, { cause: its, text: why.join('; ') }];
    }),
  );
  const change = { ...(orders === null ? {} : { orders }), placements: decided.change, reasons };
  const version = membership.propose(context.world, context.membership, context.now, change, cause, context.out);
  if (version === null) postpone(context, beginning);
  else {
    for (const task of beginning.tasks) task.begun = true;
    book(context, picture, decided, showVersion(version));
  }
  return { picture, decided };
}

/** A move that waits for listeners may be given up before any placement has changed. Its target must not outlive it. */
function unwished({ state }: Context, { document }: Picture): Placements {
  if (state.listeners === undefined) return {};
  return Object.fromEntries(Object.entries(document.placements).filter(([name]) => !(name in state.wishes)));
}

/** A node that comes back may start what it did not start before, and what runs there did start. */
function forgetFailures({ state }: Context, { nodes }: Picture): void {
  for (const place of Object.keys(state.failed)) {
    const [name = '', node = ''] = place.split('@');
    const { health, jobs } = nodes[node] ?? {};
    if (health === 'left' || health === 'lost' || jobs?.[name]?.state === 'running') delete state.failed[place];
  }
}

function sameOrders(a: Orders, b: Orders): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/** Journal, reasons and counts of what was proposed. */
function book(context: Context, picture: Picture, { verdicts, change }: Decided, version: string): void {
  for (const [name, next] of Object.entries(change)) {
    const verdict = verdicts[name]!;
    const before = picture.document.placements[name] ?? null;
    if (next.state === 'run') bookRun(context, name, before?.node ?? null, next, verdict, version);
    else {
      const evidence = { version, why: verdict.why };
      journal(context, {
        event: 'placed',
        package: name,
        from: `${next.node ?? 'nowhere'}`,
        to: 'halt',
        cause: verdict.cause,
        evidence,
      });
      record(context, name, haltText(name, next.node, verdict), verdict.cause, evidence);
    }
    if (verdict.cause === 'not-started' && before?.node != null) {
      const { movesWindowMs } = picture.packages.find((one) => one.name === name)!;
      context.state.failed[`${name}@${before.node}`] = context.now + movesWindowMs;
    }
  }
}

function haltText(name: string, node: string | null, verdict: Verdict): string {
  const next = verdict.to === 'node' ? `, to go on to ${verdict.node}` : '';
  return `${name} is halted on ${node ?? 'no node'}${next}: ${verdict.why.join('; ')}`;
}

function bookRun(
  context: Context,
  name: string,
  from: string | null,
  next: Placements[string],
  verdict: Verdict,
  version: string,
): void {
  const { state, now } = context;
  const to = next.node!;
  const evidence = { version, why: verdict.why, nodes: nodesSeen(context) };
  const origin = from === null ? {} : { from };
  journal(context, { event: 'placed', package: name, ...origin, to, cause: verdict.cause, evidence });
  const way = from === null || from === to ? `on ${to}` : `on ${to}, before on ${from}`;
  record(
    context,
    name,
    `${name} is placed ${way}: ${verdict.why.join('; ') || verdict.cause}`,
    verdict.cause,
    evidence,
  );
  // Who puts it somewhere has seen to it that it may stay.
  if (verdict.cause === 'operator') delete state.moves[name];
  if (from !== to && countsAsMove(verdict.cause)) {
    const { movesWindowMs } = context.world.cluster.packages.find((one) => one.name === name)!;
    const before = (state.moves[name] ?? []).filter((at) => now - at < movesWindowMs);
    state.moves[name] = [...before, now];
  }
}

function nodesSeen({ world, health: seen }: Context): Record<string, string> {
  const others = world.cluster.nodes.filter(({ name }) => name !== world.self.name);
  return Object.fromEntries(others.map(({ name }) => [name, health.peer(seen, name).health]));
}

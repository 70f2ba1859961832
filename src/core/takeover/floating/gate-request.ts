/**
 * What the gate is told. Each look compares the newest wish with what was last ordered.
 *
 *   jobs, lease ──wish──▶ same as last ordered? ──no──▶ write-gate ──▶ gate-written ──▶ known
 *
 * Only one write is under way at a time, so that a thread that was held up finds one write to do and not twenty. But a write
 * that takes a right away does not wait for an answer.
 */
import { computedOnce } from '../../computed-once.js';
import type { Cluster } from '../../config/cluster.js';
import { isSame } from '../../equality.js';
import type { GateOutcome, Ms } from '../../input.js';
import { clear, journal, raise } from '../account.js';
import { pauseAfter } from '../back-off.js';
import type { Context } from '../context.js';
import type { GateState, GateWish } from './state.js';

const RETRY_FIRST: Ms = 5;
const RETRY_LONGEST: Ms = 1000;
const REFUSALS_UNTIL_ALARM = 3;
/** So long an alarm tells of rules that somebody flushed. */
const LOST_TOLD: Ms = 60_000;

export function hasGate(cluster: Cluster): boolean {
  return cluster.packages.length > 0 && cluster.fence === 'gate';
}

export const CLOSED: GateWish = { held: [], leaseEnd: null };

/** Nothing was ordered since the start, or under this cluster file. With the first write the gate forgets a former file's addresses. */
export function isUnwritten({ known, pending }: GateState): boolean {
  return known === null && pending.length === 0;
}

/** Orders what is wished, if it is not ordered already. */
export function orderGate(context: Context, wish: GateWish): void {
  const { state, now, out } = context;
  const { gate } = state.floating;
  const newest = gate.pending.at(-1) ?? gate.known;
  const isSure = !gate.again && (gate.doubtful.length === 0 || gate.pending.length > 0);
  if (newest !== null && isSure && isSameWish(newest, wish)) {
    // What was refused may be wished no more: no write will come to end its alarm.
    if (gate.pending.length === 0) endRefusals(context);
    return;
  }
  if (now < gate.retryAt && gate.refused === shape(wish)) return;
  if (gate.pending.length > 0 && !(newest !== null && narrows(newest, wish))) return;
  const id = state.nextId++;
  gate.pending.push({ id, ...wish });
  gate.again = false;
  out.push({ kind: 'write-gate', id, held: wish.held, leaseEnd: wish.leaseEnd });
}

function isSameWish(a: GateWish, b: GateWish): boolean {
  return a.leaseEnd === b.leaseEnd && (a.leaseEnd === null || isSame(a.held, b.held));
}

function shape({ held, leaseEnd }: GateWish): string {
  return leaseEnd === null ? 'closed' : held.join(' ');
}

/** Does `wish` take away what `before` gave? */
function narrows(before: GateWish, wish: GateWish): boolean {
  if (before.leaseEnd === null) return false;
  if (wish.leaseEnd === null) return true;
  const held = new Set(wish.held);
  return before.held.some((address) => !held.has(address));
}

export function gateWritten(context: Context, id: number, outcome: GateOutcome, tookMs: Ms): void {
  const { state, now } = context;
  const { gate } = state.floating;
  const written = gate.pending.find((order) => order.id === id);
  if (written === undefined) return;
  gate.pending = gate.pending.filter((order) => order.id > id);
  const { held, leaseEnd } = written;
  if (outcome.ok) {
    tellChange(context, gate.known, written);
    gate.known = { held, leaseEnd };
    gate.doubtful = [];
    endRefusals(context);
    return;
  }
  // The kernel's answer may be what failed. One that is late changed nothing.
  if (outcome.why === 'failed') gate.doubtful = [...new Set([...gate.doubtful, ...held])];
  gate.refused = shape(written);
  // At once the first time: a fresh element and a fresh check may well be in time.
  gate.retryAt = gate.refusals === 0 ? now : now + pauseAfter(gate.refusals, RETRY_FIRST, RETRY_LONGEST);
  gate.refusals++;
  const text = outcome.why === 'failed' ? outcome.text : 'later than renewLateMax';
  const evidence = { text, tookMs: Math.round(tookMs * 1000) / 1000, times: gate.refusals, addresses: held.length };
  journal(context, { event: 'gate', cause: outcome.why, evidence });
  if (gate.refusals >= REFUSALS_UNTIL_ALARM)
    raise(context, 'gate refused', 'gate-refused', `the gate is not written: ${text}`);
}

function endRefusals(context: Context): void {
  const { gate } = context.state.floating;
  gate.refusals = 0;
  gate.retryAt = 0;
  clear(context, 'gate refused');
}

function tellChange(context: Context, before: GateWish | null, after: GateWish): void {
  const from = before === null ? undefined : stateOf(before);
  const to = stateOf(after);
  if (from === to && before !== null && shape(before) === shape(after)) return;
  journal(context, {
    event: 'gate',
    ...(from === undefined ? {} : { from }),
    to,
    cause: after.leaseEnd === null ? 'nothing-held' : 'held',
    evidence: { addresses: after.leaseEnd === null ? 0 : after.held.length },
  });
}

function stateOf({ held, leaseEnd }: GateWish): 'open' | 'closed' {
  return leaseEnd === null || held.length === 0 ? 'closed' : 'open';
}

/** Somebody flushed the rules; they are there again, closed. */
export function gateLost(context: Context, text: string): void {
  const { gate } = context.state.floating;
  // N7: the first write goes on waiting for what the hands remove.
  if (!isUnwritten(gate)) gate.known = { ...CLOSED };
  gate.doubtful = [];
  gate.again = gate.pending.length > 0;
  gate.lostAt = context.now;
  journal(context, { event: 'gate', to: 'closed', cause: 'flushed', evidence: { text } });
  raise(context, 'gate flushed', 'gate-flushed', `somebody removed the gate, it was put back: ${text}`);
}

/** Lists of addresses that the gate may let speak, by anything that was ever ordered; each once, however long. */
export function lets({ known, pending, doubtful }: GateState): readonly (readonly string[])[] {
  const lists: (readonly string[])[] = [doubtful];
  for (const wish of known === null ? pending : [known, ...pending])
    if (wish.leaseEnd !== null && !lists.some((list) => isSame(list, wish.held))) lists.push(wish.held);
  return lists;
}

/** Might the gate let that address speak, by anything that was ever ordered? A gate not yet known lets nothing new in. */
export function mayPass(gate: GateState, address: string): boolean {
  const lets = ({ held, leaseEnd }: GateWish): boolean => leaseEnd !== null && setOf(held).has(address);
  return (gate.known !== null && lets(gate.known)) || gate.pending.some(lets) || setOf(gate.doubtful).has(address);
}

/** Asked for each address of each package. */
const setOf = computedOnce((addresses: readonly string[]): ReadonlySet<string> => new Set(addresses));

/** Does it surely let all of them speak now? */
export function isOpenFor(gate: GateState, now: Ms, addresses: readonly string[]): boolean {
  const { known } = gate;
  if (known === null || known.leaseEnd === null || known.leaseEnd <= now) return false;
  return addresses.every((address) => setOf(known.held).has(address));
}

export function gateStatus(context: Pick<Context, 'world' | 'state'>, now: Ms): 'open' | 'closed' | 'off' {
  if (!hasGate(context.world.cluster)) return 'off';
  const { known } = context.state.floating.gate;
  if (known === null || known.leaseEnd === null || known.leaseEnd <= now) return 'closed';
  return known.held.length > 0 ? 'open' : 'closed';
}

export function endGateAlarm(context: Context): void {
  const { gate } = context.state.floating;
  if (gate.lostAt === null || context.now < gate.lostAt + LOST_TOLD) return;
  gate.lostAt = null;
  clear(context, 'gate flushed');
}

/** When time alone matters to it; Infinity: never. */
export function gateDeadline(gate: GateState, now: Ms): Ms {
  const retry = gate.retryAt > now ? gate.retryAt : Infinity;
  return Math.min(retry, gate.lostAt === null ? Infinity : gate.lostAt + LOST_TOLD);
}

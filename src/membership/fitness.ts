/**
 * Is this node a place for packages, as only it can know? Who stores nothing can follow no order. Who loses its lease again
 * and again, for all that it says or hears takes too long or it stands still at times, serves in fragments: its clients
 * see the address blink. Both are said to the others with every beat.
 */
import type { Ailments } from '../frame/ailments.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { clearAlarm, raiseAlarm } from './alarm.js';
import { outlastsLease } from './maintenance.js';
import type { MembershipState, Context, Moment } from './state.js';

/** Once may be an election, twice a bad moment. */
const LAPSES = 3;
/** Within so many times `nodeTimeout`; and for so long it has to keep its lease to be well again. */
const WINDOW_TIMEOUTS = 10;

function windowMs({ cluster }: World): Ms {
  return WINDOW_TIMEOUTS * cluster.timing.nodeTimeoutMs;
}

/** The lease has just ended. */
export function noteLapse({ world, state, now }: Moment): void {
  const counted = losesLease(world, state) ? state.lapses : state.lapses.filter((at) => now - at < windowMs(world));
  state.lapses = [...counted, now].slice(-LAPSES);
}

/** Well again once nothing has happened for a whole window. */
function losesLease(world: World, { lapses, now }: MembershipState): boolean {
  return lapses.length === LAPSES && now - lapses.at(-1)! < windowMs(world);
}

/** A store that hangs is as good as one that fails. */
function cannotStore({ cluster }: World, { alarms, storing, now }: MembershipState): boolean {
  if (alarms['state-not-stored'] !== undefined) return true;
  return storing.length > 0 && now - storing[0]!.at >= cluster.timing.nodeTimeoutMs / 2;
}

export function ailmentsOf(world: World, state: MembershipState): Ailments {
  const ailments: Ailments = { cannotStore: cannotStore(world, state), losesLease: losesLease(world, state) };
  if (outlastsLease(world, state)) ailments.outlastsLease = true;
  if (state.restart !== undefined) ailments.asksForTime = true;
  return ailments;
}

export function reviewFitness({ world, state, now, out }: Context): void {
  if (!losesLease(world, state)) return clearAlarm(state, 'node-slow', now, out);
  const seconds = Math.round(windowMs(world) / 1000);
  const trip = state.grantTookMs === null ? '' : `; its last one took ${Math.round(state.grantTookMs)} ms to come`;
  const text = `this node loses its lease again and again, ${LAPSES} times and more within ${seconds} s${trip}: it is slow, or its network is, and gets no packages while others are well`;
  raiseAlarm(state, 'node-slow', text, now, out);
}

/** When something of this changes by time alone. */
export function fitnessMoments(world: World, { lapses, storing }: MembershipState): Ms[] {
  const moments: Ms[] = [];
  if (lapses.length === LAPSES) moments.push(lapses.at(-1)! + windowMs(world));
  if (storing.length > 0) moments.push(storing[0]!.at + world.cluster.timing.nodeTimeoutMs / 2);
  return moments;
}

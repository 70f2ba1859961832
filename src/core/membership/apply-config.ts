/** The membership goes on under another cluster file. It goes by names and versions, so that nearly all of it stays. */
import type { Cluster } from '../config/cluster.js';
import { isSame } from '../equality.js';
import { keepOnly } from '../gone.js';
import type { HealthState } from '../health/state.js';
import { runs } from '../revision.js';
import type { World } from '../world.js';
import { clearAlarm } from './alarm.js';
import { startArbiter } from './arbiter.js';
import { farewell } from './election.js';
import { becomeFollower } from './post.js';
import { NEVER, others, type Context, type MembershipState } from './state.js';
import { speakWords } from './words.js';

/** `world` has the next file, and the jobs of that. */
export function followFile(context: Context, health: HealthState, before: Cluster): void {
  const { world, state, now } = context;
  if (state.kind === 'off') return;
  state.now = now;
  if (!keepsLease(world, state, before)) {
    if (state.post.role !== 'follower') becomeFollower(context);
    state.lease = { ...state.lease, end: NEVER };
    state.grants = [];
  }
  const nodes = others(world);
  if (state.coordinator !== null && !nodes.includes(state.coordinator)) farewell(context, state.coordinator);
  for (const byNode of [state.peers, state.pieces, state.fencing.nodes])
    keepOnly<unknown>(byNode, (node) => node === world.self.name || nodes.includes(node));
  state.outbox = state.outbox.filter(({ to }) => nodes.includes(to));
  if (state.append !== null && !nodes.includes(state.append.node)) state.append = null;
  if (state.post.role === 'coordinator') state.post.roundWanted = true;
  if (!isSame(before.fenceAgents, world.cluster.fenceAgents)) delete state.fencing.traits;
  followArbiter(context, before);
  // The standing words go by the order of the file: no beat may leave with those of the file before.
  state.words = [];
  speakWords(context, health);
}

/**
 * F3: a lease outlasts a change only if the document at hand leads from the one file to the other. Then it has the bar, too. Who
 * skipped a revision, or goes back by itself, does not know which addresses have another owner by now (F7).
 */
function keepsLease({ cluster, file }: World, { record }: MembershipState, before: Cluster): boolean {
  if (before.digest === cluster.digest) return true;
  const applied = record.document?.file;
  return applied?.before?.digest === before.digest && runs(file, applied);
}

function followArbiter(context: Context, before: Cluster): void {
  const { world, state, now, out } = context;
  const arbiterOf = ({ quorum }: Cluster): unknown => (typeof quorum === 'object' ? quorum.arbiter : undefined);
  if (isSame(arbiterOf(before), arbiterOf(world.cluster))) return;
  const fresh = startArbiter(world);
  // An answer of the one before must fit no question to this one.
  state.arbiter = fresh && { ...fresh, sequence: state.arbiter?.sequence ?? 0 };
  for (const what of ['foreign', 'lost', 'restored', 'unreachable'] as const)
    clearAlarm(state, `arbiter-${what}`, now, out);
}

/** What this node says with every beat, and what it keeps of what others say. */
import { abilitiesIn, encodeAbilities, NO_ABILITIES } from '../frame/abilities.js';
import { ailmentsIn, encodeAilments, WELL } from '../frame/ailments.js';
import { decodeStanding, encodeStanding, type Standing } from '../frame/standing.js';
import { PART } from '../frame/part.js';
import { isSame, type Facts } from '../equality.js';
import { peer as peerOf, setWords } from '../health/monitor.js';
import { computedOnce } from '../computed-once.js';
import type { HealthState } from '../health/state.js';
import type { HeardBeat } from '../world.js';
import { mayLead } from './durable.js';
import { ailmentsOf } from './fitness.js';
import { drop, NEVER, others, packageNames, versionOf, type MembershipState, type Moment } from './state.js';

/** P1: only from what is on the disk. */
export function speakWords(context: Moment, health: HealthState): void {
  const { world, state } = context;
  const ailments = ailmentsOf(world, state);
  if (state.durable === null) {
    // All that a new voter can say whose disk takes nothing.
    if (ailments.cannotStore) setWords(health, encodeAilments(ailments));
    return;
  }
  const { storageId, term } = state.durable;
  const role = mayLead(context) ? state.post.role : 'follower';
  const version = versionOf(state.durable);
  const { cannotStore, losesLease, outlastsLease = false, asksForTime = false } = ailments;
  const facts: Facts = [storageId, term, role, version, state.leaving, cannotStore, losesLease, outlastsLease];
  if (asksForTime) facts.push('restart');
  for (const name in world.jobs) {
    const { state: as, epoch, held, isBusy = false, isUnclean = false, failure = null } = world.jobs[name]!;
    facts.push(name, as, epoch, held, isBusy, isUnclean, failure);
  }
  if (isSame(facts, state.words)) return;
  state.words = facts;
  const standing: Standing = { storageId, term, role, version, leaving: state.leaving, jobs: world.jobs };
  setWords(health, [
    encodeStanding(standing, packageNames(world)),
    encodeAbilities(world.version),
    ...encodeAilments(ailments),
  ]);
}

export function unheard(): MembershipState['peers'][string] {
  const never = { heardAt: NEVER, otherFileAt: NEVER, aliveAt: NEVER };
  return { health: 'unheard', standing: null, ailments: WELL, abilities: NO_ABILITIES, incarnation: '', ...never };
}

/** Nodes that have just said goodbye. */
export function refreshPeers({ world, state }: Moment, health: HealthState): string[] {
  const gone: string[] = [];
  for (const name of others(world)) {
    const seen = peerOf(health, name);
    const known = (state.peers[name] ??= unheard());
    if (seen.health === 'left' && known.health !== 'left') gone.push(name);
    const isBack = seen.health === 'alive' && known.health !== 'alive' && known.health !== 'suspect';
    if (isBack || seen.incarnation !== known.incarnation) known.aliveAt = state.now;
    known.health = seen.health;
    known.heardAt = seen.heardAt;
    known.otherFileAt = seen.otherFileAt;
    if (seen.incarnation !== known.incarnation) {
      known.incarnation = seen.incarnation;
      known.standing = null;
      known.ailments = WELL;
      known.abilities = NO_ABILITIES;
      delete state.pieces[name];
    }
  }
  return gone;
}

/** Is every peer as it was at this stage's last step? */
export function arePeersKnown({ world, state }: Moment, health: HealthState): boolean {
  for (const name of others(world)) if (state.peers[name]?.health !== peerOf(health, name).health) return false;
  return true;
}

/** The same words come with many beats, and where nothing is sealed and opened in between, in the same part. */
const standingIn = computedOnce(decodeStanding);

export function hearWords({ world, state }: Moment, beat: HeardBeat): void {
  const part = beat.parts.find(({ kind }) => kind === PART.standing);
  const peer = state.peers[beat.node];
  if (peer === undefined) return;
  const ailments = ailmentsIn(beat.parts);
  if (part !== undefined || ailments !== WELL) peer.ailments = ailments;
  if (part === undefined) return;
  peer.abilities = abilitiesIn(beat.parts);
  const standing = standingIn(part, packageNames(world));
  if (standing === null) drop(state, 'standing-malformed');
  else peer.standing = standing;
}

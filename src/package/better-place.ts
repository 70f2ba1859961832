/** Why a package that is well where it is goes all the same: for the sake of others, or home. */
import { netsWithout } from './candidate.js';
import * as group from './group.js';
import { goesByItself, isSteady, movedTooOften, type Case, type Verdict } from './verdict.js';

/** So many times `nodeTimeout` it must be so that one package is down because of another, or of where its dependency is. */
const GIVES_WAY_TIMEOUTS = 2;
const RALLIES_TIMEOUTS = 5;

/** Its nets are up, but not those of what depends on it: all of them go where all can run. */
export function goTogether(one: Case, node: string): Verdict | null {
  const { picture, orders, placements, candidate } = one;
  const cut = group
    .groupOf(picture.packages, candidate)
    .filter((it) => group.isWanted(picture, orders, it) && netsWithout(picture, it, node, false).length > 0);
  if (cut.length === 0 || candidate.dependsOn.length > 0 || !goesByItself(one)) return null;
  if (group.isTied(picture, orders, candidate) || movedTooOften(picture, candidate)) return null;
  if (!picture.lasts(`net-down around ${candidate.name}@${node}`, picture.netDownMs)) return null;
  const to = candidate.nodes.find(
    (other) =>
      other !== node &&
      cut.every((it) => isSteady(picture, it, other)) &&
      group.groupHindrance(picture, orders, placements, candidate, other) === null,
  );
  const names = cut.map(({ name }) => name).join(', ');
  const why = [`what depends on it (${names}) has no net on ${node}`];
  return to === undefined ? null : { to: 'node', node: to, cause: 'net-down', why };
}

/** It is well where it is, but something else is down for that. */
export function wayOut(one: Case, node: string): Verdict | null {
  const { picture, orders, placements, candidate, yields } = one;
  const { name } = candidate;
  if (!goesByItself(one) || movedTooOften(picture, candidate)) return null;
  const way = yields[name];
  if (way?.from === node) {
    if (!picture.lasts(`in the way of ${way.for}`, GIVES_WAY_TIMEOUTS * picture.nodeTimeoutMs)) return null;
    const why = [`${way.for} can run on ${node} without it only`];
    if (way.to === null) return { to: 'rest', cause: 'gives-way', why };
    if (group.groupHindrance(picture, orders, placements, candidate, way.to) !== null) return null;
    return { to: 'node', node: way.to, cause: 'gives-way', why };
  }
  const members = group.groupOf(picture.packages, candidate).map((member) => member.name);
  const isHelped = Object.values(yields).some((other) => members.includes(other.for));
  if (isHelped || orders.packages[name]?.at === node) return null;
  const to = group.rallyNode(picture, orders, placements, candidate);
  // One that was halted for the sake of another does not come up for a moment here before it goes.
  const isWell = placements[name]!.state === 'run';
  if (to === null || (isWell && !picture.lasts(`apart ${name}`, RALLIES_TIMEOUTS * picture.nodeTimeoutMs))) return null;
  return { to: 'node', node: to, cause: 'rallies', why: [`what depends on it can run on ${to}, and not on ${node}`] };
}

/** `failback: automatic`: once its primary node was fit for a while. */
export function goHome(one: Case, node: string): Verdict | null {
  const { picture, orders, placements, candidate, allowed } = one;
  const home = candidate.nodes[0]!;
  if (candidate.failback !== 'automatic' || node === home || !allowed.includes(home) || !goesByItself(one)) return null;
  if (orders.packages[candidate.name]?.at === node) return null;
  // It runs here: that is not given up to see whether it starts there by now.
  if (`${candidate.name}@${home}` in picture.memory.failed) return null;
  if (isLossAt(one, home, node) || group.isWaitedFor(picture, orders, candidate, home)) return null;
  if (group.isTied(picture, orders, candidate)) return null;
  if (group.isLedAway(picture, orders, placements, candidate, home)) return null;
  // A beat that was under way for long may have told of a run before: each run begins anew.
  const run = picture.nodes[home]?.incarnation ?? '';
  if (!picture.lasts(`home-fit ${candidate.name} ${run}`, 5 * picture.nodeTimeoutMs)) return null;
  // Home may die, and what has no move left dies with it.
  if (movedTooOften(picture, candidate, 1)) return null;
  return { to: 'node', node: home, cause: 'failback', why: [`${home} is its primary node, and fit again`] };
}

/** Could something of its group not run at home that runs where it is, or is about to? */
function isLossAt({ picture, orders, placements, candidate }: Case, home: string, node: string): boolean {
  if (group.loss(picture, orders, placements, candidate, home, false) !== null) return true;
  const suits = (where: string): boolean =>
    group.groupHindrance(picture, orders, placements, candidate, where) === null;
  return !suits(home) && suits(node);
}

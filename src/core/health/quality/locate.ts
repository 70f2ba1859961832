/** The locator: it explains the faulty paths by the smallest set of places, and names the other places that fit as well. */

import type { FaultPlace } from '../../reporting/link-status.js';
import { nodeOf } from '../state.js';
import {
  isToTarget,
  listSuspects,
  suspectNodes,
  switchOf,
  trunkPlace,
  type Evidence,
  type Layout,
  type Path,
  type Suspect,
} from './suspects.js';

export interface Explanation extends Suspect {
  alternatives: FaultPlace[];
}

/** The search begins once with each of this many suspects, and continues greedily. */
const OPENINGS = 8;

/**
 * Returns one explanation for each fault. A path that no place explains is its own. `admit` selects the suspects against
 * which there is enough proof. The others can only be alternatives.
 */
export function locateFaults(
  evidence: Evidence,
  layout: Layout,
  admit: (suspects: Suspect[]) => Suspect[] = (suspects) => suspects,
): Explanation[] {
  if (evidence.faulty.length === 0) return [];
  const suspects = listSuspects(evidence, layout);
  const chosen = findSmallestCover(evidence.faulty, admit(suspects));
  return chosen.map((suspect) => {
    const shared = new Set(chosen.flatMap((other) => (other === suspect ? [] : other.explains)));
    const own = suspect.explains.filter((path) => !shared.has(path));
    const failures = commonNodeFailure(evidence, layout, { place: suspect.place, explains: own });
    const rivals = [...suspects, ...failures].filter(({ place, explains }) => {
      const explained = new Set(explains);
      return !isSamePlace(place, suspect.place) && own.every((path) => explained.has(path));
    });
    const others = rivals.length > 0 || !evidence.isUndated ? rivals : jointRivals(suspect.place, own, suspects);
    const places = others.length > 0 ? others.map(({ place }) => place) : rivalsOfTarget(evidence, layout, suspect);
    return { ...suspect, alternatives: suspect.place.kind === 'path' ? [] : places };
  });
}

/**
 * A NIC whose frames are not known to arrive anywhere cannot tell its own fault from that of its ping target. The target
 * may also be behind a trunk that has since cut off other nodes, or beyond which no node is left to measure it.
 */
function rivalsOfTarget(
  { working, silentSince = {}, absentNodes = [] }: Evidence,
  layout: Layout,
  { place, explains }: Suspect,
): FaultPlace[] {
  if (place.kind !== 'target') return [];
  const senders = [...new Set(explains.map(({ from }) => from))];
  const isUnheard = senders.length === 1 && !working.some(({ from }) => from === senders[0]);
  const answeredAt = Math.max(...explains.map(({ heardAt = Infinity }) => heardAt));
  const near = layout.nics.filter((nic) => !(nodeOf(nic) in silentSince) && !absentNodes.includes(nodeOf(nic)));
  const nearSwitches = near.flatMap((nic) => switchOf(layout, nic) ?? []);
  const mayBeBeyond = (node: string): boolean =>
    absentNodes.includes(node) || (silentSince[node] ?? -Infinity) >= answeredAt - layout.togetherMs;
  const far = layout.nics.filter(
    (nic) => mayBeBeyond(nodeOf(nic)) && !nearSwitches.some((name) => name === switchOf(layout, nic)),
  );
  return [
    ...(isUnheard ? [{ kind: 'interface', nic: senders[0]!, direction: 'sends' } as const] : []),
    ...(far.length > 0 ? [trunkPlace(layout, near, far)] : []),
  ];
}

/** Returns the places that explain the paths only together, such as two links that look like the trunk between them and the rest. */
function jointRivals(place: FaultPlace, paths: readonly Path[], suspects: readonly Suspect[]): Suspect[] {
  const wanted = new Set(paths);
  const partial = suspects.filter(
    (it) => !isSamePlace(it.place, place) && it.explains.some((path) => wanted.has(path)),
  );
  const explained = new Set(partial.flatMap(({ explains }) => explains));
  return paths.every((path) => explained.has(path)) ? partial : [];
}

/** Nodes that fall silent together may also have lost their power together, as may one node and a ping target. */
function commonNodeFailure(evidence: Evidence, layout: Layout, { place, explains: paths }: Suspect): Suspect[] {
  const senders = new Set(paths.map(({ from }) => nodeOf(from)));
  const nodes = Object.keys(evidence.silentSince ?? {}).filter((node) => senders.has(node));
  const isWithTarget = place.kind === 'trunk' && place.switches === undefined && paths.some(isToTarget);
  const suspect = nodes.length > (isWithTarget ? 0 : 1) ? suspectNodes(evidence, layout, nodes) : null;
  // The silence of the nodes is what needs an explanation, whatever has happened to the targets.
  return suspect ? [{ ...suspect, explains: [...suspect.explains, ...paths.filter(isToTarget)] }] : [];
}

function isSamePlace(a: FaultPlace, b: FaultPlace): boolean {
  if (a.kind === 'interface' && b.kind === 'interface') return a.nic === b.nic;
  if (a.kind === 'trunk' && b.kind === 'trunk') return a.sides.join(' ') === b.sides.join(' ');
  return a === b;
}

/** Of two covers of the same size, the one with the likelier suspects wins. */
function findSmallestCover(faulty: readonly Path[], suspects: readonly Suspect[]): Suspect[] {
  const openings = suspects.toSorted((a, b) => b.explains.length - a.explains.length).slice(0, OPENINGS);
  const rank = (it: Suspect): number => (it.place.kind === 'path' ? suspects.length : suspects.indexOf(it));
  const lastRank = (cover: Suspect[]): number => cover.reduce((most, it) => Math.max(most, rank(it)), 0);
  const covers = [openings[0], ...openings.slice(1)].map((first) => coverGreedily(faulty, suspects, first));
  return covers.sort((a, b) => a.length - b.length || lastRank(a) - lastRank(b))[0]!;
}

function coverGreedily(faulty: readonly Path[], suspects: readonly Suspect[], first: Suspect | undefined): Suspect[] {
  const open = new Set(faulty);
  let cover: Suspect[] = [];
  for (let next = first; next !== undefined; next = explainingMost(open, suspects)) {
    cover.push(next);
    for (const path of next.explains) open.delete(path);
  }
  // Later suspects may explain all that an earlier one does.
  for (const suspect of cover) {
    const others = cover.filter((it) => it !== suspect);
    const explained = new Set(others.flatMap(({ explains }) => explains));
    if (suspect.explains.every((path) => explained.has(path))) cover = others;
  }
  const rest = [...open].map((path): Suspect => ({
    place: { kind: 'path', from: path.from, to: path.to },
    explains: [path],
  }));
  return [...cover, ...rest];
}

function explainingMost(open: ReadonlySet<Path>, suspects: readonly Suspect[]): Suspect | undefined {
  let best: Suspect | undefined;
  let most = 0;
  for (const suspect of suspects) {
    const count = suspect.explains.reduce((sum, path) => sum + Number(open.has(path)), 0);
    if (count > most) [best, most] = [suspect, count];
  }
  return best;
}

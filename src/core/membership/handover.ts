/**
 * A prepared move (rule C7): the new node has the order on its disk before the old one lets go, so that clients wait for no disk.
 *
 *   giver      serves ────────────────────────────────told: committed──▶ lets go, says so
 *   document   names both ──stored by the receiver──▶ │                            │
 *   receiver                                                                       └─told: committed──▶ starts
 *
 * Both obey a document only once they were told that it is committed (N3, N5). So the coordinator steers them by whom it tells when. Another
 * coordinator finds both nodes in the document, and does the same.
 */
import { computedOnce } from '../computed-once.js';
import { compareVersions, showVersion, type Document, type Placement, type Version } from './document.js';
import { isSynced } from './durable.js';
import { needsFence } from './fence.js';
import { others, type Coordinatorship, type Moment } from './state.js';

interface Handover extends Required<Pick<Placement, 'epoch' | 'giver'>> {
  name: string;
  /** Of the placement: one that comes after it is another move. */
  key: string;
  receiver: string | null;
}

const NONE: readonly Handover[] = [];

/** Mostly none, and asked for with every message. */
const handoversIn = computedOnce(({ placements }: Document): readonly Handover[] => {
  const found = Object.entries(placements).flatMap(([name, { node: receiver, epoch, giver }]) =>
    giver === undefined ? [] : { name, key: keyOf(name, epoch), receiver, epoch, giver },
  );
  return found.length === 0 ? NONE : found;
});

function keyOf(name: string, epoch: Version): string {
  return `${name} ${showVersion(epoch)}`;
}

function handovers({ state }: Moment): readonly Handover[] {
  const { document } = state.record;
  return document === null ? NONE : handoversIn(document);
}

/**
 * May a move of that package be prepared? Only addresses: the gate keeps them from answering in two places, whoever is late. And only
 * where every node that is heard knows how, for any of them may coordinate in a moment. With `quorum: none` each of the two may go
 * on alone in the middle of it.
 */
export function mayPrepare({ world, state }: Moment, name: string): boolean {
  const candidate = world.cluster.packages.find((one) => one.name === name);
  if (state.kind !== 'voting' || candidate === undefined || needsFence(world, state, candidate)) return false;
  if (candidate.resources.some(({ kind }) => kind !== 'address')) return false;
  return others(world).every((node) => {
    const { standing = null, abilities } = state.peers[node] ?? {};
    return standing === null || abilities?.handsOver === true;
  });
}

/** What a document orders one node to do with a package; null: it is none of its business. */
export function orderFor(placement: Placement | undefined, node: string): Pick<Placement, 'epoch' | 'state'> | null {
  if (placement?.giver?.node === node) return { epoch: placement.giver.epoch, state: 'halt' };
  return placement?.node === node ? placement : null;
}

/** The newest version that this node may know to be committed. */
export function committedFor(context: Moment, post: Coordinatorship, node: string): Version {
  let known = post.committed;
  const stopBefore = (epoch: Version): void => {
    if (compareVersions(known, epoch) >= 0) known = { term: epoch.term, revision: epoch.revision - 1 };
  };
  for (const { key, receiver, epoch, giver } of handovers(context)) {
    if (node === giver.node && !post.prepared.includes(key)) stopBefore(epoch);
    if (node === receiver && !post.given.includes(key)) stopBefore(epoch);
  }
  for (const one of post.withheld) if (one.node === node) stopBefore(one.epoch);
  return known;
}

/**
 * The next document has the package elsewhere, and nobody waits for a receiver that was told nothing. As long as that knows the former
 * document only, it must not hear that this was committed.
 */
export function giveUp(post: Coordinatorship, document: Document, name: string, next: Placement, until: Version): void {
  const present = document.placements[name];
  if (present?.giver === undefined || present.node === null || present.node === next.node) return;
  if (!mayHaveStarted(post, document, name)) post.withheld.push({ node: present.node, epoch: present.epoch, until });
}

/** May the receiver have started it? One whom this coordinator has told nothing of the move cannot. */
export function mayHaveStarted(post: Coordinatorship, document: Document, name: string): boolean {
  const { epoch, giver } = document.placements[name]!;
  return giver === undefined || epoch.term !== document.version.term || post.given.includes(keyOf(name, epoch));
}

/** Returns the other nodes whose turn has come: they are to be told now. `hasGiven`: C6, for the giver. */
export function followHandovers(
  context: Moment,
  post: Coordinatorship,
  hasGiven: (name: string, giver: string) => boolean,
): string[] {
  const { world, state } = context;
  const hasStored = (node: string | null, version: Version): boolean => {
    if (node === world.self.name) return isSynced(state);
    const stored = post.answered[node ?? '']?.version;
    return stored !== undefined && compareVersions(stored, version) >= 0;
  };
  if (post.withheld.length > 0) post.withheld = post.withheld.filter(({ node, until }) => !hasStored(node, until));
  const present = handovers(context);
  if (post.prepared.length + post.given.length > 0) {
    const isPresent = (key: string): boolean => present.some((one) => one.key === key);
    post.prepared = post.prepared.filter(isPresent);
    post.given = post.given.filter(isPresent);
  }
  const due: (string | null)[] = [];
  for (const { name, key, receiver, epoch, giver } of present) {
    if (compareVersions(post.committed, epoch) < 0) continue;
    if (hasStored(receiver, epoch) && !post.prepared.includes(key)) {
      post.prepared.push(key);
      due.push(giver.node);
    }
    if (!post.given.includes(key) && hasGiven(name, giver.node)) {
      post.given.push(key);
      due.push(receiver);
    }
  }
  return due.length === 0 ? [] : others(world).filter((node) => due.includes(node));
}

/** The placement of a package that goes back to its giver. Who was not told to let go yet goes on without a gap. */
export function takenBack(post: Coordinatorship, document: Document, name: string, next: Version): Placement | null {
  const { epoch, giver } = document.placements[name]!;
  if (giver === undefined || mayHaveStarted(post, document, name)) return null;
  const wasTold = post.prepared.includes(keyOf(name, epoch));
  return { node: giver.node, epoch: wasTold ? next : giver.epoch, state: 'run' };
}

/**
 * Without the givers of moves that are done: another coordinator need not ask them any more. Null: there is none. `runs`: does the
 * receiver say so?
 */
export function withoutGivers(
  post: Coordinatorship,
  document: Document,
  runs: (name: string, node: string) => boolean,
): Document | null {
  const placements = { ...document.placements };
  let isChanged = false;
  for (const [name, { giver, ...placement }] of Object.entries(placements)) {
    if (giver === undefined || placement.node === null || !post.given.includes(keyOf(name, placement.epoch))) continue;
    if (!runs(name, placement.node)) continue;
    placements[name] = placement;
    isChanged = true;
  }
  return isChanged ? { ...document, placements } : null;
}

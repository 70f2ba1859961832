/** The next document of the coordinator, and when it is committed: when a quorum has stored it. */
import type { Cause } from '../cause.js';
import type { Ms } from '../input.js';
import {
  BLANK,
  compareVersions,
  newerVersion,
  showVersion,
  type Document,
  type Placement,
  type Version,
} from './document.js';
import { change } from './durable.js';
import { isQuorum, namesOf } from './quorum.js';
import { versionOf, type Coordinatorship, type VoterKey, type Context } from './state.js';

/** The next document: sent to all while it is stored here. */
export function putForward(
  context: Context,
  post: Coordinatorship,
  content: Omit<Document, 'version'>,
  cause: Cause,
): Version {
  const { state } = context;
  const { term, document } = state.record;
  const version = { term, revision: versionOf(state.record).revision + 1 };
  post.cause = cause;
  post.before = document;
  change(context, { document: { ...content, version } });
  post.roundWanted = true;
  return version;
}

export function acked(post: Coordinatorship, voter: VoterKey, sentAt: Ms, version: Version): void {
  const known = post.acked[voter];
  if (known === undefined) {
    post.acked[voter] = { sentAt, version: newerVersion(BLANK, version) };
    return;
  }
  known.sentAt = Math.max(known.sentAt, sentAt);
  known.version = newerVersion(known.version, version);
}

/** C1: only documents of the own term are counted; older ones become committed with them. */
export function advance({ state, now, out }: Context, post: Coordinatorship): void {
  const { document } = state.record;
  if (document === null || compareVersions(post.committed, document.version) >= 0) return;
  const has = (voter: VoterKey): boolean => compareVersions(post.acked[voter]?.version ?? BLANK, document.version) >= 0;
  if (!isQuorum(document.voters, has)) return;
  post.committed = document.version;
  // Said at once: the new holder may start only when told. The two nodes of a prepared move are told each in its turn (C7).
  const placed = placedAnew(post.before, document);
  const isPrepared = ({ giver, epoch }: Placement): boolean =>
    giver !== undefined && compareVersions(epoch, document.version) === 0;
  if (placed.length === 0 || !placed.every(([, placement]) => isPrepared(placement))) post.roundWanted = true;
  const evidence = { version: showVersion(document.version), ...differences(post.before, document, placed) };
  out.push({ kind: 'journal', entry: { at: now, event: 'committed', cause: post.cause, evidence } });
}

function placedAnew(before: Document | null, after: Document): [string, Placement][] {
  return Object.entries(after.placements).filter(
    ([name, placement]) => JSON.stringify(before?.placements[name]) !== JSON.stringify(placement),
  );
}

function differences(
  before: Document | null,
  after: Document,
  anew: readonly [string, Placement][],
): Record<string, unknown> {
  const placed: Record<string, string> = {};
  for (const [name, { node, state, epoch }] of anew) {
    placed[name] = `${node ?? 'nowhere'} ${state} ${showVersion(epoch)}`;
  }
  const isOtherVoters = JSON.stringify(before?.voters) !== JSON.stringify(after.voters);
  const isOrdered = JSON.stringify(before?.orders) !== JSON.stringify(after.orders);
  return {
    ...(Object.keys(placed).length > 0 && { placed }),
    ...(isOrdered && { orders: after.orders }),
    ...(isOtherVoters && { voters: namesOf(after.voters.next) }),
  };
}

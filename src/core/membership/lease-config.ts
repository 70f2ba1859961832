/**
 * Which cluster file the leases are of. Another file may have longer ones, and an address in another package; and nodes that
 * are not restarted yet hold theirs. So a coordinator whose document is of another file grants nothing and changes nothing
 * until every lease of that file is surely over (E8 with the longer T(L)); then the document takes the own file.
 *
 *   elected ──E9: unchanged, digest and all──▶ committed ──oldLeasesEnd──▶ own digest, own T(L) ──▶ committed: grants
 *
 * That is the way for files that were edited by hand. One that is applied needs no waiting (`next-file.ts`, and the change stage).
 */
import type { Timing } from '../config/cluster.js';
import type { Ms } from '../input.js';
import { compareRevisions, numberOf, type Revision, type TextId } from '../revision.js';
import type { World } from '../world.js';
import { compareVersions, type Document, type Version } from './document.js';
import { watchdogOf } from './exclusive.js';
import { leaseMs, surelyOverMs } from './span.js';
import type { MembershipState } from './state.js';

/** T(L) of this node's file. */
function longestOverMs(timing: Timing): Ms {
  return surelyOverMs(leaseMs(timing), timing);
}

export function ownFile({ cluster }: World): Required<Pick<Document, 'digest' | 'overMs'>> {
  return { digest: cluster.digest, overMs: longestOverMs(cluster.timing) };
}

/** The same document without what the own file does not name any more, and without all that was ordered of that. */
export function withoutGone({ cluster }: World, document: Document): Document {
  const named = new Set(cluster.packages.map(({ name }) => name));
  const ofNamed = <T>(all: Record<string, T>): Record<string, T> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => named.has(name)));
  const orders = { ...document.orders, packages: ofNamed(document.orders.packages) };
  if (orders.locks) {
    const keys = [...[...named].map((name) => `package ${name}`), ...cluster.nodes.map(({ name }) => `node ${name}`)];
    orders.locks = Object.fromEntries(Object.entries(orders.locks).filter(([key]) => keys.includes(key)));
  }
  return { ...document, placements: ofNamed(document.placements), orders };
}

/** The same document under the own file. Where files were applied, that becomes the next revision, so that all nodes take it. */
export function underOwnFile(world: World, document: Document): Document {
  const { packages, fence } = world.cluster;
  const { orders, placements } = withoutGone(world, document);
  delete orders.kept;
  // With its lease over, a node that may not run it any more is silent, but where nothing closes the gate: there it has to say so.
  if (fence !== 'none')
    for (const { name, nodes, exclusive } of packages) {
      const placement = placements[name];
      if (!exclusive && placement?.node != null && placement.state === 'run' && !nodes.includes(placement.node))
        placements[name] = { ...placement, node: null };
    }
  // The holder may run under either file, so only a watchdog that both have counts, with the longer time-out.
  for (const [name, { watchdogMs: before, ...placement }] of Object.entries(placements)) {
    if (before === undefined) continue;
    const { watchdogMs } = watchdogOf(world.cluster, name);
    placements[name] = watchdogMs ? { ...placement, watchdogMs: Math.max(before, watchdogMs) } : placement;
  }
  return { ...document, ...ownFile(world), placements, orders, ...ownRevision(world, document) };
}

/** The revision that the document after this one brings. `known`: the newest that this node knows of besides. */
export function nextRevision({ version, file }: Document, known: Revision | null | undefined, id: TextId): Revision {
  const number = Math.max(numberOf(known), numberOf(file)) + 1;
  return { number, since: { term: version.term, revision: version.revision + 1 }, id };
}

function ownRevision({ file, self }: World, document: Document): Pick<Document, 'file'> {
  if (file.revision === null && document.file === undefined) return {};
  const revision = nextRevision(document, file.revision, file.id);
  const why = file.departs === 'went-back' && { why: 'no coordinator was left under the file before' };
  return { file: { ...revision, by: self.name, cause: why ? 'went-back' : 'own-file', ...why } };
}

/** F4: the addresses that this node may not raise. A node that still runs the file before knows of no other owner. */
export function barredIn(world: World, document: Document | null): readonly string[] {
  return (isOfOwnFile(world, document) && document?.file?.barred) || NONE;
}

const NONE: readonly string[] = [];

/** Are leases granted under this document those of the own file? */
export function isOfOwnFile({ cluster }: World, document: Document | null): boolean {
  return document?.digest === cluster.digest;
}

/**
 * May leases of the own file be granted under this document of the own term? Once a document of that file is committed:
 * whoever is elected without one waits for those of the former file alone.
 */
export function mayLease(
  world: World,
  { committed, before }: { committed: Version; before: Document | null },
  document: Document | null,
): boolean {
  if (document === null || committed.term !== document.version.term || !isOfOwnFile(world, document)) return false;
  return isOfOwnFile(world, before) || compareVersions(committed, document.version) >= 0;
}

/** When leases that run under this document are surely over: T(L) of its file or of the own one, whichever is longer. */
export function grantedOverMs({ cluster }: World, document: Document | null): Ms {
  return Math.max(longestOverMs(cluster.timing), document?.overMs ?? 0);
}

/** Is the document's file a revision that this node has yet to take? A coordinator does not put its own file in the place of that. */
export function awaitsFile({ file }: World, { record, forgone }: MembershipState): boolean {
  const applied = record.document?.file;
  return compareRevisions(applied, file.revision) > 0 && compareRevisions(applied, forgone) !== 0;
}

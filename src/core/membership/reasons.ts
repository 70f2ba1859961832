/**
 * Why each package is where it is, kept in the document: committed with the placement, so that every node can tell, after a
 * restart too, and when whoever decided is dead. Packages that were placed for one reason share it, for a lost node may have run
 * hundreds. An older daemon reads the document without.
 */
import type { Cluster } from '../config/cluster.js';
import { computedOnce } from '../computed-once.js';
import type { Document, Placement, Reason } from './document.js';
import { documentBytesMax } from './document-size.js';

const TEXT_MAX = 200;

const roomFor = computedOnce((cluster: Cluster) => documentBytesMax(cluster));

/** The newest first; the last of them is why it came to its node. Empty: an older daemon placed it, or there was no room. */
export function reasonsOf({ placements, reasons = {} }: Document, name: string): Reason[] {
  return (placements[name]?.why ?? []).flatMap((key) => reasons[key] ?? []);
}

/** `next` with the reasons for what changed since `before`, as far as there is room. */
export function withReasons(
  cluster: Cluster,
  before: Document,
  next: Document,
  given: Readonly<Record<string, Reason>>,
): Document {
  const changed = Object.keys(next.placements).filter((name) => next.placements[name] !== before.placements[name]);
  if (changed.length === 0) return next;
  const known = { ...before.reasons };
  const placements = { ...next.placements };
  for (const name of changed) {
    const placement: Placement = { ...placements[name]! };
    delete placement.why;
    const { node } = placement;
    const former = before.placements[name];
    const reason = given[name];
    const came = former?.node === node ? (former.why ?? []).slice(-1) : [];
    const why = reason === undefined ? came : [...new Set([keyOf(known, told(reason, former, placement)), ...came])];
    placements[name] = why.length === 0 ? placement : { ...placement, why };
  }
  const whole = used({ ...next, placements, reasons: known });
  if (fits(cluster, whole)) return whole;
  // What was decided just now is asked for most.
  const newest = used({ ...whole, placements: without(placements, (name) => !changed.includes(name)) });
  return fits(cluster, newest) ? newest : used({ ...whole, placements: without(placements, () => true) });
}

function told({ cause, text }: Reason, former: Placement | undefined, { node }: Placement): Reason {
  const from = former?.node ?? null;
  const short = text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX - 3)}...` : text;
  return { cause, text: short, ...(from !== null && from !== node && { from }) };
}

/** Of one that is known already, or the lowest number that is free. */
function keyOf(known: Record<string, Reason>, reason: Reason): string {
  const text = JSON.stringify(reason);
  const found = Object.keys(known).find((key) => JSON.stringify(known[key]) === text);
  if (found !== undefined) return found;
  let free = 0;
  while (String(free) in known) free++;
  known[free] = reason;
  return String(free);
}

/** Without reasons that no placement names any more. */
function used({ reasons = {}, ...document }: Document): Document {
  const named = new Set(Object.values(document.placements).flatMap(({ why = [] }) => why));
  const kept = Object.entries(reasons).filter(([key]) => named.has(key));
  return kept.length === 0 ? document : { ...document, reasons: Object.fromEntries(kept) };
}

function without(placements: Document['placements'], isLeftOut: (name: string) => boolean): Document['placements'] {
  return Object.fromEntries(
    Object.entries(placements).map(([name, { why, ...placement }]) => [
      name,
      why === undefined || isLeftOut(name) ? placement : { ...placement, why },
    ]),
  );
}

/** What stores a document in a fixed place was made for so much, with a reserve in which locks have their room. */
function fits(cluster: Cluster, document: Document): boolean {
  const orders = { ...document.orders, locks: undefined };
  return JSON.stringify({ ...document, orders }).length <= roomFor(cluster);
}

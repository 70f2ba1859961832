/**
 * Gives each faulty part of a network a problem of its own. The locator changes its explanation as other faults come and go,
 * so a fault is news only if it is at another part and has paths that no message has covered, or if it has become much worse.
 */

import type { Ms } from '../../base/time.js';
import type { NodeStatus } from '../../core/status.js';
import { isSamePart } from '../../render/fault-parts.js';
import { placeText } from '../../render/text/fault-text.js';
import type { Condition } from './conditions.js';
import type { WatchedPaths } from './watched-paths.js';

type Problem = Condition & { hasBegun: boolean };

/** The paths of one fault do not all show it at once, so a further problem on a network waits for this time. */
const FURTHER_PROBLEM_DELAY_MS: Ms = 10_000;

/** Returns the conditions with the keys of the problems that they continue, or with unused keys. */
export function withProblemKeys(conditions: readonly Condition[], problems: ReadonlyMap<string, Problem>): Condition[] {
  const named: Condition[] = [];
  for (const condition of conditions) {
    const { watched } = condition;
    if (watched === undefined) {
      named.push(condition);
      continue;
    }
    const family = [...problems.values()].filter((it) => (it.watched?.family ?? it.key) === watched.family);
    const earlier = named.filter((it) => it.watched?.family === watched.family);
    const known = findContinued(watched, family, earlier);
    const isUsed = (key: string): boolean => problems.has(key) || earlier.some((it) => it.key === key);
    const key = known?.key ?? unusedKey(watched, isUsed);
    const reported = family.filter(({ hasBegun }) => hasBegun);
    const isFurther = reported.length > 0 && !reported.some((it) => it.key === key);
    named.push({
      ...condition,
      key,
      eventKey: condition.eventKey === condition.key ? key : condition.eventKey,
      watched: reported.some((it) => it.key === key) ? extended(known!.watched, watched) : watched,
      // The alarm of a network can be older than its second fault.
      ...(isFurther && { since: undefined, delayMs: Math.max(condition.delayMs ?? 0, FURTHER_PROBLEM_DELAY_MS) }),
    });
  }
  const keyOf = (cause: string): string => named.find((it) => it.watched?.family === cause)?.key ?? cause;
  return named.map((it) => (it.cause === undefined ? it : { ...it, cause: keyOf(it.cause) }));
}

function findContinued(
  watched: WatchedPaths,
  family: readonly Problem[],
  earlier: readonly Condition[],
): Condition | undefined {
  const paths = Object.keys(watched.paths);
  const overlap = (it: Condition): number => paths.filter((path) => it.watched?.paths[path] !== undefined).length;
  const isTaken = ({ key }: Condition): boolean => earlier.some((it) => it.key === key);
  const isAtSamePart = ({ watched: other }: Condition): boolean =>
    other?.state === watched.state && !!other.place && !!watched.place && isSamePart(other.place, watched.place);
  const reported = family.filter(({ hasBegun }) => hasBegun).sort((a, b) => overlap(b) - overlap(a));
  const isCovered = (path: string): boolean => reported.some((it) => covers(it.watched, watched, path));
  const isMuchWorse = (it: Problem): boolean => overlap(it) > 0 && !paths.some(isCovered);
  const pending = family.filter((it) => !it.hasBegun && !isTaken(it));
  return (
    // Version 0.12.0 stored no paths.
    reported.find((it) => it.watched === undefined) ??
    reported.find((it) => isAtSamePart(it) && !isMuchWorse(it)) ??
    (paths.every(isCovered) ? reported[0] : undefined) ??
    earlier.find((it) => isAtSamePart(it) || overlap(it) === paths.length) ??
    pending.find(isAtSamePart) ??
    pending.find((it) => overlap(it) > 0 || it.watched === undefined)
  );
}

/** Returns whether the path was reported, and has not become so much worse that it has a further fault. */
function covers(reported: WatchedPaths | undefined, { state, paths }: WatchedPaths, path: string): boolean {
  const before = reported?.state === state ? reported.paths[path] : undefined;
  if (before === undefined) return false;
  return paths[path]! <= (state === 'slow' ? 1.25 * before + 25 : 2 * before + 0.02);
}

/** A reported problem keeps the place and the figures of its message. */
function extended(reported: WatchedPaths | undefined, current: WatchedPaths): WatchedPaths {
  if (reported === undefined) return current;
  const isSame = reported.place && current.place && isSamePart(reported.place, current.place);
  return isSame ? { ...reported, paths: { ...current.paths, ...reported.paths } } : reported;
}

/** All nodes choose the same key if they have seen the same faults, so that any of them can become the sender. */
function unusedKey({ family, place }: WatchedPaths, isUsed: (key: string) => boolean): string {
  let key = family;
  for (let count = 1; isUsed(key); count++) key = `${family} ${place ? `${placeText(place)} ` : ''}${count}`;
  return key;
}

/** Returns whether the network still has a lossy or slow part. Another node may be reporting it, as for its own interface. */
export function hasFurtherFault({ nets }: NodeStatus, { net, state }: WatchedPaths): boolean {
  const faults = nets.find(({ name }) => name === net)?.quality?.faults ?? [];
  return state !== 'dead' && faults.some((it) => (it.state ?? 'lossy') === state && !it.isMarginal);
}

/** The subject of a recovery while the network has other problems of the same kind. */
export function partialRecovery({ net, state, place, hasOneCause }: WatchedPaths): string {
  const isNamed = place !== undefined && hasOneCause && state !== 'dead';
  if (!isNamed) return `One of several faults on ${net} has ended`;
  const part = placeText(place).replace(/^./, (first) => first.toUpperCase());
  return `${part} ${state === 'slow' ? 'is no longer slow' : 'has stopped losing frames'}`;
}

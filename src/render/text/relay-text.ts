/** Describes a drain and its result, and why the planned moves of a package are not relayed. */

import type { Ms } from '../../base/time.js';
import type { DrainOutcome } from '../../core/io/relay.js';
import type { PackageStatus } from '../../core/status.js';
import { formatCount, formatTimeSpan } from './words.js';

const NAMES_SHOWN = 5;
/** How long `baton status` shows the result of a drain. `baton why` shows it until the next move. */
const RESULT_SHOWN_MS: Ms = 300_000;

const uncoveredText = (uncovered: string | undefined): string => (uncovered ? `; not covered: ${uncovered}` : '');

/** Returns a text such as `12 connections remain on alpha, for at most 25 s`. */
export function drainText({ node, connections, remainingMs, uncovered }: NonNullable<PackageStatus['drain']>): string {
  const count = connections === 1 ? '1 connection remains' : `${formatCount(connections)} connections remain`;
  return `${count} on ${node}, for at most ${formatTimeSpan(Math.ceil(remainingMs / 1000) * 1000)}${uncoveredText(uncovered)}`;
}

/** Returns a text such as `12 connections finished and 1 was reset`. */
export function drainOutcomeText({ finished, reset, uncovered }: DrainOutcome): string {
  const done = `${formatCount(finished)} ${finished === 1 ? 'connection' : 'connections'} finished`;
  return `${done} and ${formatCount(reset)} ${reset === 1 ? 'was' : 'were'} reset${uncoveredText(uncovered)}`;
}

export function lastDrainText(last: NonNullable<PackageStatus['lastDrain']>): string {
  const how = last.endedEarly === undefined ? 'has ended' : `ended early, because ${last.endedEarly}`;
  return `on ${last.node} ${how}: ${drainOutcomeText(last)}`;
}

/** Describes the drains that are in progress, and those that ended within the given time. */
export function drainNotes(packages: readonly PackageStatus[], withinMs = RESULT_SHOWN_MS): string[] {
  return packages.flatMap(({ name, drain, lastDrain }) => {
    if (lastDrain) return lastDrain.agoMs <= withinMs ? `The drain of ${name} ${lastDrainText(lastDrain)}` : [];
    return drain ? `${name} is draining: ${drainText(drain)}` : [];
  });
}

export function moveFallbackText(reason: string): string {
  return `not relayed or drained, because ${reason}`;
}

/** Returns one note for each reason, because an old node or kernel affects many packages at once. */
export function moveFallbackNotes(packages: readonly PackageStatus[]): string[] {
  const reasons = new Set(packages.flatMap(({ moveFallback }) => moveFallback ?? []));
  return [...reasons].map((reason) => {
    const names = packages.filter(({ moveFallback }) => moveFallback === reason).map(({ name }) => name);
    const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '';
    return `Note: planned moves of ${names.slice(0, NAMES_SHOWN).join(', ')}${more} are ${moveFallbackText(reason)}.`;
  });
}

/** Describes a drain in progress, and why the planned moves of a package are not relayed. */
import type { PackageStatus } from '../../core/status.js';
import { formatCount, formatTimeSpan } from './words.js';

const NAMES_SHOWN = 5;

/** Returns a text such as `12 connections remain on alpha, for at most 25 s`. */
export function drainText({ node, connections, remainingMs }: NonNullable<PackageStatus['drain']>): string {
  const count = connections === 1 ? '1 connection remains' : `${formatCount(connections)} connections remain`;
  return `${count} on ${node}, for at most ${formatTimeSpan(Math.ceil(remainingMs / 1000) * 1000)}`;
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

/** Formats a package's node priorities and its pending failback for `baton status` and `baton why`. */

import type { PackageStatus } from '../../core/status.js';
import { formatTimeSpan } from './words.js';

export function prioritiesText(priorities: NonNullable<PackageStatus['priorities']>): string {
  return Object.entries(priorities)
    .map(([node, { base, effective, failing }]) => {
      const details = [
        ...(effective === base ? [] : [`base ${base}`]),
        ...failing.map(({ check, weight }) => `${check} with weight ${weight} fails`),
      ];
      return `${node} ${effective ?? 'unknown'}${details.length > 0 ? ` (${details.join('; ')})` : ''}`;
    })
    .join(', ');
}

export function failbackText({ node, remainingMs, suspended }: NonNullable<PackageStatus['failback']>): string {
  if (suspended !== undefined) return `to ${node} is suspended: ${suspended}`;
  if (remainingMs > 0) return `to ${node} in ${formatTimeSpan(remainingMs)}, if that node stays fit`;
  return `to ${node} is due, unless the coordinator has suspended it because of movesMax`;
}

/** Returns the lines that follow the package table. */
export function priorityNotes(packages: readonly PackageStatus[]): string[] {
  return packages.flatMap(({ name, priorities, failback }) => [
    ...(priorities ? [`priorities of ${name}: ${prioritiesText(priorities)}`] : []),
    ...(failback ? [`failback of ${name} ${failbackText(failback)}`] : []),
  ]);
}

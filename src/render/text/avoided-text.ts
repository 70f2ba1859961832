/** Formats what baton avoids for `baton why`. */

import type { Avoidance } from '../../base/avoidance.js';
import type { NodeStatus } from '../../core/status.js';
import { describeAvoidance } from '../wording/avoidances.js';
import { formatTimeSpan } from './words.js';

/** Returns the avoidances that name the subject. A package is also affected by the nodes that all packages avoid. */
export function avoidancesOf(subject: string, { avoided = [], packages }: NodeStatus): Avoidance[] {
  const isPackage = packages.some(({ name }) => name === subject);
  return avoided.filter((it) =>
    isPackage ? (it.package ?? subject) === subject && !it.nic : [it.node, it.net, it.nic].includes(subject),
  );
}

export function avoidanceText(avoidance: Avoidance): string {
  const { times = 0 } = avoidance;
  return `${describeAvoidance(avoidance)}${times > 1 ? ` (${times} times)` : ''}; ${endText(avoidance)}`;
}

function endText({ ends, remainingMs = 0, node, package: name }: Avoidance): string {
  if (ends === 'time') return `ends in ${formatTimeSpan(remainingMs)}`;
  if (ends === 'reset') return `ends with: baton package reset-failed ${name}`;
  return ends === 'recovery' ? 'lasts as long as the fault' : `for details, run on ${node}: baton why ${name ?? node}`;
}

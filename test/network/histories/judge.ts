/** Judges a history by the replies that its clients received, and by the injected faults. */

import type { Ms } from '../../../src/base/time.js';
import { GRACE_MS } from './history.js';
import type { NodeName } from './site.js';

/** Something was done to a node, after which it was either reachable through some cable or not. */
export interface NodeEvent {
  atMs: Ms;
  node: NodeName;
  isConnected: boolean;
}

export interface PingSeries {
  /** The client and the address, as in `far to 10.77.0.100`. */
  name: string;
  /** The nodes that may answer. */
  owners: readonly NodeName[];
  /** The node that sends the pings, if it is one. */
  sender?: NodeName | undefined;
  repliesMs: readonly Ms[];
}

/** Returns a sentence for each time in which nothing happened for longer than the grace, and a cable allowed a reply, but none came. */
export function findSilences(series: PingSeries, events: readonly NodeEvent[], fromMs: Ms, toMs: Ms): string[] {
  const { name, owners, sender, repliesMs } = series;
  const relevant = events.filter(({ node }) => owners.includes(node) || node === sender);
  const isConnected = (node: NodeName, atMs: Ms): boolean =>
    relevant.findLast((event) => event.node === node && event.atMs <= atMs)?.isConnected ?? true;
  const between = [...repliesMs, ...relevant.map(({ atMs }) => atMs)].filter((atMs) => fromMs < atMs && atMs < toMs);
  const times = [fromMs, ...between.sort((a, b) => a - b), toMs];
  return times.slice(1).flatMap((endMs, i) => {
    const startMs = times[i]!;
    if (endMs - startMs <= GRACE_MS) return [];
    const couldAnswer = owners.some((node) => isConnected(node, startMs));
    const couldAsk = sender === undefined || isConnected(sender, startMs);
    const seconds = (atMs: Ms): string => ((atMs - fromMs) / 1000).toFixed(0);
    return couldAnswer && couldAsk ? `${name} had no reply from ${seconds(startMs)} s to ${seconds(endMs)} s` : [];
  });
}

export function findStateChanges(node: NodeName, before: ReadonlySet<string>, after: ReadonlySet<string>): string[] {
  return [
    ...Array.from(before.difference(after), (line) => `${node} lost ${line}`),
    ...Array.from(after.difference(before), (line) => `${node} gained ${line}`),
  ];
}

/** Maps events to the states of a package's lane in the timeline. */

import type { LaneSegment, LaneState } from '../../../render/charts/lane.js';
import type { NodeLogEntry } from '../../../render/charts/node-history.js';
import { eventSentence, isServiceStateUnknown } from '../../../render/events/sentence.js';
import type { PaletteColorName } from '../../../render/html/palette.js';
import type { PackagePeriod } from '../../../uptime/recent.js';
import { UNKNOWN_STATE, stateLabel } from '../snapshot.js';

type NodeColor = (node: string) => PaletteColorName;
/** Returns the lane's state after an event, or undefined if the event does not change it. It expects the events in order. */
type LaneReader = (line: NodeLogEntry) => LaneState | undefined;

/**
 * Draws the lane from this node's `service` events, which speak for the whole cluster. The event log may not reach back to
 * the last of them, so the states of the package on single nodes fill the time before the first.
 */
export function packageLaneReader(name: string, toneOf: NodeColor): LaneReader {
  const readNodeEvent = nodeEventReader(name, toneOf);
  let hasServiceEvents = false;
  return (line) => {
    if (line.event === 'service') {
      if (line.package !== name) return undefined;
      hasServiceEvents = true;
      return stateAfterServiceEvent(line, toneOf);
    }
    return hasServiceEvents ? undefined : readNodeEvent(line);
  };
}

function stateAfterServiceEvent(line: NodeLogEntry, toneOf: NodeColor): LaneState {
  const { to = '', peer = '', cause } = line;
  const detail = eventSentence(line);
  if (to === 'served') return { tone: toneOf(peer), text: peer, detail };
  if (isServiceStateUnknown(to, cause)) return { tone: 'bad', text: UNKNOWN_STATE, detail };
  const tone = to === 'down' ? 'bad' : to === 'halted' ? 'quiet' : 'warn';
  return { tone, text: stateLabel(to), detail };
}

/** A stop on one node is ignored once another node owns the package. */
function nodeEventReader(name: string, toneOf: NodeColor): LaneReader {
  let owner: string | null = null;
  let lastState: LaneState | undefined;
  return ({ event, package: about, node, peer, to = '' }) => {
    if (event === 'peer-health' && peer === owner) {
      return to === 'lost' ? { tone: 'bad', text: UNKNOWN_STATE, detail: `${peer} is offline` } : lastState;
    }
    if (about !== name || (to === 'halted' && owner !== null && owner !== node)) return undefined;
    owner = to === 'halted' ? null : node;
    const isBad = to === 'failed' || to === 'unclean' || to === UNKNOWN_STATE;
    const tone = to === 'running' ? toneOf(node) : isBad ? 'bad' : to === 'halted' ? 'quiet' : 'warn';
    lastState = {
      tone,
      text: to === 'running' ? node : stateLabel(to),
      detail: `${name} is ${stateLabel(to)} on ${node}`,
    };
    return lastState;
  };
}

/** Replaces the parts of this node's own lane about which another node knew better, as `baton report` does. */
export function withPeriodsOfPeers(
  segments: readonly LaneSegment[],
  periods: readonly PackagePeriod[],
  self: string,
  toneOf: NodeColor,
): LaneSegment[] {
  let all = [...segments];
  for (const { kind, from: fromMs, to: toMs, node = '', observer } of periods) {
    if (observer === self || kind === 'unknown') continue;
    const states: Record<typeof kind, LaneState> = {
      served: { tone: toneOf(node), text: node },
      out: { tone: 'bad', text: 'down' },
      halted: { tone: 'quiet', text: stateLabel('halted') },
    };
    const detail = observer === '' ? 'All its nodes were off' : `${states[kind].text}, as recorded by ${observer}`;
    const outside = all.flatMap((it) => [
      { ...it, toMs: Math.min(it.toMs, fromMs) },
      { ...it, fromMs: Math.max(it.fromMs, toMs) },
    ]);
    all = [...outside.filter((it) => it.toMs > it.fromMs), { ...states[kind], detail, fromMs, toMs }];
  }
  return all.sort((a, b) => a.fromMs - b.fromMs);
}

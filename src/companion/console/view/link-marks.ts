/** Turns the faults that batond has located into marks on the parts of a diagram. */

import type { FaultPlace, FaultyPathState, LinkFaultStatus } from '../../../core/reporting/link-status.js';
import { isNodeOnline } from '../../../render/alarm/heard.js';
import { isPortFaulty, portsOfNode, type KnownPort } from '../../../render/bond-ports.js';
import { portReasonSuffix, portStateLabel } from '../../../render/text/bond-words.js';
import { faultSentence } from '../../../render/text/fault-text.js';
import { formatLatency, formatLoss } from '../../../render/text/link-words.js';
import { statusReportedBy, type ConsoleSnapshot } from '../snapshot.js';

export interface FaultMark {
  net: string;
  place: FaultPlace;
  state: FaultyPathState;
  /** Whether the evidence also fits another place, which then has a mark too. */
  isPossible: boolean;
  /** A few characters, such as `5%`, or `dead?` for a possible place. */
  label: string;
  text: string;
}

/** Returns a mark for each place of each fault, the worst fault first. */
export function faultMarks({ matrices }: ConsoleSnapshot): FaultMark[] {
  return matrices.flatMap(({ net, quality }) =>
    (quality?.faults ?? []).flatMap((fault) => {
      const { state = 'lossy', alternatives = [] } = fault;
      const isPossible = alternatives.length > 0;
      const text = faultSentence(fault);
      return [fault, ...alternatives].map((place) => {
        const label = `${figureOf(fault, place)}${isPossible ? '?' : ''}`;
        return { net, place, state, isPossible, label, text };
      });
    }),
  );
}

function figureOf({ state, lossRatio, roundTripMs = 0 }: LinkFaultStatus, place: FaultPlace): string {
  if (state === 'slow') return formatLatency(roundTripMs);
  if (state !== 'dead') return formatLoss(lossRatio);
  if (place.kind === 'trunk' && place.failsFrom !== undefined) return 'one-way';
  if (place.kind === 'node') return 'down';
  return 'dead';
}

/** Returns the switches on each side of a trunk. A switch with NICs on both sides, as with a bond, is on neither. */
export function switchesOfSides(sides: readonly string[][], switchesOf: (nic: string) => string[]): string[][] {
  const names = sides.map((nics) => [...new Set(nics.flatMap(switchesOf))]);
  return names.map((own, side) => own.filter((name) => !names[1 - side]!.includes(name)));
}

/** Returns whether the NIC has the addresses of one of its networks. */
export function isActiveNic(snapshot: ConsoleSnapshot, node: string, nic: string): boolean {
  const { status } = snapshot.daemon;
  if (!isNodeOnline(status, node)) return false;
  const links = status.peers.find((peer) => peer.node === node)?.links;
  const reported = statusReportedBy(snapshot, node);
  return reported ? reported.nets.some(({ carrier }) => carrier === nic) : links?.[nic]?.isActive === true;
}

export function bondPortsOf(snapshot: ConsoleSnapshot, node: string, nic: string): KnownPort[] {
  const status = statusReportedBy(snapshot, node) ?? snapshot.daemon.status;
  return portsOfNode(status, node).filter(({ owner }) => owner === nic);
}

/** Returns the mark on the cable of a bond's port, if the port is down or has failed. */
export function portMark(port: KnownPort): FaultMark | undefined {
  if (!isPortFaulty(port)) return undefined;
  return {
    net: port.nets[0] ?? '',
    place: { kind: 'interface', nic: `${port.node}/${port.nic}`, direction: 'both' },
    state: 'dead',
    isPossible: false,
    label: port.state === 'down' ? 'down' : 'failed',
    text: `port ${port.nic} ${portStateLabel(port)}${portReasonSuffix(port.reason)}`,
  };
}

/**
 * Groups NICs into layer 2 segments by which frames this node's NICs receive, regardless of their configured networks,
 * and derives cabling errors from the segments.
 *
 *   segment 1  beta/eth0 gamma/eth0 alpha/hb0     most nodes have their public NIC here, so alpha/hb0 is misplaced
 *   segment 2  beta/hb0  gamma/hb0  alpha/eth0    alpha/eth0 is misplaced the other way, so the two are swapped
 *
 *   segment 1  alpha/eth0 alpha/hb0 beta/eth0 beta/hb0     several nodes have both NICs here, so the networks are joined
 */

import type { Ms } from '../../../base/time.js';
import type { CablingFinding, SegmentNic } from '../../reporting/alarm.js';
import type { NetState, NicState, NicKey } from '../interfaces/nic-state.js';
import { nicsWithCarrier, nicKey, type HealthContextWithoutActions } from '../state.js';
import { pingTargetState } from '../targets/target.js';

export interface Layer2Segment {
  cards: SegmentNic[];
  /** The networks whose ping targets answer on this segment. */
  answering: string[];
}

/** Builds the layer 2 segments from the frames received after the time `after`. */
export function buildLayer2Segments(context: HealthContextWithoutActions, after: Ms): Layer2Segment[] {
  const { state } = context;
  let segments: Layer2Segment[] = [];
  for (const net of Object.values(state.nets)) {
    for (const nic of nicsWithCarrier(state, net)) {
      const own = segmentAround(context, net, nic, after);
      const keys = own.cards.map(keyOf);
      const touches = ({ cards }: Layer2Segment): boolean => cards.some((member) => keys.includes(keyOf(member)));
      const all = [own, ...segments.filter(touches)];
      const cards = Object.values(
        Object.fromEntries(all.flatMap((one) => one.cards).map((member) => [keyOf(member), member])),
      );
      const answering = [...new Set(all.flatMap((one) => one.answering))];
      segments = [...segments.filter((one) => !touches(one)), { cards, answering }];
    }
  }
  return segments;
}

const keyOf = ({ node, nic }: SegmentNic): NicKey => nicKey(node, nic);

/** Returns the segment that consists of the NIC and all NICs that it receives. */
function segmentAround(context: HealthContextWithoutActions, net: NetState, nic: NicState, after: Ms): Layer2Segment {
  const { state } = context;
  const foreignPolls = Object.values(state.cabling).filter((one) => one.nic === nic.nic && one.at > after);
  const heard = Object.keys(nic.hears).filter((key) => nic.hears[key]!.at > after);
  const answers = pingTargetState(context, net, nic) === 'answers';
  return {
    cards: [
      ...[nic.key, ...heard].map((key) => toSegmentNic(key, net.name)),
      ...foreignPolls.map(({ from, fromNet }) => toSegmentNic(from, fromNet)),
    ],
    answering: [
      ...(answers ? [net.name] : []),
      ...foreignPolls.filter((one) => one.answers).map(({ fromNet }) => fromNet),
    ],
  };
}

function toSegmentNic(key: NicKey, net: string): SegmentNic {
  const slash = key.indexOf('/');
  return { node: key.slice(0, slash), nic: key.slice(slash + 1), net };
}

export function findCablingErrors(segments: readonly Layer2Segment[]): CablingFinding[] {
  const findings: CablingFinding[] = [];
  const apart: Layer2Segment[] = [];
  const undecided: [SegmentNic[], SegmentNic[]][] = [];
  for (const segment of segments) {
    const joined = joinedNets(segment);
    if (joined === null) apart.push(segment);
    else findings.push({ kind: 'joined', nets: joined });
  }
  const nets = netsOfSegments(apart);
  const misplaced: { card: SegmentNic; lies: string }[] = [];
  for (const segment of apart) {
    const lies = nets.get(segment);
    if (lies !== undefined) {
      misplaced.push(...segment.cards.filter(({ net }) => net !== lies).map((member) => ({ card: member, lies })));
    } else {
      undecided.push(sidesOf(segment));
    }
  }
  while (undecided.length > 0) {
    const [first, second] = undecided.shift()!;
    const at = undecided.findIndex(([third, fourth]) => areOnSameNodes(first, fourth) && areOnSameNodes(second, third));
    const [third, fourth] = at === -1 ? [[], []] : undecided.splice(at, 1)[0]!;
    findings.push({
      kind: 'undecided',
      sides: [
        [...first, ...fourth],
        [...second, ...third],
      ],
      crossed: at !== -1,
    });
  }
  while (misplaced.length > 0) {
    const { card, lies } = misplaced.shift()!;
    const other = misplaced.findIndex(
      (it) => it.card.node === card.node && it.card.net === lies && it.lies === card.net,
    );
    if (other === -1) findings.push({ kind: 'misplaced', card, lies });
    else findings.push({ kind: 'swapped', cards: [card, misplaced.splice(other, 1)[0]!.card] });
  }
  return findings;
}

function nodesOn({ cards }: Layer2Segment, of?: string): Set<string> {
  return new Set(cards.filter(({ net }) => of === undefined || net === of).map(({ node }) => node));
}

const netsOn = ({ cards }: Layer2Segment): string[] => [...new Set(cards.map(({ net }) => net))].sort();

/**
 * Returns two networks that are joined on this segment, or null. One node with NICs of both networks indicates a
 * misplaced cable. The networks count as joined if two nodes have both, or if only one node is on the segment.
 */
function joinedNets(segment: Layer2Segment): [string, string] | null {
  const nets = netsOn(segment);
  const enough = Math.min(2, nodesOn(segment).size);
  for (const [i, first] of nets.entries()) {
    for (const other of nets.slice(i + 1)) {
      const others = nodesOn(segment, other);
      if ([...nodesOn(segment, first)].filter((node) => others.has(node)).length >= enough) return [first, other];
    }
  }
  return null;
}

/**
 * Determines the network of each segment. It is the network whose ping target answers there, or else the one that most
 * nodes have there, or else the one that is left after the other segments are assigned.
 */
function netsOfSegments(segments: readonly Layer2Segment[]): Map<Layer2Segment, string> {
  const nets = new Map<Layer2Segment, string>();
  for (const segment of segments) {
    const sole = segment.answering.length === 1 ? segment.answering : mostNodes(segment, netsOn(segment));
    if (sole.length === 1) nets.set(segment, sole[0]!);
  }
  for (const segment of segments) {
    if (nets.has(segment)) continue;
    const taken = [...nets.values()];
    const free = mostNodes(segment, netsOn(segment)).filter((net) => !taken.includes(net));
    if (free.length === 1) nets.set(segment, free[0]!);
  }
  return nets;
}

function mostNodes(segment: Layer2Segment, nets: readonly string[]): string[] {
  const most = Math.max(...nets.map((net) => nodesOn(segment, net).size));
  return nets.filter((net) => nodesOn(segment, net).size === most);
}

function sidesOf(segment: Layer2Segment): [SegmentNic[], SegmentNic[]] {
  const [firstNet] = netsOn(segment);
  return [segment.cards.filter(({ net }) => net === firstNet), segment.cards.filter(({ net }) => net !== firstNet)];
}

function areOnSameNodes(some: readonly SegmentNic[], others: readonly SegmentNic[]): boolean {
  const nodes = (cards: readonly SegmentNic[]): string => [...new Set(cards.map(({ node }) => node))].sort().join();
  return nodes(some) === nodes(others);
}

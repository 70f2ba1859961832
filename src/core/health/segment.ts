/**
 * What this node's NICs hear, put together to segments: NICs that hear each other at layer 2, of whichever nets. From these it
 * is told what is plugged in wrongly.
 *
 *   left   beta/eth0 gamma/eth0 alpha/hb0     most nodes have their public NIC here: alpha/hb0 is in the wrong place
 *   heart  beta/hb0  gamma/hb0  alpha/eth0    and so is alpha/eth0, in the other's: the two are swapped
 *
 *   left   alpha/eth0 alpha/hb0 beta/eth0 beta/hb0     several nodes have both here: the nets are joined
 */
import type { Ms } from '../input.js';
import { carryingNics, nicKey, type Moment } from './state.js';
import type { NetState, NicState, NicKey } from './nic-state.js';
import { targetTestimony } from './target.js';

export interface Card {
  node: string;
  nic: string;
  net: string;
}

export interface Segment {
  cards: Card[];
  /** Nets of which a target answers there. */
  answering: string[];
}

export type Finding =
  | { kind: 'joined'; nets: [string, string] }
  | { kind: 'swapped'; cards: [Card, Card] }
  /** It is in the segment of net `lies`. */
  | { kind: 'misplaced'; card: Card; lies: string }
  /** Cards of two nets on one segment, and nothing tells which of them belong there; `crossed`: on two, the other way round. */
  | { kind: 'undecided'; sides: [Card[], Card[]]; crossed: boolean };

/** As heard since `after`. */
export function segmentsOf(context: Moment, after: Ms): Segment[] {
  const { state } = context;
  let segments: Segment[] = [];
  for (const net of Object.values(state.nets))
    for (const nic of carryingNics(state, net)) {
      const own = around(context, net, nic, after);
      const keys = own.cards.map(keyOf);
      const touches = ({ cards }: Segment): boolean => cards.some((card) => keys.includes(keyOf(card)));
      const all = [own, ...segments.filter(touches)];
      const cards = Object.values(
        Object.fromEntries(all.flatMap((one) => one.cards).map((card) => [keyOf(card), card])),
      );
      const answering = [...new Set(all.flatMap((one) => one.answering))];
      segments = [...segments.filter((one) => !touches(one)), { cards, answering }];
    }
  return segments;
}

const keyOf = ({ node, nic }: Card): NicKey => nicKey(node, nic);

/** That NIC and all that it hears. */
function around(context: Moment, net: NetState, nic: NicState, after: Ms): Segment {
  const { state } = context;
  const sightings = Object.values(state.cabling).filter((one) => one.nic === nic.nic && one.at > after);
  const heard = Object.keys(nic.hears).filter((key) => nic.hears[key]!.at > after);
  const answers = targetTestimony(context, net, nic) === 'answers';
  return {
    cards: [
      ...[nic.key, ...heard].map((key) => cardOf(key, net.name)),
      ...sightings.map(({ from, fromNet }) => cardOf(from, fromNet)),
    ],
    answering: [
      ...(answers ? [net.name] : []),
      ...sightings.filter((one) => one.answers).map(({ fromNet }) => fromNet),
    ],
  };
}

function cardOf(key: NicKey, net: string): Card {
  const slash = key.indexOf('/');
  return { node: key.slice(0, slash), nic: key.slice(slash + 1), net };
}

export function findingsIn(segments: readonly Segment[]): Finding[] {
  const findings: Finding[] = [];
  const apart: Segment[] = [];
  const undecided: [Card[], Card[]][] = [];
  for (const segment of segments) {
    const joined = joinedNets(segment);
    if (joined === null) apart.push(segment);
    else findings.push({ kind: 'joined', nets: joined });
  }
  const nets = netsOfSegments(apart);
  const misplaced: { card: Card; lies: string }[] = [];
  for (const segment of apart) {
    const lies = nets.get(segment);
    if (lies !== undefined)
      misplaced.push(...segment.cards.filter(({ net }) => net !== lies).map((card) => ({ card, lies })));
    else undecided.push(sidesOf(segment));
  }
  while (undecided.length > 0) {
    const [one, other] = undecided.shift()!;
    const at = undecided.findIndex(([third, fourth]) => areOfSame(one, fourth) && areOfSame(other, third));
    const [third, fourth] = at === -1 ? [[], []] : undecided.splice(at, 1)[0]!;
    findings.push({
      kind: 'undecided',
      sides: [
        [...one, ...fourth],
        [...other, ...third],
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

function nodesOn({ cards }: Segment, of?: string): Set<string> {
  return new Set(cards.filter(({ net }) => of === undefined || net === of).map(({ node }) => node));
}

const netsOn = ({ cards }: Segment): string[] => [...new Set(cards.map(({ net }) => net))].sort();

/** One node with cards of both has plugged one in wrongly; where it is two, or nobody else is there, the nets are joined. */
function joinedNets(segment: Segment): [string, string] | null {
  const nets = netsOn(segment);
  const enough = Math.min(2, nodesOn(segment).size);
  for (const [i, one] of nets.entries())
    for (const other of nets.slice(i + 1)) {
      const others = nodesOn(segment, other);
      if ([...nodesOn(segment, one)].filter((node) => others.has(node)).length >= enough) return [one, other];
    }
  return null;
}

/**
 * Which net a segment belongs to: the one whose target answers there, else the one that most nodes have there, else the one that is
 * left when all others have theirs.
 */
function netsOfSegments(segments: readonly Segment[]): Map<Segment, string> {
  const nets = new Map<Segment, string>();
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

function mostNodes(segment: Segment, nets: readonly string[]): string[] {
  const most = Math.max(...nets.map((net) => nodesOn(segment, net).size));
  return nets.filter((net) => nodesOn(segment, net).size === most);
}

function sidesOf(segment: Segment): [Card[], Card[]] {
  const [one] = netsOn(segment);
  return [segment.cards.filter(({ net }) => net === one), segment.cards.filter(({ net }) => net !== one)];
}

function areOfSame(some: readonly Card[], others: readonly Card[]): boolean {
  const nodes = (cards: readonly Card[]): string => [...new Set(cards.map(({ node }) => node))].sort().join();
  return nodes(some) === nodes(others);
}

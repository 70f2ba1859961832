/** A poll frame of one net heard on a NIC of another: cables are swapped or plugged into the wrong switch, or two nets are joined. */
import type { Poll } from '../frame/poll-content.js';
import { clear, raise } from '../journal.js';
import { findingsIn, segmentsOf, type Card, type Finding } from './segment.js';
import type { NicState } from './nic-state.js';
import type { Context } from './state.js';

/** A sighting is over after this many light polls without another. */
const POLLS_UNTIL_OVER = 25;
/** Heard within so many polls: on one wire. A lost frame or two do not matter. */
const POLLS_ON_WIRE = 6;
/** What is found is told after so many, more than those: while a cable moves, frames of both places count. */
const POLLS_UNTIL_TOLD = 10;

export function sight({ state, now, out }: Context, nic: NicState, poll: Poll): void {
  const from = `${poll.node}/${poll.nic}`;
  const key = `${nic.nic} ${from}`;
  const known = state.cabling[key];
  // An answer has no rows: what the last poll said still counts.
  const row = poll.rows.find((one) => one.nic === poll.nic);
  const answers = row === undefined ? known?.answers === true : row.target === 'answers';
  state.cabling[key] = { at: now, nic: nic.nic, net: nic.net, from, fromNet: poll.net, answers };
  state.miscabled ??= { found: '', since: now, lookAt: now };
  if (known !== undefined && known.fromNet === poll.net) return;
  const evidence = { here: nic.key, net: nic.net, there: from, thereNet: poll.net };
  const about = { net: nic.net, nic: nic.nic };
  out.push({ kind: 'journal', entry: { at: now, event: 'cabling', ...about, cause: 'foreign-net', evidence } });
}

/** Once a light poll, while there are sightings, or alarms of them. */
export function reviewCabling(context: Context): void {
  const { world, state, now } = context;
  const { miscabled } = state;
  if (miscabled === null || now < miscabled.lookAt) return;
  const { pollMs } = world.cluster.timing;
  miscabled.lookAt = now + pollMs;
  const over = now - POLLS_UNTIL_OVER * pollMs;
  for (const [key, { at }] of Object.entries(state.cabling)) if (at <= over) delete state.cabling[key];
  const isOver = Object.keys(state.cabling).length === 0;
  const segments = isOver ? [] : segmentsOf(context, now - POLLS_ON_WIRE * pollMs);
  const texts = findingsIn(segments).map(textOf);
  const found = [...new Set(texts)].sort().join('\n');
  if (found !== miscabled.found) {
    miscabled.found = found;
    miscabled.since = now;
  }
  if (!isOver && now - miscabled.since < POLLS_UNTIL_TOLD * pollMs) return;
  for (const key of Object.keys(state.alarms))
    if (key.startsWith('cabling ') && !texts.includes(key.slice(8))) clear(context, key);
  for (const text of texts) raise(context, `cabling ${text}`, 'cabling', text);
  if (isOver) state.miscabled = null;
}

const named = ({ nic, net }: Card): string => `${nic} (net ${net})`;

function textOf(finding: Finding): string {
  switch (finding.kind) {
    case 'joined':
      return `the nets ${finding.nets.join(' and ')} are joined: a cable or a switch port connects them`;
    case 'swapped': {
      const [one, other] = [...finding.cards].sort(byNic);
      return `the cables of two cards of ${one!.node} are swapped: ${named(one!)} and ${named(other!)}`;
    }
    case 'misplaced':
      return `${named(finding.card)} of ${finding.card.node} is plugged into net ${finding.lies}`;
    case 'undecided': {
      const [some, others] = finding.sides.map(cardsText).sort();
      if (finding.crossed) return `the cables of two cards are swapped: either at ${some!}, or at ${others!}`;
      return `one of these is plugged into the wrong net, for they are on one wire: at ${some!}; at ${others!}`;
    }
  }
}

function cardsText(cards: readonly Card[]): string {
  const nodes = [...new Set(cards.map(({ node }) => node))].sort();
  const of = (node: string): string[] =>
    cards
      .filter((card) => card.node === node)
      .sort(byNic)
      .map(named);
  return nodes.map((node) => `${node}: ${of(node).join(' and ')}`).join(', ');
}

function byNic(one: Card, other: Card): number {
  return `${one.node}/${one.nic}` < `${other.node}/${other.nic}` ? -1 : 1;
}

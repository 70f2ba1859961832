/**
 * What beats say of NICs and nets. A NIC whose net is dead for it cannot hear what the poll frames of the others say; by
 * heartbeat it learns that they hear each other, or that a target answers them.
 */
import { decodeNicReport, encodeNicReport, NIC_REPORT, NICS_A_REPORT, packNic } from '../frame/nic-report.js';
import type { Part } from '../frame/part.js';
import type { HearingRow, TargetTestimony } from '../frame/poll-content.js';
import {
  decodeHearing,
  decodeTargets,
  encodeHearing,
  encodeTargets,
  ENTRIES_A_TESTIMONY,
  fitsHearing,
  HEARING,
  NETS_A_TESTIMONY,
  NOT_LATELY,
  TARGETS,
  type HearingTestimony,
  type MemberRow,
} from '../frame/testimony.js';
import type { Ms } from '../input.js';
import { bridgedNet } from './bridged.js';
import { checkReport } from './check.js';
import { bookRows, rowsOf } from './hearing.js';
import { nicNames } from './place.js';
import { drop, nicKey, type HealthState, type Moment } from './state.js';
import type { PeerState } from './peer-state.js';
import type { NetState } from './nic-state.js';

const TARGET_WORDS: readonly TargetTestimony[] = ['not-asked', 'answers', 'silent'];

/** What the beat with that sequence says, the most important first; large hosts say it in turns. */
export function testimony(context: Moment, sequence: number): Part[] {
  const { world, state } = context;
  const parts = [nicReport(context, sequence)];
  if (world.cluster.nets.some(({ targets }) => targets.length > 0)) parts.push(targetReport(context, sequence));
  parts.push(...checkReport(context, sequence));
  const inFull: NetState[] = [];
  for (const name in state.nets) if (state.nets[name]!.polling === 'full') inFull.push(state.nets[name]!);
  // All of them, as far as there is room: nets that die together are judged together, within a window.
  for (let i = 0; i < inFull.length; i++) {
    const chosen = inFull[(sequence + i) % inFull.length]!;
    parts.push(hearingReport(context, chosen, Math.floor(sequence / inFull.length)));
  }
  return parts;
}

function nicReport({ world, state }: Moment, sequence: number): Part {
  const names = nicNames(world.self);
  const first = firstInTurn(sequence, names.length, NICS_A_REPORT);
  const nics: number[] = [];
  for (let i = first; i < Math.min(names.length, first + NICS_A_REPORT); i++) {
    const { health, reason } = state.nics[names[i]!]!.verdict;
    nics.push(packNic(health, reason));
  }
  return encodeNicReport({ first, nics });
}

function firstInTurn(sequence: number, count: number, atOnce: number): number {
  return (sequence % Math.max(1, Math.ceil(count / atOnce))) * atOnce;
}

function targetReport(context: Moment, sequence: number): Part {
  const { world, state } = context;
  const { nets } = world.self;
  const first = firstInTurn(sequence, nets.length, NETS_A_TESTIMONY);
  const agoMs: Ms[] = [];
  for (let i = first; i < Math.min(nets.length, first + NETS_A_TESTIMONY); i++)
    agoMs.push(answeredAgoMs(context, state.nets[bridgedNet(world, nets[i]!.net)]!));
  return encodeTargets({ first, agoMs });
}

/** Of the NIC that was answered last. */
function answeredAgoMs({ state, now }: Moment, net: NetState): Ms {
  let least = NOT_LATELY;
  for (const name of net.nics) {
    const { link, targets } = state.nics[name]!;
    if (link !== 'up') continue;
    for (const address in targets) least = Math.min(least, now - targets[address]!.answeredAt);
  }
  return least;
}

function hearingReport(context: Moment, net: NetState, turn: number): Part {
  const { world, state } = context;
  const first = state.nics[net.poller]!;
  const places = new Map(net.members.map(({ key }, place) => [key, place]));
  const placeOf = (node: string, nic: string): number => places.get(nicKey(node, nic))!;
  const rows = rowsOf(context, net, first).map((row) => ({
    member: placeOf(world.self.name, row.nic),
    target: TARGET_WORDS.indexOf(row.target),
    lossPermille: row.lossPermille,
    heard: row.heard.map(({ node, nic, agoMs }) => ({ member: placeOf(node, nic), agoMs })),
  }));
  const place = world.cluster.nets.findIndex(({ name }) => name === net.name);
  return encodeHearing({ net: place, rows: fitsHearing(rows) ? rows : [rowInTurn(rows, turn)] });
}

/** Of one row as many entries as fit, in the order of the cluster file: each has its turn. */
function rowInTurn(rows: MemberRow[], turn: number): MemberRow {
  const row = rows[turn % rows.length]!;
  const pieces = Math.max(1, Math.ceil(row.heard.length / ENTRIES_A_TESTIMONY));
  const from = (Math.floor(turn / rows.length) % pieces) * ENTRIES_A_TESTIMONY;
  const heard = [...row.heard].sort((a, b) => a.member - b.member);
  return { ...row, heard: heard.slice(from, from + ENTRIES_A_TESTIMONY) };
}

/** What is not of this stage's kinds is left to others. */
export function takeTestimony(context: Moment, peer: PeerState, part: Part): void {
  const { state } = context;
  switch (part.kind) {
    case NIC_REPORT:
      return takeNicReport(state, peer, part.bytes);
    case TARGETS:
      return takeTargets(context, peer, part.bytes);
    case HEARING: {
      const said = decodeHearing(part.bytes);
      if (said === null) drop(state, 'heartbeat-malformed');
      else takeHearing(context, peer, said);
    }
  }
}

function takeNicReport(state: HealthState, peer: PeerState, bytes: Uint8Array): void {
  const report = decodeNicReport(bytes);
  if (report === null || report.first + report.nics.length > peer.nicCount) return drop(state, 'heartbeat-malformed');
  for (let i = 0; i < report.nics.length; i++) {
    while (peer.nics.length < report.first + i) peer.nics.push(-1);
    peer.nics[report.first + i] = report.nics[i]!;
  }
}

function takeTargets({ world, state, now }: Moment, peer: PeerState, bytes: Uint8Array): void {
  const said = decodeTargets(bytes);
  if (said === null) return drop(state, 'heartbeat-malformed');
  const nets = world.cluster.nodes.find(({ name }) => name === peer.node)!.nets;
  for (let i = 0; i < said.agoMs.length; i++) {
    const net = nets[said.first + i]?.net;
    const agoMs = said.agoMs[i]!;
    if (net !== undefined && agoMs < NOT_LATELY) peer.targetAt[bridgedNet(world, net)] = now - agoMs;
  }
}

function takeHearing(context: Moment, peer: PeerState, said: HearingTestimony): void {
  const { world, state } = context;
  const net = state.nets[world.cluster.nets[said.net]?.name ?? ''];
  if (net === undefined) return;
  const rows: HearingRow[] = [];
  for (const { member, target, lossPermille, heard } of said.rows) {
    const by = net.members[member];
    const word = TARGET_WORDS[target];
    if (by?.node !== peer.node || word === undefined) return drop(state, 'heartbeat-malformed');
    const entries = heard.flatMap((entry) => {
      const of = net.members[entry.member];
      return of === undefined ? [] : [{ node: of.node, nic: of.nic, agoMs: entry.agoMs }];
    });
    rows.push({ nic: by.nic, target: word, lossPermille, heard: entries });
  }
  bookRows(context, net, { node: peer.node, kind: 'full', rows });
}

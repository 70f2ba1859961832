/**
 * Did the net learn where an address lives now? The holder asks peers, who ask the net, and tell which MAC answered.
 *
 *   holder ──inquiry──▶ peer ──ARP probe, solicitation from ::──▶ net ──answers──▶ peer ──sighting──▶ holder
 *
 * The package runs meanwhile. If the wrong MAC answers, or none, the address is announced again and the peers are asked again.
 * After some tries an alarm is raised, and the questions go on.
 */
import { computedOnce } from '../../computed-once.js';
import { PART } from '../../frame/part.js';
import { encodeInquiry, INQUIRED_MAX, type Sighting } from '../../frame/sighting.js';
import type { Ms } from '../../input.js';
import { clear, journal, raise } from '../account.js';
import { pauseAfter } from '../back-off.js';
import { isOwnMac, ownMacs } from '../claim.js';
import type { Context } from '../context.js';
import { addressesOf, floatingNets, floatingOf } from '../floating-address.js';
import { macAt } from '../mac/macvlan.js';
import { rightPlaceOf } from '../mac/right-place.js';
import { nicFor } from '../net-nic.js';
import { netOf } from '../own-nets.js';
import { announce, announceOnce } from './announce.js';
import { defend } from './rival.js';
import type { Round, Unconfirmed, VerificationState } from './state.js';

/** Peers that are asked: one may have a deaf NIC. */
const ASKED_PEERS = 2;
/** Where announcements are limited, this part of the rate is for questions: the holder's answers are counted as well. */
const QUESTIONS_PART = 1 / 3;
const ANSWER_WITHIN: Ms = 500;
const TRIES_UNTIL_ALARM = 3;
const ASK_ON: Ms = 5000;
/** Twice as long each time, up to this: a switch that drops probes will go on doing so. */
const ASK_ON_LONGEST: Ms = 60_000;

/** The package has just been announced. */
export function verifyPackage({ world, state, now }: Context, name: string): void {
  const { unconfirmed } = state.floating.verification;
  const counts = countsOf(unconfirmed);
  for (const { prefix } of addressesOf(world.cluster, name)) {
    if (!(prefix.address in unconfirmed)) counts.set(name, (counts.get(name) ?? 0) + 1);
    unconfirmed[prefix.address] = { package: name, since: now, tries: 0, askAt: now, others: [] };
  }
}

/** Package → how many of its addresses are not confirmed: every input asks, and there may be hundreds of them. */
const countsOf = computedOnce((unconfirmed: Readonly<Record<string, Unconfirmed>>) => {
  const counts = new Map<string, number>();
  for (const each of Object.values(unconfirmed)) counts.set(each.package, (counts.get(each.package) ?? 0) + 1);
  return counts;
});

export function takeVerification(context: Context): void {
  const { world, state } = context;
  const { unconfirmed } = state.floating.verification;
  const isOver = (name: string): boolean => world.jobs[name]?.state !== 'running';
  if ([...countsOf(unconfirmed).keys()].some(isOver)) {
    for (const [address, { package: name }] of Object.entries(unconfirmed)) if (isOver(name)) letGo(context, address);
  }
  for (const { net } of world.self.nets) inquire(context, net);
}

/** The next inquiry of that net: one at a time, so that hundreds of addresses are no storm of probes. */
function inquire(context: Context, net: string): void {
  const { world, state, now, peers } = context;
  const { verification } = state.floating;
  const round = verification.rounds[net];
  if (round !== undefined) {
    if (now < round.until) return;
    delete verification.rounds[net];
    for (const address of round.waiting) missed(context, address, round);
  }
  const due = Object.entries(verification.unconfirmed).filter(
    ([address, { askAt }]) => askAt <= now && floatingOf(world.cluster, address)?.net === net,
  );
  if (due.length === 0) return;
  const limit = netOf(world, net)?.announceRate;
  const rate = limit === undefined ? Infinity : limit * QUESTIONS_PART;
  const asked = peers.askable(net).slice(0, limit === undefined ? ASKED_PEERS : 1);
  if (asked.length === 0) {
    // Nobody is there to ask, and nobody who could be wrong.
    for (const [address, { tries }] of due) if (tries === 0) letGo(context, address);
    for (const [, each] of due) each.askAt = now + ASK_ON;
    return;
  }
  const addresses = due.slice(0, Math.max(1, Math.min(INQUIRED_MAX, Math.floor(rate)))).map(([address]) => address);
  verification.token = (verification.token + 1) % 2 ** 32;
  const { token } = verification;
  const withinMs = rate === Infinity ? ANSWER_WITHIN : Math.max(ANSWER_WITHIN, (addresses.length / rate) * 1000);
  verification.rounds[net] = { token, until: now + withinMs, waiting: addresses };
  for (const address of addresses) {
    const each = verification.unconfirmed[address];
    if (each) each.tries++;
  }
  const bytes = encodeInquiry({ token, macs: ownMacs(context), addresses });
  for (const node of asked) peers.tell(node, { kind: PART.inquiry, bytes });
}

export function sighted(context: Context, node: string, { token, seen }: Sighting): void {
  const { world, state } = context;
  const { verification } = state.floating;
  const net = Object.keys(verification.rounds).find((each) => verification.rounds[each]?.token === token);
  const round = net === undefined ? undefined : verification.rounds[net];
  if (net === undefined || round === undefined) return;
  round.isAnswered = true;
  for (const { address, mac } of seen) {
    const floating = floatingOf(world.cluster, address);
    const open = verification.unconfirmed[address];
    if (floating === undefined || open === undefined || !round.waiting.includes(address)) continue;
    const nic = nicFor(context, net);
    if (mac === macAt(context, rightPlaceOf(context, floating))) confirm(context, address, node);
    else if (!isOwnMac(world, mac)) {
      if (!open.others.includes(mac)) open.others = [...open.others, mac].slice(-4);
      if (nic !== null) defend(context, floating, mac, nic);
    }
  }
  round.waiting = round.waiting.filter((address) => address in verification.unconfirmed);
  if (round.waiting.length === 0) round.until = context.now;
}

function confirm(context: Context, address: string, by: string): void {
  const { world, state, now } = context;
  const { unconfirmed } = state.floating.verification;
  const open = unconfirmed[address];
  if (open === undefined) return;
  letGo(context, address);
  if (countsOf(unconfirmed).has(open.package)) return;
  const addresses = addressesOf(world.cluster, open.package).length;
  const evidence = { by, addresses, lastMs: Math.round((now - open.since) * 1000) / 1000, tries: open.tries };
  journal(context, { event: 'announce-confirmed', package: open.package, cause: 'sighted', evidence });
}

function missed(context: Context, address: string, { isAnswered }: Round): void {
  const { world, state, now } = context;
  const open = state.floating.verification.unconfirmed[address];
  const floating = floatingOf(world.cluster, address);
  if (open === undefined || floating === undefined) return;
  const over = open.tries - TRIES_UNTIL_ALARM;
  open.askAt = over < 0 ? now : now + pauseAfter(over, ASK_ON, ASK_ON_LONGEST);
  const nic = nicFor(context, floating.net);
  const tell = over > 0 ? announceOnce : announce;
  if (nic !== null) tell(state.announcer, now, { net: floating.net, nic, address, cause: 'unconfirmed' });
  if (over < 0) return;
  const who = open.others.length > 0 ? open.others.join(', ') : 'nobody';
  // Where questions or answers are lost, the address may well be seen.
  const why =
    isAnswered || open.others.length > 0
      ? `${who} answers for it, as other nodes see`
      : 'the other nodes do not say whether they see it there';
  raise(context, `unconfirmed ${address}`, 'announce-unconfirmed', `${address} on ${nic ?? 'no NIC'}: ${why}`);
}

function letGo(context: Context, address: string): void {
  const { unconfirmed } = context.state.floating.verification;
  const owner = unconfirmed[address]?.package;
  if (owner !== undefined) {
    const counts = countsOf(unconfirmed);
    const left = (counts.get(owner) ?? 1) - 1;
    if (left > 0) counts.set(owner, left);
    else counts.delete(owner);
  }
  delete unconfirmed[address];
  clear(context, `unconfirmed ${address}`);
}

export function verificationDeadline({ rounds, unconfirmed }: VerificationState, world: Context['world']): Ms {
  let at = Infinity;
  for (const { until } of Object.values(rounds)) at = Math.min(at, until);
  // While a net is asked none of its addresses waits for anything else, which is most of the time that there are any.
  if (floatingNets(world.cluster).every((net) => net in rounds)) return at;
  for (const address in unconfirmed) {
    const net = floatingOf(world.cluster, address)?.net ?? '';
    if (!(net in rounds)) at = Math.min(at, unconfirmed[address]!.askAt);
  }
  return at;
}

/**
 * `mac: follow`: in a local switch the MAC of the primary moves along with the addresses, so that no neighbour notices.
 *
 *   switch away:  old NIC gets a spare MAC, the standby the primary's ──▶ test frames out of the standby ──answered──▶
 *                 the plan; unanswered: the standby gets its own back, a plain switch, and an alarm;
 *                 the standby fails meanwhile: all get theirs back, and it is decided anew
 *   switch back:  the standby gets its own MAC, then the primary its own: no test, it is the card's
 *
 * What each card had at first is in switch.json: a run that was killed half-way is finished or undone by it.
 */
import type { Step } from '../../action.js';
import type { NodeNet } from '../../config/cluster.js';
import { spareMac } from '../../frame/mac.js';
import type { Ms } from '../../input.js';
import { clear, journal, raise, record } from '../account.js';
import type { Context } from '../context.js';
import { beginMacTest, endMacTest, isTested, macUseOf } from '../mac/mac-test.js';
import { netOf, nicsOf } from '../own-nets.js';
import { askKernel } from '../pending-changes.js';
import { runRecord } from '../run-record.js';
import { hindrance, isJudged, words } from './choice.js';
import type { Plan } from './plan-draft.js';
import type { Following, MacChange, NetState, Wish } from './state.js';

/** A card that is set down for its new MAC has its carrier again so soon. */
const LIT_WITHIN: Ms = 10_000;

function follows({ world }: Pick<Context, 'world'>, net: string): boolean {
  return netOf(world, net)?.mac === 'follow';
}

function homeMac(own: NodeNet, net: NetState): string | undefined {
  return net.macs[own.primary]?.mac;
}

/** Cards just seen. What another program sets while all is at home becomes the card's own. */
export function learnMacs(context: Context): void {
  const { world, state } = context;
  state.remade = state.remade.filter((nic) => nic in world.moving);
  for (const own of world.self.nets) {
    const net = state.nets[own.net];
    if (!net || !follows(context, own.net)) continue;
    for (const nic of nicsOf(own)) {
      const seen = world.host[nic];
      if (seen === undefined) continue;
      const known = net.macs[nic];
      const isNew = known?.ifindex !== seen.ifindex;
      const home = homeMac(own, net);
      const isOurs = home !== undefined && (seen.mac === home || seen.mac === spareMac(home));
      const isAtHome = net.active === own.primary && net.change === null && net.following === null;
      if (isNew || (isAtHome && !isOurs && net.unseen.length === 0))
        net.macs[nic] = { mac: seen.mac, ifindex: seen.ifindex };
    }
  }
}

/** Some card has a MAC that it should not have, with no switch under way. */
export function hasStrayMac(context: Context, own: NodeNet, net: NetState): boolean {
  return follows(context, own.net) && strayMacs(context, own, net).length > 0;
}

/** At home each card has its own. Away nobody else has the active NIC's: a primary that was out comes back with it. */
function strayMacs(context: Context, own: NodeNet, net: NetState): MacChange[] {
  if (net.active === own.primary) return homeward(context, own, net);
  return context.world.host[net.active]?.mac === homeMac(own, net) ? away(context, own, net, net.active) : [];
}

/** All cards to their own MACs, the primary last. */
function homeward({ world }: Context, own: NodeNet, net: NetState): MacChange[] {
  return [...own.standby, own.primary].flatMap((nic) => {
    const seen = world.host[nic];
    const card = net.macs[nic];
    return seen && card && seen.mac !== card.mac ? [{ nic, from: seen.mac, to: card.mac }] : [];
  });
}

/** The primary's MAC to that standby; whoever has it gets another one first. */
function away({ world }: Context, own: NodeNet, net: NetState, to: string): MacChange[] {
  const mac = homeMac(own, net);
  const seen = world.host[to];
  if (mac === undefined || seen === undefined) return [];
  const holders = nicsOf(own).flatMap((nic): MacChange[] => {
    const other = world.host[nic];
    if (nic === to || other?.mac !== mac) return [];
    return [{ nic, from: mac, to: nic === own.primary ? spareMac(mac) : (net.macs[nic]?.mac ?? spareMac(mac)) }];
  });
  return seen.mac === mac ? holders : [...holders, { nic: to, from: seen.mac, to: mac }];
}

function stepsOf(changes: readonly MacChange[]): { steps: Step[]; undo: Step[] } {
  return {
    steps: changes.map(({ nic, to }) => ({ do: 'set-mac', nic, mac: to })),
    undo: changes.map(({ nic, from }) => ({ do: 'set-mac', nic, mac: from })),
  };
}

/** Before the steps of the plan: a new MAC makes the kernel forget the neighbours of the NIC. */
export function withMacs(context: Context, own: NodeNet, net: NetState, wish: Wish, plan: Plan): void {
  if (!follows(context, own.net)) return;
  const to = wish.to.nic;
  const goesHome = to === own.primary;
  const changes = changesFor(context, own, net, wish);
  if (!goesHome && (wish.kind === 'mend' ? changes.length === 0 : wish.mac === undefined)) return;
  const { steps, undo } = stepsOf(changes);
  plan.steps.unshift(...steps);
  plan.undo.unshift(...undo);
  remake(context, changes);
  net.macSet = changes.find(({ nic }) => nic === to)?.to ?? null;
  const mac = homeMac(own, net);
  if (goesHome) clear(context, `mac ${net.net}`);
  if (goesHome && mac !== undefined && net.macSet === mac)
    journal(context, { event: 'mac-taken', net: net.net, nic: to, cause: wish.cause, evidence: { mac } });
}

function changesFor(context: Context, own: NodeNet, net: NetState, { kind, to, mac }: Wish): MacChange[] {
  if (kind === 'mend') return strayMacs(context, own, net);
  if (to.nic === own.primary) return homeward(context, own, net);
  if (mac === undefined) return [];
  return mac === 'mac' ? away(context, own, net, to.nic) : ownMac(context, net, to.nic);
}

/** What is seen of them is out of date until they are looked at. */
function remake({ state }: Context, changes: readonly MacChange[]): void {
  state.remade = [...new Set([...state.remade, ...changes.map(({ nic }) => nic)])];
}

function ownMac({ world }: Context, net: NetState, nic: string): MacChange[] {
  const seen = world.host[nic];
  const card = net.macs[nic];
  return seen && card && seen.mac !== card.mac ? [{ nic, from: seen.mac, to: card.mac }] : [];
}

/** True: the switch waits until it is known whether the MAC may move. */
export function mustTry(context: Context, own: NodeNet, net: NetState, wish: Wish): boolean {
  const { kind, to } = wish;
  const mac = homeMac(own, net);
  if (kind !== 'switch' || wish.mac !== undefined || !follows(context, own.net)) return false;
  if (to.nic === own.primary || mac === undefined || to.mac === mac) return false;
  const { cause, portfolio, evidence, operator } = wish;
  const changes = away(context, own, net, to.nic);
  net.following = {
    wish: { kind, cause, portfolio, evidence, operator },
    to: to.nic,
    isMoving: true,
    movedAt: context.now,
    wasFit: false,
    back: changes.map(({ nic, from, to: given }) => ({ nic, from: given, to: from })).reverse(),
    isOff: false,
  };
  journal(context, { event: 'mac-taken', net: net.net, nic: to.nic, cause: wish.cause, evidence: { mac } });
  remake(context, changes);
  askKernel(context, { for: 'mac', net: net.net }, { ...stepsOf(changes), record: runRecord(context) });
  return true;
}

/** The kernel has answered. */
export function macMoved(context: Context, own: NodeNet, net: NetState, failure: string | null): void {
  const { world } = context;
  const { following } = net;
  if (following === null) return;
  following.isMoving = false;
  if (following.isOff) {
    net.following = null;
    net.dirty = true;
    net.unseen = following.back.map(({ nic }) => nic).filter((nic) => nic in world.host);
    net.unseenSince = context.now;
    if (failure !== null)
      raise(context, `mac ${net.net}`, 'mac-refused', `the MAC of ${net.net} cannot leave ${following.to}: ${failure}`);
    return;
  }
  following.movedAt = context.now;
  if (failure !== null) refuse(context, net, following, failure);
  else test(context, own, net, following);
}

function test(context: Context, own: NodeNet, net: NetState, following: Following): void {
  const mac = homeMac(own, net);
  if (mac !== undefined) beginMacTest(context, keyOf(own, following), { net: own.net, nic: following.to, mac });
}

function keyOf(own: NodeNet, { to }: Following): string {
  return `follow ${own.net} ${to}`;
}

function refuse(context: Context, net: NetState, following: Following, failure: string): void {
  const { to, wish } = following;
  journal(context, {
    event: 'mac-tested',
    net: net.net,
    nic: to,
    to: 'plain',
    cause: 'refused',
    evidence: { failure },
  });
  raise(context, `mac ${net.net}`, 'mac-refused', `the MAC of ${net.net} cannot go to ${to}: ${failure}`);
  wish.mac = 'plain';
  // The hands have taken back what they had done.
  following.back = [];
}

/**
 * A test takes long enough for its standby to fail: then the switch is off. A card that is set down for a new MAC has no
 * carrier by our own doing: it is waited for, and tested then. One that is not heard under that MAC is what the test is for.
 */
export function reconsider(context: Context, own: NodeNet, net: NetState): void {
  const { world, state } = context;
  const { following } = net;
  // What is seen of a NIC that is being changed is out of date.
  if (following === null || following.isMoving || following.to in world.moving) return;
  const key = keyOf(own, following);
  const verdict = context.verdict(following.to);
  const isLost = verdict.health === 'down' && !isJudged(verdict);
  const why = hindrance(context, own, following.to, 0) ?? (isLost ? `is ${words(verdict)}` : null);
  if (why === null) {
    following.wasFit = true;
    if (following.wish.mac === undefined && !isTested(context, key)) test(context, own, net, following);
    return;
  }
  endMacTest(context, key);
  const isNeeded = state.stopping === null && context.verdict(net.active).health === 'down';
  const isSetDown = verdict.reason === 'carrier' && context.now < (litAt(net) ?? 0);
  if (!(isNeeded && isSetDown)) callOff(context, own, net, following, `${following.to} ${why}`);
}

/** When the standby must have its carrier at the latest; null: it had it, or nothing waits. */
export function litAt({ following }: NetState): Ms | null {
  if (following === null || following.isMoving || following.wasFit) return null;
  return following.movedAt + LIT_WITHIN;
}

function callOff(context: Context, own: NodeNet, net: NetState, following: Following, why: string): void {
  const { world, out } = context;
  const { wish, back } = following;
  const cause = 'standby-lost';
  const home = homeMac(own, net);
  journal(context, { event: 'switch-refused', net: net.net, nic: net.active, cause, evidence: { why: [why] } });
  record(context, net.net, `stays on ${net.active}`, cause, { why: [why] });
  if (wish.operator !== null) {
    const answer = { ok: false, text: `${net.net} stays on ${net.active}: ${why}` } as const;
    out.push({ kind: 'answer-operator', id: wish.operator, answer });
  }
  following.back = back.filter(({ nic }) => nic in world.host);
  for (const { nic, to: mac } of following.back)
    if (mac === home) journal(context, { event: 'mac-taken', net: net.net, nic, cause, evidence: { mac } });
  following.isOff = true;
  following.isMoving = true;
  remake(context, following.back);
  const { steps } = stepsOf(following.back);
  askKernel(context, { for: 'mac', net: net.net }, { steps, record: runRecord(context) });
}

/** The wish with what is known of its MAC by now; null: not yet. */
export function followed(context: Context, own: NodeNet, net: NetState): Wish | null {
  const { world } = context;
  const { following } = net;
  if (following === null || following.isMoving || following.to in world.moving) return null;
  const { to, wish } = following;
  const key = keyOf(own, following);
  const seen = world.host[to];
  const use = wish.mac ?? macUseOf(context, key);
  if (use === null || seen === undefined) return null;
  endMacTest(context, key);
  net.following = null;
  return { ...wish, mac: use, to: seen };
}

/**
 * Tells the net where an address lives now: a burst of gratuitous ARP or unsolicited neighbour advertisements.
 *
 *   announce ──▶ burst of rounds at 0, 0.2, 1.2, 2.3, 3.4 s ──still ours?──▶ frame out of the NIC
 *
 * Before every single frame stands the question whether the address is still ours on that NIC, and a newer burst of
 * the same address takes the place of the older one: so the last word on the wire is the holder's.
 * Where the net limits announcements, first rounds go before repeats, and the longest waiting goes first.
 */
import type { Cause } from '../../cause.js';
import type { Action } from '../../action.js';
import { computedOnce } from '../../computed-once.js';
import { gratuitousReply, gratuitousRequest } from '../../frame/arp.js';
import { ipFamily } from '../../frame/ip.js';
import { unsolicitedAdvertisement } from '../../frame/ndp.js';
import type { Ms } from '../../input.js';
import type { World } from '../../world.js';
import { burstKey, BurstOrder } from './burst-order.js';
import type { AnnouncerState, Burst, Bursts } from './state.js';

/** Pauses before each round, milliseconds after the one before it: 0, 0.2, 1.2, 2.3 and 3.4 s after the first. */
const PAUSES: readonly Ms[] = [0, 200, 1000, 1100, 1100];

/** More would keep the engine from the lease and from what peers say: to send one takes the kernel some microseconds. */
const FRAMES_AT_ONCE = 128;
/** Then all else that waits has its turn. */
const PAUSE_BETWEEN: Ms = 1;

/** Moments of the rounds of a burst that nothing holds up. */
export const ROUNDS: readonly Ms[] = PAUSES.map((_, i) => PAUSES.slice(0, i + 1).reduce((sum, pause) => sum + pause));

export interface Announcement {
  net: string;
  nic: string;
  /** Canonical text without prefix length. */
  address: string;
  /** The named cause of the move, for the journal. */
  cause: Cause;
}

export type AnnounceDrop = 'announcement-not-ours' | 'announcement-nic-missing' | 'announcement-superseded';

/** Is the address on that NIC of this host, and may this node serve it? A moment: until then. */
export type StillOurs = (nic: string, address: string) => boolean | Ms;

/** Under which MAC that address is known on that NIC; absent: under the NIC's own. */
export type MacOf = (nic: string, address: string) => string | undefined;

/** Begins a burst; the frames leave by `takeAnnouncements`, the first with the next one. Replaces any burst of that address. */
export function announce(state: AnnouncerState, now: Ms, what: Announcement): void {
  const key = burstKey(what.net, what.address);
  if (key in state.bursts) {
    delete state.bursts[key];
    drop(state, 'announcement-superseded');
  }
  begin(state, now, what, PAUSES.length);
}

/** One round, unless a burst of that address is under way. */
export function announceOnce(state: AnnouncerState, now: Ms, what: Announcement): void {
  if (!(burstKey(what.net, what.address) in state.bursts)) begin(state, now, what, 1);
}

function begin(state: AnnouncerState, now: Ms, { net, nic, address, cause }: Announcement, rounds: number): void {
  const order = orderOf(state.bursts);
  const key = burstKey(net, address);
  state.bursts[key] = { net, nic, address, cause, rounds, round: 0, form: 0, dueAt: now, order: state.order++ };
  order.add(state.bursts[key]);
}

/** The address is leaving: not one more frame. */
export function withdraw(state: AnnouncerState, net: string, address: string): void {
  delete state.bursts[burstKey(net, address)];
}

/** When a frame of it last left; -Infinity: none did. */
export function announcedAt(state: AnnouncerState, net: string, address: string): Ms {
  return state.lastAt[burstKey(net, address)] ?? -Infinity;
}

/** When `takeAnnouncements` next has something to send; Infinity: never. */
export function announceDeadline(world: World, state: AnnouncerState): Ms {
  const restUntil = state.restUntil ?? -Infinity;
  return orderOf(state.bursts).deadline((net) => Math.max(allowedAt(world, state, net), restUntil));
}

/** Sends what is due, as far as the rate of each net allows, and not more at once than leaves time for everything else. */
export function takeAnnouncements(
  world: World,
  state: AnnouncerState,
  now: Ms,
  stillOurs: StillOurs,
  out: Action[],
  macOf: MacOf = () => undefined,
): void {
  if (now < (state.restUntil ?? -Infinity)) return;
  const order = orderOf(state.bursts);
  const takesOne = (net: string): boolean => allowedAt(world, state, net) <= now;
  for (let sent = 0; ;) {
    const burst = order.take(now, takesOne);
    if (burst === undefined) return;
    if (sent === FRAMES_AT_ONCE) {
      state.restUntil = now + PAUSE_BETWEEN;
      return order.add(burst);
    }
    const nic = world.host[burst.nic];
    const ours = stillOurs(burst.nic, burst.address);
    if (nic === undefined) end(state, burst, 'announcement-nic-missing');
    else if (ours === false) end(state, burst, 'announcement-not-ours');
    else {
      const mac = macOf(burst.nic, burst.address) ?? nic.mac;
      if (burst.rounds > 1 && burst.round === 0 && burst.form === 0) journal(burst, mac, now, out);
      const router = nic.settings['ipv6/conf/{nic}/forwarding'] === '1';
      const bytes = frameOf(burst.address, burst.form, mac, router);
      out.push({ kind: 'send-frame', nic: burst.nic, bytes, ...(ours === true ? {} : { until: ours }) });
      sent++;
      countSent(world, state, burst.net, now);
      state.lastAt[burstKey(burst.net, burst.address)] = now;
      if (advance(state, burst, now)) order.add(burst);
    }
  }
}

const orderOf = computedOnce((bursts: Bursts) => new BurstOrder(bursts));

function formCount(address: string): number {
  return ipFamily(address) === 4 ? 2 : 1;
}

function frameOf(address: string, form: number, mac: string, router: boolean): Uint8Array {
  if (ipFamily(address) === 6) return unsolicitedAdvertisement(mac, address, router);
  return form === 0 ? gratuitousRequest(mac, address) : gratuitousReply(mac, address);
}

/** False: that was its last frame. */
function advance(state: AnnouncerState, burst: Burst, now: Ms): boolean {
  burst.form++;
  if (burst.form < formCount(burst.address)) return true;
  burst.form = 0;
  burst.round++;
  const pause = PAUSES[burst.round];
  const goesOn = pause !== undefined && burst.round < burst.rounds;
  if (goesOn) burst.dueAt = now + pause;
  else delete state.bursts[burstKey(burst.net, burst.address)];
  return goesOn;
}

function end(state: AnnouncerState, burst: Burst, reason: AnnounceDrop): void {
  delete state.bursts[burstKey(burst.net, burst.address)];
  drop(state, reason);
}

function drop(state: AnnouncerState, reason: AnnounceDrop): void {
  state.dropped[reason] = (state.dropped[reason] ?? 0) + 1;
}

/** Frames that may leave in any window, and its length: 0.5 a second is one in two seconds. */
function limitOf(world: World, net: string): { frames: number; windowMs: Ms } | null {
  const rate = world.cluster.nets.find((candidate) => candidate.name === net)?.announceRate;
  if (rate === undefined) return null;
  const frames = Math.max(1, Math.floor(rate));
  return { frames, windowMs: (frames / rate) * 1000 };
}

/** Earliest moment of the next frame: a switch that inspects ARP counts frames a second, both forms. */
function allowedAt(world: World, state: AnnouncerState, net: string): Ms {
  const limit = limitOf(world, net);
  const sentAt = state.sentAt[net];
  if (limit === null || sentAt === undefined || sentAt.length < limit.frames) return -Infinity;
  return (sentAt[sentAt.length - limit.frames] ?? -Infinity) + limit.windowMs;
}

function countSent(world: World, state: AnnouncerState, net: string, now: Ms): void {
  const limit = limitOf(world, net);
  if (limit === null) return;
  const sentAt = (state.sentAt[net] ??= []);
  sentAt.push(now);
  if (sentAt.length > limit.frames) sentAt.shift();
}

function journal(burst: Burst, mac: string, now: Ms, out: Action[]): void {
  const { net, nic, address, cause } = burst;
  out.push({
    kind: 'journal',
    entry: { at: now, event: 'announced', net, nic, address, cause, evidence: { mac, rounds: PAUSES.length } },
  });
}

/**
 * A copied machine: two batonds with one name, one key and one state directory. Each could vote once more with the other's vote, so
 * only one of them counts, and both live until somebody shuts the copy down.
 *
 *   at the peers   the one that was there goes on; the other is known by what it has heard lately, and counts once the first was
 *                  silent for nodeTimeout, when every lease of it is over (`session.ts`)
 *   at the two     each hears the other's polling frames; the one that came later neither stands nor leads (`isSecond`), and the
 *                  first defends its addresses (RFC 5227 section 2.4), or the peers' heartbeats would go to the copy's MAC
 */
import { gratuitousRequest } from '../frame/arp.js';
import { ipFamily } from '../frame/ip.js';
import { unsolicitedAdvertisement } from '../frame/ndp.js';
import type { Poll } from '../frame/poll-content.js';
import { clear, raise } from '../journal.js';
import { NEVER, nicKey, type HealthState, type Context, type Moment } from './state.js';
import type { PeerSession } from './peer-state.js';

/** It is gone when it was not heard for so many intervals. */
const GONE_AFTER = 15;
/** Of two that start so soon after each other, counted in nodeTimeout, both are the second. */
const SECOND_WITHIN = 5;

/** A word of that node was refused, and its sender lives. `from`: the card of a polling frame; the first is told of. */
export function noteCopy({ state, now }: Moment, node: string, from = { nic: '', mac: '' }): void {
  const session = state.sessions[node]!;
  const { nic, mac } = session.copy?.nic ? session.copy : from;
  session.copy = { at: now, nic, mac };
}

/** How far a peer's frames have come, as this node heard them at least nodeTimeout ago: what names later ones is no recording. */
export function markHeard({ world, now }: Moment, session: PeerSession): void {
  if (now - session.markedAt < world.cluster.timing.nodeTimeoutMs) return;
  session.settled = session.mark;
  session.mark = session.heard;
  session.markedAt = now;
}

/** A frame in this node's own name, of another incarnation: an earlier run's, played again, or that of a copy which lives. */
export function hearOwnName({ world, state, now }: Moment, poll: Poll, mac: string): void {
  const lives = poll.sessions.some(({ node, incarnation, heard }) => {
    const session = state.sessions[node];
    return session?.accepted === incarnation && session.settled > 0 && heard > session.settled;
  });
  if (!lives) return;
  const { nodeTimeoutMs } = world.cluster.timing;
  const isSecond = now - state.startedAt < SECOND_WITHIN * nodeTimeoutMs;
  state.double ??= { at: now, nic: poll.nic, mac, isSecond, defendedAt: NEVER };
  state.double.at = now;
}

/** Does another machine with this node's name and votes live, which was there before? */
export function isSecond({ double }: HealthState): boolean {
  return double?.isSecond === true;
}

export function reviewCopies(context: Context): void {
  const { world, state, now } = context;
  const over = now - GONE_AFTER * world.cluster.timing.heartbeatMs;
  const { double } = state;
  const { name } = world.self;
  if (double !== null) {
    if (!double.isSecond && now - double.defendedAt >= world.cluster.timing.nodeTimeoutMs) {
      double.defendedAt = now;
      defend(context);
    }
    const key = 'node-copied';
    if (double.at > over) {
      const senders = sendersText(double.nic, world.host[double.nic]?.mac, double.mac);
      const so = double.isSecond
        ? 'it was there first, so this one decides nothing'
        : 'it came later and counts for nothing';
      raise(context, key, 'node-copied', `another machine runs as ${name}, too${senders}: ${so}. ${cure(name)}`);
    } else {
      state.double = null;
      clear(context, key);
    }
  }
  for (const node in state.sessions) {
    const session = state.sessions[node]!;
    if (session.copy === null) continue;
    const key = `node-copied ${node}`;
    if (session.copy.at > over) {
      const { nic, mac } = session.copy;
      const senders = sendersText(nic, state.macs[nicKey(node, nic)], mac);
      const text = `two machines run as ${node}${senders}: only the one that was there first counts. ${cure(node)}`;
      raise(context, key, 'node-copied', text, { peer: node });
    } else {
      session.copy = null;
      clear(context, key, { peer: node });
    }
  }
}

/** Those that heartbeats go to, with the copy gone as well: until it is sure that it is. */
function defend({ world, state, out }: Context): void {
  const said = new Set<string>();
  for (const { kind, nic, from, usable } of Object.values(state.paths)) {
    const mac = world.host[nic]?.mac;
    if (kind === 'serial' || !usable || mac === undefined || said.has(from)) continue;
    said.add(from);
    const bytes = ipFamily(from) === 4 ? gratuitousRequest(mac, from) : unsolicitedAdvertisement(mac, from, false);
    out.push({ kind: 'send-frame', nic, bytes });
  }
}

/** A copy may have the MAC of its original, too. */
function sendersText(nic: string, first: string | undefined, second: string): string {
  if (first === undefined || second === '') return '';
  return first === second
    ? ` (both ${nic} have the MAC ${first})`
    : ` (${nic} has the MAC ${first}, and there ${second})`;
}

function cure(node: string): string {
  return `Shut the copy down; if it is to stay, give it a name, addresses and an empty state directory of its own, unlike ${node}`;
}

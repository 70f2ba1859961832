/** From evidence to verdict: looks at every NIC of a net under full polling, and at those that wait for their up delay. */
import type { Cause } from '../cause.js';
import type { Net } from '../config/cluster.js';
import type { Ms } from '../input.js';
import type { DownReason, UpNote } from '../status.js';
import { netOf } from './bridged.js';
import { awaitsCount, isStalled } from './counter.js';
import { hearingOf, LATE_PART, type Hearing } from './hearing.js';
import { noteOf } from './long-frame.js';
import { judge, look, type Finding, type Seen } from './nic.js';
import { carryingNics, NEVER, type Context, type Moment } from './state.js';
import type { NetState, NicState } from './nic-state.js';
import { awaitsTarget, targetEvidence } from './target.js';
import { become } from './verdict.js';
import { framesNeeded, fullPollMs, netLoss } from './window.js';

const LINK_REASONS = { down: 'carrier', admin: 'admin', missing: 'missing' } as const;

const CONDEMNING: Finding[] = ['silent', 'deaf', 'mute', 'unreachable'];

/** The link changed: down at once; up again means to wait. Returns whether the verdict changed. */
export function judgeLink(context: Context, nic: NicState): boolean {
  const { world } = context;
  const net = netOf(world, nic.net);
  const { link } = nic;
  if (link === 'unseen') return false;
  if (link !== 'up') return become(context, net, nic, 'down', LINK_REASONS[link], LINK_REASONS[link], { link });
  // Its first sight is no repair.
  if (nic.waitingSince === NEVER && nic.verdict.health === 'suspect')
    return become(context, net, nic, 'up', 'unproven', 'observed', { link });
  return startWaiting(context, net, nic, 'carrier-returned', { link });
}

function startWaiting(
  context: Context,
  net: Net,
  nic: NicState,
  cause: Cause,
  evidence: Record<string, unknown>,
): boolean {
  const { state, now } = context;
  nic.waitingSince = now;
  state.nets[nic.net]!.unsettled = true;
  return become(context, net, nic, 'suspect', 'waiting', cause, evidence);
}

/** Judges every NIC with carrier by the window that ends now. Returns whether one is in doubt or its verdict changed. */
export function judgeNet(context: Context, net: NetState): boolean {
  const { world, state, now } = context;
  const frames = framesNeeded(world, netLoss(context, net));
  const hearing = hearingOf(context, net, frames);
  const windowMs = frames * fullPollMs(world);
  let restless = false;
  for (const nic of carryingNics(state, net)) {
    const evidence = {
      nic: nic.key,
      hearing,
      target: targetEvidence(context, net, nic),
      proven: nic.proven,
      wholeWindow: now - nic.windowFrom >= windowMs + LATE_PART * fullPollMs(world),
    };
    restless ||= evidence.target === 'undecided' && awaitsTarget(nic, now);
    const seen = look(evidence);
    const finding = lasting(net, nic, hearing, seen, judge(evidence, seen));
    restless = conclude(context, nic, finding, { ...seen, target: evidence.target, windowMs }) || restless;
  }
  return restless;
}

/**
 * What stands is not given up, and nothing is noted, before every pair was looked at for a whole window: what would
 * speak against it may just not have been heard yet. Frames both ways are proof enough that a NIC works.
 */
function lasting(net: NetState, nic: NicState, hearing: Hearing, seen: Seen, finding: Finding): Finding {
  if (finding === 'undecided' || CONDEMNING.includes(finding)) return finding;
  const { health, reason } = nic.verdict;
  const plain = health === 'suspect' || (health === 'up' && (reason === undefined || reason === 'unproven'));
  const bothWays = seen.hears.length > 0 && seen.heardBy.length > 0;
  if (finding === 'up' && (plain || (health === 'down' && bothWays))) return 'up';
  const open = net.members.some(({ key }) => key !== nic.key && hearing.relation(nic.key, key) === 'undecided');
  return open ? 'undecided' : finding;
}

function conclude(
  context: Context,
  nic: NicState,
  finding: Finding,
  evidence: Seen & Record<string, unknown>,
): boolean {
  const { world, now } = context;
  const net = netOf(world, nic.net);
  const { health, reason } = nic.verdict;
  switch (finding) {
    case 'undecided':
      return health === 'suspect' && reason === 'missed';
    case 'silent':
    case 'deaf':
    case 'mute':
    case 'unreachable':
      if (isCondemned(context, net, nic, finding)) return become(context, net, nic, 'down', finding, finding, evidence);
      return rise(context, net, nic, finding, evidence) || awaitsCount(nic, world.cluster.timing.pollMs, now);
    case 'split':
    case 'one-way':
    case 'isolated':
    case 'unproven':
      return rise(context, net, nic, finding, evidence);
    case 'up':
      return rise(context, net, nic, undefined, evidence);
  }
}

/** The classic rule, `inout`, condemns only a NIC whose both counts stalled; the others are noted. */
function isCondemned({ world, now }: Moment, net: Net, nic: NicState, reason: DownReason): boolean {
  if (net.failureDetection === 'inonly_or_inout') return true;
  return reason === 'silent' && isStalled(nic, world.cluster.timing.pollMs, now);
}

/** Nothing condemns it. One that was down has to wait for its up delay first. */
function rise(
  context: Context,
  net: Net,
  nic: NicState,
  note: UpNote | DownReason | undefined,
  evidence: Record<string, unknown>,
): boolean {
  const { health, reason } = nic.verdict;
  const cause = note ?? 'heard';
  if (health === 'down') return startWaiting(context, net, nic, cause, evidence);
  if (health === 'suspect' && reason === 'waiting') return false;
  return become(context, net, nic, 'up', note ?? noteOf(nic), cause, evidence);
}

/** Ends the waiting of NICs on which frames were received for `upDelay`. Returns whether a verdict changed. */
export function endWaits(context: Context, net: NetState): boolean {
  const { world, state, now } = context;
  const { upDelayMs } = netOf(world, net.name);
  const { pollMs } = world.cluster.timing;
  let changed = false;
  let waiting = false;
  for (const nic of carryingNics(state, net)) {
    const { health, reason } = nic.verdict;
    if (health !== 'suspect' || reason !== 'waiting') continue;
    const receives = nic.proven && now - nic.heardAnyAt < 5 * pollMs;
    const since = receives ? Math.max(nic.waitingSince, nic.receivingSince) : alone(context, net, nic, pollMs);
    if (now - since < upDelayMs) {
      waiting = true;
      continue;
    }
    const note = receives ? noteOf(nic) : 'unproven';
    const evidence = { receivingForMs: now - since, upDelayMs };
    changed = become(context, netOf(world, net.name), nic, 'up', note, 'up-delay-over', evidence) || changed;
  }
  net.unsettled = waiting;
  return changed;
}

/**
 * Since when there was nobody whom it could have heard: then only time can tell. Where no NIC ever heard one, the net may drop our
 * frames.
 */
function alone({ state, now }: Moment, net: NetState, nic: NicState, pollMs: Ms): Ms {
  const others = carryingNics(state, net).some((other) => other !== nic && other.proven);
  const peers = Object.values(net.reports).some((report) => now - report.at < 5 * pollMs);
  return others || peers ? now : nic.waitingSince;
}

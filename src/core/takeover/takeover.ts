/**
 * How addresses move: between the NICs of this node (local switch), and between nodes (takeover and surrender). This is the
 * stage's one entrance, which `node.ts` calls.
 */
import * as member from '../membership/member.js';
import type { Action } from '../action.js';
import { MAC_LENGTH, readMac } from '../frame/mac.js';
import { PART } from '../frame/part.js';
import { netUp, nodeOfMac, peer, speak, verdict } from '../health/monitor.js';
import type { HealthState } from '../health/state.js';
import { type Input, type Ms, tellsOfNics } from '../input.js';
import { isKept, keptHere, keptUntil } from '../membership/maintenance.js';
import { mayGo, type PackagesState } from '../package/packages.js';
import type { World } from '../world.js';
import { concerns } from './concern.js';
import type { Mandate, Peers } from './context.js';
import { startJobs } from './floating/job.js';
import { isSameMandate, isInForce } from './floating/last-mandate.js';
import { netsConcerned } from './own-nets.js';
import { startState, type TakeoverState } from './state.js';
import { isQuiet } from './switch/net-switch.js';
import { nextTurnAt, takeTurn } from './turn.js';

export { followFile, isClearOfFormerFile } from './next-file.js';
export { status } from './status.js';
export type { TakeoverState } from './state.js';

export function start(world: World, now: Ms): TakeoverState {
  startJobs(world, now);
  return startState(world, now);
}

/** `looked`: did the membership look at that input? */
export function take(
  world: World,
  state: TakeoverState,
  now: Ms,
  health: HealthState,
  membership: member.MembershipState,
  packages: PackagesState,
  input: Input,
  out: Action[],
  looked: boolean,
): void {
  const isIdle = mayBeIgnored(world, state, input) && hasNothingDue(world, state, now, health, input);
  if (isIdle && !looked && (tellsOfNics(input) || isMandateKnown(world, state, now))) return;
  const mandate = mandateOf(world, now, membership, packages, state.stopping !== null || input.kind === 'stop-asked');
  if (isIdle && looked && isMandateKnown(world, state, now, mandate)) return noteLeaseEnd(state, mandate);
  const peers = peersOf(world, health, membership, now, out);
  takeTurn({ world, state, now, verdict: (nic) => verdict(health, nic), mandate, peers, out }, input);
  const dueAt = nextTurnAt(world, state);
  state.dueAt = dueAt === Infinity ? null : dueAt;
  // What it has just done may change what it may do.
  if (!isMandateKnown(world, state, now, mandateOf(world, now, membership, packages, false)))
    state.floating.lastMandate = null;
}

/**
 * May that input be none of this stage's business? Counters, echoes, polls and most beats matter to it only by the verdicts on
 * the NICs that have the addresses, and by what the membership makes of them. All else that it decides from changes only by its
 * own doing, and then `deadline` says when. To take every input decides the same, and takes a tenth more CPU (`scenario
 * explore`, 12 seeds).
 */
function mayBeIgnored(world: World, state: TakeoverState, input: Input): boolean {
  switch (input.kind) {
    case 'counters-read':
    case 'echo-answered':
    case 'woke':
    case 'persisted':
    case 'arbiter-answered':
      return true;
    case 'datagram-received':
    case 'serial-received':
      return !tellsOfAddresses(world);
    case 'frame-received':
      return !concerns(world, state, input.nic, input.bytes);
    default:
      return false;
  }
}

/** Is a part for this stage among what was heard? */
function tellsOfAddresses({ heard }: World): boolean {
  for (const { parts } of heard) for (const { kind } of parts) if (kind >= PART.inquiry) return true;
  return false;
}

/** Is the mandate that of the last look at floating addresses? Absent: it has not changed but by time. */
function isMandateKnown(world: World, { floating }: TakeoverState, now: Ms, mandate?: Mandate): boolean {
  const { lastMandate } = floating;
  if (world.cluster.packages.length === 0) return true;
  return (
    lastMandate !== null &&
    isInForce(lastMandate, now) &&
    (mandate === undefined || isSameMandate(lastMandate, mandate))
  );
}

/** All that a lease changes by which nothing is served. */
function noteLeaseEnd({ floating }: TakeoverState, { leaseEnd }: Mandate): void {
  floating.leaseEnd = leaseEnd;
  if (floating.lastMandate !== null) floating.lastMandate.leaseEnd = leaseEnd;
}

/** Nothing is due, and every net that the input may concern is as at its last look. */
function hasNothingDue(world: World, state: TakeoverState, now: Ms, health: HealthState, input: Input): boolean {
  if (!state.ready || state.stopping !== null || state.restartBy !== undefined || now >= deadline(world, state))
    return false;
  for (const own of netsConcerned(world.self, input)) {
    const net = state.nets[own.net];
    if (net && !isQuiet(now, own, net, verdict(health, net.active))) return false;
  }
  return true;
}

/** Nothing is served, and nobody waited for: the cluster file has no packages. */
const NO_MANDATE: Mandate = { may: {}, leaseEnd: null, document: null, mayGo: true };

function mandateOf(
  world: World,
  now: Ms,
  membership: member.MembershipState,
  packages: PackagesState,
  stops: boolean,
): Mandate {
  if (world.cluster.packages.length === 0) return NO_MANDATE;
  return new PresentMandate(world, now, membership, stops && mayGo(world, packages, now));
}

class PresentMandate implements Mandate {
  readonly leaseEnd: Mandate['leaseEnd'];
  readonly document: Mandate['document'];
  readonly mayGo: boolean;
  readonly isKept: boolean;
  readonly restart: Mandate['restart'];
  readonly #reckon: () => Mandate['may'];
  #may: Mandate['may'] | null = null;

  constructor(world: World, now: Ms, membership: member.MembershipState, mayGo: boolean) {
    this.isKept = isKept(world, membership);
    this.leaseEnd = this.isKept ? keptUntil(now) : member.leaseEnd(world, membership, now);
    this.document = member.document(membership);
    this.mayGo = mayGo;
    this.restart = membership.restart;
    this.#reckon = () => (this.isKept ? keptHere(world, membership) : member.mayServe(world, membership, now));
  }

  /** Reckoned when asked for: most inputs do not. */
  get may(): Mandate['may'] {
    return (this.#may ??= this.#reckon());
  }
}

function peersOf(world: World, health: HealthState, membership: member.MembershipState, now: Ms, out: Action[]): Peers {
  return {
    askable: (net) =>
      world.cluster.nodes
        .filter(({ name }) => name !== world.self.name)
        .filter(({ name, nets }) => nets.some((x) => x.net === net) && peer(health, name).health === 'alive')
        .filter(({ name }) => netUp(world, health, name, net) === true)
        .map(({ name }) => name),
    tell: (node, part) => speak(world, health, now, node, [part], out),
    nodeOf: (mac) => nodeOfMac(health, mac),
    mayShare: (one) => member.mayBeShared(world, membership, one),
  };
}

/** Does that frame wear a MAC which its NIC is losing, as far as is known? */
export function isFormerMac(
  world: World,
  state: TakeoverState,
  { nic, bytes }: Action & { kind: 'send-frame' },
): boolean {
  return state.remade.includes(nic) && readMac(bytes, MAC_LENGTH) === world.host[nic]?.mac;
}

export function deadline(_world: World, state: TakeoverState): Ms {
  return state.dueAt ?? Infinity;
}

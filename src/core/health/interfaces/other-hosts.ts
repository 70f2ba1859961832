/**
 * Lets the other hosts of a subnet decide between two NICs that have lost each other and have no ping target. A NIC is
 * cut off if its receive counter stands still while the other one receives frames from such a host.
 */
import type { Ms } from '../../input.js';
import { isLinkLocal, samePrefix } from '../../wire/ip.js';
import { packNicHealth } from '../../wire/nic-report.js';
import { isPeerNetUp } from './nic-index.js';
import { bridgedNetName } from '../poller/bridged.js';
import { updatePollDeadlineForNet } from '../poller/poll-schedule.js';
import { startFullPollingOnSuspicion } from '../poller/poller.js';
import { pollGraceMs } from '../poller/window.js';
import { NEVER, nicsWithCarrier, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import { hasAnsweringPingTarget } from '../targets/target.js';
import { counterLagMs, hasCountedFrameAfter } from './counter.js';
import type { NetState, NicState } from './nic-state.js';

/** A NIC that received frames after its polls had stopped was not their cause, and may only have quiet clients. */
const SECOND_FAULT_SILENT_MS: Ms = 30_000;

/** Returns whether the NIC has a link, but receives neither poll frames nor replies from a ping target. */
function isAlone({ env, now }: HealthContextWithoutActions, nic: NicState): boolean {
  const missesPolls = now - nic.heardAnyAt >= env.cluster.timing.pollMs + pollGraceMs(env);
  return missesPolls && nic.link === 'up' && !hasAnsweringPingTarget(env, nic, now);
}

/** Nobody sends to a standby NIC, so its silence proves nothing. */
function mayBeBlamed({ env }: HealthContextWithoutActions, { nic, verdict }: NicState): boolean {
  const isUnexplained = verdict.reason === 'missed' || verdict.reason === 'isolated' || verdict.reason === 'unproven';
  return isUnexplained && env.host[nic]?.addresses.some(({ local }) => !isLinkLocal(local)) === true;
}

/** Asks the driver for the senders of the NIC's frames, if they could decide anything. */
export function sampleSendersIfUseful(context: HealthContext, nic: NicState): void {
  const { state, out } = context;
  if (!isAlone(context, nic)) return;
  const net = state.nets[nic.net]!;
  // Unless one of the two NICs has received poll frames, the network may simply drop them.
  const isolated = packNicHealth('up', 'isolated');
  const mayJudgePeer = Object.values(state.peers).some(
    ({ node, health, nets, nics }) =>
      health === 'alive' &&
      (nic.proven ? isPeerNetUp(state, node, net.name) : nets[net.name]?.some((index) => nics[index] === isolated)),
  );
  const mayJudgeSibling = nicsWithCarrier(state, net).some((it) => it !== nic && it.proven && mayBeBlamed(context, it));
  if (mayJudgePeer || mayJudgeSibling || nic.missedHost !== undefined)
    out.push({ kind: 'sample-senders', nic: nic.nic });
}

/** Evaluates a reading of the counters, together with the senders that were sampled since the previous one. */
export function handleSampledSenders(context: HealthContext, senders: Record<string, string[]> | undefined): void {
  const { state, now } = context;
  for (const name in state.nics) {
    const nic = state.nics[name]!;
    const net = state.nets[nic.net]!;
    if (senders?.[name] && isAlone(context, nic) && includesOtherHost(context, net, senders[name])) {
      nic.hostHeardAt = now;
      recordHostHeardElsewhere(context, net, now);
    }
    if (nic.missedHost !== undefined) reviewSuspicion(context, net, nic);
    sampleSendersIfUseful(context, nic);
  }
}

/** Link-local addresses do not count, because a switch has one too. */
function includesOtherHost({ env }: HealthContextWithoutActions, net: NetState, senders: string[]): boolean {
  const { nodes, packages } = env.cluster;
  const isHere = (part: { net: string }): boolean => bridgedNetName(env, part.net) === net.name;
  const own = [
    ...nodes.flatMap(({ nets }) => nets.filter(isHere).flatMap(({ addresses }) => addresses)),
    ...packages.flatMap((pkg) =>
      pkg.resources.flatMap((it) => (it.kind === 'address' && isHere(it) ? it.address : [])),
    ),
    ...net.nics.flatMap((nic) => env.host[nic]?.addresses.map((it) => ({ ...it, address: it.local })) ?? []),
  ];
  return senders.some(
    (sender) =>
      !isLinkLocal(sender) &&
      own.every(({ address }) => address !== sender) &&
      own.some(({ address, prefixLength }) => samePrefix(address, sender, prefixLength)),
  );
}

/** Returns when the NIC heard another host, if that is news for the peers. */
export function recentHostHeardAt(context: HealthContextWithoutActions, nic: NicState): Ms | null {
  const { hostHeardAt = NEVER } = nic;
  const isRecent = context.now - hostHeardAt < context.env.cluster.timing.nodeTimeoutMs;
  return isRecent && hostHeardAt > nic.heardAnyAt ? hostHeardAt : null;
}

/** Suspects the local NICs that had fallen silent when another NIC heard a host. */
export function recordHostHeardElsewhere(context: HealthContextWithoutActions, net: NetState, heardAt: Ms): void {
  const { env, state } = context;
  const { pollMs } = env.cluster.timing;
  for (const nic of nicsWithCarrier(state, net)) {
    if (nic.missedHost !== undefined || !isAlone(context, nic) || !mayBeBlamed(context, nic)) continue;
    const isSecondFault = hasCountedFrameAfter(nic, nic.heardAnyAt + pollMs, pollMs);
    const silentFrom = Math.max(nic.movedAt, nic.hostHeardAt ?? NEVER, nic.linkAt ?? NEVER, state.startedAt);
    if (heardAt <= silentFrom + (isSecondFault ? SECOND_FAULT_SILENT_MS : 0)) continue;
    // If the whole network has just recovered, the next poll frame and counter reading will show it.
    const provenAt = heardAt + pollMs + pollGraceMs(env) + counterLagMs(nic);
    nic.missedHost = { heardAt, provenAt };
  }
}

/**
 * Returns whether the suspicion has been refuted. Any frame does that, but a NIC that is down needs to hear a host while
 * a peer can serve instead. Otherwise its own switch could draw the packages back to it.
 */
function isRefuted(context: HealthContextWithoutActions, nic: NicState): boolean {
  const { state } = context;
  const { heardAt } = nic.missedHost!;
  if (!isAlone(context, nic) || Math.max(nic.hostHeardAt ?? NEVER, nic.heardAnyAt) > heardAt) return true;
  if (nic.verdict.health !== 'down') return nic.movedAt > heardAt || !mayBeBlamed(context, nic);
  const isReplaced = Object.values(state.peers).some(
    ({ node, health }) => health === 'alive' && isPeerNetUp(state, node, nic.net),
  );
  return nic.movedAt > heardAt && !isReplaced;
}

/** Verdicts change only during full polling, so this keeps it on until the verdict agrees with the evidence. */
function reviewSuspicion(context: HealthContext, net: NetState, nic: NicState): void {
  const isCleared = isRefuted(context, nic);
  if (isCleared) delete nic.missedHost;
  if (isCleared !== (nic.verdict.health === 'down')) return;
  startFullPollingOnSuspicion(context, net, isCleared ? 'heard-again' : 'missed', { nic: nic.key });
  updatePollDeadlineForNet(context.state, net);
}

/** Changes a NIC's health verdict. All changes go through `setNicVerdict`, which writes them to the event log. */

import type { Net } from '../../../base/cluster.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { Cause } from '../../reporting/cause.js';
import { recordDecision } from '../../reporting/journal.js';
import type { HealthReason, NicHealth } from '../../status.js';
import type { HealthContext } from '../state.js';
import { recordNicFailure } from './flap.js';
import type { NicState, NicHealthVerdict, LossVerdict } from './nic-state.js';

const RANK_SUSPECT = 3;
const RANK_DOWN = 4;

function rankOf(health: NicHealth, reason: HealthReason | undefined): number {
  if (health === 'down') return RANK_DOWN;
  if (health === 'suspect') return RANK_SUSPECT;
  if (reason === undefined) return 0;
  return reason === 'unproven' ? 1 : 2;
}

/** Returns a short label for a verdict, such as `up`, `up split`, `suspect missed` or `down carrier`. */
export function verdictLabel({ health, reason }: Pick<NicHealthVerdict, 'health' | 'reason'>): string {
  return reason === undefined ? health : `${health} ${reason}`;
}

/** Sets a NIC's verdict and logs the change. Returns whether the verdict changed. */
export function setNicVerdict(
  context: HealthContext,
  net: Net,
  nic: NicState,
  health: NicHealth,
  reason: HealthReason | undefined,
  cause: Cause,
  evidence: Record<string, unknown>,
): boolean {
  const { now, out } = context;
  const old = nic.verdict;
  if (old.health === health && old.reason === reason) return false;
  const { flap, loss } = old;
  const since = old.health === health ? old.since : now;
  nic.verdict = { health, ...(reason === undefined ? {} : { reason }), since, rank: rankOf(health, reason) };
  if (flap !== undefined) nic.verdict.flap = flap;
  if (loss !== undefined) nic.verdict.loss = loss;
  const from = verdictLabel(old);
  const to = verdictLabel(nic.verdict);
  const entry = { at: now, event: 'nic-health', net: nic.net, nic: nic.nic, from, to, cause, evidence } as const;
  out.push({ kind: 'journal', entry });
  recordDecision(
    context,
    nic.nic,
    `${nic.nic}: changed from ${describeNicHealth(old)} to ${describeNicHealth({ health, reason })}`,
    cause,
    evidence,
  );
  // A NIC that fails during its up delay never recovered, so this is not counted as another flap unless it lost
  // carrier.
  const isRelapse = old.reason === 'waiting' && reason !== 'carrier';
  if (health === 'down' && old.health !== 'down' && !isRelapse) recordNicFailure(context, net, nic);
  return true;
}

/** Returns whether addresses should stay off the NIC, because it loses frames or another is being tested in its place. */
export function isAvoidedForLoss(loss: LossVerdict | undefined): loss is Exclude<LossVerdict, { state: 'held' }> {
  return loss !== undefined && loss.state !== 'held';
}

/** Returns the local NICs to which the addresses of a NIC with this verdict should move now. */
export function replacementsFor(loss: LossVerdict | undefined): string[] {
  if (loss?.state === 'standby-test') return [loss.to];
  return loss?.state === 'lossy' ? loss.cleaner : [];
}

/** Returns the time from which addresses may fail back to the NIC, which is Infinity while it loses frames. */
export function failbackHeldUntil({ flap, loss }: NicHealthVerdict): Ms {
  return isAvoidedForLoss(loss) ? Infinity : Math.max(flap?.until ?? NEVER, loss?.hold.until ?? NEVER);
}

const REASON_TEXTS: Readonly<Record<HealthReason, string>> = {
  missing: 'the interface does not exist',
  admin: 'admin down',
  carrier: 'no carrier',
  silent: 'no frames pass in either direction',
  deaf: 'it receives no frames',
  mute: 'its frames reach no other interface',
  unreachable: 'no ping target answers',
  split: 'it reaches only a part of the network',
  'one-way': 'frames pass in one direction only',
  isolated: 'it reaches no other interface',
  unproven: 'not verified yet',
  'small-frames': 'only small frames pass',
  lossy: 'it loses frames',
  impaired: 'it fails to carry one kind of traffic',
  missed: 'it missed a poll frame',
  waiting: 'it has only just begun to work',
};

/** Returns the health for use in a sentence: "down (no carrier)". */
export function describeNicHealth({
  health,
  reason,
}: {
  health: NicHealth;
  reason?: HealthReason | undefined;
}): string {
  return reason === undefined ? health : `${health} (${REASON_TEXTS[reason]})`;
}

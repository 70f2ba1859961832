/** Counts the lost requests to the ping targets while loss is suspected, as the evidence of a third party, the witness. */

import type { Ms } from '../../../base/time.js';
import type { WitnessKind } from '../../wire/link-probe.js';
import type { NicState } from '../interfaces/nic-state.js';
import type { HealthContextWithoutActions } from '../state.js';
import type { PingTargetTracker } from '../targets/target-state.js';
import { nicQualityOf } from './access.js';
import { paceOf } from './pace.js';
import { rateUntil } from './rate.js';
import type { NicQuality } from './state.js';

/** The tallies cover two evidence windows, because ARP requests are rare. They are kept in this many slices. */
const SLICES = 12;
/** A longer silence of a target is an outage. It bounds what one burst can add. */
const SILENT_SAMPLES = 1.5;

export function isUnderTest({ quality }: HealthContextWithoutActions['state'], net: string): boolean {
  return quality !== undefined && net in quality.testing;
}

/** Records that a request is being sent, and counts the previous one of that kind. */
export function recordWitnessRequest(
  { env, state, now }: HealthContextWithoutActions,
  nic: NicState,
  target: PingTargetTracker,
  kind: WitnessKind,
): void {
  const { windowMs, sampleMs } = paceOf(env.cluster);
  const quality = state.quality?.nets[nic.net];
  const isIdle = !quality || (rateUntil(quality.wanted, now) === 'idle' && rateUntil(quality.asked, now) === 'idle');
  if (isIdle || now < state.quality!.unsteadyUntil) return void (target.witness &&= {});
  const previous = (target.witness ??= {})[kind];
  target.witness[kind] = { isAnswered: false, answeredAt: previous?.answeredAt ?? null };
  // A target that is down, or ignores this kind of request, says nothing about the link.
  const answeredAt = (kind === 'large' ? target.witness.echo : previous)?.answeredAt;
  if (previous === undefined || answeredAt == null || now - answeredAt > SILENT_SAMPLES * sampleMs) return;
  const own = nicQualityOf(quality, nic.nic);
  if (now - (own.witness.at(-1)?.at ?? -Infinity) >= (2 * windowMs) / SLICES) {
    const slice = { at: now, echo: { sent: 0, lost: 0 }, probe: { sent: 0, lost: 0 } };
    own.witness = [...own.witness.filter(({ at }) => now - at < 2 * windowMs), slice];
  }
  const tally = (own.witness.at(-1)![kind] ??= { sent: 0, lost: 0 });
  tally.sent++;
  if (!previous.isAnswered) tally.lost++;
}

export function discardWitnessTallies(own: NicQuality): void {
  own.witness = [];
}

export function keepRecentWitnessTallies(own: NicQuality, now: Ms, withinMs: Ms): void {
  own.witness = own.witness.filter(({ at }) => now - at < withinMs);
}

export function recordWitnessReply(target: PingTargetTracker, kind: WitnessKind, now: Ms): void {
  if (target.witness?.[kind]) target.witness[kind] = { isAnswered: true, answeredAt: now };
}

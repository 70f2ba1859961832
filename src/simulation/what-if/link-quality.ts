/** Decides how long a simulation watches a link that is bad but not dead, and which of its events matter. */

import { cableFaultDurationMs, parseFault, type Fault, type Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Ms } from '../../base/time.js';
import type { JournalEntry } from '../../core/status.js';
import { catalogEntry } from '../../render/alarm/catalog.js';

/** Random loss takes longer to prove than any failure. This is enough for 1% in most runs. */
const OBSERVE_MS: Partial<Record<Fault['fault'], Ms>> = {
  loss: 90_000,
  'small-frames': 30_000,
  'drop-multicast': 30_000,
  'bad-checksums': 30_000,
  saturate: 15_000,
  delay: 15_000,
};

/** A move can follow its alarm, while baton still tests the alternatives. */
const MOVE_FOLLOWS_WITHIN_MS: Ms = 15_000;

function observationsMs(steps: Scenario['steps']): Ms[] {
  const faults = steps.flatMap(({ fault }) => (fault === undefined ? [] : parseFault(fault)));
  return faults.flatMap((fault) => (cableFaultDurationMs(fault) > 0 ? [] : (OBSERVE_MS[fault.fault] ?? [])));
}

/** Returns the time that the faults need in addition to that for detecting a failure. */
export function qualityObservationMs(steps: Scenario['steps']): Ms {
  return Math.max(0, ...observationsMs(steps));
}

export function isQualityAlarm({ event, cause }: JournalEntry): boolean {
  return event === 'alarm-raised' && catalogEntry(cause).isAboutQuality === true;
}

/** Returns whether the only fault is a bad link, which baton has reported long enough ago to have acted on it. */
export function isBadLinkHandled(lab: SimulatorLab, { steps }: Scenario): boolean {
  if (steps.length > 1 || qualityObservationMs(steps) === 0) return false;
  const before = lab.now() - MOVE_FOLLOWS_WITHIN_MS;
  return lab.journal().some((entry) => entry.at < before && isQualityAlarm(entry));
}

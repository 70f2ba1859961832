/** Builds the report in which a NIC tells other nodes what it has measured. */

import { REPORT_ENTRIES_MAX, type QualityReport } from '../../wire/link-probe.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import type { HealthContextWithoutActions } from '../state.js';
import { netQualityOf, nicQualityOf, ongoingAvoidance } from './access.js';
import { digestTag, limitsOf, witnessTallies } from './matrix.js';
import { multicastViewFor } from './multicast.js';
import { paceOf } from './pace.js';
import { rateUntil } from './rate.js';
import { measurePath } from './reception.js';
import { steadyTimeMs } from './steadiness.js';

const NO_MULTICAST_VIEW = { hearsOthers: false, hearsYou: false, missesYou: false };

/** `reader` is the NIC that gets the report. A shared row has none, and says nothing about multicast. */
export function buildReport(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
  reader?: string,
): QualityReport {
  const { env, state, now } = context;
  const pace = paceOf(env.cluster);
  const quality = netQualityOf(state, net.name);
  const own = nicQualityOf(quality, nic.nic);
  const entries = net.members.flatMap(({ key }, member) => {
    const path = own.pairs[key]?.reception;
    return path && now - path.at < 2 * pace.outageMs
      ? { member, measured: measurePath(path, now, limitsOf(env, net.name)) }
      : [];
  });
  return {
    digest: digestTag(env.cluster),
    sends: own.findings.blame.sends !== undefined,
    receives: own.findings.blame.receives !== undefined,
    isAvoided: ongoingAvoidance(own) !== null,
    ...(rateUntil(quality.asked, now) !== 'idle' && { steadyForMs: steadyTimeMs(context, nic) }),
    multicast: reader === undefined ? NO_MULTICAST_VIEW : multicastViewFor(context, nic, reader),
    witness: witnessTallies(own),
    entries: entries.slice(0, REPORT_ENTRIES_MAX),
  };
}

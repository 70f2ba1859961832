/**
 * Pings a target with full-size packets while a test finds that only large frames are lost. If the network has only two
 * NICs, nothing else can show which of them is at fault.
 */

import { NEVER } from '../../../base/time.js';
import { paceOf } from '../quality/pace.js';
import { isUnderTest, recordWitnessRequest } from '../quality/witness.js';
import type { HealthContext } from '../state.js';
import type { TargetPath } from './target-path.js';

/** Other requests count from zero. A large ping is no evidence about the target, or about whether the NIC is up. */
export const LARGE_PING_ID = -1;

export function sendLargePingIfNeeded(context: HealthContext, { nic, observed, address, target }: TargetPath): void {
  const { env, state, now, out } = context;
  const quality = state.quality?.nets[nic.net];
  const isNeeded = now - (quality?.largeLossAt ?? NEVER) < 2 * paceOf(env.cluster).sampleMs;
  if (!isNeeded || !isUnderTest(state, nic.net)) return void delete target.witness?.large;
  // The pings of all nodes must be as long as the probes between them.
  const mtus = Object.values(quality!.nics[nic.nic]?.pairs ?? {}).flatMap(({ reception }) => reception?.mtu ?? []);
  recordWitnessRequest(context, nic, target, 'large');
  const length = Math.min(observed.mtu, ...mtus);
  out.push({ kind: 'send-echo', nic: nic.nic, target: address, id: LARGE_PING_ID, length });
}

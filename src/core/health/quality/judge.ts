/**
 * Turns the loss matrix into findings about the local NICs: which are blamed, which should give up their traffic and
 * to whom, and until when traffic must not return. Each node judges only its own NICs.
 *
 *   matrix ─▶ findings (`findings.ts`) ─▶ avoidance (`avoidance.ts`) ─▶ the NIC's verdict, on which the takeover stage acts
 */

import type { LossVerdict, NetState, NicState } from '../interfaces/nic-state.js';
import { setNicVerdict } from '../interfaces/verdict.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { cleanerNicsOf, netQualityOf, nicQualityOf, ongoingAvoidance } from './access.js';
import { updateAvoidance, updateDestinations } from './avoidance.js';
import { caveatForLoss } from './caveat.js';
import { updateFindings } from './findings.js';
import type { LossMatrix } from './matrix.js';
import { paceOf } from './pace.js';
import type { NetQuality, NicQuality } from './state.js';
import { standbyTestDestination } from './transport.js';

/** Returns whether the verdict of any local NIC changed. */
export function judgeLocalNics(context: HealthContext, net: NetState, matrix: LossMatrix): boolean {
  const { state } = context;
  const quality = netQualityOf(state, net.name);
  const nics = net.nics.map((name) => state.nics[name]!);
  const losses = nics.map((nic) => updateFindings(context, nic.key, nicQualityOf(quality, nic.nic), matrix));
  for (const [i, nic] of nics.entries()) updateAvoidance(context, nic, quality, losses[i]!);
  const avoided = avoidedNics(context, net, quality);
  let hasChanged = false;
  for (const nic of nics) {
    const own = quality.nics[nic.nic]!;
    updateDestinations(context, nic, own, matrix, avoided);
    hasChanged = updateVerdict(context, nic, own) || hasChanged;
  }
  return hasChanged;
}

function avoidedNics({ env, state, now }: HealthContextWithoutActions, net: NetState, quality: NetQuality): string[] {
  const freshAfter = now - 2 * paceOf(env.cluster).outageMs;
  return [
    ...net.nics.filter((name) => ongoingAvoidance(quality.nics[name])).map((name) => state.nics[name]!.key),
    ...Object.entries(quality.rows).flatMap(([key, row]) => (row.isAvoided && row.at > freshAfter ? key : [])),
  ];
}

function lossVerdictOf(
  { env, state }: HealthContextWithoutActions,
  nic: NicState,
  own: NicQuality,
): LossVerdict | null {
  const to = standbyTestDestination(netQualityOf(state, nic.net), nic.nic);
  if (to !== null) return { state: 'standby-test', to };
  if (bridgedNetConfig(env, nic.net).quality?.reportOnly) return null;
  switch (own.avoidance.is) {
    case 'clean':
      return null;
    case 'following':
    case 'leaving': {
      const isCleaner = (name: string): boolean => cleanerNicsOf(own).includes(state.nics[name]!.key);
      return { state: 'lossy', cleaner: state.nets[nic.net]!.nics.filter(isCleaner) };
    }
    case 'recovered':
      return { state: 'held', hold: own.avoidance.hold };
  }
}

function updateVerdict(context: HealthContext, nic: NicState, own: NicQuality): boolean {
  const { env, state } = context;
  const config = bridgedNetConfig(env, nic.net);
  const { verdict } = nic;
  const loss = lossVerdictOf(context, nic, own);
  if (loss === null) delete verdict.loss;
  else verdict.loss = loss;
  const caveat = caveatForLoss(state, nic);
  const { health, reason } = verdict;
  const isOurs = reason === 'lossy' || reason === 'small-frames' || reason === 'impaired';
  // Another defect is just as serious, and the NIC is evaluated again when it ends.
  if (health !== 'up' || !(isOurs || (caveat !== undefined && (reason === undefined || reason === 'unproven')))) {
    return false;
  }
  const cause = caveat ?? (reason === 'small-frames' ? 'long-frames-pass' : 'loss-ended');
  return setNicVerdict(context, config, nic, 'up', caveat, cause, { directions: Object.keys(own.findings.blame) });
}

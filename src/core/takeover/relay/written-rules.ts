/** Finds a package's relay rules in the gate writes that the kernel has confirmed or that are pending. */

import { memoizeByObject } from '../../../base/computed-once.js';
import type { GateRelay } from '../../io/relay.js';
import type { DesiredGateState, GateState } from '../floating/state.js';
import { packageOfRelayId } from './state.js';

const relaysByPackage = memoizeByObject((relays: readonly GateRelay[]) =>
  Map.groupBy(relays, ({ id }) => packageOfRelayId(id)),
);

export function rulesIn(written: DesiredGateState | null, name: string): readonly GateRelay[] {
  return written?.relays === undefined ? [] : (relaysByPackage(written.relays).get(name) ?? []);
}

/** Returns the package's relay rules that may be in effect, according to the confirmed and the pending writes. */
export function possibleRules({ known, pending }: GateState, name: string): GateRelay[] {
  return [known, ...pending].flatMap((written) => rulesIn(written, name));
}

/** Returns whether the gate may accept packets for the package although it does not hold the package's addresses. */
export function mayAcceptThroughRelay(gate: GateState, name: string): boolean {
  return possibleRules(gate, name).some(({ step, drains }) => step === 'armed' || drains);
}

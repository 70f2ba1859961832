/** Derives a NIC's packets per second from the poller's readings of its counters. Only the status uses the result. */

import type { Ms } from '../../../base/time.js';
import type { PacketRates } from '../../status.js';

export interface PacketSample {
  at: Ms;
  rx: number;
  tx: number;
}

const SAMPLE_INTERVAL_MS: Ms = 1000;
const SAMPLES_KEPT = 3;

/** Keeps a reading if one is due. `lagMs` is the interval at which the NIC updates its counters. */
export function recordPacketSample(samples: PacketSample[], sample: PacketSample, lagMs: Ms): void {
  const last = samples.at(-1);
  if (last !== undefined) {
    const isNewDevice = sample.rx < last.rx || sample.tx < last.tx;
    if (isNewDevice) samples.length = 0;
    else if (sample.at - last.at < Math.max(SAMPLE_INTERVAL_MS, lagMs)) return;
  }
  samples.push(sample);
  if (samples.length > SAMPLES_KEPT) samples.shift();
}

/** Returns the rates to one decimal place. They are unknown before the second sample, and once the readings have stopped. */
export function packetRates(samples: readonly PacketSample[], now: Ms): PacketRates | undefined {
  if (samples.length < 2) return undefined;
  const [first, last] = [samples[0]!, samples.at(-1)!];
  const spanMs = last.at - first.at;
  if (now - last.at > 2 * spanMs) return undefined;
  const rate = (packets: number): number => Math.round((10_000 * packets) / spanMs) / 10;
  return { rx: rate(last.rx - first.rx), tx: rate(last.tx - first.tx) };
}

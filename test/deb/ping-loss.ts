/** Counts lost pings with the native prober. ping(8) cannot keep an interval of one millisecond. */

import { compileProber, NetworkProbeProcess } from '../../drivers/namespaces/prober.js';
import { waitUntil } from '../kit/wait.js';

/** The prober counts a ping as lost when it has sent this many more. */
const COUNTED_AFTER_PINGS = 1024;

export interface PingLoss {
  address: string;
  sent: number;
  lost: number;
  /** The rate that the prober achieved. */
  perSecond: number;
}

/** Pings each address every millisecond from the namespace while `during` runs. */
export async function countLostPings(
  namespace: string,
  addresses: readonly string[],
  during: () => Promise<unknown>,
): Promise<PingLoss[]> {
  const words = addresses.flatMap((address) => ['ping', address]);
  const prober = await NetworkProbeProcess.start(await compileProber(), namespace, 'client', words);
  const begun = performance.now();
  const counts = () =>
    addresses.map((address) => {
      const { sent = 0, answered = 0, lost = 0 } = prober.probes(0).find((probe) => probe.address === address) ?? {};
      return { address, sent, answered, lost };
    });
  try {
    await waitUntil('every address answers', () => counts().every(({ answered }) => answered > 0));
    await during();
    const atEnd = counts();
    // The margin covers the pings that were sent after the prober's last report.
    await waitUntil('the last pings are counted', () =>
      counts().every(({ sent }, i) => sent > atEnd[i]!.sent + 1.5 * COUNTED_AFTER_PINGS),
    );
    const seconds = (performance.now() - begun) / 1000;
    return counts().map(({ address, sent, lost }) => ({
      address,
      sent: sent - COUNTED_AFTER_PINGS,
      lost,
      perSecond: Math.round(sent / seconds),
    }));
  } finally {
    await prober.stop();
  }
}

/** Counts lost pings with the native prober. ping(8) cannot keep an interval of one millisecond. */
import { compileProber, NetworkProbeProcess } from '../../drivers/namespaces/prober.js';
import { waitUpToAMinute } from '../daemon/systemd.js';

/** The prober counts a ping as lost when it has sent this many more. */
const COUNTED_AFTER_PINGS = 1024;

export interface PingLoss {
  address: string;
  sent: number;
  lost: number;
}

/** Pings each address every millisecond from the namespace while `during` runs. */
export async function countLostPings(
  namespace: string,
  addresses: readonly string[],
  during: () => Promise<unknown>,
): Promise<PingLoss[]> {
  const words = addresses.flatMap((address) => ['ping', address]);
  const prober = await NetworkProbeProcess.start(await compileProber(), namespace, 'client', words);
  const counts = (): PingLoss[] =>
    addresses.map((address) => {
      const { sent = 0, lost = 0 } = prober.probes(0).find((probe) => probe.address === address) ?? {};
      return { address, sent, lost };
    });
  const settledCounts = async (): Promise<PingLoss[]> => {
    const before = counts();
    await waitUpToAMinute('the last pings are counted', () =>
      counts().every(({ sent }, i) => sent > before[i]!.sent + 1.5 * COUNTED_AFTER_PINGS),
    );
    return counts();
  };
  try {
    const before = await settledCounts();
    await during();
    return (await settledCounts()).map(({ address, sent, lost }, i) => ({
      address,
      sent: sent - before[i]!.sent,
      lost: lost - before[i]!.lost,
    }));
  } finally {
    await prober.stop();
  }
}

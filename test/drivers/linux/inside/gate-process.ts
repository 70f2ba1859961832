/** The gate's hand in a process of its own, led by the parent's messages. It can stop itself between arm, check and act. */
import type { GatekeeperOptions } from '../../../../drivers/linux/gate/gatekeeper.js';
import { GateThread } from '../../../../drivers/linux/gate/gate-thread.js';
import { inspect, opening } from '../../../../drivers/linux/gate/inspection.js';
import { NETLINK_NETFILTER } from '../../../../drivers/linux/netlink/nftables.js';
import { Session } from '../../../../drivers/linux/netlink/session.js';
import { monotonicMs } from '../../../../drivers/linux/wake.js';
import type { FromGate, GateData, ToGate } from '../../../../drivers/linux/gate-port.js';

type Place = Parameters<NonNullable<GatekeeperOptions['between']>>[0];

export interface WriterSetting extends GateData {
  owned: boolean;
}
/** `forMs`: the lease ends so long after the order is taken. `stopAt`: where the process stops itself once. */
export type ToWriter =
  | { ask: 'write'; id: number; held: string[]; forMs: number | null; stopAt?: Place }
  | { ask: 'burst'; orders: ToGate[] }
  /** As the hands say for which addresses this host is a real server. */
  | { ask: 'serve-for'; addresses: string[] }
  | { ask: 'inspect' };
export type FromWriter =
  | FromGate
  | { kind: 'ready' }
  | { kind: 'stopping'; at: Place; leaseEnd: number }
  /** What the kernel had right after the write, and what the gate may have at most. */
  | { kind: 'wrote'; id: number; leaseEnd: number; opensUntil: number }
  | { kind: 'inspected'; wrong: string[]; flags: number[]; held: string[]; leftMs: number };

const say = (message: unknown): void => void process.send?.(message);

function writer({ owned, ...data }: WriterSetting): void {
  const session = new Session(undefined, NETLINK_NETFILTER);
  let stop: { at: Place; leaseEnd: number } | undefined;
  const between = (place: Place): void => {
    if (place !== stop?.at) return;
    say({ kind: 'stopping', ...stop });
    stop = undefined;
    process.kill(process.pid, 'SIGSTOP');
    // The signal takes hold within this time, which the stop makes longer.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
  };
  const waiting: ToGate[] = [];
  const hand = new GateThread(data, say, () => waiting.shift(), { owned, between });
  process.on('message', (message: ToWriter) => {
    if (message.ask === 'inspect') {
      const { wrong, tables } = inspect(session);
      return say({ kind: 'inspected', wrong, flags: tables.map(({ flags }) => flags), ...opening(session) });
    }
    if (message.ask === 'serve-for') return hand.serveFor(message.addresses);
    if (message.ask === 'burst') {
      waiting.push(...message.orders.slice(1));
      return hand.take(message.orders[0]!);
    }
    const { id, held, forMs, stopAt } = message;
    const leaseEnd = forMs === null ? null : monotonicMs() + forMs;
    if (stopAt !== undefined) stop = { at: stopAt, leaseEnd: leaseEnd ?? 0 };
    hand.take({ kind: 'write-gate', id, held, leaseEnd });
    if (leaseEnd === null) return;
    const before = monotonicMs();
    const { leftMs } = opening(session);
    say({ kind: 'wrote', id, leaseEnd, opensUntil: leftMs === 0 ? 0 : before + leftMs });
  });
  say({ kind: 'ready' });
}

process.on('disconnect', () => process.exit(0));
writer(JSON.parse(process.argv[2]!) as WriterSetting);

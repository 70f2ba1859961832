/** The gate's hand in a process of its own, led by the parent's messages. It can stop itself between arm, check and act. */
import type { GatekeeperOptions } from '../../../../drivers/linux/gate/gatekeeper.js';
import { Gate } from '../../../../drivers/linux/gate/gate.js';
import { inspect, opening } from '../../../../drivers/linux/gate/inspection.js';
import { NftablesSession } from '../../../../drivers/linux/netlink/nftables-session.js';
import { monotonicMs } from '../../../../drivers/linux/wake.js';
import type { GateAction, GateData, GateInput, MindFile } from '../../../../drivers/linux/gate-port.js';
import type { FromThread, ToThread } from '../../../../drivers/linux/thread-port.js';

type Place = Parameters<NonNullable<GatekeeperOptions['between']>>[0];

export interface WriterSetting extends GateData {
  owned: boolean;
}
/** `forMs`: the lease ends so long after the order is taken. `stopAt`: where the process stops itself once. */
export type ToWriter =
  | { ask: 'write'; id: number; held: string[]; forMs: number | null; stopAt?: Place }
  | { ask: 'burst'; orders: ToThread<GateAction | MindFile>[] }
  /** As the hands say for which addresses this host is a real server. */
  | { ask: 'serve-for'; addresses: string[] }
  | { ask: 'inspect' };
export type FromWriter =
  | FromThread<GateInput>
  | { kind: 'ready' }
  | { kind: 'stopping'; at: Place; leaseEnd: number }
  /** What the kernel had right after the write, and what the gate may have at most. */
  | { kind: 'wrote'; id: number; leaseEnd: number; opensUntil: number }
  | { kind: 'inspected'; wrong: string[]; flags: number[]; held: string[]; leftMs: number };

const say = (message: unknown): void => void process.send?.(message);

function writer({ owned, ...data }: WriterSetting): void {
  const session = new NftablesSession('looker');
  let stop: { at: Place; leaseEnd: number } | undefined;
  const between = (place: Place): void => {
    if (place !== stop?.at) return;
    say({ kind: 'stopping', ...stop });
    stop = undefined;
    process.kill(process.pid, 'SIGSTOP');
    // The signal takes hold within this time, which the stop makes longer.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
  };
  const gate = new Gate(data, { owned, between });
  gate.onInput(say);
  gate.onNote((text) => say({ kind: 'noted', text }));
  const settled = (): Promise<void> => new Promise((resolve) => gate.settle(resolve));
  const take = async (message: ToWriter): Promise<void> => {
    if (message.ask === 'inspect') {
      await settled();
      const { wrong, tables } = await inspect(session);
      return say({ kind: 'inspected', wrong, flags: tables.map(({ flags }) => flags), ...(await opening(session)) });
    }
    if (message.ask === 'serve-for') return gate.serveFor(message.addresses);
    if (message.ask === 'burst') {
      for (const order of message.orders)
        if (order.kind === 'settle') gate.settle(() => say({ kind: 'settled', id: order.id }));
        else gate.post(order);
      return;
    }
    const { id, held, forMs, stopAt } = message;
    const leaseEnd = forMs === null ? null : monotonicMs() + forMs;
    if (stopAt !== undefined) stop = { at: stopAt, leaseEnd: leaseEnd ?? 0 };
    gate.post({ kind: 'write-gate', id, held, leaseEnd });
    if (leaseEnd === null) return;
    await settled();
    const before = monotonicMs();
    const { leftMs } = await opening(session);
    say({ kind: 'wrote', id, leaseEnd, opensUntil: leftMs === 0 ? 0 : before + leftMs });
  };
  let work = settled().then(() => say({ kind: 'ready' }));
  process.on('message', (message: ToWriter) => void (work = work.then(() => take(message))));
}

process.on('disconnect', () => process.exit(0));
writer(JSON.parse(process.argv[2]!) as WriterSetting);

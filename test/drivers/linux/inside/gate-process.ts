/**
 * Runs the gate writer in a separate process that the parent controls by IPC messages. The process can suspend itself
 * between the arm, check and act steps.
 */

import type { GateAction, GateConfig, GateInput, GateConfigUpdate } from '../../../../drivers/linux/gate/gate-port.js';
import { Gate } from '../../../../drivers/linux/gate/gate.js';
import type { GatekeeperOptions } from '../../../../drivers/linux/gate/gatekeeper.js';
import { inspectGateTables, readGateLease, readGateLists } from '../../../../drivers/linux/gate/inspection.js';
import { CACHED_FLOWS_MAX } from '../../../../drivers/linux/gate/relay-rules.js';
import { NftablesSession } from '../../../../drivers/linux/netlink/nftables-session.js';
import { RulesetGeneration } from '../../../../drivers/linux/netlink/ruleset-generation.js';
import type { MessageFromThread, MessageToThread } from '../../../../drivers/linux/runtime/thread-port.js';
import { monotonicMs } from '../../../../drivers/linux/runtime/wake-timer.js';
import type { DrainAction, GateRelay } from '../../../../src/core/io/relay.js';

type Place = Parameters<NonNullable<GatekeeperOptions['between']>>[0];

export interface WriterSetting extends GateConfig {
  cachedFlowsMax?: number;
}
/**
 * A request to the gate writer. The lease ends `forMs` after the request is received. `stopAt` is the step at which the
 * process suspends itself once.
 */
export type ToWriter =
  | { ask: 'write'; id: number; held: string[]; forMs: number | null; relays?: GateRelay[]; stopAt?: Place }
  | { ask: 'burst'; orders: MessageToThread<GateAction | DrainAction | GateConfigUpdate>[] }
  /** Sets the addresses for which this host is a load balancer's real server, as the netlink worker would. */
  | { ask: 'serve-for'; addresses: string[] }
  | { ask: 'count-clients' }
  /** Starts a write of the client counters that waits like one behind another program's transaction, or ends that wait. */
  | { ask: 'block'; isBlocked: boolean }
  | { ask: 'inspect' };
export type FromWriter =
  | MessageFromThread<GateInput>
  | { kind: 'ready' }
  | { kind: 'blocked' }
  | { kind: 'stopping'; at: Place; leaseEnd: number }
  /**
   * `opensUntil` is how long the kernel keeps the gate open, read right after the write. `leaseEnd` is the latest time
   * allowed.
   */
  | { kind: 'wrote'; id: number; leaseEnd: number; opensUntil: number }
  | {
      kind: 'inspected';
      wrong: string[];
      flags: number[];
      held: string[];
      leftMs: number;
      /** The number of transactions in the namespace since this process started. */
      transactions: number;
      firewallVersion: number;
      renewalProblem: string | null;
    };

const say = (message: unknown): void => void process.send?.(message);

/** Holds the next transaction back, and returns a function that lets it continue. */
function blockNextCommit(): () => void {
  // eslint-disable-next-line @typescript-eslint/unbound-method -- The replacement calls it with the same `this`.
  const { commit } = NftablesSession.prototype;
  let unblock!: () => void;
  const unblocked = new Promise<void>((resolve) => (unblock = resolve));
  NftablesSession.prototype.commit = async function (batch): Promise<void> {
    NftablesSession.prototype.commit = commit;
    say({ kind: 'blocked' });
    await unblocked;
    return commit.call(this, batch);
  };
  return unblock;
}

function writer({ cachedFlowsMax = CACHED_FLOWS_MAX, ...data }: WriterSetting): void {
  const session = new NftablesSession('looker');
  let stop: { at: Place; leaseEnd: number } | undefined;
  const between = (place: Place): void => {
    if (place !== stop?.at) return;
    say({ kind: 'stopping', ...stop });
    stop = undefined;
    process.kill(process.pid, 'SIGSTOP');
    // Wait long enough for the signal to take effect. The suspension then extends this wait.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
  };
  const generation = new RulesetGeneration();
  const firstGeneration = generation.read()!;
  const gate = new Gate(data, { cachedFlowsMax, between });
  gate.onInput(say);
  gate.onNote((text) => say({ kind: 'noted', text }));
  const settled = (): Promise<void> => new Promise((resolve) => gate.settle(resolve));
  let unblock = (): void => undefined;
  const take = async (message: ToWriter): Promise<void> => {
    if (message.ask === 'inspect') {
      await settled();
      const { wrong, tables } = await inspectGateTables(session, await readGateLists(session));
      return say({
        kind: 'inspected',
        wrong,
        flags: tables.map(({ flags }) => flags),
        ...(await readGateLease(session)),
        transactions: generation.read()! - firstGeneration,
        firewallVersion: gate.firewallVersion,
        renewalProblem: gate.renewalProblem,
      });
    }
    if (message.ask === 'count-clients') return gate.clientRules.write({ watched: [], ignored: [] });
    if (message.ask === 'block' && !message.isBlocked) return unblock();
    if (message.ask === 'block') {
      unblock = blockNextCommit();
      return void gate.clientRules.write({ watched: [], ignored: [] });
    }
    if (message.ask === 'serve-for') return gate.setRealServerAddresses(message.addresses);
    if (message.ask === 'burst') {
      for (const order of message.orders) {
        if (order.kind === 'settle') gate.settle(() => say({ kind: 'settled', id: order.id }));
        else gate.post(order);
      }
      return;
    }
    const { id, held, forMs, relays = [], stopAt } = message;
    const leaseEnd = forMs === null ? null : monotonicMs() + forMs;
    if (stopAt !== undefined) stop = { at: stopAt, leaseEnd: leaseEnd ?? 0 };
    gate.post({ kind: 'write-gate', id, held, leaseEnd, relays });
    if (leaseEnd === null) return;
    await settled();
    const before = monotonicMs();
    const { leftMs } = await readGateLease(session);
    say({ kind: 'wrote', id, leaseEnd, opensUntil: leftMs === 0 ? 0 : before + leftMs });
  };
  let work = settled().then(() => say({ kind: 'ready' }));
  process.on('message', (message: ToWriter) => void (work = work.then(() => take(message))));
}

process.on('disconnect', () => process.exit(0));
writer(JSON.parse(process.argv[2]!) as WriterSetting);

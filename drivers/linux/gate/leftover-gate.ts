/**
 * Replaces the gate (the nftables rules that enforce the lease) when the configuration needs none: `fence: lifetime`,
 * `fence: none` or no packages. Tables left by a run with another configuration would block the current addresses
 * forever, so this removes them. The engine requests that once the old virtual IPs are off the NICs.
 */

import type { GateOutcome } from '../../../src/core/input.js';
import type { DrainAction } from '../../../src/core/io/relay.js';
import { encodeNftBatch } from '../netlink/batch.js';
import { NftablesSession } from '../netlink/nftables-session.js';
import { deleteTable, type NftTable } from '../netlink/nftables.js';
import { RulesetGeneration } from '../netlink/ruleset-generation.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import {
  drainWithoutGate,
  type GateAction,
  type FirewallGateChannel,
  type GateInput,
  type GateConfigUpdate,
} from './gate-port.js';
import { GATE_THREAD_NAME } from './gatekeeper.js';
import { tableExists } from './inspection.js';
import { RELAY_TABLE } from './relay-rules.js';
import { GATE_TABLES } from './rules.js';

export class LeftoverGateRemover implements FirewallGateChannel {
  #handleInput: (input: GateInput) => void = () => undefined;
  #log: (text: string) => void = () => undefined;
  /** A promise that resolves when all posted actions are done. */
  #work: Promise<void> = Promise.resolve();
  #generation: RulesetGeneration | undefined;

  /** Without a gate, every transaction is another program's. */
  get firewallVersion(): number | null {
    try {
      return (this.#generation ??= new RulesetGeneration()).read();
    } catch {
      // The kernel has no netfilter.
      return null;
    }
  }

  post(action: GateAction | DrainAction | GateConfigUpdate): void {
    if (action.kind === 'drain-connections') queueMicrotask(() => this.#handleInput(drainWithoutGate(action)));
    if (action.kind === 'write-gate') this.#work = this.#work.then(() => this.#remove(action));
  }

  async #remove({ id }: GateAction): Promise<void> {
    const begin = monotonicMs();
    const outcome = await removeGateTables();
    // A failure to remove the old nftables tables is logged here, because the engine reports such failures only if the
    // configuration uses those tables.
    if (!outcome.ok && outcome.why === 'failed') {
      this.#log(
        `the nftables rules of an earlier configuration could not be removed, and still block its virtual IPs: ${outcome.text}`,
      );
    }
    this.#handleInput({ kind: 'gate-written', id, outcome, tookMs: monotonicMs() - begin });
  }

  onInput(handler: (input: GateInput) => void): void {
    this.#handleInput = handler;
  }

  onNote(handler: (text: string) => void): void {
    this.#log = handler;
  }

  settle(done: () => void): void {
    void this.#work.then(done);
  }
}

/** Deletes baton's nftables tables. */
export async function removeGateTables(): Promise<GateOutcome> {
  let session: NftablesSession | undefined;
  try {
    session = new NftablesSession(GATE_THREAD_NAME);
    const tables: NftTable[] = [];
    for (const table of [...GATE_TABLES, RELAY_TABLE]) if (await tableExists(session, table)) tables.push(table);
    if (tables.length > 0) await session.commit(encodeNftBatch(tables.map(deleteTable)));
    return { ok: true };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // EPROTONOSUPPORT means that the kernel has no netfilter, so there is nothing to remove.
    return code === 'EPROTONOSUPPORT' ? { ok: true } : { ok: false, why: 'failed', text: message };
  } finally {
    // This close may block the engine while a firewall reloads, but it happens only once, at startup.
    session?.close();
  }
}

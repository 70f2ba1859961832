/**
 * Stands in for the gate's thread, for a cluster file that has no gate: `fence: lifetime` or `none`, or no package. The
 * tables of a run under another file would stay shut for ever, and keep this one's addresses dark. They go at the engine's word,
 * which comes once what that file had floating is off the NICs.
 *
 * It works in the engine's thread. That may be held up by the kernel, but at a start only, and only where there are tables.
 */
import type { GateOutcome } from '../../../src/input.js';
import type { GateAction, GatePort, GateInput, MindFile } from '../gate-port.js';
import { BatchSession, encodeBatch } from '../netlink/batch.js';
import { decodeTable, deleteTable, dumpOf, NETLINK_NETFILTER, NFT_MSG_GETTABLE } from '../netlink/nftables.js';
import { Session } from '../netlink/session.js';
import { monotonicMs } from '../wake.js';
import { TABLES, type GateTable } from './rules.js';

export class FormerGate implements GatePort {
  #hear: (input: GateInput) => void = () => undefined;
  #note: (text: string) => void = () => undefined;

  post(action: GateAction | MindFile): void {
    if (action.kind === 'mind-file') return;
    const { id } = action;
    const begin = monotonicMs();
    const outcome = removed();
    // The engine has no gate of which it could tell that.
    if (!outcome.ok && outcome.why === 'failed')
      this.#note(`the gate of a former cluster file is still there, and keeps its addresses dark: ${outcome.text}`);
    const written: GateInput = { kind: 'gate-written', id, outcome, tookMs: monotonicMs() - begin };
    queueMicrotask(() => this.#hear(written));
  }

  onInput(take: (input: GateInput) => void): void {
    this.#hear = take;
  }

  onNote(take: (text: string) => void): void {
    this.#note = take;
  }

  settle(done: () => void): void {
    done();
  }
}

function removed(): GateOutcome {
  try {
    const tables = tablesThere();
    if (tables.length > 0) remove(tables);
    return { ok: true };
  } catch (error) {
    return { ok: false, why: 'failed', text: error instanceof Error ? error.message : String(error) };
  }
}

/** None where the kernel has no nf_tables. */
function tablesThere(): GateTable[] {
  let session: Session;
  try {
    session = new Session(undefined, NETLINK_NETFILTER);
  } catch {
    return [];
  }
  try {
    return TABLES.filter(
      (table) => session.dump(NFT_MSG_GETTABLE, dumpOf(table), (payload) => decodeTable(payload, table)).length > 0,
    );
  } finally {
    session.close();
  }
}

function remove(tables: readonly GateTable[]): void {
  const batches = new BatchSession();
  try {
    batches.commit(encodeBatch(tables.map(deleteTable)));
  } finally {
    batches.close();
  }
}

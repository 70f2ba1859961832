/**
 * Stands in for the gate, for a cluster file that has none: `fence: lifetime` or `none`, or no package. The tables of a run under
 * another file would stay shut for ever, and keep this one's addresses dark. They go at the engine's word, which comes once what that
 * file had floating is off the NICs.
 */
import type { GateOutcome } from '../../../src/input.js';
import type { GateAction, GatePort, GateInput, MindFile } from '../gate-port.js';
import { encodeBatch } from '../netlink/batch.js';
import { decodeTable, deleteTable, dumpOf, NFT_MSG_GETTABLE } from '../netlink/nftables.js';
import { NftablesSession } from '../netlink/nftables-session.js';
import { monotonicMs } from '../wake.js';
import { THREAD_NAME } from './gatekeeper.js';
import { TABLES, type GateTable } from './rules.js';

export class FormerGate implements GatePort {
  #hear: (input: GateInput) => void = () => undefined;
  #note: (text: string) => void = () => undefined;
  /** Settles when all that was posted is done. */
  #work: Promise<void> = Promise.resolve();

  post(action: GateAction | MindFile): void {
    if (action.kind === 'write-gate') this.#work = this.#work.then(() => this.#remove(action));
  }

  async #remove({ id }: GateAction): Promise<void> {
    const begin = monotonicMs();
    const outcome = await removed();
    // The engine has no gate of which it could tell that.
    if (!outcome.ok && outcome.why === 'failed')
      this.#note(`the gate of a former cluster file is still there, and keeps its addresses dark: ${outcome.text}`);
    this.#hear({ kind: 'gate-written', id, outcome, tookMs: monotonicMs() - begin });
  }

  onInput(take: (input: GateInput) => void): void {
    this.#hear = take;
  }

  onNote(take: (text: string) => void): void {
    this.#note = take;
  }

  settle(done: () => void): void {
    void this.#work.then(done);
  }
}

async function removed(): Promise<GateOutcome> {
  let session: NftablesSession | undefined;
  try {
    session = new NftablesSession(THREAD_NAME);
    const tables: GateTable[] = [];
    for (const table of TABLES) {
      const found = await session.dump(NFT_MSG_GETTABLE, dumpOf(table), (payload) => decodeTable(payload, table));
      if (found.length > 0) tables.push(table);
    }
    if (tables.length > 0) await session.commit(encodeBatch(tables.map(deleteTable)));
    return { ok: true };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // The kernel has no netfilter.
    return code === 'EPROTONOSUPPORT' ? { ok: true } : { ok: false, why: 'failed', text: message };
  } finally {
    // The kernel may hold this up while a firewall reloads, and the engine with it. That is once, at a start.
    session?.close();
  }
}

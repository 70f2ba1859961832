/** What root asks about cluster files over the control socket. */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PASS_NAME, type FileOrder } from '../client/protocol.js';
import type { OperatorAnswer } from '../request.js';
import type { EngineHandle } from './engine-handle.js';
import type { FileKeeper } from './file-keeper.js';

export type FileOrders = (pass: string, order: FileOrder) => Promise<OperatorAnswer>;

/** A shadow takes none. */
export const NO_FILE_ORDERS: FileOrders = () => Promise.reject(new Error('a shadow takes no cluster file'));

/** Puts a new pass into the run directory. */
export function takeFileOrders(runDir: string, files: FileKeeper, engine: EngineHandle): FileOrders {
  const own = Buffer.from(randomBytes(16).toString('hex'));
  const path = join(runDir, PASS_NAME);
  let trouble: string | null = null;
  try {
    rmSync(path, { force: true });
    writeFileSync(path, own, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    trouble = `the run directory took no ${PASS_NAME} when batond started: ${(error as Error).message}`;
  }
  return async (pass, order) => {
    const given = Buffer.from(pass);
    if (given.length !== own.length || !timingSafeEqual(given, own))
      throw new Error(trouble ?? 'only root may plan or apply a cluster file');
    switch (order.does) {
      case 'plan':
        return engine.ask({ ask: 'file-plan', id: files.hold(order.text) });
      case 'apply': {
        const { text, cold = false, confirmMs } = order;
        return engine.ask({ ask: 'file-apply', id: files.hold(text), cold, ...(confirmMs && { confirmMs }) });
      }
      case 'keep':
        return engine.ask({ ask: 'file-keep' });
      case 'rewrite':
        await files.rewrite();
        return { ok: true, text: 'tried again' };
    }
  };
}

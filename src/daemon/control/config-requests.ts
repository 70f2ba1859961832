/** Handles root's control socket requests to preview (`plan`), apply or confirm (`keep`) a configuration change. */

import { randomBytes, timingSafeEqual } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Refused } from '../../client/errors.js';
import { ROOT_TOKEN_FILE_NAME, type ConfigFileCommand } from '../../client/protocol.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { OperatorAnswer } from '../../core/request.js';
import type { ConfigFileCoordinator } from '../revisions/config-file-coordinator.js';
import type { OrderSender } from './order-log.js';

export type ConfigRequestHandler = (pass: string, request: ConfigFileCommand, by: string) => Promise<OperatorAnswer>;

/** The handler for shadow mode, in which baton only observes. It rejects all configuration requests. */
export const REJECT_CONFIG_REQUESTS: ConfigRequestHandler = () =>
  Promise.reject(new Error('batond is running in shadow mode, which cannot plan or apply a configuration'));

/** Creates the handler, and writes a new root-only token to the run directory. Each request must present that token. */
export function createConfigRequestHandler(
  runDir: string,
  files: ConfigFileCoordinator,
  send: OrderSender,
  status: () => Promise<DaemonStatus>,
): ConfigRequestHandler {
  const token = Buffer.from(randomBytes(16).toString('hex'));
  const path = join(runDir, ROOT_TOKEN_FILE_NAME);
  let problem: string | null = null;
  try {
    rmSync(path, { force: true });
    writeFileSync(path, token, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    problem = `batond could not write ${path} when it started, so it cannot plan or apply a configuration until it is restarted: ${(error as Error).message}`;
  }
  return async (pass, request, by) => {
    const given = Buffer.from(pass);
    if (given.length !== token.length || !timingSafeEqual(given, token)) {
      throw new Refused(
        problem ?? 'only root may plan or apply a configuration',
        problem ? 'failed' : 'permission-denied',
      );
    }
    switch (request.does) {
      case 'plan':
        return send({
          ask: 'file-plan',
          id: files.cacheText(request.text),
          ...(request.triesCommands && { triesCommands: true }),
        });
      case 'apply': {
        const { text, cold = false, confirmMs } = request;
        return send({ ask: 'file-apply', id: files.cacheText(text), cold, by, ...(confirmMs && { confirmMs }) });
      }
      case 'keep':
        return send({ ask: 'file-keep', by });
      case 'restart': {
        const problem = await files.restartWithFile((await status()).status.file?.missing);
        if (problem === null) return { ok: true, text: 'batond restarts with its own configuration file' };
        return { ok: false, code: 'failed', text: problem };
      }
      case 'rewrite': {
        const problem = await files.rewrite();
        if (problem === null) return { ok: true, text: 'the configuration file is up to date' };
        return { ok: false, code: 'failed', text: `${problem}\nFix the problem, then run: baton apply --reload` };
      }
    }
  };
}

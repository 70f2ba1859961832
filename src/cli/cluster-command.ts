/** The base class of the commands that send a request to the whole cluster. They can be run on any node. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import type { Control } from '../client/control.js';
import { isEventUsedFor } from '../core/event-catalog.js';
import type { OperatorRequest } from '../core/request.js';
import { BatonCommand } from './command.js';
import { sendOperatorRequest, type OperatorResult } from './operator-request.js';
import { ProgressLine } from './progress-line.js';
import { drainText } from '../render/text/relay-text.js';
import { eventText } from '../render/text/events-text.js';
import { colorizerFor } from '../render/text/colors.js';

export const dryRunFlag = {
  'dry-run': Flags.boolean({ description: 'Show what would be done, without doing it', default: false }),
};

export const forceMoveFlag = {
  force: Flags.boolean({ description: 'Proceed even if no destination is ready, which can cause an outage' }),
};

const DRAIN_POLL_MS = 500;

/** Keeps the progress line up to date with the drain that ends last, until the signal is aborted. */
async function showDrains(control: Control, line: ProgressLine, signal: AbortSignal): Promise<void> {
  try {
    for (;;) {
      await sleep(DRAIN_POLL_MS, undefined, { signal });
      const { packages } = (await control.status()).status;
      signal.throwIfAborted();
      const [last] = packages.filter(({ drain }) => drain).sort((a, b) => b.drain!.remainingMs - a.drain!.remainingMs);
      if (last) line.show(`${last.name} is draining: ${drainText(last.drain!)}`);
      else line.end();
    }
  } catch {
    // Either the request has been answered, or its response reports what went wrong.
  }
}

export abstract class ClusterOperationCommand extends BatonCommand {
  /**
   * Sends the request and prints the response, or throws `CommandFailure` with the reason if it is refused. The response
   * arrives when the request has completed, which may include a drain. On a terminal, progress is shown in the meantime.
   */
  protected async sendAdminRequest(runDir: string, request: OperatorRequest): Promise<OperatorResult> {
    const done = await this.withDaemon(runDir, async (control) => {
      const line = new ProgressLine();
      const answered = new AbortController();
      if (process.stderr.isTTY && !this.jsonEnabled()) {
        void this.printProgress(control, line);
        void showDrains(control, line, answered.signal);
      }
      return sendOperatorRequest(control, undefined, request).finally(() => {
        answered.abort();
        line.end();
      });
    });
    this.logLines(done.text);
    return done;
  }

  /** Prints progress events to standard error until the connection closes. */
  private async printProgress(control: Control, drains: ProgressLine): Promise<void> {
    const paint = colorizerFor(process.stderr);
    try {
      for await (const line of control.events({ follow: true, last: 0 })) {
        if (!isEventUsedFor(line.event, 'progress')) continue;
        drains.end();
        this.logToStderr(paint.dim(eventText(line, paint)));
      }
    } catch {
      // This error can be ignored, because the response to the request reports what went wrong.
    }
  }
}

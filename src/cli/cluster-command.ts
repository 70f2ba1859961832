/** The base class of the commands that send a request to the whole cluster. They can be run on any node. */
import { Flags } from '@oclif/core';
import type { Control } from '../client/control.js';
import type { JournalEvent } from '../core/status.js';
import type { OperatorRequest } from '../core/request.js';
import { BatonCommand } from './command.js';
import { sendOperatorRequest, type OperatorResult } from './operator-request.js';
import { eventText } from '../render/text/events-text.js';
import { colorizerFor } from '../render/text/colors.js';

export const dryRunFlag = {
  'dry-run': Flags.boolean({ description: 'Show what would be done, without doing it', default: false }),
};

/** The events that show the progress of an operator's request. */
const PROGRESS_EVENTS: readonly JournalEvent[] = [
  'placed',
  'package',
  'announced',
  'committed',
  'peer-health',
  'lease',
];

export abstract class ClusterOperationCommand extends BatonCommand {
  /**
   * Sends the request and prints the response, or throws `CommandFailure` with the reason if it is refused. The response
   * arrives within seconds, when the request has completed. On a terminal, progress events are shown in the meantime.
   */
  protected async sendAdminRequest(runDir: string, request: OperatorRequest): Promise<OperatorResult> {
    const done = await this.withDaemon(runDir, async (control) => {
      if (process.stderr.isTTY && !this.jsonEnabled()) void this.printProgress(control);
      return sendOperatorRequest(control, undefined, request);
    });
    this.logLines(done.text);
    return done;
  }

  /** Prints progress events to standard error until the connection closes. */
  private async printProgress(control: Control): Promise<void> {
    const paint = colorizerFor(process.stderr);
    try {
      for await (const line of control.events({ follow: true, last: 0 }))
        if (PROGRESS_EVENTS.includes(line.event)) this.logToStderr(paint.dim(eventText(line, paint)));
    } catch {
      // This error can be ignored, because the response to the request reports what went wrong.
    }
  }
}

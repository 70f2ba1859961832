/** Defines the errors of the client. Each has a stable `code`, which docs/reference/client-api.md explains. */

import type { RefusalCode } from '../core/request.js';

export type NoDaemonCode = 'not-running' | 'unresponsive' | 'connection-closed' | 'untrusted-socket' | RefusalCode;

/** Thrown if no daemon answers on the control socket. The message names the socket path and suggests a fix. */
export class NoDaemon extends Error {
  override readonly name = 'NoDaemon';
  readonly code: NoDaemonCode;

  constructor(message?: string, code: NoDaemonCode = 'not-running') {
    super(message);
    this.code = code;
  }
}

/** Thrown if batond has to be started. `problem` is the message without that advice. */
export class NotRunning extends NoDaemon {
  readonly problem: string;

  constructor(problem: string) {
    super(`${problem}\nTo start batond, run: systemctl start batond`);
    this.problem = problem;
  }
}

/** Thrown if a daemon is listening but does not answer in time. */
export class Unresponsive extends NoDaemon {
  override readonly code = 'unresponsive';
}

/** Thrown if the daemon rejects the request or cannot execute it. */
export class Refused extends Error {
  override readonly name = 'Refused';
  readonly code: RefusalCode;

  constructor(message?: string, code: RefusalCode = 'other') {
    super(message);
    this.code = code;
  }
}

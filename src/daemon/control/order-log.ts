/** Records in the event log who gave an order. */

import { readFileSync } from 'node:fs';
import { findProcessHiding } from '../../../drivers/agent/process-hiding.js';
import type { PeerCredentials } from '../../../drivers/linux/sockets/peer-credentials.js';
import { authorOf, type AuthoredRequest, type OperatorAnswer } from '../../core/request.js';
import type { JournalEntry } from '../../core/status.js';

export type OrderSender = (request: AuthoredRequest) => Promise<OperatorAnswer>;

/** The content of /proc/PID/loginuid for a process that no login started. */
const NO_LOGIN = 2 ** 32 - 1;

/** Returns a text such as `ann (uid 1000)`, or `ann (uid 1000) as root` if she used sudo or su. */
export function describePeer({ uid, pid }: PeerCredentials): string {
  if (uid !== 0) return describeUser(uid);
  const text = readOrEmpty(`/proc/${pid}/loginuid`);
  if (text === '' && findProcessHiding() !== null) return `${describeUser(uid)}, login unknown`;
  const login = Number(text);
  return login > 0 && login !== NO_LOGIN ? `${describeUser(login)} as root` : describeUser(uid);
}

/** Only /etc/passwd is consulted, because an order must not wait for a directory server. */
function describeUser(uid: number): string {
  const name = new RegExp(`^([^:\\n]+):[^:\\n]*:${uid}:`, 'm').exec(readOrEmpty('/etc/passwd'))?.[1];
  return name === undefined ? `uid ${uid}` : `${name} (uid ${uid})`;
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/**
 * Wraps `send` so that each order is logged before it takes effect. The node that received an order thus knows its
 * author even if the coordinator never answers, or runs a version that does not record authors.
 */
export function withOrderLog(send: OrderSender, log: (entry: Omit<JournalEntry, 'at'>) => void): OrderSender {
  return async (request) => {
    const isDryRun = request.ask === 'file-plan' || ('dryRun' in request && request.dryRun === true);
    if (isDryRun || request.ask === 'poll-now') return send(request);
    if (request.ask !== 'agent-report') log(orderEntry(request));
    const answer = await send(request);
    // Health reports arrive every few seconds, so only those that make a program fail are logged.
    if (request.ask === 'agent-report' && request.state === 'failed' && answer.ok) log(orderEntry(request));
    return answer;
  };
}

function orderEntry(request: AuthoredRequest): Omit<JournalEntry, 'at'> {
  return {
    event: 'request',
    cause: request.ask,
    ...('package' in request && { package: request.package }),
    ...('node' in request && { peer: request.node }),
    ...('net' in request && { net: request.net }),
    ...('nic' in request && { nic: request.nic }),
    evidence: {
      ...authorOf(request),
      ...('to' in request && { to: request.to }),
      ...('force' in request && request.force === true && { force: true }),
    },
  };
}

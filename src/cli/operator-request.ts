/** Sends an operator's request to the daemon, and returns its answer or throws its refusal. */

import type { Control } from '../client/control.js';
import { unknownNameMessage } from '../config/problem.js';
import type { OperatorAnswer, OperatorRequest } from '../core/request.js';
import { splitNodeAndNicInStatus, type NamedNic } from '../render/text/subject.js';
import { EXIT, CommandFailure } from './command.js';

export interface OperatorResult {
  text: string;
  data?: unknown;
}

/** Interprets the command arguments as either `NODE NIC` or just `NIC`. */
export function parseNodeAndNicArgs(first: string, second: string | undefined): NamedNic {
  return second === undefined ? { node: undefined, nic: first } : { node: first, nic: second };
}

/** Moves the node of an interface that is written as NODE.NIC or NODE/NIC to `node`. */
export async function resolveNamedNic(control: Control, given: NamedNic): Promise<NamedNic> {
  if (!/[./]/.test(given.nic)) return given;
  const { node = given.node, nic } = splitNodeAndNicInStatus(given.nic, (await control.status()).status);
  if (given.node !== undefined && given.node !== node) {
    throw new CommandFailure(`${given.nic} is not an interface of ${given.node}`, EXIT.usage);
  }
  return { node, nic };
}

/**
 * Sends the request, and throws `CommandFailure` with the daemon's reason if it is refused. `node`, if given, must be the
 * local node, because a daemon controls only its own NICs.
 */
export async function sendOperatorRequest(
  control: Control,
  node: string | undefined,
  request: OperatorRequest,
): Promise<OperatorResult> {
  if (node !== undefined) {
    const { status } = await control.status();
    const known = [status.node, ...status.peers.map((peer) => peer.node)];
    if (!known.includes(node)) throw new CommandFailure(unknownNameMessage('node', node, known), EXIT.usage);
    if (status.node !== node) {
      throw new CommandFailure(
        `this is node ${status.node}, which can only control its own interfaces. Run the command on ${node}.`,
      );
    }
  }
  return throwIfRefused(await control.ask(request));
}

/** Returns the result of a request, or throws `CommandFailure` with the daemon's reason if the request was refused. */
export function throwIfRefused(answer: OperatorAnswer): OperatorResult {
  if (!answer.ok) {
    throw new CommandFailure(answer.text, answer.why === 'no-quorum' ? EXIT.noQuorum : EXIT.refused, answer.code);
  }
  return answer.data === undefined ? { text: answer.text } : { text: answer.text, data: answer.data };
}

/** Sends an operator's request to the daemon, and returns its answer or throws its refusal. */
import type { Control } from '../client/control.js';
import { unknownWord } from '../config/problem.js';
import type { OperatorAnswer, OperatorRequest } from '../request.js';
import { EXIT, Failure } from './command.js';

export interface Operated {
  text: string;
  data?: unknown;
}

/** `NODE NIC`, or `NIC` alone. */
export function nodeAndNic(first: string, second: string | undefined): { node: string | undefined; nic: string } {
  return second === undefined ? { node: undefined, nic: first } : { node: first, nic: second };
}

/** Throws Failure with the daemon's reason. A daemon steers the NICs of its own node only. */
export async function operate(control: Control, node: string | undefined, request: OperatorRequest): Promise<Operated> {
  if (node !== undefined) {
    const { status } = await control.status();
    const known = [status.node, ...status.peers.map((peer) => peer.node)];
    if (!known.includes(node)) throw new Failure(unknownWord('node', node, known), EXIT.usage);
    if (status.node !== node) throw new Failure(`this is node ${status.node}; run the command on ${node}`);
  }
  return unlessRefused(await control.ask(request));
}

/** Throws Failure with the daemon's reason. */
export function unlessRefused(answer: OperatorAnswer): Operated {
  if (!answer.ok) throw new Failure(answer.text, answer.why === 'no-quorum' ? EXIT.noQuorum : EXIT.refused);
  return answer.data === undefined ? { text: answer.text } : { text: answer.text, data: answer.data };
}

/**
 * Sends a node's requests to the simulated etcd arbiter, one at a time. Each request is retransmitted, as TCP would do,
 * until it is answered or times out.
 */

import type { Ms } from '../../../src/base/time.js';
import type {
  ArbiterAnswer,
  ArbiterRequest,
  ArbiterRegisterResponse,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import type { Host } from '../host/host.js';
import { ETCD_PORT, type ArbiterCall, type ArbiterReply } from './arbiter.js';

/** The minimum TCP retransmission timeout of Linux (TCP_RTO_MIN). */
const RETRANSMIT_MS: Ms = 200;

/** A daemon's connection to its arbiter, which is either etcd or a shared disk. */
export interface ArbiterConnection {
  /** Sends a request and invokes the callback exactly once, within `withinMs`. */
  ask(request: ArbiterRequest, withinMs: Ms, onAnswer: (answer: ArbiterAnswer) => void): void;
  /** Handles an incoming datagram from the arbiter. */
  receive?(content: unknown): void;
  /** Closes the connection when the daemon exits. */
  end(): void;
}

export class SimulatedEtcdClient implements ArbiterConnection {
  readonly #host: Host;
  readonly #address: string;
  /** An ID that distinguishes this daemon process from all others in its requests to the arbiter. */
  readonly #caller: string;
  readonly #open = new Map<string, (answer: ArbiterRegisterResponse) => void>();
  #count = 0;
  /** The value in the latest answer, which the real client compares too. */
  #lastText: string | undefined;

  constructor(host: Host, address: string, caller: string) {
    this.#host = host;
    this.#address = address;
    this.#caller = caller;
  }

  ask(request: ArbiterRequest, withinMs: Ms, onAnswer: (answer: ArbiterRegisterResponse) => void): void {
    if (request.ask === 'look' || request.ask === 'put') {
      return onAnswer({ outcome: 'unknown', text: 'an etcd arbiter does not support disk requests' });
    }
    const { clock } = this.#host.sim;
    const asked: ArbiterCall = {
      call: `${this.#caller} ${++this.#count}`,
      request: structuredClone(request),
      expectText: this.#lastText,
    };
    this.#open.set(asked.call, onAnswer);
    const send = (): void => {
      if (!this.#open.has(asked.call)) return;
      this.#host.routeDatagram(this.#address, ETCD_PORT, asked);
      clock.after(RETRANSMIT_MS, send);
    };
    send();
    clock.after(withinMs, () => this.#close(asked.call, { outcome: 'unknown', text: 'no answer in time' }));
  }

  receive(content: unknown): void {
    const { call, answer } = content as ArbiterReply;
    this.#close(call, answer);
  }

  end(): void {
    this.#open.clear();
  }

  #close(call: string, answer: ArbiterRegisterResponse): void {
    const onAnswer = this.#open.get(call);
    this.#open.delete(call);
    if (onAnswer && 'record' in answer) this.#lastText = JSON.stringify(answer.record);
    onAnswer?.(answer);
  }
}

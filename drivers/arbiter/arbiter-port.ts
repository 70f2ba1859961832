/**
 * What the engine's thread and the main thread (`asker.ts`) say to each other about the arbiter.
 *
 *   engine ──ask-arbiter─▶ main      one at a time
 *          ◀─arbiter-answered─       within `withinMs`, whatever happens
 */
import type { Action } from '../../src/action.js';
import type { Arbiter } from '../../src/config/cluster.js';
import type { Input } from '../../src/input.js';
import type { ThreadPort } from '../linux/thread-port.js';

export type ArbiterAction = Extract<Action, { kind: 'ask-arbiter' }>;
export type ArbiterInput = Extract<Input, { kind: 'arbiter-answered' }>;

export interface EtcdData {
  /** The cluster's name, which is part of the key. */
  cluster: string;
  arbiter: Extract<Arbiter, { kind: 'etcd' }>;
}

export type ArbiterPort = Pick<ThreadPort<ArbiterAction, ArbiterInput>, 'post' | 'onInput'>;

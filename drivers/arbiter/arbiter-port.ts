/**
 * The messages about the arbiter between the engine thread and the main thread (`arbiter-client.ts`).
 *
 *   engine ──ask-arbiter─▶ main      one at a time
 *          ◀─arbiter-answered─       always within `withinMs`
 */

import type { Arbiter } from '../../src/base/cluster.js';
import type { Action } from '../../src/core/action.js';
import type { Input } from '../../src/core/input.js';
import type { ThreadPort } from '../linux/runtime/thread-port.js';

export type ArbiterAction = Extract<Action, { kind: 'ask-arbiter' }>;
export type ArbiterInput = Extract<Input, { kind: 'arbiter-answered' }>;

export interface EtcdArbiterSettings {
  /** The cluster's name, which is part of the etcd key. */
  cluster: string;
  arbiter: Extract<Arbiter, { kind: 'etcd' }>;
}

export type ArbiterRequestChannel = Pick<ThreadPort<ArbiterAction, ArbiterInput>, 'post' | 'onInput'>;

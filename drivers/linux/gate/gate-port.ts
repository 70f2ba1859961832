/**
 * The messages between the engine and the gate (`gate/gate.ts`). The gate does not use the netlink worker, so that a
 * lease renewal never waits for the rtnl lock.
 *
 *   engine ──write-gate─▶ gate   armed, checked and written; only the newest of several queued requests
 *          ◀─gate-written─       the result of that newest request
 *          ◀─gate-lost────       the tables were altered externally; they are restored, closed, and need a write-gate
 *          ◀─relay-probed─       sent once: whether the kernel accepts the rules of a relayed move
 *          ──drain-connections─▶ handled in small steps, between the writes
 *          ◀─connections-counted─
 */

import type { Ms } from '../../../src/base/time.js';
import type { Action } from '../../../src/core/action.js';
import type { Input } from '../../../src/core/input.js';
import type { DrainAction, RelayInput } from '../../../src/core/io/relay.js';
import type { NetInterface } from '../../../src/core/takeover/floating/floating-interfaces.js';
import type { ClientRulePort } from '../clients/rule-writer.js';
import type { ThreadPort } from '../runtime/thread-port.js';

export type GateAction = Extract<Action, { kind: 'write-gate' }>;
export type GateInput = Extract<Input, { kind: 'gate-written' | 'gate-lost' }> | RelayInput;

/**
 * The configuration of the gate (the nftables rules that block virtual IPs without a lease). It starts closed,
 * but an open gate from an earlier run with the same rules stays open until its lease ends (rule N7).
 */
export interface GateConfig {
  /** All virtual IPs in the configuration file, by their `id`. */
  addresses: readonly string[];
  /** The interfaces of each network. A link-local address is covered only on those of its own network. */
  zones?: readonly NetInterface[];
  /**
   * This node's NICs that belong to a network, and the macvlans on them. Only on these interfaces could two nodes
   * answer for one address.
   */
  nics: readonly string[];
  /** The TCP ports that accept a load balancer's health probes only under a lease. */
  probePorts?: readonly number[];
  /** The virtual IPs for which each probe port answers. */
  probedAddresses?: Readonly<Record<number, readonly string[]>>;
  /**
   * The longest delay between checking the lease and writing it to nftables. An expiring token makes the kernel reject
   * a later write (rule G2).
   */
  renewLateMaxMs: Ms;
  /** The length of an ordinary lease. Without it, every renewal is a transaction. */
  leaseMs?: Ms;
  /** The addresses that other software is serving on this host. They pass until a write no longer lists them. */
  ungated?: readonly string[];
}

/**
 * The addresses and NICs of a new configuration file. The nftables rules cover them immediately, and stop covering all
 * others at the next lease write.
 */
export type GateConfigUpdate = { kind: 'mind-file' } & GateConfig;

/** Returns the answer to `drain-connections` on a node without a gate. */
export function drainWithoutGate({ relay, does }: DrainAction): GateInput {
  return { kind: 'connections-counted', relay, does, count: 0, error: 'this node has no gate' };
}

export interface FirewallGateChannel extends ThreadPort<GateAction | DrainAction | GateConfigUpdate, GateInput> {
  /** A number that changes when another program has changed the nftables ruleset. It is null if that cannot be told. */
  readonly firewallVersion?: number | null;
  /** The reason why lease renewals are nftables transactions instead of packets (rule G9), if they are. */
  readonly renewalProblem?: string | null;
  /** It is absent if there is no table in which clients could be counted. */
  readonly clientRules?: ClientRulePort;
}

/** Defines this node's state for the relayed moves that it takes part in, as plain data. */

import type { Ms } from '../../../base/time.js';
import type { ConnectionsCounted, DrainOutcome } from '../../io/relay.js';
import type { StateVersion } from '../../membership/replication/cluster-state.js';
import type { Cause } from '../../reporting/cause.js';
import type { DestinationStep, SourceStep } from '../../wire/relay-report.js';
import type { PathTestOutcome } from './path-state.js';

interface Relay {
  /** The epoch of the placement on the destination node, which identifies the move. */
  epoch: StateVersion;
  /** The other node of the move. */
  peer: string;
  /** The MAC address that the other node has reported for each network. */
  peerMacs: Record<string, string>;
  /** The time limit of the drain. It is absent without a drain, and on the destination node once the drain is over. */
  drainMs?: Ms;
  /** Set if the kernel has refused a write that contained this relay's rules. */
  isRefused?: true;
}

/** A package that this node hands to another one. `source.ts` describes the steps. */
export interface OutgoingRelay
  extends Relay, Pick<ConnectionsCounted, 'seen' | 'cut' | 'waits' | 'uncovered' | 'harm'> {
  step: 'offered' | 'tracking' | 'listing' | 'switching' | 'lingering' | 'draining' | 'resetting' | 'forwarding';
  /** The time at which the current step began. */
  since: Ms;
  /** The destination node's latest step, or null if it has reported none. */
  peerStep: DestinationStep | null;
  /** The time at which this node stops waiting for the destination node to make progress. */
  giveUpAt: Ms;
  /** The number of connections that were open at the last count. */
  connections: number;
  /** The time of the next count of the connections, or null while the driver is counting. */
  countAt: Ms | null;
  /** The reason why the last count failed. It is absent if that count succeeded. */
  countError?: string;
  /** Set if another program has removed the nftables set in which this drain had recorded its connections. */
  hasLostConnections?: true;
  /** The event that is logged once the driver has said how many connections it has reset. */
  ending?: { cause: Cause; evidence: Record<string, unknown> };
  /** The state of the path tests, which begin in the step in which the package is offered. */
  pathTest?: 'running' | PathTestOutcome;
}

/** A package that this node receives from another one. */
export interface IncomingRelay extends Relay {
  /** The furthest step that the source node has reported, or null if it has reported none. */
  peerStep: SourceStep | null;
}

/** The progress of a drain on another node, as that node last reported it. */
export interface ReportedDrain {
  epoch: StateVersion;
  connections: number;
  endsAt: Ms;
  uncovered?: string;
}

export interface DrainResult {
  epoch: StateVersion;
  /** The node that drained the connections. */
  node: string;
  outcome: DrainOutcome;
  /** The time at which this node learned of the result. */
  at: Ms;
}

export interface RelayState {
  outgoing: Record<string, OutgoingRelay>;
  incoming: Record<string, IncomingRelay>;
  drains: Record<string, ReportedDrain>;
  /** A summary of the reports that were last sent, so that a change is reported immediately. */
  reported: string;
  /** The time at which the reports are repeated, or null if there are none. */
  repeatAt: Ms | null;
}

export function initialRelayState(): RelayState {
  return { outgoing: {}, incoming: {}, drains: {}, reported: '', repeatAt: null };
}

/** Returns whether the source node still serves the package at this step of the relay. */
export function isBeforeSwitch({ step }: OutgoingRelay): boolean {
  return step === 'offered' || step === 'tracking' || step === 'listing';
}

/** Returns whether the source node has switched, and still has connections of its own. */
export function isDraining({ step }: OutgoingRelay): boolean {
  return step === 'draining' || step === 'resetting';
}

/** Returns whether the source node has reported that its gate no longer holds the addresses (rule M3). */
export function hasSourceSwitched(relay: IncomingRelay | undefined): boolean {
  return relay?.peerStep === 'switched' || relay?.peerStep === 'released';
}

/** Returns the ID under which the gate knows the move. */
export function relayId(name: string, { epoch }: Relay): string {
  return `${name} ${epoch.term}.${epoch.revision}`;
}

export function packageOfRelayId(id: string): string {
  return id.slice(0, id.lastIndexOf(' '));
}

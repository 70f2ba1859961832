/** State of this node's floating addresses, plain data. */
import type { Facts } from '../../equality.js';
import type { Address, Ms } from '../../input.js';
import type { Version } from '../../membership/document.js';
import type { InquestState, Refresh, Rival, VerificationState } from '../announce/state.js';
import { type MacvlanState, startMacTests, type MacTestState } from '../mac/state.js';

/** What the gate lets speak; `leaseEnd` null: it is closed. */
export interface GateWish {
  held: string[];
  leaseEnd: Ms | null;
}

export interface GateState {
  /** As last acknowledged; null: not since the daemon's start. */
  known: GateWish | null;
  /** Asked for and not answered; a later one's answer stands for those before it. */
  pending: (GateWish & { id: number })[];
  /** Addresses that a failed write may have let through all the same, since the last acknowledged one. */
  doubtful: string[];
  /** The last ones in a row were refused. */
  refusals: number;
  retryAt: Ms;
  /** Held addresses of the refused write: another wish need not wait. */
  refused: string;
  /** The rules were lost while a write was under way: what came of it is unknown. */
  again: boolean;
  lostAt: Ms | null;
}

/** The newest change of one address on one NIC, until it was seen. */
export interface Ordered {
  change: number;
  /** Index of its step there. */
  step: number;
  nic: string;
  address: Address;
  does: 'add' | 'delete';
  /** It was there already. */
  renew: boolean;
  /** Null: not answered. */
  outcome: 'done' | 'failed' | null;
  /** Of posting, then of the answer. */
  at: Ms;
}

export interface Refusal {
  times: number;
  until: Ms;
}

export interface Tampering {
  times: number;
  holdUntil: Ms;
}

export interface FloatingState {
  startedAt: Ms;
  /** Packages whose addresses an earlier run left: they stay until there is a lease, or can be none of that run any more. */
  adopting: string[];
  /** As last told: the deadline needs it. */
  leaseEnd: Ms | null;
  gate: GateState;
  /** By place (NIC and address). */
  ordered: Record<string, Ordered>;
  /** By place: until when the kernel keeps it, by our own doing. */
  until: Record<string, Ms>;
  /** Addresses that a new cluster file has given to a package, until they were announced. */
  newcomers?: string[];
  /** NICs that lost their link, until they were looked at with one. */
  unlit?: string[];
  /** By place: the kernel refused. */
  refusals: Record<string, Refusal>;
  /** By address: somebody else adds or removes it. */
  tampering: Record<string, Tampering>;
  /** By net. */
  refresh: Record<string, Refresh>;
  /** By net: whose turn it is to be asked for. Absent in recordings of older versions. */
  seeking?: Record<string, Refresh>;
  verification: VerificationState;
  inquests: InquestState;
  /** By address. */
  rivals: Record<string, Rival>;
  /** Packages that run here, and that another node may have served, too. */
  shared: string[];
  /** Node → MACs of its NICs, as it said. */
  macs: Record<string, string[]>;
  /** By name. */
  macvlans: Record<string, MacvlanState>;
  macTests: MacTestState;
  /** What the last look stood on. */
  facts: Facts;
  /** And the mandate of the last turn that compared it; null: it is another one by now. */
  lastMandate: LastMandate | null;
  /** When time alone changes something; null: never. */
  lookAt: Ms | null;
}

export function startFloating(now: Ms): FloatingState {
  return {
    startedAt: now,
    adopting: [],
    leaseEnd: null,
    gate: { known: null, pending: [], doubtful: [], refusals: 0, retryAt: 0, refused: '', again: false, lostAt: null },
    ordered: {},
    until: {},
    refusals: {},
    tampering: {},
    refresh: {},
    verification: { unconfirmed: {}, rounds: {}, token: 0 },
    inquests: { open: [], probedAt: {} },
    rivals: {},
    shared: [],
    macs: {},
    macvlans: {},
    macTests: startMacTests(),
    facts: [],
    lastMandate: null,
    lookAt: null,
  };
}

export interface LastMandate {
  leaseEnd: Ms | null;
  may: Readonly<Record<string, Version>>;
  /** Of the document; null: there was none. */
  version: Version | null;
}

/** State of MACs that move with addresses: the macvlans that have them, and the tests whether the net takes them. Plain data. */
import type { Ms } from '../../input.js';

/** One MAC on one NIC. */
export interface MacTest {
  /** Of a floating address, or of the primary's MAC in a local switch. */
  of: 'floating' | 'follow';
  net: string;
  nic: string;
  mac: string;
  /** An address of this node that it is to carry: the test asks whether somebody has that. */
  address: string;
  use: 'wait' | 'mac' | 'plain';
  /** Null: nothing is asked now. */
  asking: { token: number; since: Ms; sent: number; deafTo: string[]; asked: string[] } | null;
  /** When it is asked again; null: it is proven. */
  nextAt: Ms | null;
}

export interface MacTestState {
  /** By name of the macvlan. */
  own: Record<string, MacTest>;
  token: number;
  /** MAC → when a test frame under it was heard last. */
  heardAt: Record<string, Ms>;
  /** Questions of peers that are open. */
  listening: { node: string; token: number; macs: string[]; endAt: Ms }[];
}

export function startMacTests(): MacTestState {
  return { own: {}, token: 0, heardAt: {}, listening: [] };
}

/** What is known of one, beside what is seen. */
export interface MacvlanState {
  /** The kernel was asked to change it, and has not answered yet. */
  isChanging: boolean;
  /** It was made and set, and not looked at since. */
  fresh: boolean;
  /** Ifindex under which its settings were made; 0: never. */
  settled: number;
  refusals: number;
  retryAt: Ms;
}

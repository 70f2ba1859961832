/**
 * Provides the labels that operators see for the state codes of interfaces and nodes. JSON, metrics and stored events
 * keep the codes.
 */

import type { HealthReason } from '../../core/reporting/nic-health.js';

/** Maps each reason for a NIC's health state to a label that fits a table cell and a clause that explains it. */
const NIC_REASONS: Readonly<Record<HealthReason, readonly [label: string, clause: string]>> = {
  missing: ['missing', 'the kernel has no interface of that name'],
  admin: ['admin down', 'it was set administratively down'],
  carrier: ['no carrier', 'it has no carrier'],
  silent: ['no traffic', 'it has carrier but can neither send nor receive'],
  deaf: ['cannot receive', 'it can send but receives nothing'],
  mute: ['cannot send', 'it can receive, but its own frames do not arrive'],
  unreachable: ['no ping reply', 'no ping target answers on it'],
  split: ['network split', 'it reaches only part of its network'],
  'one-way': ['one-way link', 'traffic to another interface passes in one direction only'],
  isolated: ['isolated', 'it receives nothing from any other node'],
  unproven: ['unverified', 'no other interface or ping target has confirmed that it works'],
  'small-frames': ['drops large frames', 'full-size frames do not get through, which suggests an MTU mismatch'],
  lossy: ['loses frames', 'it loses frames that the other interfaces do not'],
  impaired: ['impaired', 'it fails to carry a kind of traffic that other interfaces carry'],
  missed: ['missed a poll', 'it missed a poll frame and is being tested'],
  waiting: ['recovering', 'it has carrier and must now work for the upDelay period'],
};

const NODE_STATES: Readonly<Record<string, string>> = {
  alive: 'online',
  lost: 'offline',
  left: 'stopped',
  unheard: 'unknown',
};

/** Looks up a code that may come from another version of baton, and so may be any string. */
export function lookUpCode<T>(table: Readonly<Partial<Record<string, T>>>, code: string): T | undefined {
  return Object.hasOwn(table, code) ? table[code] : undefined;
}

/** Turns a state such as `down carrier` into `down (no carrier)`. */
export function nicStateLabel(state: string): string {
  const [health = '', reason] = state.split(' ');
  return reason === undefined ? health : `${health} (${lookUpCode(NIC_REASONS, reason)?.[0] ?? reason})`;
}

/** Turns a state such as `down carrier` into `down because it has no carrier`, to follow "eth0 is". */
export function nicStateClause(state: string): string {
  const [health = '', reason = ''] = state.split(' ');
  const clause = lookUpCode(NIC_REASONS, reason)?.[1];
  if (clause === undefined) return nicStateLabel(state);
  return health === 'up' ? `up, but ${clause}` : `${health} because ${clause}`;
}

/** Turns a state such as `lost` into `offline`. */
export function nodeStateLabel(state: string): string {
  return lookUpCode(NODE_STATES, state) ?? state;
}

/**
 * The saved state of one network. This file parses what an earlier daemon left in `switch.json` and `ledger.json`.
 * Anyone may have modified these files, so a file that is not completely valid is treated as missing.
 */

import { isRecord, isText, isTexts } from '../../../base/guards.js';
import type { Ms } from '../../../base/time.js';
import type { Address, FirewallGap, Neighbour, Route } from '../../input.js';
import type { OwnedResources } from '../host/owned-resources.js';
import type { NicConfig } from '../nic-config/nic-config.js';
import {
  type OriginalMac,
  NO_PREEXISTING_NIC_CONFIG,
  type RefusedRoute,
  type PreexistingNicConfigKeys,
} from '../switch/state.js';

export interface SavedNetState {
  /** The active NIC. The key has had this name in the file since the first version. */
  carrier: string;
  /** The network's `nicConfig`. This key, too, has its name from the first version. */
  portfolio: NicConfig;
  /** The interface failover that was in progress, if any. */
  plan: { from: string; to: string; cause: string } | null;
  manual: boolean;
  /** The addresses, routes and other items that the standby NIC already had before the network's addresses moved to it. */
  residents?: PreexistingNicConfigKeys;
  /** Each NIC's original MAC address, if the network moves the primary NIC's MAC in a failover (`mac: follow`). */
  macs?: Record<string, OriginalMac>;
  /** The routes that the kernel refused. They are still wanted, and the next daemon retries them. */
  refusedRoutes?: RefusedRoute[];
}

/**
 * The virtual IPs that a daemon may have added, and where. They are saved because the next daemon may have a
 * different configuration.
 */
export interface SavedFloatingAddresses {
  /** The NICs and macvlans that may hold these addresses. It is empty once nothing is left on them. */
  places: string[];
  /** The addresses, with their prefix lengths. */
  addresses: string[];
}

export interface SavedNicFailoverState {
  version: 1;
  cluster: string;
  node: string;
  nets: Record<string, SavedNetState>;
  /**
   * The operators' locks, which tell baton to leave a NIC alone. They store the remaining time, because the next daemon
   * has a different clock. A lock without `leftMs` never expires.
   */
  locks: Record<string, { owner: string; reason: string; leftMs?: Ms }>;
  floating?: SavedFloatingAddresses;
  /** The keys of the node's own addresses that baton added, because the host lacked them. */
  suppliedAddresses?: string[];
  /** The ifindex of each NIC that has been up. If such a NIC is down when the next daemon starts, it is left down. */
  linksUp?: Record<string, number>;
  /** The provider addresses that are confirmed for this node, each with the epoch of its package's placement. */
  providerConfirmed?: Record<string, string>;
  firewallGaps?: FirewallGap[];
}

type Json = Record<string, unknown>;

function isCount(value: unknown): boolean {
  return typeof value === 'number' && Number.isFinite(value) && value >= 0;
}

function isListOf(value: unknown, fits: (item: Json) => boolean): boolean {
  return Array.isArray(value) && value.every((item) => isRecord(item) && fits(item));
}

function optional(value: unknown, fits: (value: unknown) => boolean): boolean {
  return value === undefined || fits(value);
}

function isFamily(value: unknown): boolean {
  return value === 4 || value === 6;
}

function isFloatingRecord(value: unknown): boolean {
  return isRecord(value) && isTexts(value['places']) && isTexts(value['addresses']);
}

function isPreexisting(value: unknown): boolean {
  return isRecord(value) && Object.keys(NO_PREEXISTING_NIC_CONFIG).every((what) => isTexts(value[what]));
}

function isRefusedRoute(value: Json): boolean {
  return ['nic', 'route', 'destination', 'why'].every((name) => isText(value[name])) && isCount(value['times']);
}

function isNicMac(value: unknown): boolean {
  return isRecord(value) && isText(value['mac']) && isCount(value['ifindex']);
}

function isAddress(value: Json): value is Json & Address {
  return (
    isFamily(value['family']) &&
    isText(value['local']) &&
    [value['prefixLength'], value['scope'], value['flags']].every(isCount) &&
    [value['peer'], value['broadcast'], value['label']].every((x) => optional(x, isText)) &&
    [value['validS'], value['preferredS'], value['protocol'], value['metric']].every((x) => optional(x, isCount))
  );
}

function isNextHop(value: Json): boolean {
  return (
    isText(value['nic']) &&
    isCount(value['flags']) &&
    isCount(value['hops']) &&
    optional(value['gateway'], isText) &&
    optional(value['other'], (x) => isRecord(x) && Object.values(x).every(isText))
  );
}

function isRoute(value: Json): value is Json & Route {
  return (
    isFamily(value['family']) &&
    isText(value['destination']) &&
    isText(value['nic']) &&
    ['table', 'protocol', 'scope', 'type', 'tos', 'flags'].every((name) => isCount(value[name])) &&
    ['source', 'gateway', 'preferredSource'].every((name) => optional(value[name], isText)) &&
    ['metric', 'preference', 'expiresS', 'nextHopId'].every((name) => optional(value[name], isCount)) &&
    optional(value['metrics'], (x) => isRecord(x) && Object.values(x).every(isCount)) &&
    optional(value['other'], (x) => isRecord(x) && Object.values(x).every(isText)) &&
    optional(value['nextHops'], (x) => isListOf(x, isNextHop))
  );
}

function isNeighbour(value: Json): value is Json & Neighbour {
  return (
    isFamily(value['family']) &&
    isText(value['address']) &&
    isText(value['mac']) &&
    isCount(value['state']) &&
    isCount(value['flags']) &&
    optional(value['protocol'], isCount)
  );
}

function isNicConfig(value: unknown): value is NicConfig {
  if (!isRecord(value)) return false;
  return (
    isListOf(value['addresses'], isAddress) &&
    isListOf(value['routes'], isRoute) &&
    isListOf(value['neighbours'], isNeighbour) &&
    Array.isArray(value['groups']) &&
    value['groups'].every(isText)
  );
}

function isSavedNetState(value: unknown): value is SavedNetState {
  if (!isRecord(value) || !isText(value['carrier']) || typeof value['manual'] !== 'boolean') return false;
  const { plan } = value;
  const planFits =
    plan === null || (isRecord(plan) && isText(plan['from']) && isText(plan['to']) && isText(plan['cause']));
  const macsFit = optional(value['macs'], (macs) => isRecord(macs) && Object.values(macs).every(isNicMac));
  const refusedFit = optional(value['refusedRoutes'], (routes) => isListOf(routes, isRefusedRoute));
  const restFits = planFits && macsFit && refusedFit;
  return restFits && optional(value['residents'], isPreexisting) && isNicConfig(value['portfolio']);
}

function isLock(value: unknown): boolean {
  return isRecord(value) && isText(value['owner']) && isText(value['reason']) && optional(value['leftMs'], isCount);
}

function isFirewallGap(value: Json): boolean {
  return ['primary', 'standby', 'rule'].every((name) => isText(value[name]));
}

function isSetting(value: Json): boolean {
  return ['nic', 'name', 'original', 'value'].every((name) => isText(value[name])) && isCount(value['ifindex']);
}

/**
 * Parses `switch.json`, and returns null if it is invalid. Address lifetimes are counted from `now`, because it is
 * unknown how long no daemon was running.
 */
export function parseSavedNicFailoverState(value: unknown, now: Ms): SavedNicFailoverState | null {
  if (!isRecord(value) || value['version'] !== 1) return null;
  const { cluster, node, nets, locks, floating, linksUp, providerConfirmed } = value;
  if (typeof cluster !== 'string' || typeof node !== 'string' || !isRecord(nets) || !isRecord(locks)) return null;
  if (!Object.values(nets).every(isSavedNetState) || !Object.values(locks).every(isLock)) return null;
  if (!optional(floating, isFloatingRecord) || !optional(value['suppliedAddresses'], isTexts)) return null;
  if (!optional(linksUp, (links) => isRecord(links) && Object.values(links).every(isCount))) return null;
  if (!optional(providerConfirmed, (epochs) => isRecord(epochs) && isTexts(Object.values(epochs)))) return null;
  if (!optional(value['firewallGaps'], (gaps) => isListOf(gaps, isFirewallGap))) return null;
  const read = value as unknown as SavedNicFailoverState;
  for (const net of Object.values(read.nets)) net.portfolio.at = now;
  return read;
}

export function parseOwnedResources(value: unknown): OwnedResources | null {
  if (!isRecord(value)) return null;
  const whole =
    isListOf(value['addresses'], (x) => isText(x['nic']) && isRecord(x['address']) && isAddress(x['address'])) &&
    isListOf(value['routes'], isRoute) &&
    isListOf(value['neighbours'], (x) => isText(x['nic']) && isRecord(x['neighbour']) && isNeighbour(x['neighbour'])) &&
    isListOf(value['groups'], (x) => isText(x['nic']) && isText(x['group'])) &&
    isListOf(value['settings'], isSetting);
  return whole ? (value as unknown as OwnedResources) : null;
}

/**
 * What an earlier run of the daemon left in `switch.json` and `ledger.json`. Anybody may have written to these files: one that
 * does not fit in every part is treated as if it were not there.
 */
import type { Address, Ms, Neighbour, Route } from '../input.js';
import type { Ledger } from './ledger.js';
import type { Portfolio } from './portfolio.js';
import { type CardMac, NO_RESIDENTS, type RefusedRoute, type Residents } from './switch/state.js';

export interface RunNet {
  /** The active NIC; so it has been called in this file from the first version on. */
  carrier: string;
  portfolio: Portfolio;
  /** The change that was under way. */
  plan: { from: string; to: string; cause: string } | null;
  manual: boolean;
  /** Of a standby that has the addresses. */
  residents?: Residents;
  /** `mac: follow`: the cards' own MACs. */
  macs?: Record<string, CardMac>;
  /** Wanted all the same; tried again by the next run. */
  refusedRoutes?: RefusedRoute[];
}

/** What a run may have put where, for the next one may have another cluster file. */
export interface FloatingRecord {
  /** NICs and macvlans; none: nothing is there any more. */
  places: string[];
  /** With prefix length. */
  addresses: string[];
}

export interface RunSwitch {
  version: 1;
  cluster: string;
  node: string;
  nets: Record<string, RunNet>;
  /** `leftMs` absent: without end. The clock of the next run is another one. */
  locks: Record<string, { owner: string; reason: string; leftMs?: Ms }>;
  floating?: FloatingRecord;
}

type Json = Record<string, unknown>;

function isRecord(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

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

function isTexts(value: unknown): boolean {
  return Array.isArray(value) && value.every(isText);
}

function isFloatingRecord(value: unknown): boolean {
  return isRecord(value) && isTexts(value['places']) && isTexts(value['addresses']);
}

function isResidents(value: unknown): boolean {
  return isRecord(value) && Object.keys(NO_RESIDENTS).every((what) => isTexts(value[what]));
}

function isRefusedRoute(value: Json): boolean {
  return ['nic', 'route', 'destination', 'why'].every((name) => isText(value[name])) && isCount(value['times']);
}

function isCardMac(value: unknown): boolean {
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

function isPortfolio(value: unknown): value is Portfolio {
  if (!isRecord(value)) return false;
  return (
    isListOf(value['addresses'], isAddress) &&
    isListOf(value['routes'], isRoute) &&
    isListOf(value['neighbours'], isNeighbour) &&
    Array.isArray(value['groups']) &&
    value['groups'].every(isText)
  );
}

function isRunNet(value: unknown): value is RunNet {
  if (!isRecord(value) || !isText(value['carrier']) || typeof value['manual'] !== 'boolean') return false;
  const { plan } = value;
  const planFits =
    plan === null || (isRecord(plan) && isText(plan['from']) && isText(plan['to']) && isText(plan['cause']));
  const macsFit = optional(value['macs'], (macs) => isRecord(macs) && Object.values(macs).every(isCardMac));
  const refusedFit = optional(value['refusedRoutes'], (routes) => isListOf(routes, isRefusedRoute));
  const restFits = planFits && macsFit && refusedFit;
  return restFits && optional(value['residents'], isResidents) && isPortfolio(value['portfolio']);
}

function isLock(value: unknown): boolean {
  return isRecord(value) && isText(value['owner']) && isText(value['reason']) && optional(value['leftMs'], isCount);
}

function isSetting(value: Json): boolean {
  return ['nic', 'name', 'original', 'value'].every((name) => isText(value[name])) && isCount(value['ifindex']);
}

/** Null: not a record of ours. `now`: lifetimes are taken as of now, for nobody knows how long the daemon was away. */
export function parseRunSwitch(value: unknown, now: Ms): RunSwitch | null {
  if (!isRecord(value) || value['version'] !== 1) return null;
  const { cluster, node, nets, locks, floating } = value;
  if (typeof cluster !== 'string' || typeof node !== 'string' || !isRecord(nets) || !isRecord(locks)) return null;
  if (!Object.values(nets).every(isRunNet) || !Object.values(locks).every(isLock)) return null;
  if (!optional(floating, isFloatingRecord)) return null;
  const read = value as unknown as RunSwitch;
  for (const net of Object.values(read.nets)) net.portfolio.at = now;
  return read;
}

export function parseLedger(value: unknown): Ledger | null {
  if (!isRecord(value)) return null;
  const whole =
    isListOf(value['addresses'], (x) => isText(x['nic']) && isRecord(x['address']) && isAddress(x['address'])) &&
    isListOf(value['routes'], isRoute) &&
    isListOf(value['neighbours'], (x) => isText(x['nic']) && isRecord(x['neighbour']) && isNeighbour(x['neighbour'])) &&
    isListOf(value['groups'], (x) => isText(x['nic']) && isText(x['group'])) &&
    isListOf(value['settings'], isSetting);
  return whole ? (value as unknown as Ledger) : null;
}

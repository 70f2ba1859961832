/**
 * The catalog of events. An event code exists only by having an entry here, so an unclassified event does not compile.
 * docs/reference/events.md gives the meaning and the fields of each code, in the same order.
 */

import type { EventCondition, EventTraits, EventUse } from './reporting/event-traits.js';
import { causeTraits } from './reporting/placement-causes.js';

function causeIs(...causes: string[]): EventCondition {
  return ({ cause }) => causes.includes(cause);
}
const isDown: EventCondition = ({ to }) => to.startsWith('down');
const wasDown: EventCondition = ({ from }) => from.startsWith('down');
const hasFailed: EventCondition = ({ to }) => to === 'failed' || to === 'unclean';

export const EVENT_CATALOG = {
  // Packages
  service: {
    scope: 'cluster',
    fault: isDown,
    uses: ['uptime'],
    notice: ({ from, to }) => from === 'down' || to === 'served',
    about: 'package',
  },
  placed: {
    scope: 'cluster',
    fault: ({ cause }) => causeTraits(cause).kind === 'failure',
    uses: ['progress', 'move-watch', 'zoom'],
    severe: false,
  },
  package: { scope: 'cluster', fault: hasFailed, uses: ['progress', 'move-watch', 'zoom'] },
  program: { scope: 'node', fault: hasFailed, uses: [] },
  hook: { scope: 'node', fault: ({ cause }) => cause !== 'done', uses: [] },
  output: { scope: 'detail', fault: false, uses: [] },
  reachability: {
    scope: 'cluster',
    fault: ({ cause }) => cause === 'probe-failed',
    uses: ['availability', 'progress', 'console'],
    recovery: ({ to }) => to === 'reachable',
  },
  check: {
    scope: 'node',
    fault: ({ to }) => to === 'fails',
    uses: [],
    notice: ({ from }) => from === 'fails',
    severe: false,
  },

  // Nodes and heartbeats
  'node-started': { scope: 'node', fault: false, uses: ['uptime'], routine: true, about: 'own-node' },
  'node-restored': { scope: 'node', fault: true, uses: ['console'], about: 'own-node' },
  'node-stopping': { scope: 'node', fault: false, uses: ['console'], about: 'own-node' },
  'peer-health': {
    scope: 'cluster',
    fault: ({ to }) => to === 'lost',
    uses: ['progress', 'move-watch', 'zoom'],
    notice: ({ from }) => from === 'lost',
    severe: false,
  },
  path: { scope: 'cluster', fault: isDown, uses: [], notice: wasDown, severe: false, routine: true },
  rerouted: { scope: 'cluster', fault: false, uses: ['zoom'] },
  stalled: { scope: 'node', fault: false, uses: [], severe: true, about: 'own-node' },
  keys: { scope: 'cluster', fault: false, uses: ['console'] },
  'state-lost': { scope: 'node', fault: true, uses: [], routine: true },

  // Quorum, fencing and configuration
  formed: { scope: 'cluster', fault: false, uses: [], routine: true },
  role: { scope: 'detail', fault: false, uses: ['zoom'], routine: true, about: 'own-node' },
  coordinator: { scope: 'cluster', fault: false, uses: ['zoom'] },
  committed: { scope: 'cluster', fault: false, uses: [], routine: true },
  voters: { scope: 'cluster', fault: false, uses: ['zoom'] },
  lease: {
    scope: 'node',
    fault: false,
    uses: ['progress', 'zoom'],
    routine: ({ from }) => from === 'over',
    about: 'own-node',
  },
  gate: { scope: 'node', fault: false, uses: ['zoom'] },
  relay: { scope: 'node', fault: causeIs('failed'), uses: ['progress'] },
  fencing: { scope: 'node', fault: true, uses: ['console'], severe: hasFailed },
  unfencing: { scope: 'node', fault: hasFailed, uses: ['console'] },
  file: {
    scope: 'cluster',
    fault: ({ cause, to }) => to === 'going-back' || cause === 'went-back',
    uses: ['console'],
    severe: false,
  },

  // Interfaces
  'nic-health': {
    scope: 'node',
    fault: isDown,
    uses: ['availability', 'zoom'],
    notice: wasDown,
    severe: false,
    routine: ({ from }) => /^(?:up|suspect)/.test(from),
  },
  readiness: { scope: 'node', fault: false, uses: [], routine: true },
  port: { scope: 'node', fault: isDown, uses: ['console'], notice: wasDown, severe: false },
  'port-health': {
    scope: 'node',
    fault: ({ to }) => to.startsWith('failed'),
    uses: ['console'],
    notice: ({ from }) => from.startsWith('failed'),
    severe: false,
  },
  'port-steered': { scope: 'node', fault: true, uses: ['console', 'zoom'], severe: false },
  polling: { scope: 'detail', fault: false, uses: [], routine: true, passive: true },
  cabling: { scope: 'node', fault: false, uses: [], severe: true },
  'paths-dead': { scope: 'cluster', fault: true, uses: ['console'], routine: true, passive: true },
  'switch-started': { scope: 'node', fault: false, uses: ['zoom'], about: 'nics' },
  'switch-done': {
    scope: 'node',
    fault: ({ cause }) => !['operator', 'switch-back', 'stop'].includes(cause),
    uses: ['uptime', 'zoom'],
    notice: true,
    severe: false,
    recovery: true,
    about: 'nics',
  },
  'switch-failed': { scope: 'node', fault: true, uses: [], about: 'nics' },
  'switch-refused': { scope: 'node', fault: true, uses: [], about: 'nics' },
  'not-moved': { scope: 'node', fault: false, uses: [] },
  'link-locked': { scope: 'node', fault: false, uses: ['console'] },
  'link-unlocked': { scope: 'node', fault: false, uses: ['console'] },
  settings: { scope: 'node', fault: false, uses: [], routine: true },

  // Addresses
  adopted: { scope: 'detail', fault: false, uses: [], recovery: true, routine: true },
  announced: { scope: 'detail', fault: false, uses: ['progress', 'zoom'] },
  'announce-confirmed': { scope: 'detail', fault: false, uses: [], recovery: true },
  provider: { scope: 'node', fault: causeIs('failed', 'rate-limited', 'taken-away'), uses: [] },
  'connections-reset': { scope: 'node', fault: false, uses: [] },
  mended: { scope: 'node', fault: false, uses: ['console'], recovery: true },
  'address-conflict': { scope: 'node', fault: true, uses: [] },
  rival: { scope: 'node', fault: true, uses: [] },
  'mac-taken': { scope: 'node', fault: false, uses: [] },
  'mac-tested': { scope: 'node', fault: false, uses: [] },
  clash: { scope: 'node', fault: true, uses: [] },

  // Alarms, commands and background jobs
  'alarm-raised': { scope: 'alarm', fault: true, uses: ['availability'], routine: true, passive: true },
  'alarm-cleared': {
    scope: 'alarm',
    fault: false,
    uses: ['availability'],
    notice: true,
    recovery: true,
    routine: true,
    passive: true,
  },
  operator: { scope: 'node', fault: false, uses: [], notice: true },
  request: { scope: 'node', fault: false, uses: [] },
  console: { scope: 'node', fault: hasFailed, uses: [] },
  notify: { scope: 'node', fault: causeIs('rejected', 'begun-anew'), uses: [] },
  drill: { scope: 'node', fault: causeIs('failed', 'refused'), uses: ['uptime', 'console'], severe: causeIs('failed') },
  copy: { scope: 'node', fault: causeIs('failed', 'refused', 'drift'), uses: ['console'], about: 'package' },
  shadow: { scope: 'detail', fault: false, uses: [] },
} satisfies Record<string, EventTraits>;

export type JournalEvent = keyof typeof EVENT_CATALOG;

const UNKNOWN_EVENT: EventTraits = { scope: 'node', fault: hasFailed, uses: [] };

/** Returns the traits of an event code, or generic traits if only another version of baton knows the code. */
export function eventTraits(code: string): EventTraits {
  return Object.hasOwn(EVENT_CATALOG, code) ? EVENT_CATALOG[code as JournalEvent] : UNKNOWN_EVENT;
}

export function isEventUsedFor(code: string, use: EventUse): boolean {
  return eventTraits(code).uses.includes(use);
}

export function hasTrait(
  { event, cause, from = '', to = '' }: { event: string; cause: string; from?: string; to?: string },
  trait: 'fault' | 'notice' | 'severe' | 'recovery' | 'routine',
): boolean {
  const traits = eventTraits(event);
  const condition = traits[trait] ?? (trait === 'severe' && traits.fault);
  return typeof condition === 'boolean' ? condition : condition({ cause, from, to });
}

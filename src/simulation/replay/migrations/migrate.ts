/**
 * Migrates the state snapshot of a recording that begins mid-run and was written by an earlier version. Fields that
 * were added since get their initial values, and fields whose form has changed are converted.
 */

import { isRecord } from '../../../base/guards.js';
import { newSession } from '../../../core/health/sessions/session.js';
import { initialMembershipPeer } from '../../../core/membership/peers/heartbeat-header.js';
import { Node, type NodeOptions, type NodeState } from '../../../core/node.js';
import { NO_FACTS } from '../../../core/reachability/facts.js';
import { emptySummary, newPort } from '../../../core/reachability/port-state.js';
import { noTrial } from '../../../core/reachability/state.js';
import { take } from './fields.js';
import { gatherPending, renameFieldsOf010 } from './up-to-0.1.0.js';
import { renameFieldsOf020 } from './up-to-0.2.0.js';
import { convertHolds, convertSentences } from './up-to-0.4.0.js';
import { convertFlatNets } from './up-to-0.6.0-nets.js';
import { convertFlatTargets } from './up-to-0.6.0-targets.js';
import { copyFactsFromAlarms, renameFieldsOf080 } from './up-to-0.8.0.js';
import { convertFlatQuality, renameFieldsOf090 } from './up-to-0.9.0.js';
import { convertFlatMembership } from './up-to-0.10.0-membership.js';
import { renameFieldsOf0100 } from './up-to-0.10.0.js';
import { dropFieldsOf0110, renameStagesOf0110 } from './up-to-0.11.0.js';
import { convertCapabilities } from './up-to-0.12.0.js';

export { migrateRecordedInput } from './up-to-0.4.0.js';

/** Migrates `state` in place and returns it. */
export function migrateRecordedState(state: NodeState, options: NodeOptions): NodeState {
  renameStagesOf0110(state);
  renameFieldsOf020(state);
  renameFieldsOf0100(state);
  if (!('pending' in state.takeover)) {
    renameFieldsOf010(state);
    gatherPending(state.takeover);
  }
  convertHolds(state, options);
  convertFlatNets(state);
  convertFlatTargets(state);
  convertFlatQuality(state);
  // The measurement of link quality has replaced this timer of early versions.
  for (const net of Object.values(state.health.nets)) take(net, 'longDueAt');
  dropFieldsOf0110(state);
  renameFieldsOf080(state);
  renameFieldsOf090(state);
  convertFlatMembership(state);
  fillMissing(state, new Node(options, state.takeover.startedAt).state, LEVELS);
  for (const known of Object.values(state.reachability.packages)) {
    known.facts = { ...NO_FACTS, ...known.facts };
    known.trial ??= noTrial();
    if (known.clients === undefined) continue;
    for (const port of Object.values(known.clients.ports)) {
      fillMissing(port, newPort(port, port.origin, port.usedAt), 1);
    }
    fillMissing(known.clients.summary, emptySummary());
  }
  for (const session of Object.values(state.health.sessions)) fillMissing(session, newSession());
  for (const peer of Object.values(state.membership.peers)) fillMissing(peer, initialMembershipPeer());
  convertCapabilities(state);
  if (state.membership.election.role === 'coordinator') {
    fillMissing(state.membership.election, { prepared: [], released: [], withheld: [] });
  }
  convertSentences(state, options);
  copyFactsFromAlarms(state);
  return state;
}

/**
 * The number of nesting levels to which missing state fields are filled in: a stage of the state machine, its tables,
 * and their entries per NIC, network or node. Deeper fields are absent on purpose.
 */
const LEVELS = 3;

/** Copies the fields that `stored` lacks from `fresh`. */
function fillMissing(stored: object, fresh: object, levels = 0): void {
  const known = stored as Record<string, unknown>;
  for (const [key, value] of Object.entries(fresh)) {
    const old = known[key];
    if (old === undefined) known[key] = value;
    else if (levels > 0 && isPlainRecord(old) && isPlainRecord(value)) fillMissing(old, value, levels - 1);
  }
}

function isPlainRecord(value: unknown): value is object {
  return isRecord(value) && !ArrayBuffer.isView(value);
}

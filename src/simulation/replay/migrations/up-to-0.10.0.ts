/** Renames the fields outside the membership stage that versions up to 0.10.0 recorded under other names. */

import type { NodeState } from '../../../core/node.js';
import { move } from './fields.js';

export function renameFieldsOf0100(state: NodeState): void {
  renameInHealth(state.health);
  renameInTakeover(state.takeover);
  move(state.placement, 'rest', 'lastInputs');
  // The earliest versions lack these two stages.
  if (state.reachability !== undefined) renameInReachability(state.reachability);
  if (state.reconfig !== undefined) renameInReconfig(state.reconfig);
}

function renameInHealth(health: NodeState['health']): void {
  move(health, 'words', 'attachedParts');
  move(health, 'double', 'clone');
  move(health, 'waysOut', 'defaultRoutes');
  move(health.checks ?? {}, 'told', 'peerResults');
  for (const session of Object.values(health.sessions)) move(session, 'wordAt', 'lastMessageAt');
  for (const { reports } of Object.values(health.nets)) {
    for (const report of Object.values(reports)) move(report, 'words', 'entries');
  }
}

function renameInTakeover(takeover: NodeState['takeover']): void {
  const { floating, stopping, programs } = takeover;
  move(takeover, 'ledger', 'ownedResources');
  move(takeover, 'remade', 'nicsChangingMac');
  move(floating, 'unlit', 'nicsWithoutLink');
  move(floating, 'seeking', 'conflictProbes');
  if (stopping !== null && (stopping.phase as string) === 'homeward') stopping.phase = 'failing-back';
  for (const { runs } of Object.values(programs ?? {})) for (const run of runs) move(run, 'told', 'lastLogged');
}

function renameInReachability({ probes, packages }: NodeState['reachability']): void {
  for (const probe of probes ?? []) move(probe, 'told', 'peerResults');
  for (const { clients } of Object.values(packages)) {
    for (const port of Object.values(clients?.ports ?? {})) move(port, 'told', 'peerResults');
  }
}

function renameInReconfig(reconfig: NodeState['reconfig']): void {
  move(reconfig, 'word', 'ownReport');
  move(reconfig, 'words', 'peerReports');
  for (const text of Object.values(reconfig.texts ?? {})) move(text, 'leaves', 'chunks');
  for (const owner of [...reconfig.pendingRequests, reconfig.watch?.back, reconfig.draftCheck]) {
    move(owner ?? {}, 'survey', 'validation');
  }
}

/**
 * Switches health monitoring to a new configuration. Everything derived from the configuration is rebuilt as at
 * startup. Knowledge about the NICs, nodes and paths that are in both configurations is kept, so that the switch itself
 * marks nothing up or down.
 */

import type { Cluster } from '../../base/cluster.js';
import { namesRemovedFromConfig, retainEntries } from '../../base/configured/removed-names.js';
import { isDeepEqual } from '../../base/equality.js';
import { findPackage } from '../../base/lookup.js';
import { clearAlarm, clearAlarmsForRemovedSubjects } from '../reporting/journal.js';
import { extendPeerTimeoutsAfterStall, scheduleHeartbeats } from './heartbeats/heartbeat-schedule.js';
import { initialState } from './initial-state.js';
import { configuredNicNames } from './interfaces/nic-index.js';
import type { NetState, NicState } from './interfaces/nic-state.js';
import { retainConfiguredLinks } from './link-details/readings.js';
import { recomputeNextPollDeadline } from './poller/poll-schedule.js';
import { restartWindow } from './poller/window.js';
import { retainConfiguredQuality } from './quality/quality.js';
import { raiseNicSequenceNumbersToMax } from './sessions/session.js';
import { nicKey, type HealthContext, type HealthState } from './state.js';

/** Migrates the health state from the configuration `before` to the new one, which is already in `context.env`. */
export function applyConfig(context: HealthContext, before: Cluster): void {
  const { env, state, now } = context;
  const fresh = initialState(env, now);
  state.netOf = fresh.netOf;
  migratePeers(context, fresh, before);
  migrateNics(context, fresh, before);
  migrateChecks(context, fresh, before);
  retainConfiguredQuality(context);
  for (const byNic of [state.macs, state.senders]) retainEntries<unknown>(byNic, (key) => key in state.netOf);
  retainEntries(state.cabling, (_, { nic, from }) => nic in state.nics && from in state.netOf);
  retainConfiguredLinks(context);
  clearAlarmsForRemovedSubjects(context, namesRemovedFromConfig(before, env.cluster, env.self.name));
  // Clear the standby readiness of each primary NIC, which may have been a standby in the old configuration.
  for (const { primary } of env.self.nets) {
    clearAlarm(context, `unfit ${primary}`);
    const nic = context.state.nics[primary];
    if (nic !== undefined) nic.readiness = [];
  }
  // If the timing settings changed, extend the peers' timeouts, because a pause that was normal under slower settings
  // must not count as a failure.
  if (!isDeepEqual(before.timing, env.cluster.timing)) extendPeerTimeoutsAfterStall(context, before.timing.heartbeatMs);
  state.keys.reviewAt = now;
  recomputeNextPollDeadline(state);
  scheduleHeartbeats(context);
}

function migratePeers({ env, state }: HealthContext, fresh: HealthState, before: Cluster): void {
  for (const [key, path] of Object.entries(fresh.paths)) {
    const known = state.paths[key];
    if (known?.kind === path.kind && known.from === path.from && known.to === path.to) fresh.paths[key] = known;
  }
  state.paths = fresh.paths;
  // Sequence numbers are nonces, so they never restart within one run of the daemon, even for a node that is removed
  // and added again.
  const sequences = (state.sequences ??= {});
  for (const { node, sequence } of Object.values(state.peers)) sequences[node] = sequence;
  for (const [node, peer] of Object.entries(fresh.peers)) {
    const known = state.peers[node];
    if (known === undefined) {
      peer.sequence = sequences[node] ?? 0;
      continue;
    }
    const { paths, hasPrivate, nets, nicCount } = peer;
    // A peer's NICs are identified by their index in the configuration, so map the old indexes to the new ones.
    const [was, is] = [before, env.cluster].map(({ nodes }) => nodes.find(({ name }) => name === node)!);
    const reportedHealth = (nic: string): number => known.nics[configuredNicNames(was!).indexOf(nic)] ?? -1;
    const nics = known.nics.length === 0 ? [] : configuredNicNames(is!).map(reportedHealth);
    const reroute = hasPrivate === known.hasPrivate ? {} : { privateSilentFrom: peer.since, reroutedAt: null };
    fresh.peers[node] = { ...known, paths, hasPrivate, nets, nicCount, nics, dueAt: peer.dueAt, ...reroute };
  }
  state.peers = fresh.peers;
  state.ignoredPeers = state.ignoredPeers.filter(({ node }) => node in state.peers);
}

function migrateNics(context: HealthContext, fresh: HealthState, before: Cluster): void {
  const { env, state } = context;
  const sequence = raiseNicSequenceNumbersToMax(state);
  for (const [name, nic] of Object.entries(fresh.nics)) {
    const known = state.nics[name];
    if (known?.net === nic.net) fresh.nics[name] = migrateNic(context, known, nic);
    else nic.sequence = sequence;
  }
  state.nics = fresh.nics;
  for (const [name, net] of Object.entries(fresh.nets)) {
    const known = state.nets[name];
    const isKept = isDeepEqual(known?.members, net.members) && isDeepEqual(before.timing, env.cluster.timing);
    // Keep a network's monitoring state only if its NICs and timing are unchanged. Otherwise it starts with fast
    // testing of all NICs (full polling), as at startup, because its connectivity and polling rate are unknown.
    if (known !== undefined && isKept) fresh.nets[name] = known;
    else if (known !== undefined) restartNetEvaluation(context, net, known);
  }
  state.nets = fresh.nets;
}

function migrateNic({ env, state }: HealthContext, known: NicState, { role, net }: NicState): NicState {
  const lists = [...env.cluster.nets, ...env.self.nets];
  const targets = lists.flatMap((one) => (one.targets ?? []).map(({ address }) => address));
  retainEntries(known.targets, (address) => targets.includes(address));
  for (const byNic of [known.hears, known.expects]) retainEntries<unknown>(byNic, (key) => state.netOf[key] === net);
  return { ...known, role };
}

function restartNetEvaluation({ state, now }: HealthContext, net: NetState, known: NetState): void {
  net.probesPass = known.probesPass;
  if (known.targetMacs) net.targetMacs = known.targetMacs;
  net.unsettled = known.unsettled;
  if (net.nics.includes(known.poller)) net.poller = known.poller;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    restartWindow(nic, now);
    nic.expects = {};
  }
}

function migrateChecks({ env, state }: HealthContext, { checks }: HealthState, before: Cluster): void {
  const known = state.checks;
  checks.asked = known.asked;
  for (const { name, checks: wanted, nodes } of env.cluster.packages) {
    if (wanted === undefined || !isDeepEqual(wanted, findPackage(before, name)?.checks)) continue;
    checks.failures[name] = known.failures[name]!;
    if (name in checks.own && name in known.own) checks.own[name] = known.own[name]!;
    for (const key of nodes.map((node) => nicKey(node, name))) {
      if (key in known.peerResults) checks.peerResults[key] = known.peerResults[key]!;
      if (known.neverPassed?.[key] !== undefined) (checks.neverPassed ??= {})[key] = known.neverPassed[key];
    }
  }
  state.checks = checks;
}

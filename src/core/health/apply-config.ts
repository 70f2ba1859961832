/**
 * The health stage goes on under another cluster file. What follows from a file is made anew, as at a start. What was learnt of the
 * NICs, nodes and paths that stand in both files is kept, so that no verdict changes for the file's sake.
 */
import type { Cluster } from '../config/cluster.js';
import { isSame } from '../equality.js';
import { goneFrom, keepOnly } from '../gone.js';
import { clear, clearAbout } from '../journal.js';
import { forgiveSilence, planBeats } from './heartbeat.js';
import type { NetState, NicState } from './nic-state.js';
import { replan } from './phase.js';
import { nicNames } from './place.js';
import { levelSequences } from './session.js';
import { start } from './start.js';
import { nicKey, type Context, type HealthState } from './state.js';

/** `world` has the next file. */
export function followFile(context: Context, before: Cluster): void {
  const { world, state, now } = context;
  const fresh = start(world, now);
  state.netOf = fresh.netOf;
  followPeers(context, fresh, before);
  followNics(context, fresh, before);
  followChecks(context, fresh, before);
  for (const byNic of [state.macs, state.senders]) keepOnly<unknown>(byNic, (key) => key in state.netOf);
  keepOnly(state.cabling, (_, { nic, from }) => nic in state.nics && from in state.netOf);
  clearAbout(context, goneFrom(before, world.cluster, world.self.name));
  // It may have been a standby, and nobody asks a primary whether it is ready.
  for (const { net, primary } of world.self.nets) {
    clear(context, `unfit ${primary}`, { net, nic: primary });
    const nic = context.state.nics[primary];
    if (nic !== undefined) nic.readiness = [];
  }
  // What was a usual pause under a slower timing is no silence.
  if (!isSame(before.timing, world.cluster.timing)) forgiveSilence(context, before.timing.heartbeatMs);
  state.keys.reviewAt = now;
  replan(state);
  planBeats(context);
}

function followPeers({ world, state }: Context, fresh: HealthState, before: Cluster): void {
  for (const [key, path] of Object.entries(fresh.paths)) {
    const known = state.paths[key];
    if (known?.kind === path.kind && known.from === path.from && known.to === path.to) fresh.paths[key] = known;
  }
  state.paths = fresh.paths;
  // Sequences are nonces: they never begin anew within one run of the daemon, not for a node that comes back into the file.
  const sequences = (state.sequences ??= {});
  for (const { node, sequence } of Object.values(state.peers)) sequences[node] = sequence;
  for (const [node, peer] of Object.entries(fresh.peers)) {
    const known = state.peers[node];
    if (known === undefined) {
      peer.sequence = sequences[node] ?? 0;
      continue;
    }
    const { paths, hasPrivate, nets, nicCount } = peer;
    // Its NICs are told by their place in the file.
    const [was, is] = [before, world.cluster].map(({ nodes }) => nodes.find(({ name }) => name === node)!);
    const said = (nic: string): number => known.nics[nicNames(was!).indexOf(nic)] ?? -1;
    const nics = known.nics.length === 0 ? [] : nicNames(is!).map(said);
    const reroute = hasPrivate === known.hasPrivate ? {} : { privateSilentFrom: peer.since, reroutedAt: null };
    fresh.peers[node] = { ...known, paths, hasPrivate, nets, nicCount, nics, dueAt: peer.dueAt, ...reroute };
  }
  state.peers = fresh.peers;
}

function followNics(context: Context, fresh: HealthState, before: Cluster): void {
  const { world, state } = context;
  const sequence = levelSequences(state);
  for (const [name, nic] of Object.entries(fresh.nics)) {
    const known = state.nics[name];
    if (known?.net === nic.net) fresh.nics[name] = keptNic(context, known, nic);
    else nic.sequence = sequence;
  }
  state.nics = fresh.nics;
  for (const [name, net] of Object.entries(fresh.nets)) {
    const known = state.nets[name];
    const isKept = isSame(known?.members, net.members) && isSame(before.timing, world.cluster.timing);
    // Else it begins with full polling, as after a start: nobody knows yet who hears whom, or how often.
    if (known !== undefined && isKept) fresh.nets[name] = known;
    else if (known !== undefined) doubtAll(context, net, known);
  }
  state.nets = fresh.nets;
}

function keptNic({ world, state }: Context, known: NicState, { role, net }: NicState): NicState {
  const targets = world.cluster.nets.flatMap((one) => one.targets.map(({ address }) => address));
  keepOnly(known.targets, (address) => targets.includes(address));
  for (const byNic of [known.hears, known.expects, known.long?.of ?? {}])
    keepOnly<unknown>(byNic, (key) => state.netOf[key] === net);
  return { ...known, role };
}

function doubtAll({ state, now }: Context, net: NetState, known: NetState): void {
  net.probesPass = known.probesPass;
  net.unsettled = known.unsettled;
  if (net.nics.includes(known.poller)) net.poller = known.poller;
  for (const nic of net.nics) Object.assign(state.nics[nic]!, { windowFrom: now, expects: {} });
}

function followChecks({ world, state }: Context, { checks }: HealthState, before: Cluster): void {
  const known = state.checks;
  checks.asked = known.asked;
  for (const { name, checks: wanted, nodes } of world.cluster.packages) {
    if (wanted === undefined || !isSame(wanted, before.packages.find((one) => one.name === name)?.checks)) continue;
    checks.failures[name] = known.failures[name]!;
    if (name in checks.own && name in known.own) checks.own[name] = known.own[name]!;
    for (const key of nodes.map((node) => nicKey(node, name)))
      if (key in known.told) checks.told[key] = known.told[key]!;
  }
  state.checks = checks;
}

/**
 * The context for switching the takeover stage to a new configuration file. The stage behaves like a daemon restarted
 * with that file, but keeps what such a daemon would have to rediscover. It observes all NICs, removes whatever only
 * the old file had, and then rewrites the gate (the nftables rules that block virtual IPs without a lease). Anything
 * that is in both files is left untouched.
 */

import type { Cluster, NodeNet } from '../../base/cluster.js';
import { packagesWithPrograms, programsInStartOrder } from '../../base/configured/package-programs.js';
import { namesRemovedFromConfig, retainEntries } from '../../base/configured/removed-names.js';
import { isDeepEqual } from '../../base/equality.js';
import type { Ms } from '../../base/time.js';
import type { Action, KernelNetworkChange } from '../action.js';
import type { NodeEnvironment } from '../environment.js';
import { hasConfiguredNic } from '../health/interfaces/nic-index.js';
import { addressesBlockedByConfigChange } from '../membership/leases/lease-config.js';
import type { ClusterState } from '../membership/replication/cluster-state.js';
import { clearAlarm, clearAlarmsForRemovedSubjects } from '../reporting/journal.js';
import {
  buildSavedFloatingAddresses,
  listSuppliedAddresses,
  ownedResourcesIncludingPending,
} from './daemon-run/run-record.js';
import { findFloatingAddress, floatingAddressIds } from './floating/floating-address.js';
import { floatingInterfaceNames, addressIdOn } from './floating/floating-interfaces.js';
import { usesGate, addressListsGateMayAllow, mayPassGate } from './floating/gate-request.js';
import { initializePackageJobs } from './floating/job.js';
import { kernelAddressLookup } from './floating/placing.js';
import { primaryAndStandbyNics } from './host/own-nets.js';
import { adoptOwnedResources, recordKernelSteps } from './host/owned-resources.js';
import { macTestAlarmKey } from './mac/mac-test.js';
import { addressOnNic, routeOnNic } from './nic-config/identity.js';
import { adoptMonitoringSettings } from './program/monitoring.js';
import { findProgramOfRun, programsOfPackage } from './program/stack.js';
import { ensureProgramState } from './program/state.js';
import { markProgramsToProbeAtStartup } from './program/stop-verification.js';
import { resetTrials } from './program/trial-monitor.js';
import { forgetRelays } from './relay/relay.js';
import type { TakeoverState } from './state.js';
import { withConfiguredAddresses } from './switch/learning.js';
import { abandonMacMove } from './switch/mac-follow.js';
import { reconfigureFromScratch } from './switch/net-change.js';
import { abandonChange, pendingChange, stopAwaitingNics } from './switch/progress.js';
import { initialNetState, type NetState } from './switch/state.js';

interface ApplyContext {
  env: NodeEnvironment;
  state: TakeoverState;
  now: Ms;
  out: Action[];
}

/** Migrates the takeover state from the configuration `before` to the new one, which is already in `env`. */
export function applyConfig(context: ApplyContext, before: Cluster): void {
  const { env, state, out } = context;
  const self = before.nodes.find(({ name }) => name === env.self.name)!;
  const places = floatingInterfaceNames(env);
  state.former = buildSavedFloatingAddresses({ cluster: before, self }, state.former);
  // Record the addresses and routes that a failover in progress is adding as baton's own now, because its NICs may no
  // longer be configured when it ends.
  adoptOwnedResources(state, ownedResourcesIncludingPending({ self }, state));
  const supplied = listSuppliedAddresses(self, state);
  if (supplied.length > 0) state.suppliedAddresses = supplied;
  migrateNets(context, self.nets);
  forgetRelays(context);
  migrateJobs(context, before);
  migrateFloating(context, before);
  for (const byNic of [state.seenAt, state.locks, state.unfit]) {
    retainEntries<unknown>(byNic, (nic) => places.includes(nic));
  }
  // Discard the observations of interfaces that are no longer configured, because they will not be updated.
  for (const byNic of [env.host, env.moving]) retainEntries<unknown>(byNic, (nic) => places.includes(nic));
  // Apply the sysctl settings again, because a NIC's role may have changed.
  state.settingsDone = [];
  const goneMacvlans = floatingInterfaceNames({ cluster: before, self }).filter((place) => !places.includes(place));
  clearAlarmsForRemovedSubjects(
    context,
    new Set([...namesRemovedFromConfig(before, env.cluster, self.name), ...goneMacvlans]),
  );
  state.ready = false;
  out.push({ kind: 'observe', nics: [...places] });
}

/**
 * Migrates each network's state to the new configuration. A network with a new primary NIC starts from scratch and its
 * addresses are rediscovered, unless they are on a NIC that will no longer be observed.
 */
function migrateNets(context: ApplyContext, former: readonly NodeNet[]): void {
  const { env, state, now } = context;
  const nets: Record<string, NetState> = {};
  const newNets = state.newNets ?? [];
  for (const own of env.self.nets) {
    const known = state.nets[own.net];
    const was = former.find(({ net }) => net === own.net);
    if (known !== undefined && was?.primary === own.primary) {
      nets[own.net] = migrateNet(known, own);
    } else if (known !== undefined && was !== undefined && isStranded(env, known)) {
      nets[own.net] = migrateNet(withNewPrimary(context, known, was.primary, own.primary), own);
    } else {
      nets[own.net] = initialNetState(own.net, own.primary, now);
      newNets.push(own.net);
    }
  }
  state.nets = nets;
  // Discard the state that the previous daemon saved (`run`), unless this daemon still needs it because it has not read
  // the NICs from the kernel yet.
  if (state.ready) state.run = null;
  if (state.ready || state.newNets !== undefined) state.newNets = newNets;
}

/** Returns the NICs that hold the network's addresses or are receiving them. */
function nicsInUse(net: NetState): string[] {
  const change = pendingChange(net);
  return [net.active, change?.from, change?.to, net.progress.unfinished].filter((nic) => nic != null);
}

/**
 * Returns whether the network's addresses are on a NIC that is being removed from the configuration. `baton plan`
 * refuses that, but the node may have been offline, or a failover may have happened since.
 */
function isStranded(env: NodeEnvironment, net: NetState): boolean {
  return nicsInUse(net).some((nic) => nic in env.host && !hasConfiguredNic(env.self, nic));
}

/**
 * Rewrites the network's interface configuration for its new primary. Anything on an old primary that is no longer
 * configured is recorded as owned, so that it will be removed.
 */
function withNewPrimary({ env, state }: ApplyContext, net: NetState, from: string, to: string): NetState {
  const { addresses, routes } = net.nicConfig;
  if (!hasConfiguredNic(env.self, from)) {
    const steps = [
      ...addresses.map((address): KernelNetworkChange => ({ do: 'add-address', nic: from, address })),
      ...routes.filter(({ nic }) => nic === from).map((route): KernelNetworkChange => ({ do: 'append-route', route })),
    ];
    recordKernelSteps(state, steps, []);
  }
  net.nicConfig = {
    ...net.nicConfig,
    addresses: addresses.map((address) => addressOnNic(address, from, to)),
    routes: routes.map((route) => routeOnNic(route, from, to)),
  };
  return net;
}

function migrateNet(net: NetState, own: NodeNet): NetState {
  const nics = primaryAndStandbyNics(own);
  // Put the addresses back on the primary if they are on a NIC that no longer belongs to the network.
  if (nicsInUse(net).some((nic) => !nics.includes(nic))) {
    net.active = own.primary;
    abandonChange(net);
    abandonMacMove(net);
    reconfigureFromScratch(net, own.primary);
  }
  stopAwaitingNics(net, (nic) => !nics.includes(nic));
  net.nicConfig = withConfiguredAddresses(net.nicConfig, own);
  net.dirty = true;
  return net;
}

/**
 * Migrates each package's local state to the new configuration. The programs of a removed package are stopped like ones
 * that an earlier daemon left behind.
 */
function migrateJobs(context: ApplyContext, before: Cluster): void {
  const { env, state, now } = context;
  const names = env.cluster.packages.map(({ name }) => name);
  retainEntries(env.jobs, (name) => names.includes(name));
  initializePackageJobs(env, now);
  for (const { name } of packagesWithPrograms(env.cluster)) ensureProgramState(state.programs, name);
  const changed = env.cluster.packages.filter(
    (pkg) => !isDeepEqual(programsInStartOrder(pkg), programsOfPackage(before, pkg.name)),
  );
  const isChanged = (name: string): boolean => !names.includes(name) || changed.some((pkg) => pkg.name === name);
  resetTrials(state.programs, isChanged);
  for (const [name, course] of Object.entries(state.programs)) if (isChanged(name)) course.unseen = [];
  markProgramsToProbeAtStartup(context, isChanged);
  for (const run of changed.flatMap(({ name }) => state.programs[name]?.runs ?? [])) {
    const [was, is] = [findProgramOfRun(before, run), findProgramOfRun(env.cluster, run)];
    if (was && is) adoptMonitoringSettings(run, was, is);
  }
}

function migrateFloating(context: ApplyContext, before: Cluster): void {
  const { env, state } = context;
  const { floating, announcer } = state;
  const places = floatingInterfaceNames(env);
  const isFloating = (address: string): boolean => findFloatingAddress(env.cluster, address) !== undefined;
  const isOwned = (address: string): boolean =>
    isFloating(address) &&
    findFloatingAddress(env.cluster, address)!.package === findFloatingAddress(before, address)?.package;
  const staysAt = (key: string): boolean => {
    const [nic = '', address = ''] = key.split(/[ /]/);
    return places.includes(nic) && isFloating(addressIdOn(env, nic, address));
  };
  for (const byPlace of [floating.until, floating.ordered, floating.refusals]) retainEntries<unknown>(byPlace, staysAt);
  for (const byAddress of [floating.tampering, floating.rivals]) retainEntries<unknown>(byAddress, isFloating);
  floating.verification.unconfirmed = { ...floating.verification.unconfirmed };
  retainEntries(floating.verification.unconfirmed, isOwned);
  delete floating.verification.askAt;
  for (const byNet of [floating.refresh, floating.conflictProbes ?? {}]) {
    retainEntries(byNet, (net) => net in state.nets);
  }
  retainEntries(floating.macvlans, (name) => places.includes(name));
  const follows = (net: string): boolean => env.cluster.nets.some(({ name, mac }) => name === net && mac === 'follow');
  for (const [name, test] of Object.entries(floating.macTests.own)) {
    if (test.of === 'follow' ? places.includes(test.nic) && follows(test.net) : places.includes(name)) continue;
    delete floating.macTests.own[name];
    clearAlarm(context, macTestAlarmKey(test), { about: macTestAlarmKey(test) });
  }
  for (const key of ['adopting', 'shared'] as const) floating[key] = floating[key].filter((name) => name in env.jobs);
  announcer.bursts = { ...announcer.bursts };
  retainEntries(announcer.bursts, (_, { nic, net }) => places.includes(nic) && net in state.nets);
  const unlabeled = floatingAddressIds(env.cluster).filter(
    (address) => findFloatingAddress(before, address)?.label && !findFloatingAddress(env.cluster, address)!.label,
  );
  if (unlabeled.length > 0) floating.unlabeled = unlabeled;
  else delete floating.unlabeled;
  const unannounced = floating.newcomers ?? [];
  floating.newcomers = floatingAddressIds(env.cluster).filter(
    (address) => !isOwned(address) || unannounced.includes(address),
  );
  // As after a restart, do not rewrite the gate (baton's nftables rules) until the removed addresses are off the NICs,
  // because the new rules no longer block them.
  floating.gate = {
    ...floating.gate,
    known: null,
    pending: [],
    doubtful: [...new Set(addressListsGateMayAllow(floating.gate).flat())],
  };
  floating.facts = [];
  floating.lastPermission = null;
}

/** Rule F5: returns whether this node no longer answers for anything that only an earlier configuration assigned to it. */
export function hasReleasedOldConfigResources(
  env: NodeEnvironment,
  state: TakeoverState,
  clusterState: ClusterState | null,
): boolean {
  const { gate } = state.floating;
  if (!state.ready || state.former.places.length > 0 || (usesGate(env.cluster) && gate.known === null)) return false;
  const barred = addressesBlockedByConfigChange(env, clusterState);
  const addresses = barred.flatMap((address) => findFloatingAddress(env.cluster, address) ?? []);
  return !kernelAddressLookup({ env, state })(addresses) && !barred.some((address) => mayPassGate(gate, address));
}

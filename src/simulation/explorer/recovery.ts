/**
 * Plans the recovery phase of an explored scenario: which nodes are healed, what an operator cleans up, and how soon
 * the cluster must reach a steady state.
 */

import type { Random } from '../../../drivers/simulator/random.js';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { paceOf } from '../../core/health/quality/pace.js';
import type { VoterHistory } from '../invariant/voter-history.js';
import type { Injection } from './injection.js';
import { chance, shuffled } from './sampling.js';
import type { InjectionSchedule } from './schedule.js';
import type { GeneratedCluster } from './topology.js';

/**
 * The time allowed from the last heal to a steady state. It covers daemon startup, the expiry of old leases, elections,
 * the initial wait for peers, and alarm hysteresis.
 */
const CONVERGENCE_TIMEOUT_MS: Ms = 45_000;
/** The times after the last heal at which the operator runs cleanup commands. */
export const CLEANUP_AT_MS: readonly Ms[] = [1500, 8000, 15_000, 25_000];
/** The time after the last heal at which an operator visits the rack and sees what is still powered off. */
export const MANUAL_RECOVERY_AT_MS: Ms = 12_000;
/** The time after the last heal at which the old key of a rotation is removed. */
const ROTATION_FINISH_AT_MS: Ms = 22_000;
const TRIES = 6;

/** Chooses the nodes to heal: either all, or a subset that must recover while the others stay down. */
export function chooseSurvivors(
  random: Random,
  history: VoterHistory,
  { survivors }: InjectionSchedule,
  { nodes, scenario }: GeneratedCluster,
): string[] {
  const mustRecover = (core: readonly string[]): boolean => history.mustRecover(core, { hasArbiter: true });
  if (survivors) return [...(mustRecover(survivors) ? survivors : nodes)];
  if (nodes.length === 1 || chance(random, 0.5) || scenario.cluster['quorum'] === 'none') return [...nodes];
  // Heal all nodes if fencing disables switch ports. Only the other nodes or an operator at the switch could re-enable
  // them, and the latter is not simulated here.
  if (Object.values(scenario.topology.fences).some(({ shuts }) => shuts === 'ports')) return [...nodes];
  for (let n = 0; n < TRIES; n++) {
    const core = shuffled(random, nodes).slice(0, 1 + Math.floor(random.unit() * (nodes.length - 1)));
    if (mustRecover(core)) return nodes.filter((name) => core.includes(name));
  }
  return [...nodes];
}

export function convergenceTimeoutMs(nodeTimeoutMs: Ms): Ms {
  return CONVERGENCE_TIMEOUT_MS + 10 * nodeTimeoutMs;
}

/**
 * Returns the commands that undo earlier operator actions and clear states that need an operator, each with its time
 * after the last heal.
 */
export function operatorRecoveryCommands(
  schedule: InjectionSchedule,
  generated: GeneratedCluster,
  core: readonly string[],
): { after: Ms; command: string }[] {
  const asked = schedule.injections.flatMap((injection) => (injection.do === 'ask' ? [injection.request] : []));
  const commands = new Set<string>();
  for (const request of asked) {
    if (request.ask === 'cluster-halt' || request.ask === 'cluster-keep') commands.add('cluster run');
    if ((request.ask === 'node-halt' || request.ask === 'node-remove') && core.includes(request.node)) {
      commands.add(`node run ${request.node}`);
    }
    if (request.ask === 'package-halt' || request.ask === 'package-disable') {
      commands.add(`package enable ${request.package}`).add(`package start ${request.package}`);
    }
  }
  // Re-enable each package that an injected program fault may have disabled. Exit code 1 disables a package, and the
  // stop command of a program that died unnoticed exits with that code.
  for (const injection of schedule.injections) {
    const [, name] =
      (injection.do === 'inflict' && /^program-(?:fail|die) \S+ (\S+)(?: \d| \w+ 1)$/.exec(injection.fault)) || [];
    if (name !== undefined) commands.add(`package enable ${name}`);
  }
  const written = (generated.scenario.cluster['packages'] ?? {}) as Record<
    string,
    { failover?: string; exclusive?: boolean }
  >;
  const typed = schedule.injections.flatMap((injection) => (injection.do === 'command' ? [injection.command] : []));
  for (const name of core) {
    if (typed.includes(`node halt ${name}`) || typed.includes(`node remove ${name}`)) commands.add(`node run ${name}`);
  }
  // Without a fence agent, an exclusive package waits until an operator confirms that its node is off.
  if (schedule.survivors && Object.values(written).some(({ exclusive }) => exclusive)) {
    for (const name of generated.nodes) if (!core.includes(name)) commands.add(`node fenced ${name}`);
  }
  // This clears the alarm `ran-twice`, which rule L14 has checked by now.
  if (typed.includes('cluster run --force')) {
    for (const [name, { exclusive }] of Object.entries(written)) {
      if (exclusive) commands.add(`package reset-failed ${name}`);
    }
  }
  for (const [name, { failover }] of Object.entries(written)) {
    if (failover === 'manual' || failover === 'never') commands.add(`package start ${name}`);
  }
  if (generated.scenario.cluster['fenceAgents'] !== undefined) {
    for (const name of core) commands.add(`node unfence ${name}`);
  }
  return CLEANUP_AT_MS.flatMap((after) => [...commands].map((command) => ({ after, command })));
}

/** Returns the `link unlock` commands, which must be run on each node itself. */
export function nicUnlockCommands(
  { injections }: InjectionSchedule,
  core: readonly string[],
): { after: Ms; node: string; command: string }[] {
  const locked = new Set(
    injections.flatMap((injection) =>
      injection.do === 'ask' && injection.request.ask === 'link-lock' ? [injection.request.nic] : [],
    ),
  );
  return CLEANUP_AT_MS.slice(0, 2).flatMap((after) =>
    core.flatMap((node) => [...locked].map((nic) => ({ after, node, command: `link unlock ${nic}` }))),
  );
}

/**
 * Returns the commands that move each node's `mac: follow` networks (where the MAC moves with the addresses) back to
 * their primary NIC. A network stays on a standby if an operator put it there or `autoSwitchBack` is off. If a fault
 * dropped the frame that tests the moved MAC, the network also stays there without its MAC, and raises the
 * `mac-refused` alarm until it is moved back (docs/configuring/networks.md).
 */
export function primaryNicFailbackCommands(
  { injections }: InjectionSchedule,
  { scenario }: GeneratedCluster,
  core: readonly string[],
): { after: Ms; node: string; command: string }[] {
  const { nets, nodes } = scenario.cluster as {
    nets: Record<string, { mac?: string; autoSwitchBack?: boolean }>;
    nodes: Record<string, Record<string, { primary: string } | undefined>>;
  };
  const moved = new Set(
    injections.flatMap((injection) =>
      injection.do === 'ask' && injection.request.ask === 'link-switch' ? [injection.request.net] : [],
    ),
  );
  const followed = Object.entries(nets).flatMap(([name, { mac, autoSwitchBack }]) =>
    mac === 'follow' && (moved.has(name) || autoSwitchBack === false) ? [name] : [],
  );
  return CLEANUP_AT_MS.slice(1, 3).flatMap((after) =>
    core.flatMap((node) =>
      followed.flatMap((net) => {
        const home = nodes[node]?.[net]?.primary;
        return home === undefined ? [] : [{ after, node, command: `link switch --net ${net} --to ${home}` }];
      }),
    ),
  );
}

/**
 * Returns the steps that finish a rotation of the cluster key that was begun on the first node. The finish is forced,
 * because some nodes may not confirm the new key. It therefore comes late enough for the manually recovered nodes to
 * have received the key too.
 */
export function finishKeyRotationSteps(
  { injections }: InjectionSchedule,
  { nodes }: GeneratedCluster,
): { after: Ms; fault?: string; command?: string }[] {
  if (!injections.some((injection) => injection.do === 'command' && isKeyRotationStep(injection))) return [];
  const [first, ...others] = nodes;
  const copies = (after: Ms) => others.map((name) => ({ after, fault: `copy-key ${first!} ${name}` }));
  const finish = { after: ROTATION_FINISH_AT_MS, command: 'keygen --rotate --finish --force' };
  return [...copies(500), ...copies(MANUAL_RECOVERY_AT_MS + 6000), finish, ...copies(ROTATION_FINISH_AT_MS + 100)];
}

export function isKeyRotationStep(injection: Injection): boolean {
  if (injection.do === 'command') return injection.command.startsWith('keygen');
  return injection.do === 'inflict' && injection.fault.startsWith('copy-key');
}

/** Returns the time in which a repaired path proves that it has neither 1% loss nor periodic bursts. */
export const lossAlarmClearsMs = (cluster: Cluster): Ms => 4 * paceOf(cluster).windowMs;

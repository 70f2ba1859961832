/**
 * Brings a freshly started lab cluster into the state of the analyzed cluster, by running operator commands and
 * injecting faults.
 */

import type { ScenarioTestEnvironment } from '../../../drivers/lab.js';
import { parseFault, type Fault } from '../../../drivers/scenario/scenario.js';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { DISK_TEST_INTERVAL_MS } from '../../core/membership/peers/fitness-state.js';
import { FAILBACK_TIMEOUTS } from '../../core/placement/policies/failback.js';
import type { ActivityStatus } from '../../core/status.js';
import { describeReason } from '../../render/wording/reasons.js';
import { maxCheckDetectionMs } from '../invariant/bounds.js';
import { presentPortFaults } from './bonds.js';
import { reproducePackageBansInLab, reproduceFailoverCountsInLab } from './failures.js';
import type { FailingCheck, WhatIfSituation, DeviationsFromHealthyCluster } from './situation.js';

const POLL_INTERVAL_MS: Ms = 100;
/** The time allowed for the cluster to settle. At startup, nodes wait ten seconds for each other. */
const SETTLES_WITHIN_MS: Ms = 30_000;
const QUIET_FOR_MS: Ms = 1000;
/** The faults after which a node no longer reports its status. */
const SILENCING = ['stop', 'power-off'];

/** Reproduces the situation in the lab, and returns a description of everything that could not be reproduced. */
export async function reproduceClusterState(
  lab: ScenarioTestEnvironment,
  situation: WhatIfSituation,
): Promise<string[]> {
  const { cluster, deviations } = situation;
  const nodes = cluster.nodes.map(({ name }) => name);
  const awaited = cluster.packages.filter(({ enabled }) => enabled).map(({ name }) => name);
  const quiet = await settle(lab, nodes, cluster.timing.nodeTimeoutMs, awaited);
  const wrong = quiet ? [] : ['the simulated cluster did not reach a steady state after it started'];
  if (isFullyHealthy(deviations) && faultsToReproduce(situation).length === 0) return wrong;
  await reproducePackageBansInLab(lab, situation);
  wrong.push(...(await replayOperatorCommands(lab, situation)));
  await settle(lab, nodes, cluster.timing.nodeTimeoutMs);
  wrong.push(...reproduceFailoverCountsInLab(lab, situation));
  let living = nodes;
  for (const faultGroup of faultsToReproduce(situation)) {
    for (const fault of faultGroup) await lab.injectFault(parseFault(fault));
    living = living.filter(
      (node) => !faultGroup.some((fault) => SILENCING.some((verb) => fault === `${verb} ${node}`)),
    );
    // Wait until the failure is detected and handled, including the resulting change of voters.
    const checksMs = faultGroup[0]!.startsWith('service-off') ? maxHealthCheckDetectionMs(cluster) : 0;
    const testMs = faultGroup[0]!.startsWith('disk-') ? DISK_TEST_INTERVAL_MS : 0;
    await lab.runUntil(lab.now() + Math.max(4 * cluster.timing.nodeTimeoutMs, checksMs, testMs));
    await settle(lab, living, cluster.timing.nodeTimeoutMs);
  }
  return [...wrong, ...(await differences(lab, situation, living))];
}

/**
 * Returns whether the cluster is fully healthy, so that no fault or command needs to be reproduced in the simulation.
 * Which node is coordinator is ignored, because the start order reproduces that.
 */
function isFullyHealthy(deviations: DeviationsFromHealthyCluster): boolean {
  return Object.entries(deviations).every(
    ([key, value]: [string, DeviationsFromHealthyCluster[keyof DeviationsFromHealthyCluster]]) => {
      if (key === 'coordinator' || value === null || value === false) return true;
      return typeof value === 'object' && Object.keys(value).length === 0;
    },
  );
}

/** Runs the operator commands in the least disruptive order, while the cluster is still healthy. */
async function replayOperatorCommands(
  lab: ScenarioTestEnvironment,
  { cluster, deviations }: WhatIfSituation,
): Promise<string[]> {
  const [firstNode] = cluster.nodes.map(({ name }) => name);
  const wrong: string[] = [];
  const runCommand = async (node: string, ...command: string[]): Promise<void> => {
    const { code, stderr } = await lab.runCommand(node, command);
    if (code !== 0) wrong.push(`${node}: ${command.join(' ')}: ${stderr.trim()}`);
  };
  const status = await lab.status(firstNode!);
  for (const [name, node] of Object.entries(deviations.holders)) {
    if (status?.packages.find((pkg) => pkg.name === name)?.node !== node) {
      await runCommand(firstNode!, 'package', 'move', name, '--to', node);
    }
  }
  for (const name of deviations.stopped) await runCommand(firstNode!, 'package', 'halt', name);
  for (const name of deviations.disabled) await runCommand(firstNode!, 'package', 'disable', name);
  for (const { node, net, nic } of deviations.carried) {
    if (
      !isDown(
        deviations,
        node,
        cluster.nodes.find((one) => one.name === node)?.nets.find((one) => one.net === net)?.primary,
      )
    ) {
      await runCommand(node, 'link', 'switch', '--net', net, '--to', nic);
    }
  }
  for (const { node, nic } of deviations.locked) await runCommand(node, 'link', 'lock', nic);
  for (const node of deviations.halted) await runCommand(firstNode!, 'node', 'halt', node, '--force');
  for (const command of deviations.stilled ?? []) await runCommand(firstNode!, ...command);
  return wrong;
}

function isDown({ nics }: DeviationsFromHealthyCluster, node: string, nic: string | undefined): boolean {
  return nic !== undefined && `${node}.${nic}` in nics;
}

/**
 * Returns the faults to inject in order, with simultaneous faults in one group. The arbiter fails last, because a node
 * that still serves must have had its vote.
 */
export function faultsToReproduce({ deviations, wiring, bondPorts = [] }: WhatIfSituation): string[][] {
  const silent = [...deviations.lost, ...deviations.left];
  const nics = Object.entries(deviations.nics).filter(([nic]) => !silent.includes(nic.split('.')[0]!));
  const nicFaults = nics.map(([nic, reason]) => faultForNicReason(nic, reason));
  return [
    deviations.failingChecks.map(failingCheckFault),
    [...new Set([...presentPortFaults(bondPorts, wiring), ...nicFaults])],
    ...deviations.left.map((node) => [`stop ${node}`]),
    ...deviations.lost.map((node) => [`power-off ${node}`]),
    deviations.arbiterDead ? ['arbiter-off'] : [],
    deviations.providerFailing ? ['provider-fail'] : [],
    Object.entries(deviations.failedTests ?? {}).flatMap(([node, tests]) =>
      tests.includes('disk') ? `disk-read-only ${node}` : [],
    ),
  ].filter((faultGroup) => faultGroup.length > 0);
}

export function failingCheckFault({ node, package: name, nth }: FailingCheck): string {
  return `service-off ${node} ${name} ${nth}`;
}

/** A replica fails its leader check, and a weighted check may never have passed, although the service works. */
export function harmlessFaultsOf({ deviations }: WhatIfSituation): Fault[] {
  return deviations.failingChecks
    .filter(({ kind, isUnverified }) => kind === 'leader' || isUnverified)
    .map((check) => parseFault(failingCheckFault(check)));
}

/** Returns how long the checks of the cluster take at most to notice a change, and priorities to act on it. */
export function maxHealthCheckDetectionMs({ packages, timing }: Cluster): Ms {
  const all = packages.flatMap(({ checks = [] }) => checks);
  const hasWeights = all.some(({ weight }) => weight !== undefined);
  return maxCheckDetectionMs(all) + (hasWeights ? FAILBACK_TIMEOUTS * timing.nodeTimeoutMs : 0);
}

/** Returns the fault that makes a NIC go down for the given reason. */
function faultForNicReason(nic: string, reason: string): string {
  switch (reason) {
    case 'carrier':
      return `cut ${nic}`;
    case 'admin':
      return `admin-down ${nic}`;
    case 'missing':
      return `delete ${nic}`;
    case 'deaf':
      return `drop in ${nic}`;
    case 'mute':
      return `drop out ${nic}`;
    default:
      return `drop both ${nic}`;
  }
}

/** Waits until the cluster stops changing and the packages in `awaited` are running. Returns false if it keeps changing. */
async function settle(
  lab: ScenarioTestEnvironment,
  nodes: readonly string[],
  nodeTimeoutMs: Ms,
  awaited: readonly string[] = [],
): Promise<boolean> {
  const from = lab.now();
  const quietMs = Math.max(QUIET_FOR_MS, nodeTimeoutMs);
  let before = '';
  let since = from;
  while (lab.now() - from < SETTLES_WITHIN_MS + 10 * nodeTimeoutMs) {
    const statuses = await Promise.all(nodes.map((node) => lab.activityStatus(node)));
    const now = JSON.stringify(statuses.map((status) => (status === null ? null : statusFingerprint(status))));
    const busy = statuses.some((status) => status === null || isBusy(status, awaited));
    if (busy || now !== before) since = lab.now();
    before = now;
    if (lab.now() - since >= quietMs) return true;
    await lab.runUntil(lab.now() + POLL_INTERVAL_MS);
  }
  return false;
}

function isBusy({ nics, nets, membership, packages }: ActivityStatus, awaited: readonly string[]): boolean {
  if (nics.some(({ health }) => health === 'suspect') || nets.some(({ switching }) => switching)) return true;
  if (packages.some(({ state }) => state === 'starting' || state === 'halting')) return true;
  if (packages.some(({ provider }) => provider?.state === 'waiting')) return true;
  if (awaited.length === 0) return false;
  return (
    membership?.quorum !== true || packages.some(({ name, state }) => awaited.includes(name) && state !== 'running')
  );
}

function statusFingerprint({ nics, nets, peers, membership, packages, gate }: ActivityStatus): unknown {
  return [
    nics.map(({ health, reason }) => [health, reason]),
    nets.map(({ carrier }) => carrier),
    peers.map(({ health }) => health),
    [membership?.coordinator, membership?.role, membership?.voters, membership?.previousVoters],
    packages.map(({ state, node }) => [state, node]),
    gate,
  ];
}

async function differences(
  lab: ScenarioTestEnvironment,
  { deviations }: WhatIfSituation,
  living: readonly string[],
): Promise<string[]> {
  const status = living[0] === undefined ? null : await lab.status(living[0]);
  const wrong = Object.entries(deviations.holders).flatMap(([name, node]) => {
    const found = status?.packages.find((pkg) => pkg.name === name)?.node ?? null;
    return found === node ? [] : [`package ${name} runs on ${node}, but on ${found ?? 'no node'} in the simulator`];
  });
  for (const name of deviations.stopped) {
    if (status?.packages.find((pkg) => pkg.name === name)?.state !== 'halted') {
      wrong.push(`package ${name} is stopped, but it runs in the simulator`);
    }
  }
  for (const { node, package: name } of deviations.bans) {
    if (!status?.packages.find((pkg) => pkg.name === name)?.barred?.includes(node)) {
      wrong.push(`package ${name} is banned from ${node}, but the ban is missing in the simulator`);
    }
  }
  for (const [node, tests] of Object.entries(deviations.failedTests ?? {})) {
    for (const test of tests.filter((it) => it.endsWith('-route'))) {
      wrong.push(
        `${describeReason({ code: 'test-failed', node, test })}, so it could not serve remote clients, but it can in the simulator`,
      );
    }
  }
  const found = status?.membership?.coordinator ?? null;
  if (deviations.coordinator !== null && found !== deviations.coordinator) {
    wrong.push(
      `the coordinator is ${deviations.coordinator}, but in the simulator ${found === null ? 'there is none' : `it is ${found}`}`,
    );
  }
  return wrong;
}

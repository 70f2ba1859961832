/** Checks that the surviving nodes reach a steady state after the last fault (rules L1, L3, L11). */

import type { ScenarioTestEnvironment } from '../../../drivers/lab.js';
import { floatingAddresses } from '../../../drivers/scenario/floating.js';
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { ipFamily } from '../../base/ip.js';
import type { NodeStatus } from '../../core/status.js';
import { findMisdirectedAddresses } from './provider-assignment.js';

export interface ConvergenceProblem {
  name: 'L1' | 'L3' | 'L5' | 'L7' | 'L11';
  text: string;
  /** Marks an alarm about loss, which clears only after many probes have passed. */
  isLossAlarm?: true;
}

interface WrittenPackage {
  nodes?: string[];
  failover?: string;
  enabled?: boolean;
  dependsOn?: string | string[];
  excludes?: string | string[];
}

/** The alarms about past events, which stay active for a minute so that an operator sees them. */
const LINGERING_ALARMS: readonly string[] = ['gate-flushed', 'gate-slow', 'address-conflict', 'rival-manager'];
const LOSS_ALARMS: readonly string[] = ['link-degraded', 'path-degraded'];
/** The `failover` settings under which only an operator starts a package on another node. */
const MANUAL_FAILOVER: readonly unknown[] = ['manual', 'never'];

export function formatConvergenceProblem({ name, text }: ConvergenceProblem): string {
  return `${name}: ${text}`;
}

/**
 * Checks the surviving nodes in `core`, which are enough to serve. Rule L1: each package that may run on one of them is
 * up with all its addresses. Rule L3: the nodes agree, and if all nodes survive, no alarm remains.
 */
export async function findConvergenceProblems(
  lab: ScenarioTestEnvironment,
  scenario: Scenario,
  core: readonly string[],
): Promise<ConvergenceProblem[]> {
  const isWhole = Object.keys(scenario.topology.nodes).every((name) => core.includes(name));
  const found: ConvergenceProblem[] = [];
  for (const text of packagesDown(lab, scenario, core, isWhole)) found.push({ name: 'L1', text });
  for (const text of await guestsCutOff(lab, scenario, core)) found.push({ name: 'L1', text });
  for (const text of providerProblems(lab)) found.push({ name: 'L11', text });
  const statuses: NodeStatus[] = [];
  for (const name of core) {
    const status = await lab.status(name);
    if (status) statuses.push(status);
    else found.push({ name: 'L3', text: `${name} does not answer` });
  }
  for (const text of disagreements(statuses, core)) found.push({ name: 'L3', text });
  for (const text of stuck(statuses)) found.push({ name: 'L5', text });
  found.push(...(await findProgramProblems(lab, statuses)));
  if (!isWhole) return found;
  for (const text of nicsNotUp(statuses)) found.push({ name: 'L3', text });
  for (const { node, alarms } of statuses) {
    for (const { what, text } of alarms) {
      // A simulated service passes its leader check on every node unless a fault makes it a replica.
      if (!LINGERING_ALARMS.includes(what) && what !== 'several-leaders') {
        found.push({
          name: 'L3',
          text: `${node} has the alarm ${what}: ${text}`,
          ...(LOSS_ALARMS.includes(what) && { isLossAlarm: true }),
        });
      }
    }
  }
  return found;
}

function providerProblems(lab: ScenarioTestEnvironment): string[] {
  if (lab.name !== 'simulator') return [];
  const { network } = lab as SimulatorLab;
  const isBusy = (network.provider?.pendingClaims ?? 0) > 0;
  return [...findMisdirectedAddresses(network), ...(isBusy ? ['the provider has yet to carry out a claim'] : [])];
}

function packagesDown(
  lab: ScenarioTestEnvironment,
  scenario: Scenario,
  core: readonly string[],
  isWhole: boolean,
): string[] {
  const written = (scenario.cluster['packages'] ?? {}) as Record<string, WrittenPackage>;
  const floating = floatingAddresses(scenario);
  return Object.entries(written).flatMap(([name, pkg]) => {
    if (!mustRun(name, pkg, written, core, isWhole)) return [];
    const mine = floating.filter((candidate) => candidate.package === name);
    const holders = mine.map(({ address }) => lab.currentOwner(address));
    const unanswered = mine
      .filter((_, i) => holders[i] === null)
      .map(({ address }) => `no node answers for ${address} of package ${name}`);
    const nodes = new Set(holders.filter((holder) => holder !== null));
    return nodes.size > 1
      ? [...unanswered, `the virtual IPs of package ${name} are spread over ${[...nodes].join(' and ')}`]
      : unanswered;
  });
}

/**
 * Rule L1: a running package has all its programs, except scripts, which are not monitored. Rule L7: it has no process
 * on any other node.
 */
async function findProgramProblems(
  lab: ScenarioTestEnvironment,
  statuses: readonly NodeStatus[],
): Promise<ConvergenceProblem[]> {
  const found: ConvergenceProblem[] = [];
  for (const { node, packages } of statuses) {
    for (const { name, state, node: holder, programs } of packages) {
      if (programs === undefined) continue;
      const living = await lab.programs(node, name);
      const isHere = holder === node && state === 'running';
      if (!isHere && living > 0) {
        found.push({ name: 'L7', text: `package ${name} has left processes behind on ${node}` });
      }
      if (isHere && living < programs.filter(({ kind }) => kind !== 'script').length) {
        found.push({ name: 'L1', text: `only ${living} programs of package ${name} are running on ${node}` });
      }
    }
  }
  return found;
}

/** Checks that hosts behind a node's NAT can reach each running package, whichever node owns it. */
async function guestsCutOff(
  lab: ScenarioTestEnvironment,
  scenario: Scenario,
  core: readonly string[],
): Promise<string[]> {
  const wrong: string[] = [];
  for (const [guest, { gateway }] of Object.entries(scenario.topology.clients)) {
    if (gateway === undefined || !core.some((node) => hasAddress(scenario, node, gateway))) continue;
    const family = ipFamily(gateway);
    for (const { address } of floatingAddresses(scenario)) {
      if (ipFamily(address) === family && lab.currentOwner(address) !== null && !(await lab.reaches(guest, address))) {
        wrong.push(`${guest}, which is behind the gateway ${gateway}, cannot reach ${address}`);
      }
    }
  }
  return wrong;
}

function hasAddress({ cluster }: Scenario, node: string, address: string): boolean {
  const nets = (cluster['nodes'] as Record<string, Record<string, { address?: string | string[] }>>)[node] ?? {};
  return Object.values(nets).some((net) => [net.address ?? []].flat().some((one) => one.split('/')[0] === address));
}

/**
 * Returns whether the package must be running. If some nodes are down, packages with dependencies or exclusions may
 * have no valid placement.
 */
function mustRun(
  name: string,
  { nodes = [], failover, enabled, dependsOn, excludes }: WrittenPackage,
  all: Record<string, WrittenPackage>,
  core: readonly string[],
  isWhole: boolean,
): boolean {
  if (enabled === false || MANUAL_FAILOVER.includes(failover)) return false;
  if (!nodes.some((node) => core.includes(node))) return false;
  const excludesOthers = [excludes ?? []].flat().length > 0;
  const isExcluded = Object.values(all).some((other) => [other.excludes ?? []].flat().includes(name));
  const depends = [dependsOn ?? []].flat().length > 0;
  return isWhole || !(excludesOthers || isExcluded || depends);
}

/** Lists the NICs that are not up. After all faults are healed, that means that baton has stopped probing them. */
function nicsNotUp(statuses: readonly NodeStatus[]): string[] {
  return statuses.flatMap(({ node, nics }) =>
    nics.flatMap(({ name, health, reason }) =>
      health === 'up' ? [] : [`${node}.${name} is ${health} ${reason ?? ''}`.trimEnd()],
    ),
  );
}

function disagreements(statuses: readonly NodeStatus[], core: readonly string[]): string[] {
  const wrong: string[] = [];
  const differ = (what: string, of: (status: NodeStatus) => unknown): void => {
    const values = statuses.map((status) => `${status.node} ${String(of(status))}`);
    if (new Set(statuses.map((status) => String(of(status)))).size > 1) {
      wrong.push(`the nodes disagree about the ${what}: ${values.join(', ')}`);
    }
  };
  differ('coordinator', (status) => status.membership?.coordinator ?? 'none');
  differ('configuration revision', (status) => status.file?.id);
  differ('cluster state version', (status) => status.membership?.version);
  for (const { node, peers } of statuses) {
    for (const peer of peers) {
      if (core.includes(peer.node) && peer.health !== 'alive') {
        wrong.push(`${node} reports ${peer.node} as ${peer.health}`);
      }
    }
  }
  return wrong;
}

/** Lists the stuck states that only an operator could resolve. */
function stuck(statuses: readonly NodeStatus[]): string[] {
  const wrong: string[] = [];
  for (const { node, membership, file } of statuses) {
    // A node is `outdated` until one with the newer file returns. Rule L3 fails if such a node is among the survivors.
    if (file && file.state !== 'settled' && file.state !== 'outdated') {
      wrong.push(`revision ${file.number} is still in the state "${file.state}" on ${node}`);
    }
    if (membership?.previousVoters !== undefined) wrong.push(`${node} has not finished changing the set of voters`);
    // A node that was removed from the voters and runs again need not be a voter yet. Rule V1 adds it only once a third
    // node is there, because with two voters both would be required for a quorum.
    const isSecond = statuses.length === 2 && membership?.voters.length === 1;
    if (membership?.hasVote === false && !isSecond) {
      wrong.push(`${node} is not a voter (the voters are ${membership.voters.join(', ')})`);
    }
    // Test for false explicitly, because a cluster without packages does not use a quorum and reports no value.
    if (membership?.quorum === false) wrong.push(`${node} has no quorum: ${membership.waiting ?? ''}`);
  }
  return wrong;
}

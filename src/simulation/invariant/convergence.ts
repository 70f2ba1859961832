/** After the last blow: does what is left come to rest (L1, L3)? */
import { ipFamily } from '../../frame/ip.js';
import type { Lab } from '../../../drivers/lab.js';
import type { NodeStatus } from '../../status.js';
import { floatingAddresses } from '../floating.js';
import type { Scenario } from '../scenario.js';

export interface Unsettled {
  name: 'L1' | 'L3' | 'L5' | 'L7';
  text: string;
}

interface WrittenPackage {
  nodes?: string[];
  failover?: string;
  enabled?: boolean;
  dependsOn?: string | string[];
  excludes?: string | string[];
}

/** Alarms of what is over: they stand for a minute, so that somebody sees them. */
const TOLD_FOR_A_MINUTE: readonly string[] = ['gate-flushed', 'address-conflict', 'rival-manager'];
/** Nobody but an operator starts these elsewhere. */
const BY_HAND: readonly unknown[] = ['manual', 'never'];

export function showUnsettled({ name, text }: Unsettled): string {
  return `${name}: ${text}`;
}

/**
 * `core`: the nodes that are left, and can serve. L1: each package that may run on one of them is up there, with all its
 * addresses. L3: they agree; where they are all nodes no alarm remains, either.
 */
export async function unsettled(lab: Lab, scenario: Scenario, core: readonly string[]): Promise<Unsettled[]> {
  const isWhole = Object.keys(scenario.topology.nodes).every((name) => core.includes(name));
  const found: Unsettled[] = [];
  for (const text of packagesDown(lab, scenario, core, isWhole)) found.push({ name: 'L1', text });
  for (const text of await guestsCutOff(lab, scenario, core)) found.push({ name: 'L1', text });
  const said: NodeStatus[] = [];
  for (const name of core) {
    const status = await lab.status(name);
    if (status) said.push(status);
    else found.push({ name: 'L3', text: `${name} does not answer` });
  }
  for (const text of disagreements(said, core)) found.push({ name: 'L3', text });
  for (const text of stuck(said)) found.push({ name: 'L5', text });
  found.push(...(await programsAmiss(lab, said)));
  if (!isWhole) return found;
  for (const text of doubtfulNics(said)) found.push({ name: 'L3', text });
  for (const { node, alarms } of said)
    for (const { what, text } of alarms)
      if (!TOLD_FOR_A_MINUTE.includes(what)) found.push({ name: 'L3', text: `${node} has the alarm ${what}: ${text}` });
  return found;
}

function packagesDown(lab: Lab, scenario: Scenario, core: readonly string[], isWhole: boolean): string[] {
  const written = (scenario.cluster['packages'] ?? {}) as Record<string, WrittenPackage>;
  const floating = floatingAddresses(scenario);
  return Object.entries(written).flatMap(([name, one]) => {
    if (!mustRun(name, one, written, core, isWhole)) return [];
    const mine = floating.filter((candidate) => candidate.package === name);
    const holders = mine.map(({ address }) => lab.holder(address));
    const dark = mine
      .filter((_, i) => holders[i] === null)
      .map(({ address }) => `${name}: nobody answers for ${address}`);
    const nodes = new Set(holders.filter((holder) => holder !== null));
    return nodes.size > 1 ? [...dark, `${name} is on ${[...nodes].join(' and ')}`] : dark;
  });
}

/** L1: a package that runs has its programs, but for scripts, which nobody watches. L7: it has no process anywhere else. */
async function programsAmiss(lab: Lab, said: readonly NodeStatus[]): Promise<Unsettled[]> {
  const found: Unsettled[] = [];
  for (const { node, packages } of said)
    for (const { name, state, node: holder, programs } of packages) {
      if (programs === undefined) continue;
      const living = await lab.programs(node, name);
      const isHere = holder === node && state === 'running';
      if (!isHere && living > 0) found.push({ name: 'L7', text: `${name} has left processes on ${node}` });
      if (isHere && living < programs.filter(({ kind }) => kind !== 'script').length)
        found.push({ name: 'L1', text: `only ${living} programs of ${name} run on ${node}` });
    }
  return found;
}

/** What runs is there for those behind a node, too, whoever holds it. */
async function guestsCutOff(lab: Lab, scenario: Scenario, core: readonly string[]): Promise<string[]> {
  const wrong: string[] = [];
  for (const [guest, { gateway }] of Object.entries(scenario.topology.clients)) {
    if (gateway === undefined || !core.some((node) => hasAddress(scenario, node, gateway))) continue;
    const family = ipFamily(gateway);
    for (const { address } of floatingAddresses(scenario))
      if (ipFamily(address) === family && lab.holder(address) !== null && !(await lab.reaches(guest, address)))
        wrong.push(`${guest}, which is behind ${gateway}, does not reach ${address}`);
  }
  return wrong;
}

function hasAddress({ cluster }: Scenario, node: string, address: string): boolean {
  const nets = (cluster['nodes'] as Record<string, Record<string, { address?: string | string[] }>>)[node] ?? {};
  return Object.values(nets).some((net) => [net.address ?? []].flat().some((one) => one.split('/')[0] === address));
}

/** With some nodes dead there may be no place for packages that depend on others or shun them. */
function mustRun(
  name: string,
  { nodes = [], failover, enabled, dependsOn, excludes }: WrittenPackage,
  all: Record<string, WrittenPackage>,
  core: readonly string[],
  isWhole: boolean,
): boolean {
  if (enabled === false || BY_HAND.includes(failover)) return false;
  if (!nodes.some((node) => core.includes(node))) return false;
  const shuns = [excludes ?? []].flat().length > 0;
  const isShunned = Object.values(all).some((other) => [other.excludes ?? []].flat().includes(name));
  const depends = [dependsOn ?? []].flat().length > 0;
  return isWhole || !(shuns || isShunned || depends);
}

/** With all healed, a NIC that is not up is one of which nobody asks any more. */
function doubtfulNics(said: readonly NodeStatus[]): string[] {
  return said.flatMap(({ node, nics }) =>
    nics.flatMap(({ name, health, reason }) =>
      health === 'up' ? [] : [`${node}.${name} is ${health} ${reason ?? ''}`.trimEnd()],
    ),
  );
}

function disagreements(said: readonly NodeStatus[], core: readonly string[]): string[] {
  const wrong: string[] = [];
  const differ = (what: string, of: (status: NodeStatus) => unknown): void => {
    const values = said.map((status) => `${status.node} ${String(of(status))}`);
    if (new Set(said.map((status) => String(of(status)))).size > 1) wrong.push(`${what}: ${values.join(', ')}`);
  };
  differ('coordinator', (status) => status.membership?.coordinator ?? 'none');
  differ('revision of the cluster file', (status) => status.file?.id);
  differ('document', (status) => status.membership?.version);
  for (const { node, peers } of said)
    for (const peer of peers)
      if (core.includes(peer.node) && peer.health !== 'alive')
        wrong.push(`${node} says that ${peer.node} is ${peer.health}`);
  return wrong;
}

/** What only an operator could end. */
function stuck(said: readonly NodeStatus[]): string[] {
  const wrong: string[] = [];
  for (const { node, membership, file } of said) {
    if (file && file.state !== 'settled') wrong.push(`${node}: revision ${file.number} is not settled: ${file.state}`);
    if (membership?.previousVoters !== undefined) wrong.push(`${node}: the voters are being changed`);
    // One that was removed and runs again waits for a third (V1): of two voters both would be needed.
    const isSecond = said.length === 2 && membership?.voters.length === 1;
    if (membership?.hasVote === false && !isSecond) wrong.push(`${node} has no vote: ${membership.voters.join(', ')}`);
    // Without packages there is no quorum to have.
    if (membership?.quorum === false) wrong.push(`${node} has no quorum: ${membership.waiting ?? ''}`);
  }
  return wrong;
}

/** Finds the single points of failure that an audit reports, each with a suggested fix. */

import type { Cluster } from '../../base/cluster.js';
import { heartbeatCables } from '../../base/configured/heartbeat-cables.js';
import { isRoutedNet, pingTargetsOf } from '../../base/configured/routed.js';
import { storageFenceAgentNames } from '../../core/membership/fencing/exclusive.js';
import { isServiceFault, servicesLostIn, type AuditCaseResult } from './audit-case.js';
import { physicalNicName, type FailableComponent } from './components.js';
import { packagesUsingProvider, BGP_CHECK_ADVICE } from './routing.js';
import type { WhatIfSituation } from './situation.js';

export interface AuditFinding {
  /** The kind of component. `quorum` and `heartbeat` concern the cluster as a whole. */
  kind: FailableComponent['kind'] | 'quorum' | 'heartbeat';
  /** The name of the component, or the network names for a `heartbeat` finding. */
  name: string;
  text: string;
  /** The faults that each expose this single point of failure. */
  faults: string[];
  /** The packages or stationary addresses that go down when the component fails. */
  subjects: string[];
  cure: string;
}

export function findSinglePointsOfFailure(
  situation: WhatIfSituation,
  singles: readonly AuditCaseResult[],
): AuditFinding[] {
  return [
    ...servicesLost(situation, singles),
    ...heartbeatFindings(situation, singles),
    ...noArbiterFindings(situation.cluster),
  ];
}

/** Returns whether the simulated case reveals a single point of failure. A failed service is judged only by a limit or a comparison. */
export function revealsSinglePointOfFailure(caseResult: AuditCaseResult): boolean {
  return !isServiceFault(caseResult) && (servicesLostIn(caseResult).length > 0 || caseResult.twoHolders.length > 0);
}

function servicesLost(situation: WhatIfSituation, singles: readonly AuditCaseResult[]): AuditFinding[] {
  const byPart = new Map<string, AuditCaseResult[]>();
  for (const caseResult of singles) {
    if (!revealsSinglePointOfFailure(caseResult)) continue;
    const [{ kind, name }] = caseResult.parts as [AuditCaseResult['parts'][number]];
    byPart.getOrInsert(`${kind} ${name}`, []).push(caseResult);
  }
  return [...byPart.values()].map((caseResults) => {
    const [part] = caseResults[0]!.parts as [AuditCaseResult['parts'][number]];
    const subjects = [...new Set(caseResults.flatMap(servicesLostIn))];
    const twice = caseResults.flatMap(({ twoHolders }) => twoHolders);
    const [first] = twice;
    const lost = subjects.length > 0 ? `${subjects.join(', ')} ${subjects.length === 1 ? 'stays' : 'stay'} down` : '';
    const both = first ? `${first.nodes.join(' and ')} both answer for ${first.address} (split brain)` : '';
    return {
      kind: part.kind,
      name: part.name,
      text: `If ${componentLabel(part)} fails, ${[lost, both].filter(Boolean).join(', and ')}.`,
      faults: caseResults.map(({ faults }) => faults.join(', ')),
      subjects,
      cure: both && !lost ? splitBrainFix(situation.cluster) : suggestFix(situation, part, caseResults),
    };
  });
}

export function componentName({ kind, name }: { kind: FailableComponent['kind']; name: string }): string {
  return kind === 'serial line' ? name : `${kind} ${name}`;
}

/** Names a component in a sentence. `componentName` gives the short form for lists. */
function componentLabel({ kind, name }: { kind: FailableComponent['kind']; name: string }): string {
  const labels: Partial<Record<FailableComponent['kind'], string>> = {
    NIC: `interface ${name}`,
    card: `network card ${name}`,
    net: `network ${name}`,
    daemon: `batond on ${name}`,
    arbiter: `the ${name} arbiter`,
    target: `ping target ${name}`,
    'serial line': 'the serial line',
    'routing daemon': `the routing daemon on ${name}`,
    provider: "the provider's API",
  };
  return labels[kind] ?? `${kind} ${name}`;
}

const STANDBY_AND_TARGET_FIX = 'Add another standby node and a second ping target.';

const arbiterFix = ({ nodes }: Cluster): string =>
  `Add an arbiter: run "baton join ${nodes[0]!.name} --tie-breaker" on another machine, or set etcd or a shared disk under quorum.arbiter.`;

/** Returns the fix for a split brain, which happens because there is no tie-breaker or nothing fences the losing node. */
function splitBrainFix(cluster: Cluster): string {
  const { quorum, fence } = cluster;
  if (quorum === 'none') return arbiterFix(cluster);
  return fence === 'gate'
    ? 'Configure fenceAgents, so that baton can fence a node that stops responding.'
    : 'Set "fence: gate", or configure fenceAgents so that baton can fence a node that stops responding.';
}

/**
 * Returns the suggested fix for a component whose failure causes an outage, which is to add redundancy at the closest
 * point that lacks it.
 */
function suggestFix(
  situation: WhatIfSituation,
  part: AuditCaseResult['parts'][number],
  caseResults: readonly AuditCaseResult[],
): string {
  const { cluster, wiring, deviations } = situation;
  if (
    deviations.providerFailing &&
    packagesUsingProvider(cluster).some(({ name }) => caseResults.flatMap(servicesLostIn).includes(name))
  ) {
    return PROVIDER_FIX;
  }
  const dead = caseResults.flatMap(({ effects }) => effects).find(({ onDeadService }) => onDeadService);
  if (dead) return `Repair ${dead.after!}, where the service of package ${dead.subject} has failed.`;
  const routedFix = routedNetFix(situation, part);
  if (routedFix !== null) return routedFix;
  switch (part.kind) {
    case 'switch': {
      const { nets, nics } = wiring.switches[part.name]!;
      const needy = nodesWithout(cluster, nets, nics);
      if (needy.length === 0) return targetsFix(cluster, nets) ?? STANDBY_AND_TARGET_FIX;
      const hint =
        cluster.switches?.[part.name] === undefined
          ? ' If the interfaces are already on different switches, list them under "switches" in the configuration file.'
          : '';
      return `Give ${needy.join(' and ')} a standby interface on a switch other than ${part.name}.${hint}`;
    }
    case 'trunk':
    case 'NIC': {
      const nets = netsOfPart(situation, part);
      const bare =
        part.node === undefined ? [] : nodesWithout(cluster, nets, [part.name]).filter((name) => name === part.node);
      if (bare.length > 0) {
        return `Give ${part.node!} a standby interface on network ${nets.join(', ')}, connected to a different switch.`;
      }
      const otherwise =
        part.kind === 'trunk' ? `Add a second uplink in parallel with ${part.name}.` : STANDBY_AND_TARGET_FIX;
      return targetsFix(cluster, nets) ?? otherwise;
    }
    case 'card':
      return `Give ${part.node!} an interface on a different network card for network ${netsOfPart(situation, part).join(' or ')}.`;
    case 'node':
    case 'daemon': {
      if (cluster.nodes.length === 1) return 'Add a second node, and put the service in a package with a virtual IP.';
      const lost = new Set(caseResults.flatMap(servicesLostIn));
      return currentStateFix(situation, lost) ?? packagesFix(cluster, lost);
    }
    case 'arbiter':
      return 'Set "quorum: { onArbiterLoss: keep }", or add a node so that the nodes have a majority without the arbiter.';
    case 'target':
      return 'Add a second ping target to that network.';
    case 'net':
    case 'serial line':
      return SECOND_NET_FIX;
    case 'routing daemon':
      return BGP_CHECK_ADVICE;
    case 'provider':
      return PROVIDER_FIX;
    case 'service':
      return packagesFix(cluster, new Set([part.name]));
  }
}

const PROVIDER_FIX = "Restore access to the provider's API. To see the error, run baton status on the active node.";

/** Returns the fix for a link of a routed network, where a standby interface is impossible. */
function routedNetFix(situation: WhatIfSituation, part: AuditCaseResult['parts'][number]): string | null {
  const { cluster, wiring } = situation;
  if (part.kind !== 'switch' && part.kind !== 'NIC' && part.kind !== 'trunk') return null;
  const nets = part.kind === 'switch' ? wiring.switches[part.name]!.nets : netsOfPart(situation, part);
  const net = nets.find((name) => isRoutedNet(cluster, name));
  if (net === undefined) return null;
  const members = cluster.nodes.filter((node) => node.nets.some((own) => own.net === net));
  const nics = part.kind === 'switch' ? wiring.switches[part.name]!.nics : [];
  if (nodesWithout(cluster, [net], nics).length > 1) {
    return `Connect the nodes of network ${net} to different switches, or give each a bond that spans two switches.`;
  }
  const blind = members.filter(({ name }) => pingTargetsOf(cluster, name, net).length === 0).map(({ name }) => name);
  return blind.length > 0
    ? `Add a ping target, such as the node's gateway, to ${blind.join(' and ')} on network ${net}, so that baton can tell which nodes still reach the clients.`
    : `Make sure that the package can fail over to another node, or use a bond that spans two switches on network ${net}.`;
}

/** Returns the fix if the present state of the cluster keeps a package down, rather than its configuration. */
function currentStateFix({ cluster, deviations }: WhatIfSituation, lost: ReadonlySet<string>): string | null {
  const stopped = cluster.packages.find(
    ({ name, stopAfterMoves = Infinity }) => lost.has(name) && (deviations.failovers[name] ?? 0) >= stopAfterMoves,
  );
  if (stopped) {
    return `Package ${stopped.name} has reached its limit of failovers (stopAfterMoves). Run: baton package reset-failed ${stopped.name}`;
  }
  const failing = deviations.failingChecks.find((it) => it.kind === 'required' && lost.has(it.package));
  return failing
    ? `Repair ${failing.node}, where a required health check of package ${failing.package} is failing.`
    : null;
}

/** Returns the fix for packages that could not fail over to another node. */
function packagesFix(cluster: Cluster, lost: ReadonlySet<string>): string {
  const names = (which: (pkg: Cluster['packages'][number]) => boolean): string =>
    cluster.packages
      .filter((pkg) => lost.has(pkg.name) && which(pkg))
      .map(({ name }) => name)
      .join(', ');
  const lone = names((pkg) => pkg.nodes.length < 2);
  if (lone) return `Add a standby node to the "nodes" list of ${lone}.`;
  const bound = names(({ failover }) => failover === 'never' || failover === 'manual');
  if (bound) return `Set "failover: configured-node" for ${bound}. The current setting prevents automatic failover.`;
  if (needsArbiter(cluster)) return arbiterFix(cluster);
  const unguarded = names(
    ({ exclusive, onLeaseLoss, nodes }) =>
      exclusive === true &&
      onLeaseLoss !== 'reboot' &&
      nodes.some((node) => storageFenceAgentNames(cluster, node).length === 0),
  );
  if (unguarded) {
    return `Configure a fence agent that cuts power or storage, or set "onLeaseLoss: reboot" for ${unguarded}.`;
  }
  const heavy = names(({ nodes }) =>
    cluster.nodes.some(({ name, capacity }) => nodes.includes(name) && capacity !== undefined),
  );
  return heavy
    ? `Increase the capacity of the standby nodes of ${heavy}, or add another standby node.`
    : 'Add another standby node.';
}

/** Suggests adding ping targets. Returns null if all these networks already have one. */
function targetsFix({ nets: all }: Cluster, nets: readonly string[]): string | null {
  const blind = all.filter(({ name, targets }) => nets.includes(name) && targets.length === 0);
  if (blind.length === 0) return null;
  return `Add a ping target, such as the router, to network ${blind.map(({ name }) => name).join(', ')}, so that baton can tell which interfaces still reach the clients.`;
}

const SECOND_NET_FIX = 'Add a second private heartbeat network, with its own interfaces and its own switch.';

/** Returns the nodes that have no NICs other than `nics` on one of these networks, ignoring private heartbeat networks. */
function nodesWithout({ nodes, nets: all }: Cluster, nets: readonly string[], nics: readonly string[]): string[] {
  const serving = all.filter(({ name, heartbeat }) => nets.includes(name) && heartbeat !== 'private');
  return nodes
    .filter((node) =>
      node.nets.some(
        ({ net, primary, standby }) =>
          serving.some(({ name }) => name === net) &&
          [primary, ...standby].every((nic) => nics.includes(`${node.name}.${nic}`)),
      ),
    )
    .map(({ name }) => name);
}

function netsOfPart(
  { cluster, wiring }: WhatIfSituation,
  { kind, name, node }: AuditCaseResult['parts'][number],
): string[] {
  if (kind === 'trunk') {
    return wiring.segments
      .filter(({ bridges, hub }) => bridges.some(({ bridge }) => wiring.trunks[name]!.includes(`${bridge}-${hub}`)))
      .flatMap(({ nets }) => nets);
  }
  const nets = cluster.nodes.find((one) => one.name === node)?.nets ?? [];
  return nets
    .filter(({ primary, standby }) =>
      [primary, ...standby].some((nic) => `${node}.${kind === 'card' ? physicalNicName(nic) : nic}` === name),
    )
    .map(({ net }) => net);
}

function needsArbiter({ nodes, quorum }: Cluster): boolean {
  return nodes.length % 2 === 0 && quorum !== 'none' && quorum?.arbiter === undefined;
}

/**
 * Reports when one fault leaves only the public network to carry heartbeats, so that a second fault would partition
 * healthy nodes.
 */
function heartbeatFindings(
  { cluster, deviations }: WhatIfSituation,
  singles: readonly AuditCaseResult[],
): AuditFinding[] {
  const hasLine = cluster.nodes.every(({ serial }) => serial);
  if (cluster.nodes.length < 2 || cluster.packages.length === 0 || hasLine) return [];
  const paths = (kind: 'private' | 'public'): string[] =>
    cluster.nets.filter(({ heartbeat }) => heartbeat === kind).map(({ name }) => name);
  const privates = paths('private');
  const finding = (
    text: string,
    cure: string,
    caseResults: readonly AuditCaseResult[] = [],
    nets = privates,
  ): AuditFinding[] => [
    {
      kind: 'heartbeat',
      name: nets.join(', '),
      text,
      faults: caseResults.map(({ faults }) => faults.join(', ')),
      subjects: [],
      cure,
    },
  ];
  if (privates.length === 0) {
    const nets = paths('public');
    const text = `There is no private heartbeat network. ${nets.length > 0 ? `Heartbeats depend entirely on network ${nets.join(', ')}` : 'No network carries heartbeats'}.`;
    return finding(text, 'Add a network with "heartbeat: private" that has its own interfaces.', [], nets);
  }
  const downNics = cluster.nodes.flatMap(({ name, nets }) =>
    nets
      .filter(({ net }) => privates.includes(net))
      .flatMap(({ primary, standby }) => [primary, ...standby].map((nic) => `${name}.${nic}`))
      .filter((nic) => nic in deviations.nics),
  );
  const isBroken = (net: string): boolean =>
    cluster.nodes.some(({ name, nets }) =>
      nets.some(
        (one) => one.net === net && [one.primary, ...one.standby].every((nic) => downNics.includes(`${name}.${nic}`)),
      ),
    );
  const isDown = `${downNics.join(', ')} ${downNics.length === 1 ? 'is' : 'are'} down now`;
  const repair = `Repair ${downNics.join(', ')}.`;
  if (privates.every(isBroken)) {
    return finding(`${isDown}, so some heartbeats depend entirely on the public network.`, repair);
  }
  const showing = singles.filter(
    ({ rerouted, parts }) => rerouted.length > 0 && !['daemon', 'node', 'service'].includes(parts[0]!.kind),
  );
  if (showing.length === 0) return [];
  if (downNics.length > 0) {
    return finding(
      `${isDown}. After one more fault, heartbeats would depend entirely on the public network.`,
      repair,
      showing,
    );
  }
  // If the loss of a direct cable harms a service, `servicesLost` reports that.
  if (privates.length === 1 && heartbeatCables(cluster).length === 1) return [];
  const alone = 'heartbeats depend entirely on the public network.';
  if (privates.length === 1) {
    return finding(
      `There is only one private heartbeat network, ${privates[0]!}. If it fails, ${alone}`,
      SECOND_NET_FIX,
      showing,
    );
  }
  const all = privates.join(', ');
  const shared = showing.every(({ parts }) => parts[0]!.kind === 'card') ? 'network card' : 'switch';
  return finding(
    `A single fault can take down all private heartbeat networks (${all}). In that case, ${alone}`,
    `Move one of the networks ${all} to a different ${shared}.`,
    showing,
  );
}

function noArbiterFindings(cluster: Cluster): AuditFinding[] {
  if (cluster.quorum !== 'none' || cluster.nodes.length < 2 || cluster.packages.length === 0) return [];
  const names = cluster.nodes.map(({ name }) => name).join(' and ');
  return [
    {
      kind: 'quorum',
      name: 'none',
      text: `The cluster has no arbiter (tie-breaker). If ${names} lose contact with each other, both answer for the virtual IPs (split brain).`,
      faults: [],
      subjects: cluster.packages.map(({ name }) => name),
      cure: arbiterFix(cluster),
    },
  ];
}

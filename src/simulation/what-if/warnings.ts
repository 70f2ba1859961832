/** Collects the warnings of an audit other than single points of failure: failover plans and settings that conflict. */

import type { Cluster, Package } from '../../base/cluster.js';
import { packagesWithPrograms, programsInStartOrder } from '../../base/configured/package-programs.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import { SHARED_SWITCH_FIX } from '../../core/reporting/shared-switch.js';
import { describeReason } from '../../render/wording/reasons.js';
import type { AuditCaseResult } from './audit-case.js';
import { physicalNicName } from './components.js';
import { BGP_CHECK_ADVICE, packagesBlindToBgpSessions, packagesUsingProvider } from './routing.js';
import type { FailingCheck, WhatIfSituation } from './situation.js';

export function collectAuditWarnings(situation: WhatIfSituation, singles: readonly AuditCaseResult[]): string[] {
  const { cluster } = situation;
  return [
    ...downNow(situation),
    ...Object.entries(situation.deviations.failedTests ?? {}).flatMap(([node, tests]) =>
      tests.map((test) => `A readiness test is failing: ${describeReason({ code: 'test-failed', node, test })}.`),
    ),
    ...packagesBlindToBgpSessions(cluster).map(
      ({ name }) =>
        `Package ${name} checks that the routing daemon runs, but would stay on a node whose BGP sessions are down. ${BGP_CHECK_ADVICE}`,
    ),
    ...healthCheckWarnings(situation),
    ...recentFailures(situation),
    ...packagesWithPrograms(cluster).flatMap(unmonitoredWarnings),
    ...packagesUsingProvider(cluster).map(providerWarning),
    ...cyclicPlans(cluster),
    ...sharedByHeartbeats(situation),
    ...(situation.sharedSwitches ?? []).map(({ text }) => `${text}. ${SHARED_SWITCH_FIX}`),
    ...timeouts(cluster),
    ...evenHalves(cluster),
    ...movesForNic(situation, singles),
  ];
}

function healthCheckWarnings({ cluster, deviations }: WhatIfSituation): string[] {
  return cluster.packages.flatMap(({ name, nodes, checks }) => {
    if (checks === undefined) return [];
    const failing = (kind: FailingCheck['kind']): string =>
      deviations.failingChecks.flatMap((it) => (it.package === name && it.kind === kind ? [it.node] : [])).join(', ');
    const [required, optional, weighted] = [failing('required'), failing('optional'), failing('weighted')];
    return [
      required !== '' &&
        `A required health check of package ${name} is failing on ${required}, so the package cannot run there now.`,
      optional !== '' &&
        `A health check of package ${name} is failing on ${optional}, so the package fails over there only as a last resort.`,
      weighted !== '' &&
        `A weighted health check of package ${name} is failing on ${weighted}, which lowers the priority there.`,
      checks.some(({ leader }) => leader) &&
        `Package ${name} runs on the node that other software, such as Patroni, elects as its leader. If the leader's node or its batond fails, ${name} is down until that node returns or another leader is elected.`,
      nodes.length === 1 &&
        `Package ${name} has health checks but only one node, so a failed check cannot cause a failover.`,
    ].filter((text) => text !== false);
  });
}

function recentFailures({ cluster, deviations }: WhatIfSituation): string[] {
  return cluster.packages.flatMap(({ name, stopAfterMoves = Infinity }) => {
    const banned = deviations.bans.flatMap((it) => (it.package === name ? [it.node] : [])).join(', ');
    const advice = `To clear this, run: baton package reset-failed ${name}`;
    return [
      banned !== '' &&
        `A program of package ${name} has failed on ${banned}, so the package fails over there only as a last resort. ${advice}`,
      (deviations.failovers[name] ?? 0) >= stopAfterMoves &&
        `Package ${name} will not fail over, because it has reached its limit of failovers (stopAfterMoves: ${stopAfterMoves}). ${advice}`,
    ].filter((text) => text !== false);
  });
}

function providerWarning({ name }: Package): string {
  return `Every failover of package ${name} needs the provider's API. A failing API alone causes no outage, but after a failover, ${name} is down until the API works again.`;
}

function unmonitoredWarnings(pkg: Package): string[] {
  return programsInStartOrder(pkg).some(({ kind, commands }) => kind === 'service' || commands.monitor !== undefined)
    ? []
    : [
        `No program of package ${pkg.name} has a monitor command. If a program dies, baton will neither restart it nor move the package.`,
      ];
}

/**
 * Warns about circular failover plans, by following the first standby of each node's packages from node to node. A
 * cycle means that each node failure adds load to the next node.
 */
function cyclicPlans({ packages, nodes }: Cluster): string[] {
  const backupOf = new Map<string, string[]>();
  for (const { nodes: order } of packages) {
    if (order.length > 1) backupOf.getOrInsert(order[0]!, []).push(order[1]!);
  }
  const reported = new Set<string>();
  return nodes.flatMap(({ name }) => {
    const circle = findCycle(name, backupOf);
    const key = [...circle].sort().join(' ');
    if (circle.length === 0 || reported.has(key)) return [];
    reported.add(key);
    const ring = [...circle, circle[0]!].join(' → ');
    return [
      `These nodes are standbys for each other (${ring}). Make sure that each one has enough capacity for its own packages and those that can fail over to it.`,
    ];
  });
}

function findCycle(start: string, backupOf: ReadonlyMap<string, readonly string[]>): string[] {
  const paths: string[][] = [[start]];
  for (let path = paths.shift(); path !== undefined; path = paths.shift()) {
    for (const next of backupOf.get(path.at(-1)!) ?? []) {
      if (next === start) return path;
      if (!path.includes(next)) paths.push([...path, next]);
    }
  }
  return [];
}

/**
 * Warns about heartbeat networks that would fail together. A shared switch is not reported if the audit only assumed
 * it, because the wiring is unknown.
 */
function sharedByHeartbeats({ cluster, wiring }: WhatIfSituation): string[] {
  const carrying = cluster.nets.filter(({ heartbeat }) => heartbeat !== undefined).map(({ name }) => name);
  const switches = Object.entries(wiring.switches).flatMap(([name, { nets }]) => {
    const both = nets.filter((net) => carrying.includes(net));
    return both.length > 1 && cluster.switches?.[name] !== undefined
      ? [
          `The heartbeat networks ${both.join(' and ')} share the switch ${name}, so they fail together if that switch fails.`,
        ]
      : [];
  });
  const nics = cluster.nodes.flatMap((node) =>
    node.nets.flatMap((nodeNet, i) =>
      node.nets.slice(i + 1).flatMap((other) => {
        if (![nodeNet, other].every(({ net }) => carrying.includes(net))) return [];
        const cards = [other.primary, ...other.standby].map(physicalNicName);
        const shared = [nodeNet.primary, ...nodeNet.standby].map(physicalNicName).find((card) => cards.includes(card));
        return shared === undefined
          ? []
          : [
              `The heartbeat networks ${nodeNet.net} and ${other.net} share the physical interface ${node.name}.${shared}, so they fail together if that interface fails.`,
            ];
      }),
    ),
  );
  return [...switches, ...nics];
}

/** Warns about timing settings that are valid individually but conflict with each other. */
function timeouts({ timing, nets, nodes, packages, quorum, fenceAgents }: Cluster): string[] {
  const { pollMs, pollMisses, nodeTimeoutMs } = timing;
  const show = formatConfigDuration;
  // Detecting a failed NIC takes one missed poll, followed by `pollMisses` polls at four times the normal rate.
  const foundMs = pollMs + (pollMisses * pollMs) / 4;
  const found: string[] = [];
  const onlyPublic = nets.filter(({ heartbeat }) => heartbeat === 'private').length === 0;
  const mayHaveStandby = nets.some(({ routed }) => !routed);
  if (packages.length > 0 && nodes.length > 1 && onlyPublic && mayHaveStandby && foundMs > nodeTimeoutMs) {
    found.push(
      `Detecting an interface that drops traffic takes ${show(foundMs)} (poll, pollMisses), but a node is declared offline after ${show(nodeTimeoutMs)} (nodeTimeout). Packages will move to another node before the standby interface is tried. Increase nodeTimeout or reduce poll.`,
    );
  }
  for (const { name, upDelayMs, flapWindowMs } of nets.filter(({ routed }) => !routed)) {
    if (upDelayMs < foundMs) {
      found.push(
        `On network ${name}, upDelay (${show(upDelayMs)}) is shorter than the time needed to detect a failed interface (${show(foundMs)}). Addresses can move back to an interface that is still faulty. Increase upDelay.`,
      );
    }
    if (flapWindowMs <= upDelayMs) {
      found.push(
        `On network ${name}, flapWindow (${show(flapWindowMs)}) is not longer than upDelay (${show(upDelayMs)}), so baton can never detect a flapping link. Increase flapWindow.`,
      );
    }
  }
  if (typeof quorum === 'object' && quorum.arbiter !== undefined && quorum.startWaitMs < 2 * nodeTimeoutMs) {
    found.push(
      `startWait (${show(quorum.startWaitMs)}) is less than twice nodeTimeout (${show(2 * nodeTimeoutMs)}), so a node that boots slightly earlier than the others forms the cluster without them. Increase startWait.`,
    );
  }
  for (const { timeoutMs } of fenceAgents) {
    if (timeoutMs < nodeTimeoutMs) {
      found.push(
        `The timeout of a fence agent (${show(timeoutMs)}) is shorter than nodeTimeout (${show(nodeTimeoutMs)}), so baton may give up before a slow fence device answers. Increase the agent's timeout.`,
      );
    }
  }
  for (const { name, movesWindowMs } of packages) {
    if (movesWindowMs < 10 * nodeTimeoutMs) {
      found.push(
        `The movesWindow of package ${name} (${show(movesWindowMs)}) is less than ten times nodeTimeout (${show(10 * nodeTimeoutMs)}). That is too short for the movesMax limit to stop repeated failbacks, and the delay between repeated failovers is at most ${show(movesWindowMs)}. Increase movesWindow.`,
      );
    }
  }
  return found;
}

function evenHalves({ nodes, packages, quorum }: Cluster): string[] {
  const hasArbiter = typeof quorum === 'object' && quorum.arbiter !== undefined;
  if (packages.length === 0 || nodes.length < 4 || nodes.length % 2 !== 0 || hasArbiter) return [];
  return [
    `The cluster has ${nodes.length} nodes and no arbiter (tie-breaker). If a network partition splits it into equal halves, neither half has quorum and all packages stop. Add an arbiter.`,
  ];
}

/** Warns where a NIC failure moves a package off a healthy node because the node has no standby NIC. */
function movesForNic({ cluster }: WhatIfSituation, singles: readonly AuditCaseResult[]): string[] {
  const nics = singles.flatMap(({ parts: [part], effects }) =>
    part!.kind === 'NIC' &&
    effects.some(
      ({ before, after, forGood }) => !forGood && before === part!.node && after !== null && after !== before,
    )
      ? [part!.name]
      : [],
  );
  return [...new Set(nics)].flatMap((nic) => {
    const [node] = nic.split('.');
    const nets = cluster.nodes.find(({ name }) => name === node)?.nets ?? [];
    // Skip a NIC that has standbys. They must already be down, which is reported separately and is not a flaw in the
    // configuration. A routed network cannot have any.
    const own = nets.find(({ primary, standby }) => nic === `${node}.${primary}` && standby.length === 0);
    return own === undefined || isRoutedNet(cluster, own.net)
      ? []
      : [
          `If ${nic} fails, packages must move to another node, because ${node!} has no other interface on network ${own.net}. Add a standby interface to avoid this failover.`,
        ];
  });
}

/** Warns about components that are down now, because the rest of the audit assumes that they stay down. */
function downNow({ deviations }: WhatIfSituation): string[] {
  const down = [
    ...[...deviations.lost, ...deviations.left].map((name) => `node ${name}`),
    ...Object.keys(deviations.nics),
  ];
  if (deviations.arbiterDead) down.push('the arbiter');
  if (deviations.providerFailing) down.push("the provider's API");
  return down.length === 0
    ? []
    : [
        `These components are down now: ${down.join(', ')}. The audit assumes that they stay down. Repair them, then run the audit again.`,
      ];
}

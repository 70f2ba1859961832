/** Reports the verdict on each package that is not fully served. Packages with the same cause and fix share one finding. */

import type { NodeStatus } from '../../core/status.js';
import { catalogEntry } from '../alarm/catalog.js';
import {
  lostQuorumPhrase,
  serviceLabel,
  serviceSentence,
  serviceStates,
  type Availability,
  type ServiceState,
} from '../alarm/service-state.js';
import { abbreviateList } from '../text/words.js';
import { createFact, type Fact } from './fact.js';
import type { Finding, PackageCause, Topic } from './finding.js';
import { knownNics } from './interface-findings.js';
import { findPackageCause, verdictFacts } from './package-cause.js';

/** Returns the verdicts. Only the active node knows a package's programs, so its report is used if it shows a fault. */
export function bestKnownServiceStates(status: NodeStatus, peerReports: readonly NodeStatus[]): ServiceState[] {
  const faults = peerReports.flatMap((report) =>
    // A report can be a second old, so a start or stop that it shows may have finished since.
    serviceStates(report).filter(
      ({ node, severity, cause }) => node === report.node && severity && cause !== 'changing',
    ),
  );
  return serviceStates(status).map((own) =>
    own.state === 'up' ? (faults.find(({ name, node }) => name === own.name && node === own.node) ?? own) : own,
  );
}

/** An enabled package that is not running is reported even if an operator stopped it, so that exit code 0 means "serving". */
export function packageFindings(
  status: NodeStatus,
  reports: readonly NodeStatus[],
  services: readonly ServiceState[],
): Finding[] {
  const nics = knownNics(status, reports);
  const allAlarms = reports.flatMap((report) =>
    report.alarms.map((alarm) => {
      const name = catalogEntry(alarm.what).isAboutPackage ? alarm.about.package : undefined;
      return { ...alarm, report, name };
    }),
  );
  const groups = new Map<string, { cause: PackageCause; members: ServiceState[]; dependsOn: string[] }>();
  const examined = new Map<string, string>();
  for (const [i, pkg] of status.packages.entries()) {
    const service = services[i]!;
    if (service.severity === null && (!pkg.enabled || pkg.state === 'running')) continue;
    const alarms = allAlarms.filter(({ name }) => name === undefined || name === pkg.name);
    const cause = findPackageCause({ status, pkg, service, nics, alarms });
    const dependsOn = pkg.obstacle?.dependsOn ?? [];
    const verdict = JSON.stringify(verdictFacts(pkg, service));
    // The daemon examines only the first few packages. The others join the one that has the same verdict.
    const key =
      (pkg.obstacle ? undefined : examined.get(verdict)) ??
      JSON.stringify([service.state, service.severity, cause.facts, cause.fix, dependsOn]);
    if (
      pkg.obstacle &&
      !cause.fix?.requests?.some((it) => 'package' in it && it.package === pkg.name) &&
      pkg.state !== 'unclean'
    ) {
      examined.set(verdict, key);
    }
    groups.getOrInsert(key, { cause, members: [], dependsOn }).members.push(service);
  }
  const running = new Set(status.packages.flatMap(({ name, state }) => (state === 'running' ? name : [])));
  const ordered = [...groups.values()].sort(
    (a, b) => Number(b.members[0]!.state === 'down') - Number(a.members[0]!.state === 'down'),
  );
  return ordered.map(({ cause: { why, facts: _facts, ...advice }, members, dependsOn }) => ({
    ...describeGroup(status, members, why.join('; ')),
    ...advice,
    causedBy: dependsOn.filter((name) => !running.has(name)).map((name): Topic => `package ${name}`),
  }));
}

const EFFECTS: Readonly<Record<Availability, (labels: string) => string>> = {
  up: (labels) => `No outage of ${labels} is known.`,
  degraded: (labels) => `Some clients cannot reach ${labels}.`,
  down: (labels) => `Clients cannot reach ${labels}.`,
  stopped: (labels) => `Clients cannot reach ${labels}.`,
  unknown: (labels) => `This node cannot tell whether clients can reach ${labels}.`,
};

function effectOf({ state, severity, doubt, cause }: ServiceState, labels: string): string {
  if (doubt === 'clients-answered') {
    return `Clients get answers from ${labels}, which may be errors unless the check is wrong.`;
  }
  if (state === 'degraded' && severity === 'warning' && cause === 'network') {
    return `Clients of ${labels} are affected, because some of their packets are lost.`;
  }
  return EFFECTS[state === 'degraded' && severity === 'warning' ? 'up' : state](labels);
}

function packageFact(status: NodeStatus, service: ServiceState): Fact {
  const { name, state, severity } = service;
  const kind = `package-${state === 'up' ? 'unknown' : state}` as const;
  return {
    ...createFact(status.node, kind, { package: name, node: service.node ?? undefined }, serviceSentence(service)),
    severity: severity ?? 'warning',
    isOrdered: severity === null,
    service,
  };
}

function describeGroup(status: NodeStatus, members: readonly ServiceState[], reason: string): Finding {
  const first = members[0]!;
  const subject = members.length === 1 ? `Package ${first.name} is` : `${members.length} packages are`;
  const state = first.state === 'unknown' ? 'in an unknown state' : first.state;
  const alike = members.map((member) => packageFact(status, { ...member, reason }));
  return {
    ...alike[0]!,
    alike,
    title: first.cause === 'quorum' ? `Node ${status.node} ${lostQuorumPhrase(status)}` : `${subject} ${state}`,
    text: members.length === 1 ? alike[0]!.text : `${subject} ${state === 'down' ? 'DOWN' : state}: ${reason}.`,
    effect: effectOf(first, abbreviateList(members.map(serviceLabel))),
    packages: members.map(({ name }) => name),
  };
}

/** Returns one sentence for each reason why the probes cannot confirm that clients reach a running package. */
export function unverifiedNotes({ packages }: NodeStatus): string[] {
  const byReason = new Map<string, string[]>();
  for (const { name, state, reachability } of packages) {
    if (state === 'running' && reachability?.state === 'unverified') {
      byReason.getOrInsert(reachability.text, []).push(name);
    }
  }
  return [...byReason].map(
    ([reason, names]) => `The reachability of ${abbreviateList(names)} is not verified: ${reason}.`,
  );
}

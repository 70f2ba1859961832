/** Determines when a node could not have served a package, from the injected faults and from the processes of its programs. */

import type { FaultInterval, ProgramInterval, ScenarioTestEnvironment } from '../../../drivers/lab.js';
import { allParsedClusters } from '../../../drivers/scenario/parsed-cluster.js';
import type { Fault, Scenario } from '../../../drivers/scenario/scenario.js';
import { LAB_PROGRAM } from '../../../drivers/scenario/stand-ins.js';
import { clientPortsOf } from '../../../drivers/simulator/clients/service-ports.js';
import type { Package, PackageProgram } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import { findPackage } from '../../base/lookup.js';
import { checkRunsOn } from '../../core/health/checks/check.js';
import { testsService } from '../../core/placement/candidates/priorities.js';
import { periodsWhere, type Period } from './periods.js';

export function deadServicePeriods(faults: readonly FaultInterval[], pkg: Package, node: string): Period[] {
  const stops = faults.flatMap(({ fault, fromMs, toMs }) =>
    fault.fault === 'service-off' && fault.node === node && fault.package === pkg.name
      ? { nth: fault.nth, fromMs, toMs }
      : [],
  );
  return periodsWhere(stops, (active) => isServiceDead(pkg, node, active));
}

/**
 * Each failure is that of the n-th health check on the node, or of the whole service. As in `baton status`, weighted checks show an
 * outage only if every check of the service fails.
 */
function isServiceDead(
  { checks = [] }: Package,
  node: string,
  failures: readonly { nth: number | undefined }[],
): boolean {
  const numbers = failures.map(({ nth }) => nth);
  if (numbers.includes(undefined)) return true;
  const failing = checks.filter((check, i) => numbers.includes(i + 1) && checkRunsOn(check, node));
  const ofService = checks.filter((check) => testsService(check, node));
  return (
    failing.some(({ weight }) => weight === undefined) ||
    (ofService.length > 0 && ofService.every((check) => failing.includes(check)))
  );
}

/** Returns the periods in which a fault keeps every client away from the node's service on this address. */
export function blockedPeriods(
  faults: readonly FaultInterval[],
  pkg: Package,
  node: string,
  address: string,
): Period[] {
  return faults.filter(({ fault }) => 'node' in fault && fault.node === node && blocksClients(fault, pkg, address));
}

function blocksClients(fault: Fault, pkg: Package, address: string): boolean {
  const ports = clientPortsOf(pkg).map(({ port }) => port);
  if (fault.fault === 'block-port') return ports.includes(fault.port) && (fault.address ?? address) === address;
  if (fault.fault === 'unbind-port') return ports.includes(fault.port);
  if (fault.fault !== 'unbind-service') return fault.fault === 'block-service';
  return ports.length > 0 || pkg.checks !== undefined || programsInStartOrder(pkg).length > 0;
}

/** Returns the periods in which fewer than `expected` programs of the package were up on the node. */
export function missingProgramPeriods(
  programs: readonly ProgramInterval[],
  name: string,
  node: string,
  expected: number,
): Period[] {
  const own = programs.filter((it) => it.node === node && it.package === name);
  return periodsWhere(own, (up) => new Set(up.map(({ program }) => program)).size < expected);
}

/** Returns how many programs of the package the lab can observe, whichever of the scenario's configurations is active. */
export function expectedProgramCount(lab: ScenarioTestEnvironment['name'], scenario: Scenario, name: string): number {
  const observesAll = lab === 'simulator' || scenario.clusterFile !== undefined;
  // A program of another user cannot leave the file by which the kernel lab knows that it has started.
  const isObserved = ({ commands, user }: PackageProgram): boolean =>
    observesAll || (commands.start[0] === LAB_PROGRAM && user === undefined);
  const counts = allParsedClusters(scenario)
    .flatMap((cluster) => findPackage(cluster, name) ?? [])
    .map((pkg) => programsInStartOrder(pkg).filter(isObserved))
    .map(({ length }) => length);
  return counts.length === 0 ? 0 : Math.min(...counts);
}

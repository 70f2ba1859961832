/**
 * Checks that this host can run the programs and health checks of the packages that may move to it, so that problems
 * show up before a failover.
 */

import { expectedRefusalOf, whyProgramCannotRun } from '../../../drivers/agent/expected-refusal.js';
import { programPathOnThisHost } from '../../../drivers/agent/program-path.js';
import type { Cluster, ClusterNode, Package } from '../../base/cluster.js';
import { commandOfCheck } from '../../base/configured/check-kinds.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import { hooksOnNode } from '../../base/model/hook.js';
import { configuredChecks } from '../../config/configured-checks.js';
import { shellWord } from '../../config/shell-quote.js';
import { prerequisiteDigest, packagePrerequisites, describePrerequisite } from '../prerequisites.js';
import { checkMountUnits } from './mount-units.js';
import { noexecFix } from './noexec-fix.js';
import { checkOcfResource } from './ocf-readiness.js';
import type { ProgramFinding } from './program-finding.js';
import { checkProviderCommands } from './provider-readiness.js';
import { checkPackageRoutes } from './route-readiness.js';
import { checkBootMounts, checkWatchdogDevice } from './storage-readiness.js';
import { checkSystemdUnits } from './unit-readiness.js';

export type { ProgramFinding };
export { whyProgramCannotRun };

export async function checkPackagePrograms(cluster: Cluster, self: ClusterNode): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  const mine = cluster.packages.filter(({ nodes }) => nodes.includes(self.name));
  for (const pkg of mine) {
    found.push(
      ...checkCommandPermissions(pkg, self),
      ...(await checkMissingPrerequisites(pkg)),
      ...checkBootMounts(pkg),
      ...checkProviderCommands(pkg),
      ...(await checkPackageRoutes(cluster, self, pkg)),
    );
    for (const program of programsInStartOrder(pkg)) {
      if (program.kind === 'ocf') found.push(...(await checkOcfResource(pkg, program)));
    }
  }
  found.push(...(await checkSystemdUnits(mine)), ...(await checkMountUnits(cluster, self)));
  if (mine.some(({ onLeaseLoss }) => onLeaseLoss === 'reboot')) {
    found.push(...checkWatchdogDevice(cluster.watchdog!.device));
  }
  return found;
}

/**
 * Checks the permissions of the commands that run as root. command-readiness.ts verifies the commands that run as
 * another user.
 */
function checkCommandPermissions(pkg: Package, self: ClusterNode): ProgramFinding[] {
  const paths = [
    ...packagePrerequisites(pkg).flatMap(({ kind, name, user }) =>
      kind === 'command' && user === undefined ? programPathOnThisHost(name) : [],
    ),
    ...configuredChecks(pkg).flatMap(({ target, nodes = pkg.nodes }) => {
      const run = commandOfCheck(target);
      return run !== null && run.user === undefined && nodes.includes(self.name) ? run.command[0]! : [];
    }),
    ...(pkg.onDrain?.slice(0, 1) ?? []),
    ...hooksOnNode(pkg, self.name).flatMap(({ command, user }) => (user === undefined ? command[0]! : [])),
  ];
  return [...new Set(paths)].flatMap((path): ProgramFinding[] => {
    const refusal = expectedRefusalOf(path);
    if (refusal === null) return [];
    const fix = noexecFix(refusal) ?? `${path} must be an executable file that only root can change`;
    return [{ severity: 'error', text: `a command of package ${pkg.name} cannot be run: ${refusal.text}`, fix }];
  });
}

async function checkMissingPrerequisites(pkg: Package): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  for (const need of packagePrerequisites(pkg)) {
    if (need.kind === 'command' || need.kind === 'unit' || (await prerequisiteDigest(need)) !== null) continue;
    const fix =
      need.kind === 'user'
        ? 'create the user with the same UID and GID on all nodes'
        : `run: mkdir -p ${shellWord(need.name)}`;
    found.push({
      severity: 'error',
      text: `${describePrerequisite(need)}, which package ${pkg.name} needs, does not exist on this host`,
      fix,
    });
  }
  return found;
}

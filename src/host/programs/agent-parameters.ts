/** Finds the parameters that work under Pacemaker, but not under baton. */

import { isProgramInPath } from '../../../drivers/program.js';
import type { Package, PackageProgram } from '../../base/cluster.js';
import { addressesIn } from './absent-address.js';
import { findFirstListen } from './apache-config.js';
import type { ProgramFinding } from './program-finding.js';

/** Without the parameter `implementation`, the agent chooses the first one whose program is installed. */
const ISCSI_PROGRAMS = { iet: 'ietadm', tgt: 'tgtadm', lio: 'lio_node', 'lio-t': 'targetcli' };

export function checkAgentParameters(
  pkg: Package,
  program: PackageProgram,
  isInstalled: (name: string) => boolean = isProgramInPath,
): ProgramFinding[] {
  const { type, parameters } = program.ocf!;
  if (type === 'iSCSILogicalUnit') return checkDiskIdentity(parameters, isInstalled);
  return type === 'apache' ? checkStatusUrl(pkg, program, parameters) : [];
}

/** The agent takes only the first 16 characters of `OCF_RESOURCE_INSTANCE`, which the disks of one package can share. */
function checkDiskIdentity(
  parameters: Readonly<Record<string, string>>,
  isInstalled: (name: string) => boolean,
): ProgramFinding[] {
  const implementation =
    parameters['implementation'] ?? Object.entries(ISCSI_PROGRAMS).find(([, name]) => isInstalled(name))?.[0];
  // LIO does not support `scsi_id`.
  const needed = implementation === 'lio' || implementation === 'lio-t' ? ['scsi_sn'] : ['scsi_id', 'scsi_sn'];
  const missing = needed.filter((name) => !parameters[name]).join(' and ');
  if (missing === '') return [];
  return [
    {
      severity: 'warning',
      text: `the agent derives ${missing} from OCF_RESOURCE_INSTANCE, so the disk gets another identity than under Pacemaker, and two disks can get the same`,
      fix: `set ${missing} for each disk, and keep the values that its initiators already see`,
    },
  ];
}

/** The agent's start waits for its status page, while the virtual IPs wait for that start. */
function checkStatusUrl(
  pkg: Package,
  { deferred }: PackageProgram,
  { statusurl, configfile }: Readonly<Record<string, string | undefined>>,
): ProgramFinding[] {
  if (pkg.answers === 'in-order' || deferred) return [];
  const url = statusurl || `http://${findFirstListen(configfile) ?? 'localhost'}`;
  if (!URL.canParse(url)) return [];
  const [host] = addressesIn(new URL(url).hostname);
  if (!pkg.resources.some((it) => it.kind === 'address' && it.address.address === host)) return [];
  const source = statusurl
    ? 'statusurl has'
    : "the agent takes its status URL from Apache's first Listen directive, which has";
  return [
    {
      severity: 'warning',
      text: `${source} the virtual IP ${host}, and that address does not answer until the agent has started, so the start never succeeds`,
      fix:
        pkg.drainMs === undefined
          ? `set "answers: in-order" on package ${pkg.name}`
          : 'let Apache listen on 127.0.0.1 too, and use that address in statusurl',
    },
  ];
}

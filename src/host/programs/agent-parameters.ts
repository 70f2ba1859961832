/** Finds the parameters that work under Pacemaker, but not under baton. The functions are pure. */
import type { Package, PackageProgram } from '../../config/cluster.js';
import { addressesIn } from './absent-address.js';
import type { ProgramFinding } from './program-finding.js';

export function checkAgentParameters(pkg: Package, program: PackageProgram): ProgramFinding[] {
  const { type, parameters } = program.ocf!;
  if (type === 'iSCSILogicalUnit') return checkDiskIdentity(parameters);
  return type === 'apache' ? checkStatusUrl(pkg, program, parameters['statusurl'] ?? '') : [];
}

/** The agent takes only the first 16 characters of `OCF_RESOURCE_INSTANCE`, which the disks of one package can share. */
function checkDiskIdentity(parameters: Readonly<Record<string, string>>): ProgramFinding[] {
  const missing = ['scsi_id', 'scsi_sn'].filter((name) => !parameters[name]).join(' and ');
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
function checkStatusUrl(pkg: Package, { deferred }: PackageProgram, url: string): ProgramFinding[] {
  if (pkg.answers === 'in-order' || deferred || !URL.canParse(url)) return [];
  const [host] = addressesIn(new URL(url).hostname);
  if (!pkg.resources.some((it) => it.kind === 'address' && it.address.address === host)) return [];
  return [
    {
      severity: 'warning',
      text: `statusurl has the virtual IP ${host}, which does not answer until the agent has started, so the start never succeeds`,
      fix:
        pkg.drainMs === undefined
          ? `set "answers: in-order" on package ${pkg.name}`
          : 'let Apache listen on 127.0.0.1 too, and use that address in statusurl',
    },
  ];
}

/**
 * Checks what this host needs in order to run a scenario on its kernel. That includes whether this process may create
 * its own network namespaces.
 */

import { existsSync } from 'node:fs';
import { runToolSync } from '../host-tool.js';
import type { LabUnavailableReason } from '../lab.js';
import { isProgramInPath } from '../program.js';
import { scenarioFaults } from '../scenario/scenario-faults.js';
import type { Scenario } from '../scenario/scenario.js';
import { withStandIns } from '../scenario/stand-ins.js';
import { lagUnavailableReason } from './lag.js';
import { proberExecutablePath } from './prober.js';

/** Maps each program that the lab runs to the Debian package that provides it. */
const PROGRAMS: Record<string, string> = { ip: 'iproute2', nft: 'nftables' };
/** The compiler is needed only once, to build the lab's prober. */
const COMPILER: Record<string, string> = { cc: 'gcc libc6-dev' };
/** The additional programs that a scenario with an etcd arbiter needs. */
const ARBITER_PROGRAMS: Record<string, string> = { etcd: 'etcd-server', etcdctl: 'etcd-client' };

/**
 * Returns the reason why this user cannot run the given scenario, or any scenario, on this kernel. Returns null if it
 * can run.
 */
export function kernelLabUnavailableReason(scenario?: Scenario): LabUnavailableReason {
  if (scenario?.topology.router ?? scenario?.topology.provider) {
    return 'a topology with a router or a provider runs only in the simulator. Use --on simulator';
  }
  if (Object.keys({ ...scenario?.topology.vlans, ...scenario?.topology.untagged }).length > 0) {
    return 'the switches of the kernel lab have no VLANs. Use --on simulator';
  }
  const unsupported = scenario ? [...withStandIns(scenario).unsupported] : [];
  if (unsupported.length > 0) return `the kernel lab has no stand-in for ${unsupported.join(', ')}. Use --on simulator`;
  if (process.getuid?.() !== 0) return 'running on the kernel needs root, because it creates network namespaces';
  if (!canCreateNamespaces()) {
    return 'running on the kernel needs permission to create network namespaces with their own mounts, processes, sysctls and IPv6. In a container, use docker run --privileged';
  }
  const wanted = existsSync(proberExecutablePath()) ? PROGRAMS : { ...PROGRAMS, ...COMPILER };
  if (scenario === undefined) return missingProgramsMessage(wanted);
  return (
    missingProgramsMessage({ ...wanted, ...programsNeededBy(scenario) }) ?? lagUnavailableReason(scenario.topology)
  );
}

function missingProgramsMessage(programs: Readonly<Record<string, string>>): string | null {
  const missing = Object.keys(programs).filter((program) => !isProgramInPath(program));
  if (missing.length === 0) return null;
  return `running on the kernel needs ${missing.join(', ')}. Run: apt-get install ${missing.map((name) => programs[name]).join(' ')}`;
}

function programsNeededBy(scenario: Scenario): Record<string, string> {
  const { topology } = scenario;
  const hasArbiter = topology.arbiter !== undefined;
  const isTraced = scenarioFaults(scenario).some(
    ({ fault }) => fault === 'kill-at' || (hasArbiter && fault === 'arbiter-slow'),
  );
  return {
    ...(hasArbiter && ARBITER_PROGRAMS),
    ...(topology.certificates && { openssl: 'openssl' }),
    ...(isTraced && { strace: 'strace' }),
  };
}

/**
 * The script tries the lab's first steps: a mount in a new mount namespace, and an IPv6 sysctl in a new network
 * namespace.
 */
const PROBE_SCRIPT = 'mount -t sysfs none /sys && echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad';

let found: boolean | undefined;

/**
 * Returns whether namespaces can be created. Root in a container may lack permission, so this is tested once and
 * cached.
 */
export function canCreateNamespaces(): boolean {
  if (process.getuid?.() !== 0) return false;
  found ??=
    runToolSync('unshare', ['--mount', '--net', '--pid', '--fork', '--uts', '--ipc', 'sh', '-c', PROBE_SCRIPT]).code ===
    0;
  return found;
}

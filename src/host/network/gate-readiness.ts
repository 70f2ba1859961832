/** Loads the gate's real rules in a scratch network namespace, to find out whether this kernel accepts them. */

import { fileURLToPath } from 'node:url';
import { runTool } from '../../../drivers/host-tool.js';
import type { GateConfig } from '../../../drivers/linux/gate/gate-port.js';
import type { GateTrialResult } from '../../../drivers/linux/gate/trial.js';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { gateScope } from '../../core/takeover/floating/floating-interfaces.js';
import { usesGate } from '../../core/takeover/floating/gate-request.js';
import { detectConfinement, onTheHost, type Confinement } from '../container.js';
import type { HostFinding } from '../finding.js';

const TRIAL = fileURLToPath(new URL('../../../drivers/linux/gate/trial.js', import.meta.url));

export interface GateFinding extends HostFinding {
  what: 'gate-refused' | 'relay-refused' | 'gate-untried';
}

/** Returns nothing for an ordinary user, who may not create a namespace. */
export async function checkGateSupport(cluster: Cluster, self: ClusterNode): Promise<GateFinding[]> {
  if (!usesGate(cluster) || process.getuid?.() !== 0) return [];
  const config: GateConfig = { ...gateScope(cluster, [self]), renewLateMaxMs: cluster.timing.renewLateMaxMs };
  const input = JSON.stringify(config);
  const { failure, stdout } = await runTool('unshare', ['--net', process.execPath, TRIAL], { input });
  if (failure === null) return findingsOfGateTrial(JSON.parse(stdout) as GateTrialResult, detectConfinement());
  const text = `baton could not test whether the kernel accepts its nftables rules, because it could not create a scratch network namespace (unshare ${failure})`;
  return [{ what: 'gate-untried', severity: 'note', text, fix: 'batond tests the rules when it starts' }];
}

export function findingsOfGateTrial(
  { gate, relays, areRelaysForbidden }: GateTrialResult,
  confinement: Confinement,
): GateFinding[] {
  if (gate !== null) {
    const text = `the kernel refuses the nftables rules that guard the virtual IPs (the gate): ${gate}`;
    const fix = `use a supported kernel that has the modules nf_tables and nft_fib_inet${onTheHost(confinement)}, or set "fence: lifetime"`;
    return [{ what: 'gate-refused', severity: 'error', text, fix }];
  }
  if (relays === null) return [];
  const text = `the kernel refuses the nftables rules for relayed moves, so planned moves lose packets and cannot drain: ${relays}`;
  const fix =
    areRelaysForbidden && confinement === 'user-namespace'
      ? 'this kernel forbids them in an unprivileged container. Failover is not affected. For moves without loss, run batond on the host or in a container without a user namespace'
      : `install the kernel modules nft_fwd_netdev and nft_dup_netdev${onTheHost(confinement)}`;
  return [{ what: 'relay-refused', severity: 'warning', text, fix }];
}

/**
 * Finds OCF agents that do not work under baton, whatever their `validate-all` reports. Known agents are judged by name. For any other
 * agent, the metadata and the script can only suggest a problem, so the result is a warning.
 */

import type { PackageProgram } from '../../base/cluster.js';
import type { ProgramFinding } from './program-finding.js';

const NEED_PACEMAKER = [
  ...[
    'ClusterMon',
    'NodeUtilization',
    'SysInfo',
    'ethmonitor',
    'lxd-info',
    'machine-info',
    'ovsmonitor',
    'ping',
    'pingd',
  ],
  ...['storage-mon', 'rabbitmq-cluster', 'azure-events', 'azure-events-az'],
  ...['openstack-cinder-volume', 'openstack-floating-ip', 'openstack-info', 'openstack-virtual-ip'],
];
const NEED_PROMOTION = [
  ...['Stateful', 'conntrackd', 'drbd', 'galera', 'mariadb', 'mpathpersist', 'rabbitmq-server-ha', 'sg_persist'],
];
const NEED_CLONES = ['CTDB', 'Evmsd', 'clvm', 'controld', 'lvmlockd', 'o2cb'];
const ADD_ADDRESSES = ['IPaddr', 'IPaddr2', 'IPv6addr', 'VIPArip'];
/**
 * The OCF agents that work without Pacemaker, which they need only when run as a promotable clone or for optional
 * features.
 */
const WORK_ALONE = ['SAPDatabase', 'SAPInstance', 'VirtualDomain', 'Xen', 'db2', 'mysql', 'pgsql', 'redis'];

const PACEMAKER_TOOL = /\b(?:attrd_updater|cibadmin|crm_(?:attribute|master|mon|node|resource)|ocf_promotion_score)\b/;
const ADDS_ADDRESS = /\b(?:ip|IP2UTIL)\b.*\baddr(?:ess)? +(?:add|replace)\b/;

const USE_A_CHECK = 'remove the resource; baton monitors interfaces itself, and `checks` covers other conditions';
const USE_A_REQUIRED_CHECK =
  'run the service on every node outside the package, and give the package a health check with required: true that passes only on the primary (docs/configuring/health-checks.md)';
const OUTSIDE_THE_GATE =
  "that baton's nftables rules (the gate) do not guard, so a node that is cut off from the cluster keeps answering for it (split brain)";

/**
 * Returns a finding if the agent does not suit baton, and otherwise null. `script` is the agent's source, and `actions`
 * come from its metadata.
 */
export function checkOcfAgentCompatibility(
  { ocf, warm }: PackageProgram,
  script: string,
  actions: readonly string[],
): ProgramFinding | null {
  const { type, parameters } = ocf!;
  const error = (text: string, fix: string): ProgramFinding => ({ severity: 'error', text, fix });
  const warning = (text: string, fix: string): ProgramFinding => ({ severity: 'warning', text, fix });
  const address = parameters['ip'] ?? parameters['ipv6addr'] ?? parameters['ipaddress'] ?? 'ADDRESS';

  if (ADD_ADDRESSES.includes(type)) {
    return error(`the agent adds an address ${OUTSIDE_THE_GATE}`, `replace it with { address: ${address}, net: NET }`);
  }
  if (type === 'IPsrcaddr') {
    return error(
      "the agent rewrites the node's own routes, so the node loses the route to its subnet when the address moves away",
      `replace it with the resources { route: 0.0.0.0/1 via GATEWAY src ${address} } and { route: 128.0.0.0/1 via GATEWAY src ${address} } (docs/configuring/ocf-agents.md)`,
    );
  }
  if (NEED_PACEMAKER.includes(type)) return error('the agent works only with a running Pacemaker', USE_A_CHECK);
  if (NEED_PROMOTION.includes(type) || (type === 'pgsql' && /^a?sync$/.test(parameters['rep_mode'] ?? ''))) {
    return error(
      `${type === 'pgsql' ? 'with this rep_mode ' : ''}the agent needs Pacemaker to promote one instance from replica to primary, which baton cannot do`,
      type === 'mariadb' ? 'use ocf:heartbeat:mysql for a single instance' : USE_A_REQUIRED_CHECK,
    );
  }
  if (NEED_CLONES.includes(type) && !warm) {
    return error(
      'the agent must run on all nodes at once, as a Pacemaker clone',
      'run the service on every node outside the package',
    );
  }
  if (WORK_ALONE.includes(type)) return null;

  const code = script.replace(/^\s*#.*$/gm, '').replace(/<longdesc[\s\S]*?<\/longdesc>/g, '');
  const tool = PACEMAKER_TOOL.exec(code)?.[0];
  const tryIt = 'test that the agent starts, monitors and stops its service without Pacemaker';
  if (ADDS_ADDRESS.test(code)) {
    return warning(`the agent seems to add an address ${OUTSIDE_THE_GATE}`, 'use an `address` resource instead');
  }
  if (actions.includes('promote')) {
    return warning(
      'the agent has primary and replica roles (a promote action), but baton only starts, monitors and stops it, and never makes it the primary',
      tryIt,
    );
  }
  return tool === undefined ? null : warning(`the agent calls ${tool}, which needs a running Pacemaker`, tryIt);
}

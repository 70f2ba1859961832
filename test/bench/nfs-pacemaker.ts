/** Runs the resources of an NFS sample under Pacemaker, with the same agents, parameters, order and node timeout. */

import { parse } from 'yaml';
import { waitUntil } from '../kit/wait.js';
import { GUEST_PATIENCE } from '../vm/recipe/host.js';
import { LAB_MONITOR_INTERVAL, LAB_TIMING, type RecipeLab } from '../vm/recipe/lab.js';
import type { ClusterManager } from '../vm/recipe/nfs-site.js';

interface SampleResource {
  address?: string;
  ocf?: { agent: string; parameters: Record<string, unknown> };
}

const COROSYNC = `totem {
  version: 2
  cluster_name: shop
  token: ${parseInt(LAB_TIMING.nodeTimeout) * 1000}
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
logging {
  to_syslog: yes
}
nodelist {
${['alpha', 'beta'].map((name, i) => `  node {\n    name: ${name}\n    nodeid: ${i + 1}\n    ring0_addr: 10.77.0.${i + 1}\n  }`).join('\n')}
}
`;

const FENCE_AGENT = `#!/bin/sh
while IFS== read -r key value; do
  case $key in action) action=$value ;; nodename | port | plug) node=$value ;; esac
done
case $action in
  metadata) echo '<resource-agent name="fence_lab"><parameters/><actions><action name="reboot"/><action name="off"/></actions></resource-agent>' ;;
  off | reboot) exec /usr/local/sbin/power-switch "$action" "$node" ;;
esac
`;

function primitive(agent: string, parameters: Record<string, unknown>, operations = ''): string {
  const [kind, provider, type] = agent.split(':') as [string, string, string];
  const pairs = Object.entries(parameters).map(
    ([name, value]) => `<nvpair id="${type}-${name}" name="${name}" value="${String(value)}"/>`,
  );
  return `<primitive id="${type}" class="${kind}" ${provider && `provider="${provider}"`} type="${type}">
    <instance_attributes id="${type}-parameters">${pairs.join('')}</instance_attributes><operations>${operations}</operations></primitive>`;
}

function configuration(sample: string): string {
  const { resources } = (parse(sample) as { packages: { files: { resources: SampleResource[] } } }).packages.files;
  const group = resources.map(
    ({ address, ocf = { agent: 'ocf:heartbeat:IPaddr2', parameters: { ip: address, cidr_netmask: 24 } } }, i) =>
      primitive(ocf.agent, ocf.parameters, `<op id="monitor-${i}" name="monitor" interval="${LAB_MONITOR_INTERVAL}"/>`),
  );
  return `<configuration><crm_config/><nodes/>
    <resources>${primitive('stonith::fence_lab', { pcmk_host_list: 'alpha beta' })}<group id="files">${group.join('')}</group></resources>
    <constraints><rsc_location id="prefer" rsc="files" node="alpha" score="1"/></constraints>
    <rsc_defaults><meta_attributes id="defaults"><nvpair id="stickiness" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
    <op_defaults><meta_attributes id="operations"><nvpair id="timeout" name="timeout" value="90s"/></meta_attributes></op_defaults>
    </configuration>`;
}

async function waitUntilReady(lab: RecipeLab): Promise<void> {
  const [alpha] = lab.servers;
  await waitUntil(
    'Pacemaker is ready',
    async () => {
      const { text } = await alpha.try('sleep 3; crm_mon -1');
      return /Online: \[ alpha beta \]/.test(text) && /nfsnotify.*Started/.test(text);
    },
    GUEST_PATIENCE,
  );
  await alpha.run('crm_resource --wait');
}

export const PACEMAKER: ClusterManager = {
  start: async (lab, sample) => {
    const start = lab.servers.map(async (server) => {
      await server.write('/etc/corosync/corosync.conf', COROSYNC);
      await server.write('/usr/sbin/fence_lab', FENCE_AGENT, '755');
      await server.run('systemctl unmask corosync pacemaker; systemctl enable --now corosync pacemaker; sync');
    });
    await Promise.all(start);
    const [alpha] = lab.servers;
    await waitUntil(
      'Pacemaker has elected a leader',
      () => alpha.succeeds('sleep 3; crmadmin --dc_lookup --timeout 2s'),
      GUEST_PATIENCE,
    );
    await alpha.write('/root/cib.xml', configuration(sample));
    await alpha.run('cibadmin --replace --scope configuration --xml-file /root/cib.xml');
    await waitUntilReady(lab);
  },
  move: async (lab, to) => {
    await lab
      .host(to)
      .run(`crm_resource -r files --move --node ${to}; crm_resource --wait; crm_resource -r files --clear`);
  },
  waitUntilReady,
};

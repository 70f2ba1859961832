/** Runs Debian's Pacemaker and Corosync, with their own units, for the virtual IP and nginx of a web site. */

import { existsSync } from 'node:fs';
import { IsolatedSystemd } from '../daemon/systemd.js';
import { PREPARE_DEBIAN_NGINX } from './debian-nginx.js';
import { SITE_NODES, SITE_RESOURCE, type WebSiteFixture } from './web-site.js';

const COROSYNC = `
totem {
  version: 2
  cluster_name: site
}
system {
  sched_rr: no
}
resources {
  watchdog_device: off
}
logging {
  to_syslog: no
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
nodelist {
${SITE_NODES.map((node, i) => `  node {\n    name: ${node}\n    nodeid: ${i + 1}\n    ring0_addr: 10.77.0.${i + 1}\n  }`).join('\n')}
}`;

/** As in baton, the first failure moves the group. `dc-deadtime` only shortens the start of the cluster. */
const cib = (monitorIntervalS: number): string => `
<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config><cluster_property_set id="options">
      <nvpair id="fencing" name="stonith-enabled" value="false"/>
      <nvpair id="deadtime" name="dc-deadtime" value="2s"/>
    </cluster_property_set></crm_config>
    <nodes/>
    <resources><group id="web">
      <meta_attributes id="meta"><nvpair id="threshold" name="migration-threshold" value="1"/></meta_attributes>
      <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="parameters"><nvpair id="ip" name="ip" value="${SITE_RESOURCE.address}"/></instance_attributes>
      </primitive>
      <primitive id="nginx" class="systemd" type="nginx">
        <operations><op id="monitor" name="monitor" interval="${monitorIntervalS}s" timeout="60s"/></operations>
      </primitive>
    </group></resources>
    <constraints><rsc_location id="prefer" rsc="web" node="alpha" score="100"/></constraints>
  </configuration>
  <status/>
</cib>`;

export function whyPacemakerUnavailable(): string | null {
  const isInstalled = ['pacemakerd', 'corosync', 'crm_mon'].every((name) => existsSync(`/usr/sbin/${name}`));
  return isInstalled ? null : 'needs Pacemaker: apt-get install pacemaker pacemaker-cli-utils corosync dbus';
}

/** Boots the site's nodes. All of Pacemaker's files are in the memory of these machines, which end with the site. */
export async function bootPacemaker(site: WebSiteFixture, monitorIntervalS: number): Promise<void> {
  const corosyncFile = site.write('corosync.conf', `${COROSYNC}\n`);
  const cibFile = site.write('cib.xml', cib(monitorIntervalS));
  for (const node of SITE_NODES) {
    const prepare = `${PREPARE_DEBIAN_NGINX}
hostname ${node}
# Pacemaker can reboot its node through this file.
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger || exit
for folder in /dev/shm /etc/corosync /var/lib/corosync /var/lib/pacemaker; do mount -t tmpfs none $folder || exit; done
install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/cores
install -o hacluster -g haclient -m 600 ${cibFile} /var/lib/pacemaker/cib/cib.xml
cp ${corosyncFile} /etc/corosync/; mkdir /run/resource-agents /run/systemd/system/corosync.service.d
printf '[Service]\\nPrivateTmp=no\\n' > /run/systemd/system/corosync.service.d/tmp.conf`;
    const namespace = site.lab.namespaceOf(node);
    const machine = new IsolatedSystemd({
      daemon: '/bin/false',
      log: '/dev/null',
      unit: 'pacemaker.service',
      namespace,
      prepare,
    });
    site.machines.set(node, machine);
    await machine.booted();
  }
}

/** Debian's nginx with its own unit and configuration, on the private systemd of a web site's node. */

import { SITE_RESOURCE, type WebSiteFixture } from './web-site.js';

/**
 * Prepares a machine for Debian's units. It hides the units that this host has enabled, and removes the dependency on
 * `sysinit.target`, which the machine must not start.
 */
export const PREPARE_DEBIAN_NGINX = `
for folder in /etc/systemd/system /var/log /var/lib/nginx; do mount -t tmpfs -o mode=755 none $folder || exit; done
mkdir /var/log/nginx /run/systemd/system/service.d /run/systemd/system/socket.d
printf '[Unit]\\nDefaultDependencies=no\\n' | tee /run/systemd/system/service.d/test.conf > /run/systemd/system/socket.d/test.conf
printf '[Manager]\\nDefaultStandardOutput=null\\n' > /run/manager.conf; mount --bind /run/manager.conf /etc/systemd/system.conf`;

export const KILL_NGINX = 'kill -KILL $(cat /run/nginx.pid)';

export function buildNginxCluster(site: WebSiteFixture, ...programs: object[]): Promise<void> {
  return site.build({ exclusive: false, resources: [SITE_RESOURCE, ...programs] });
}

/** Runs shell commands on a node under systemd, and throws an error if one fails. */
export async function runOnNode(site: WebSiteFixture, node: string, commands: string): Promise<string> {
  const { code, output } = await site.machines.get(node)!.exec('sh', '-ec', commands);
  if (code !== 0) throw new Error(`${node}: ${commands}\n${output}`);
  return output;
}

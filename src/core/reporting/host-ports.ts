/** Tells the host's own ports from those of a service, so that SSH and monitoring do not hide an outage. */

import type { PortStatus } from './status-details.js';

/** The usual ports of remote administration and monitoring, which answer on every address of a host. */
const HOST_PORTS: ReadonlySet<number> = new Set(
  Object.values({
    ssh: [22, 2222],
    snmp: [161],
    monit: [2812],
    munin: [4949],
    icingaAndNrpe: [5665, 5666],
    checkmk: [6556],
    batonConsole: [7780],
    haproxyStatistics: [1936, 8404, 8405],
    cockpit: [9090],
    prometheusExporters: [9100, 9101, 9104, 9113, 9115, 9117, 9119, 9121, 9127, 9153, 9167, 9187, 9256, 9273, 9617],
    zabbix: [10_050],
    netdata: [19_999],
  }).flat(),
);

/** A port that the package names, in `ports` or in a check, belongs to its service. */
export function isHostPort({ origin, port }: Pick<PortStatus, 'origin' | 'port'>): boolean {
  return origin === 'observed' && HOST_PORTS.has(port);
}

/**
 * Diagnoses programs on this host that would conflict with baton over its NICs, each with an exact fix. The functions
 * are pure.
 */

import { resolveAltname } from '../../host/network/altnames.js';
import type { ManagedInterface } from '../../host/network/carrier/managed-interface.js';
import { NETWORKD_FOLDER } from '../../host/network/carrier/networkd.js';
import { NETWORK_MANAGER_FOLDER } from '../../host/network/carrier/nmcli.js';
import type { Diagnosis } from './diagnosis.js';
import { configuredNics, type HostFacts, type HostProcess } from './host-facts.js';

export const processesNamed = (all: readonly HostProcess[], ...names: string[]): HostProcess[] =>
  all.filter(({ name }) => names.includes(name));

export function diagnoseNetworkManagers(evidence: HostFacts): Diagnosis[] {
  const { processes, interfaces, self } = evidence;
  const perNic = configuredNics(evidence.self).flatMap(({ nic, role }): Diagnosis[] => {
    const found: Diagnosis[] = [];
    const addWarning = (text: string, fix: string): void =>
      void found.push({ what: 'rival-manager', severity: 'warning', text, fix });
    const movesAddresses = self.nets.some(
      (net) => net.standby.length > 0 && [net.primary, ...net.standby].includes(nic),
    );
    for (const client of movesAddresses ? processesNamed(processes, 'dhclient', 'dhcpcd', 'udhcpc') : []) {
      // dhcpcd overwrites the arguments of each of its processes with a description of the process's role.
      const tokens = client.args
        .join(' ')
        .split(/[\s:]+/)
        .map((token) => resolveAltname(token, evidence.host));
      if (tokens.includes('proxy]')) continue;
      const listed = tokens.filter((token) => evidence.host.some((it) => it.nic === token));
      if (listed.length > 0 && !listed.includes(nic)) continue;
      addWarning(
        `${client.name} (process ${client.pid}) configures ${nic} by DHCP, but baton cannot move a DHCP address to a standby interface`,
        role === 'standby'
          ? `Stop ${client.name} on ${nic}, because a standby interface must have no address.`
          : `Give ${nic} a static address, and stop ${client.name} on that interface.`,
      );
    }
    for (const { line } of interfaces.filter((it) => it.nic === nic)) {
      if (line.startsWith('allow-hotplug')) {
        addWarning(
          `/etc/network/interfaces contains "${line}", so ifupdown will reconfigure the interface whenever it reappears`,
          `Replace that line with "auto ${nic}".`,
        );
      } else if (movesAddresses && /\bdhcp\b/.test(line)) {
        addWarning(
          `/etc/network/interfaces contains "${line}", but baton cannot move a DHCP address to a standby interface`,
          role === 'standby'
            ? `Replace that line with "iface ${nic} inet manual".`
            : `Replace that line with "iface ${nic} inet static", followed by a static address.`,
        );
      }
    }
    return found;
  });
  return [...perNic, ...diagnoseManagedInterfaces(evidence)];
}

/** A reload of networkd would delete the routes that were added by hand. */
const AT_NEXT_BOOT = 'The following takes effect at the next boot.';

/** The kernel truncates process names to 15 characters. */
const PROCESS_OF_MANAGER = { 'systemd-networkd': 'systemd-network', NetworkManager: 'NetworkManager' } as const;

/** Each command writes a file of its own for one interface, so that it undoes no other setting. */
function diagnoseManagedInterfaces({ processes, managed, self }: HostFacts): Diagnosis[] {
  const roles = new Map(configuredNics(self).map(({ nic, role }) => [nic, role]));
  const warning = (text: string, fix: string): Diagnosis => ({ what: 'rival-manager', severity: 'warning', text, fix });
  return managed.flatMap((it) => {
    const { manager, nic, usesDhcp, ignoresCarrier } = it;
    if (!roles.has(nic) || processesNamed(processes, PROCESS_OF_MANAGER[manager]).length === 0) return [];
    if (roles.get(nic) === 'standby' && (usesDhcp || !ignoresCarrier)) {
      const harm = usesDhcp
        ? 'may lease an address for it'
        : 'may remove the addresses and routes that baton moves there';
      return warning(`${manager} manages the standby interface ${nic}, and ${harm}`, adviceToLeaveAlone(it));
    }
    // An interface with DHCP must ask for a new lease when its carrier returns.
    if (usesDhcp || ignoresCarrier) return [];
    return warning(
      `${manager} manages ${nic}, and will remove its addresses when it loses carrier`,
      adviceToIgnoreCarrier(it),
    );
  });
}

function adviceForNetworkManager(nic: string, purpose: string, setting: string): string {
  const text = `[device-baton-${purpose}-${nic}]\\nmatch-device=interface-name:${nic}\\n${setting}\\n`;
  return `Run: printf '${text}' > ${NETWORK_MANAGER_FOLDER}/baton-${purpose}-${nic}.conf`;
}

function adviceToLeaveAlone({ manager, nic }: ManagedInterface): string {
  if (manager === 'NetworkManager') {
    return `${adviceForNetworkManager(nic, 'unmanaged', 'managed=0')} && nmcli general reload conf && nmcli device set ${nic} managed no`;
  }
  const text = `[Match]\\nName=${nic}\\n[Link]\\nUnmanaged=yes\\n`;
  return `${AT_NEXT_BOOT} Run: printf '${text}' > ${NETWORKD_FOLDER}/05-baton-${nic}.network`;
}

function adviceToIgnoreCarrier(it: ManagedInterface): string {
  if (it.manager === 'NetworkManager') {
    return `${adviceForNetworkManager(it.nic, 'carrier', 'ignore-carrier=yes')} && nmcli general reload conf`;
  }
  const folder = `${NETWORKD_FOLDER}/${it.file}.d`;
  return `${AT_NEXT_BOOT} Run: mkdir -p ${folder} && printf '[Network]\\nConfigureWithoutCarrier=yes\\nIgnoreCarrierLoss=yes\\n' > ${folder}/baton.conf`;
}

const NETWORK_MANAGER = 'it is a network manager';

/**
 * The programs that conflict with baton, and why. Stopping one abruptly may take down this host's services or network,
 * so the suggested fix is cautious.
 */
const COMPETING_PROGRAMS: Record<string, string> = {
  ucarp: 'it also moves virtual IPs',
  vrrpd: 'it also moves virtual IPs',
  corosync: 'it belongs to another cluster manager, which may also move virtual IPs',
  pacemakerd: 'it belongs to another cluster manager, which may also move virtual IPs',
  ifplugd: 'it takes down interfaces that lose carrier',
  netplugd: 'it takes down interfaces that lose carrier',
  connmand: NETWORK_MANAGER,
  wickedd: NETWORK_MANAGER,
};

export function diagnoseCompetingPrograms({ processes }: HostFacts): Diagnosis[] {
  return processes
    .filter(({ name }) => name in COMPETING_PROGRAMS)
    .map(({ name, pid }) => ({
      what: 'rival',
      severity: 'warning',
      text: `${name} is running (process ${pid}) and may conflict with baton, because ${COMPETING_PROGRAMS[name]!}`,
      fix:
        COMPETING_PROGRAMS[name] === NETWORK_MANAGER
          ? `Configure the interfaces that baton uses with ifupdown, systemd-networkd or NetworkManager instead. Stop ${name} only after that.`
          : `Configure ${name} to leave baton's interfaces alone. If nothing on this host needs it any more, run: systemctl disable --now ${name}`,
    }));
}

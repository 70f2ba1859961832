/**
 * Diagnoses programs on this host that would conflict with baton over its NICs, each with an exact fix. The functions
 * are pure.
 */

import { resolveAltname } from '../../host/network/altnames.js';
import type { Diagnosis } from './diagnosis.js';
import { configuredNics, type HostFacts, type HostProcess } from './host-facts.js';

export const processesNamed = (all: readonly HostProcess[], ...names: string[]): HostProcess[] =>
  all.filter(({ name }) => names.includes(name));

export function diagnoseNetworkManagers(evidence: HostFacts): Diagnosis[] {
  const { processes, networkd, interfaces, self } = evidence;
  const perNic = configuredNics(evidence.self).flatMap(({ nic }): Diagnosis[] => {
    const found: Diagnosis[] = [];
    const addWarning = (text: string, fix: string): void =>
      void found.push({ what: 'rival-manager', severity: 'warning', text, fix });
    // The kernel truncates process names to 15 characters.
    if (processesNamed(processes, 'systemd-network').length > 0 && networkd[nic] !== undefined) {
      const folder = `/etc/systemd/network/${networkd[nic]}.d`;
      addWarning(
        `systemd-networkd manages ${nic}, and will remove its addresses when it loses carrier`,
        `Run: mkdir -p ${folder} && printf '[Network]\\nConfigureWithoutCarrier=yes\\nIgnoreCarrierLoss=yes\\n' > ${folder}/baton.conf && networkctl reload`,
      );
    }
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
        `Give ${nic} a static address, and stop ${client.name} on that interface.`,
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
          `Replace that line with "iface ${nic} inet static", followed by a static address.`,
        );
      }
    }
    return found;
  });
  return [...perNic, ...diagnoseNetworkManager(evidence)];
}

/**
 * Advises keeping NetworkManager in charge but making it ignore carrier loss, because nothing would configure unmanaged
 * NICs at the next boot.
 */
function diagnoseNetworkManager({ processes, networkManager, self }: HostFacts): Diagnosis[] {
  const nics = configuredNics(self)
    .map(({ nic }) => nic)
    .filter((nic) => networkManager.includes(nic));
  if (nics.length === 0 || processesNamed(processes, 'NetworkManager').length === 0) return [];
  const all = configuredNics(self).map(({ nic }) => `interface-name:${nic}`);
  return [
    {
      what: 'rival-manager',
      severity: 'warning',
      text: `NetworkManager manages ${nics.join(', ')}, and will remove the addresses of an interface that loses carrier`,
      fix: `Give each interface its own profile with static addresses, or with "ipv4.method disabled" for a standby interface. Then run: printf '[device-baton]\\nmatch-device=${all.join(';')}\\nignore-carrier=yes\\n' > /etc/NetworkManager/conf.d/baton.conf && nmcli general reload`,
    },
  ];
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

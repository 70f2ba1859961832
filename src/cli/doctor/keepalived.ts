/** Diagnoses a host on which keepalived and baton meet. The functions are pure. */
import { withZone } from '../../core/wire/ip.js';
import { DELETE_GATE } from '../../host/network/host-gate.js';
import { virtualIpsAddedOutsideBaton } from '../../host/network/inherited-addresses.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

/** Reports a keepalived that moves addresses. One that only manages IPVS is no conflict. */
export function diagnoseKeepalived({ vrrpPid, cluster, self, host }: HostFacts): Diagnosis[] {
  if (vrrpPid === null) return [];
  const served = virtualIpsAddedOutsideBaton({ cluster, self }, host).map(({ address }) => address.address);
  const serves = served.length === 0 ? '' : `. It is serving ${served.join(', ')}`;
  return [
    {
      what: 'rival',
      severity: 'warning',
      text: `keepalived is running (process ${vrrpPid}) and may conflict with baton, because it also moves virtual IPs${serves}`,
      fix: 'To replace keepalived without an outage, run "baton cutover" on its backup, and then on its master. If it manages only other addresses, no action is needed.',
    },
  ];
}

/** Reports a gate that a stopped batond has left, and that blocks an address which other software has added or may add. */
export function diagnoseLeftoverGate({ daemon, closedGate, vrrpPid, cluster, self, host }: HostFacts): Diagnosis[] {
  const present = virtualIpsAddedOutsideBaton({ cluster, self }, host).map(({ nic, address }) =>
    withZone(address.address, nic.nic),
  );
  const blocked = closedGate.filter((address) => present.includes(address));
  if (daemon !== null || closedGate.length === 0 || (blocked.length === 0 && vrrpPid === null)) return [];
  const gate = "the closed gate (baton's nftables tables) that batond left when it stopped";
  return [
    {
      what: 'gate-closed',
      severity: 'error',
      text:
        blocked.length > 0
          ? `${blocked.join(', ')} is on this host but does not answer, because ${gate} blocks it`
          : `keepalived cannot serve ${closedGate.join(', ')} on this host, because ${gate} would block it`,
      fix: `To return to keepalived, run "baton cutover --back". To delete only the gate, make sure that no other node is serving the address, and run: ${DELETE_GATE}`,
    },
  ];
}

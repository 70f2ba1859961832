/** Diagnoses a host on which keepalived and baton meet. The functions are pure. */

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

export function diagnoseEnabledKeepalived({ claimedAtBoot }: Pick<HostFacts, 'claimedAtBoot'>): Diagnosis[] {
  if (claimedAtBoot.length === 0) return [];
  return [
    {
      what: 'rival',
      severity: 'warning',
      text: `keepalived is stopped but still enabled, so it will claim ${claimedAtBoot.join(', ')} at the next boot`,
      fix: 'remove the address from its configuration, or run: systemctl disable keepalived',
    },
  ];
}

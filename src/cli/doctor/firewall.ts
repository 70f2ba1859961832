/** Diagnoses the host's firewall. The functions are pure. */

import { shellWord } from '../../config/shell-quote.js';
import { firewalldAdvice } from '../../host/network/firewall-rules.js';
import { describeFirewallRule, findUnpairedRules } from '../../host/network/firewall-twins.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

/** Lists each rule that treats a primary interface and its standby differently. */
export function diagnoseUnpairedRules({ self, firewall }: HostFacts): Diagnosis[] {
  return self.nets.flatMap(({ primary, standby: standbys }) =>
    standbys.flatMap((standby) => {
      const unpaired = findUnpairedRules(firewall, primary, standby);
      const forZone = firewalldAdvice(unpaired, primary, standby);
      return unpaired.map(({ rule, nic, opensStandby }): Diagnosis => ({
        what: 'not-moved',
        severity: opensStandby ? 'warning' : 'note',
        text: opensStandby
          ? `a firewall rule blocks packets on ${primary}, but not on its standby ${standby}: ${describeFirewallRule(rule)}`
          : `a firewall rule refers to ${nic}, and will not follow the addresses in an interface failover: ${describeFirewallRule(rule)}`,
        fix:
          forZone === null
            ? `Make that rule or its set apply to both ${primary} and ${standby}.`
            : `To put ${standby} into the zone of ${primary}, ${forZone}`,
      }));
    }),
  );
}

/** Returns an error for each file whose copy of baton's tables can keep it from loading, because the kernel loads a file either whole or not at all. */
export function diagnoseSavedGateTables({ savedGates }: HostFacts): Diagnosis[] {
  return savedGates.map((path) => ({
    what: 'saved-gate',
    severity: 'error',
    text: `${path} contains a copy of baton's nftables tables that was saved during a move or under batond 0.12.0. Loading the file can fail, and may leave this host without any firewall`,
    fix: `Remove the tables from the file. Run: sed -i '/^table \\(arp\\|inet\\|netdev\\) baton\\(_drain \\)\\? {/,/^}/d' ${shellWord(path)} && nft -c -f ${shellWord(path)}`,
  }));
}

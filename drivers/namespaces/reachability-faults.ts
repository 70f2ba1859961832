/** Injects the faults that cut off clients or probes, while every link, daemon and local health check still works. */

import { withoutZone } from '../../src/base/ip.js';
import { MAC_ZERO } from '../../src/core/wire/mac.js';
import { floatingAddresses } from '../scenario/floating.js';
import type { ReachabilityFault, Scenario } from '../scenario/scenario.js';
import { loadNftRules, runIpBatch, runUnchecked } from './shell.js';
import type { LabNetwork, UndoFault } from './wire-faults.js';
import { CLIENT_NIC } from './wiring.js';

const SYN = 'tcp flags & (syn | ack) == syn';
const ECHO_REQUESTS = ['icmp type echo-request', 'icmpv6 type echo-request'];
const ECHO_REPLIES = ['icmp type echo-reply', 'icmpv6 type echo-reply'];
const TCP_OR_UDP = 'meta l4proto { tcp, udp }';
/** Matches a neighbor advertisement whose Solicited flag is clear (RFC 4861 section 4.4). */
const UNSOLICITED_ADVERTISEMENT = 'icmpv6 type nd-neighbor-advert @th,33,1 0';

export async function injectReachabilityFault(
  { namespaceOf }: LabNetwork,
  scenario: Scenario,
  fault: ReachabilityFault,
): Promise<UndoFault> {
  const drop = async (hosts: readonly string[], hook: string, matches: readonly string[]): Promise<UndoFault> => {
    const table = `table ${hook.startsWith('ingress') ? 'netdev' : 'inet'} ${fault.fault}`;
    const load = async (...lines: string[]): Promise<void> => {
      for (const host of hosts) await loadNftRules(namespaceOf(host), `${lines.join('\n')}\n`);
    };
    const rules = matches.map((match) => `${match} drop`);
    await load(`${table} {`, 'chain fault {', `type filter hook ${hook} priority 0`, ...rules, '}', '}');
    return () => load(`delete ${table}`);
  };
  const addresses = floatingAddresses(scenario).map(({ address }) => withoutZone(address));
  const isIpv6 = (address: string): boolean => address.includes(':');
  const to = (address: string): string => `${isIpv6(address) ? 'ip6' : 'ip'} daddr ${address}`;
  const checks = addresses.map((address) => `${to(address)} ${SYN}`);
  switch (fault.fault) {
    case 'block-service': {
      // The pings of the lab's clients stand for their requests.
      const requests = addresses.flatMap((it) =>
        ['meta l4proto tcp', ECHO_REQUESTS[Number(isIpv6(it))]].map((match) => `iif != lo ${to(it)} ${match}`),
      );
      return drop([fault.node], 'input', requests);
    }
    case 'block-port': {
      const blocked = fault.address === undefined ? addresses : [fault.address];
      const requests = blocked.map((it) => `iif != lo ${to(it)} ${TCP_OR_UDP} th dport ${fault.port}`);
      return drop([fault.node], 'input', requests);
    }
    case 'block-pings':
      return drop(
        [fault.node],
        'input',
        addresses.map((it) => `${to(it)} ${ECHO_REPLIES[Number(isIpv6(it))]}`),
      );
    case 'ban-client': {
      const sources = scenario.topology.clients[fault.client]?.addresses.map((it) => it.split('/')[0]!);
      if (sources === undefined) throw new Error(`the topology has no client "${fault.client}"`);
      return drop(
        [fault.node],
        'input',
        sources.map((it) => `${isIpv6(it) ? 'ip6' : 'ip'} saddr ${it} ${TCP_OR_UDP}`),
      );
    }
    case 'block-checks':
      return drop([fault.node], 'output', checks);
    case 'block-probes':
      return drop(Object.keys(scenario.topology.nodes), 'output', [...checks, ...ECHO_REQUESTS]);
    case 'ignore-announcements': {
      const gratuitous = addresses.filter((it) => !isIpv6(it)).map((it) => `arp saddr ip ${it} arp daddr ip ${it}`);
      return drop([fault.host], `ingress device ${CLIENT_NIC}`, [...gratuitous, UNSOLICITED_ADVERTISEMENT]);
    }
    case 'static-neighbor': {
      const entry = `${fault.address} dev ${CLIENT_NIC}`;
      const namespace = namespaceOf(fault.host);
      const { stdout } = await runUnchecked('ip', ['-n', namespace, 'neighbour', 'show', fault.address]);
      const mac = /lladdr (\S+)/.exec(stdout)?.[1] ?? MAC_ZERO;
      await runIpBatch(namespace, [`neighbour replace ${entry} lladdr ${mac} nud permanent`]);
      return () => runIpBatch(namespace, [`neighbour delete ${entry}`]);
    }
    case 'unbind-service':
    case 'unbind-port':
    case 'mute-port':
    case 'forward-port':
    case 'use-port':
    case 'deny-health-url':
    case 'syn-flood':
    case 'stale-route':
    case 'swap-provider-ids':
      throw new Error(`the fault ${fault.fault} is available only in the simulator`);
  }
}

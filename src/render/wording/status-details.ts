/** Describes quorum waits, reachability and the faults of standby NICs. */

import { describeNicHealth, verdictLabel } from '../../core/health/interfaces/verdict.js';
import { ARBITER_VOTER_NAME } from '../../core/membership/replication/cluster-state.js';
import { voterDisplayName } from '../../core/membership/status.js';
import type {
  PortEvidence,
  PortFault,
  ProbeEvidence,
  QuorumWait,
  ReachabilityEvidence,
  StandbyFault,
} from '../../core/reporting/status-details.js';
import type { AlarmWords } from '../../core/status.js';
import { advised } from '../alarm/entry.js';
import { portLabel } from '../text/port-text.js';

const FORCE = 'baton cluster run --force';

/** Words what a node is waiting for. `lead` precedes the word "waiting". */
export function quorumWaitWords({ code, voters, seconds, hasTargets, command }: QuorumWait, lead = ''): AlarmWords {
  const waiting = (what: string, ...advice: [] | [string, string | undefined]): AlarmWords =>
    advice.length === 0 ? { text: `${lead}waiting ${what}` } : advised(`${lead}waiting ${what}`, ...advice);
  const nodes = voters.filter((name) => name !== ARBITER_VOTER_NAME).join(', ');
  const list = voters.map(voterDisplayName).join(', ');
  const names = nodes !== '' && voters.includes(ARBITER_VOTER_NAME) ? `${nodes} and the arbiter` : list;
  switch (code) {
    case 'state-directory':
      return waiting('for the state directory to become writable');
    case 'ping-target':
      if (voters.length === 0) {
        return waiting(
          `until its startup delay has ended and ${hasTargets ? 'a ping target answers' : 'its network works'}`,
        );
      }
      return waiting(
        `until ${hasTargets ? 'a ping target answers and ' : ''}${names} either comes online or is known to be offline`,
      );
    case 'quorum-switch':
      return waiting(`for ${names}, which was switching the cluster to a quorum`, 'If that node is off, run', FORCE);
    case 'operator':
      return waiting(
        'for an operator, because this node last ran alone with "quorum: none"',
        'On the node that served last, run',
        FORCE,
      );
    case 'start-wait':
      return waiting(`up to ${seconds} s for ${nodes} to come online`);
    case 'boot':
      return waiting(`for a majority after its boot, and has not heard from ${list}`);
    case 'election':
      return waiting('for the election of a coordinator');
    case 'lost-state':
      return waiting(
        `for ${names}, which came back with an empty state directory`,
        'If the old state cannot be restored, run',
        FORCE,
      );
    case 'voters':
    case 'founders':
    case 'arbiter':
      return waiting(`for ${names}`);
    case 'latest-state':
      return waiting(
        `for ${names}, because only ${names} ${voters.length > 1 ? 'have' : 'has'} the latest cluster state`,
      );
    case 'coordinator':
      return waiting(`for a coordinator${list && `, because ${list} ran without this node after a forced start`}`);
    case 'arbiter-clearing':
      return waiting('until the data of an earlier cluster is removed from the arbiter', 'Run', command);
    case 'formation':
      return waiting('for the cluster to be formed');
  }
}

export const REACHABILITY_PHRASES: Readonly<Record<ReachabilityEvidence['state'], string>> = {
  reachable: 'is reachable',
  unverified: 'is not verified',
  doubtful: 'may be unreachable',
  partial: 'is partly unreachable',
  unreachable: 'is unreachable',
};

const WHY_UNVERIFIED: Readonly<
  Record<Exclude<ReachabilityEvidence['code'], 'probed' | 'clients' | 'address-only'>, string>
> = {
  'no-probes': 'it has no ping target and no outside check',
  'probes-removed': 'it has no probes',
  'not-served': 'no node is serving it',
  'never-passed': 'no probe has succeeded yet, so the network may be filtering them',
  'in-progress': 'the probes are in progress',
  inconclusive: 'the probes are inconclusive at present',
};

export function describeReachability({ state, code, probes, ports = [] }: ReachabilityEvidence): string {
  if (code === 'clients') return describePorts(ports);
  if (code !== 'probed' && code !== 'address-only') return WHY_UNVERIFIED[code];
  const clauses = probes.map((probe) => {
    if (state === 'reachable') {
      return probe.kind === 'ping'
        ? `${probe.target} answers pings from ${probe.address}`
        : `the check ${probe.check} passes from ${probe.observers.join(' and ')}`;
    }
    const failure = describeProbeFailure(probe);
    if (probe.kind === 'check' && !probe.repeatsLocalCheck) {
      return state === 'doubtful' ? `${failure}, but no second node can confirm that` : failure;
    }
    if (state === 'doubtful') return `${failure}, and no client has been seen to fail`;
    return probe.kind === 'check' ? `${failure}, although it passes locally on ${probe.node}` : failure;
  });
  const text = clauses.join(', and ');
  return code === 'address-only' ? `address reachable, service not verified (${text})` : text;
}

export function describeProbeFailure(probe: ProbeEvidence): string {
  return probe.kind === 'ping'
    ? `${probe.target} answers pings from ${probe.node}, but not from the virtual IP ${probe.address}`
    : `the check ${probe.check} fails from ${probe.observers.join(' and ')}`;
}

const PORT_FAULTS: Readonly<Record<PortFault | 'none', (ports: string, node: string) => string>> = {
  none: (ports) => `clients are answered on ${ports}`,
  'no-listener': (ports, node) =>
    `nothing on ${node} listens on ${ports} (bind the service to all addresses, set net.ipv4.ip_nonlocal_bind or net.ipv6.ip_nonlocal_bind, or use dnsmasq's bind-dynamic)`,
  'no-reply': (ports, node) => `clients try ${ports}, and ${node} sends no reply from there`,
  'replies-lost': (ports, node) => `${node} replies on ${ports}, but no client completes a connection`,
  'no-attempts': (ports, node) => `no client has reached ${ports} since the move to ${node}, and pings from there fail`,
};

/** Says what the clients of the ports get, with one clause for each fault. */
export function describePorts(ports: readonly PortEvidence[]): string {
  const clauses = [...new Set(ports.map(({ fault }) => fault))].map((fault) => {
    const alike = ports.filter((it) => it.fault === fault);
    const names = alike.map(portLabel);
    const listed = names.length > 4 ? `${names.slice(0, 3).join(', ')} and other ports` : names.join(', ');
    const silent = alike.find(
      ({ protocol, state }) => fault === 'no-reply' && protocol === 'udp' && state === 'doubtful',
    );
    const advice = silent ? ` (if it need not reply, list it under "ports" as ${silent.port}/udp/no-reply)` : '';
    return PORT_FAULTS[fault ?? 'none'](listed, alike[0]!.node) + advice;
  });
  return clauses.join(', and ');
}

export function describeStandbyFault(fault: StandbyFault): string {
  switch (fault.code) {
    case 'health':
      return verdictLabel(fault);
    case 'mtu':
    case 'link-type':
      return `its ${fault.code === 'mtu' ? 'MTU' : 'link type'} is ${fault.found} instead of ${fault.expected}`;
    case 'not-member':
      return `it is not a member of ${fault.master}`;
    case 'member':
      return `it is a member of ${fault.master}`;
    case 'ipv6-disabled':
      return 'disable_ipv6 is set';
    case 'no-link-local':
      return 'it has no IPv6 link-local address';
    case 'hidden-gateway':
      return 'it cannot get the advertised IPv6 routes until the sysctl net.ipv4.nexthop_compat_mode is 1';
    case 'needs-carrier': {
      const what = fault.lacks === 'policy-rules' ? 'the policy rules' : 'the default route';
      const until = fault.hasDropIn
        ? 'systemd-networkd is restarted or the host reboots'
        : `its .network file sets ConfigureWithoutCarrier=yes`;
      return `the host lacks ${what} of ${fault.primary} while that has no carrier, until ${until}`;
    }
    case 'unexpected-address':
      return `it has an unexpected address (${fault.addresses.join(', ')})`;
  }
}

export function describeUnfitStandby(nic: string, faults: readonly StandbyFault[]): string {
  const clauses = faults.map((it) =>
    it.code === 'health' ? `it is ${describeNicHealth(it)}` : describeStandbyFault(it),
  );
  return `standby interface ${nic} is not ready: ${clauses.join('; ')}`;
}

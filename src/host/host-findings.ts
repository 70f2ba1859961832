/** Compares the cluster file with one host: which of its NICs cannot do what the file wants of them. Pure. */
import { isMacvlanName } from '../frame/macvlan.js';
import type { Cluster, ClusterNode, NodeNet } from '../config/cluster.js';
import { closest } from '../config/problem.js';
import { floatingAddresses, floatingOf, floatingTexts } from '../takeover/floating-address.js';
import { hasGate } from '../takeover/floating/gate-order.js';
import { isOnlyOne, removalOf, showAddress } from './address-removal.js';
import type { HostAddress, HostNic } from './host.js';
import { lagFindings } from './lag-findings.js';
import type { NicFinding } from './nic-finding.js';
import { underFirstNames, underOtherNames } from './other-names.js';

/** A VRF moves the NIC's routes to its own table; the other masters take its addresses away. */
const HARMLESS_MASTERS = ['vrf'];

function ofOneNic(
  nic: HostNic,
  primary: HostNic | undefined,
  net: NodeNet,
  floating: ReadonlySet<string>,
  others: readonly NodeNet[],
  host: readonly HostNic[],
): NicFinding[] {
  const role = nic === primary ? 'primary' : 'standby';
  const ofNet = host.filter((it) => [net.primary, ...net.standby].includes(it.nic));
  const primaryCarries = primary?.addresses.some((it) => !it.linkLocal) ?? false;
  // Addresses that another net has on a shared standby are as they should be.
  const sharing = others.filter(({ primary: first, standby }) => [first, ...standby].includes(nic.nic));
  const isOurs = ({ address }: HostAddress): boolean =>
    [net, ...sharing].some(({ addresses }) => addresses.some((it) => it.address === address));
  // After a local switch the addresses that were learnt are with those of the file, on the standby alone.
  const switchedHere = !primaryCarries && nic.addresses.some(isOurs);
  const found: NicFinding[] = [];
  const add = (what: NicFinding['what'], severity: NicFinding['severity'], text: string, fix: string): void =>
    void found.push({ nic: nic.nic, net: net.net, what, severity, text, fix });
  const name = nic.nic;
  if (nic.master !== undefined && !HARMLESS_MASTERS.includes(nic.masterKind ?? '')) {
    const kind = nic.masterKind ?? 'master';
    const master = host.find((it) => it.nic === nic.master);
    // The host may be reached through this very port.
    const isNeeded = master?.addresses.some((it) => !it.linkLocal) === true;
    const leave = isNeeded ? '' : `, or do: ip link set ${name} nomaster`;
    add(
      'port',
      'error',
      `${name} is a port of the ${kind} ${nic.master}`,
      `name ${nic.master} in the cluster file${leave}`,
    );
  }
  if (nic.linkType !== 'ether') {
    add(
      'not-ethernet',
      'error',
      `${name} is of link type ${nic.linkType}; baton works on Ethernet`,
      'name another NIC in the cluster file',
    );
  }
  if (!nic.admin) add('admin-down', 'warning', `${name} is set down`, `do: ip link set ${name} up`);
  for (const address of nic.addresses) {
    if (address.linkLocal || address.isEnding || floating.has(address.address)) continue;
    const shown = showAddress(address);
    if (address.family === 4 && address.validS !== undefined) {
      // On a net without standby the address never moves, so DHCP does no harm.
      if (net.standby.length === 0) continue;
      add(
        'dhcp',
        'error',
        `${name} has ${shown} for ${address.validS} s only: an address by DHCP cannot move`,
        `give ${name} a static address and end its DHCP client`,
      );
      continue;
    }
    if (role === 'primary' || switchedHere || isOurs(address)) continue;
    if (isOnlyOne(address, ofNet, floating)) {
      const text = `${name} is a standby but carries ${shown}, the only address of this host on net ${net.net}`;
      const severity = net.addresses.length > 0 ? 'error' : 'warning';
      add(
        'standby-address',
        severity,
        text,
        `name ${name} as the primary, or give ${net.primary} an address of its own first`,
      );
      continue;
    }
    if (address.validS !== undefined) {
      add(
        'standby-address',
        'warning',
        `${name} is a standby and takes ${shown} from router advertisements`,
        `do: sysctl -w net/ipv6/conf/${name}/accept_ra=0; ${removalOf(nic, address)}; under systemd-networkd: IPv6AcceptRA=no in its .network file`,
      );
      continue;
    }
    const text = `${name} is a standby but carries ${shown}`;
    const remove = `do: ${removalOf(nic, address)}`;
    if (net.addresses.length > 0)
      add('standby-address', 'error', text, `${remove}, or add it to the address list of the net`);
    // Without addresses in the file they are learnt: after a local switch they are on the standby alone.
    else
      add(
        'standby-address',
        primaryCarries ? 'error' : 'warning',
        text,
        `${remove}, unless a local switch moved it there`,
      );
  }
  return found;
}

/**
 * A floating address without an end stands in a network configuration: baton gives its own a lifetime. It is taken off while
 * another node serves it, and the gate shuts it, so a host that has nothing else would be cut off by its own daemon.
 */
function serviceAddresses(cluster: Cluster, node: ClusterNode, net: NodeNet, host: readonly HostNic[]): NicFinding[] {
  const hasOwn = (family: 4 | 6, { addresses, primary, standby }: NodeNet): boolean =>
    addresses.some((it) => it.family === family) ||
    host
      .filter(({ nic }) => [primary, ...standby].includes(nic))
      .some((it) =>
        it.addresses.some((one) => one.family === family && !one.linkLocal && !floatingOf(cluster, one.address)),
      );
  return host
    .filter(({ nic }) => [net.primary, ...net.standby].includes(nic))
    .flatMap((card) =>
      card.addresses.flatMap((address): NicFinding[] => {
        const { nic } = card;
        const owner = floatingOf(cluster, address.address)?.package;
        if (owner === undefined || address.validS !== undefined) return [];
        const shown = showAddress(address);
        const [at, whose] = [{ nic, net: net.net }, `the address of package ${owner}`];
        if (hasOwn(address.family, net)) {
          const text = `${nic} has ${shown} for good, ${whose}, which baton alone puts there`;
          const fix = `take it out of this host's network configuration, and do: ${removalOf(card, address)}`;
          return [{ ...at, what: 'service-address', severity: 'warning', text, fix }];
        }
        const isAlone = !node.nets.some((other) => hasOwn(address.family, other));
        const where = isAlone ? 'this host' : `this host on net ${net.net}`;
        const text = `${shown} on ${nic} is ${whose}, and the only one by which ${where} is reached`;
        const fix = `give ${nic} an address of its own, then take ${shown} out of this host's network configuration`;
        return [{ ...at, what: isAlone ? 'only-address' : 'service-address', severity: 'error', text, fix }];
      }),
    );
}

function pair(primary: HostNic, standby: HostNic, net: string): NicFinding[] {
  const found: NicFinding[] = [];
  const add = (what: 'link-type' | 'mtu', severity: NicFinding['severity'], text: string, fix: string): void =>
    void found.push({ nic: standby.nic, net, what, severity, text, fix });
  if (primary.linkType !== standby.linkType) {
    const text = `${standby.nic} is of link type ${standby.linkType}, its primary ${primary.nic} of ${primary.linkType}`;
    add('link-type', 'error', text, 'name a standby of the same link type in the cluster file');
  }
  if (primary.linkType === standby.linkType && primary.mtu !== standby.mtu) {
    const text = `${standby.nic} has MTU ${standby.mtu}, its primary ${primary.nic} has ${primary.mtu}`;
    add('mtu', 'warning', text, `do: ip link set ${standby.nic} mtu ${primary.mtu}`);
  }
  return found;
}

/** Only where a NIC of the net has it, too, may it go from the other one: else the host would be cut off from that net. */
function elsewhere(net: NodeNet, host: readonly HostNic[]): NicFinding[] {
  const mine = [net.primary, ...net.standby];
  return net.addresses.flatMap(({ address }) => {
    const carrying = host.filter(({ addresses }) => addresses.some((it) => it.address === address));
    const isHere = carrying.some(({ nic }) => mine.includes(nic));
    return carrying
      .filter(({ nic }) => !mine.includes(nic))
      .map((card): NicFinding => {
        const { nic } = card;
        const text = `${address} of net ${net.net} is on ${nic}, which the net does not have`;
        const other = isHere
          ? `do: ${removalOf(
              card,
              card.addresses.find((it) => it.address === address)!,
            )}`
          : `give the address to ${net.primary} in the network configuration`;
        const fix = `name ${nic} in the cluster file, or ${other}`;
        return { nic, net: net.net, what: 'elsewhere', severity: 'error', text, fix };
      });
  });
}

/** On a silent NIC a real server has it, which the gate lets answer (docs/gate.md). */
function floatingElsewhere(cluster: Cluster, mine: readonly string[], host: readonly HostNic[]): NicFinding[] {
  if (!hasGate(cluster)) return [];
  const strange = host.filter(({ nic, silent }) => !silent && !mine.includes(nic) && !isMacvlanName(nic));
  return floatingAddresses(cluster).flatMap(({ package: name, net, prefix: { address } }) =>
    strange
      .filter(({ addresses }) => addresses.some((it) => it.address === address))
      .map(({ nic }): NicFinding => {
        const text = `${address} of package ${name} is on ${nic}, where baton has not put it: while this node does not hold it, the gate drops what comes for it and what leaves under it`;
        const fix = `do: ip address del ${address} dev ${nic}; a real server of a load balancer has it on lo`;
        return { nic, net, what: 'floating-elsewhere', severity: 'warning', text, fix };
      }),
  );
}

/** A target that this host answers itself proves nothing. */
function ownTargets(net: NodeNet, cluster: Cluster, host: readonly HostNic[]): NicFinding[] {
  const targets = cluster.nets.find(({ name }) => name === net.net)?.targets ?? [];
  return targets.flatMap(({ address }) =>
    host
      .filter(({ addresses }) => addresses.some((it) => it.address === address))
      .map(({ nic }): NicFinding => {
        const text = `the target ${address} of net ${net.net} is an address of this host itself, on ${nic}`;
        return {
          nic,
          net: net.net,
          what: 'own-target',
          severity: 'error',
          text,
          fix: 'name another machine as target',
        };
      }),
  );
}

/** Two hosts with one address is what must never be; without any address of its own this host is likely the other node. */
function ofOtherNodes(cluster: Cluster, node: ClusterNode, host: readonly HostNic[]): NicFinding[] {
  const has = (address: string): boolean => host.some((it) => it.addresses.some((one) => one.address === address));
  const isOurselves = node.nets.some(({ addresses }) => addresses.some(({ address }) => has(address)));
  const others = cluster.nodes.filter(({ name }) => name !== node.name);
  return others.flatMap(({ name: other, nets }) =>
    nets.flatMap(({ net, addresses }) =>
      host.flatMap((card) =>
        card.addresses
          .filter(({ address }) => addresses.some((it) => it.address === address))
          .map((address): NicFinding => {
            const { nic } = card;
            const text = `${nic} carries ${showAddress(address)}, an address of node ${other}`;
            return isOurselves
              ? { nic, net, what: 'other-node', severity: 'error', text, fix: `do: ${removalOf(card, address)}` }
              : {
                  nic,
                  net,
                  what: 'wrong-node',
                  severity: 'error',
                  text,
                  fix: `say --node ${other}, or give this host the address that the cluster file has for ${node.name}`,
                };
          }),
      ),
    ),
  );
}

/** `own`: NICs of the cluster file, which have standbys of their own. */
function children(nic: HostNic, net: string, host: readonly HostNic[], own: readonly string[]): NicFinding[] {
  return host
    .filter((child) => child.below === nic.nic && !isMacvlanName(child.nic) && !own.includes(child.nic))
    .map((child): NicFinding => {
      const text = `${child.nic} (${child.kind ?? 'child'}) hangs on ${nic.nic} and does not move with a local switch`;
      return {
        nic: nic.nic,
        net,
        what: 'child',
        severity: 'warning',
        text,
        fix: `give ${child.nic} a standby of its own, on the standby of ${nic.nic}`,
      };
    });
}

/** Everything about the NICs of this node on this host, in file order. */
export function hostFindings(cluster: Cluster, named: ClusterNode, host: readonly HostNic[]): NicFinding[] {
  const node = underFirstNames(named, host);
  const floating = new Set(floatingTexts(cluster));
  const all = host.filter(({ nic }) => nic !== 'lo').map(({ nic }) => nic);
  const strange = ofOtherNodes(cluster, node, host);
  const mine = node.nets.flatMap((it) => [it.primary, ...it.standby]);
  const ofNets = node.nets.flatMap((net) => {
    const primary = host.find(({ nic }) => nic === net.primary);
    const found = [
      ...elsewhere(net, host),
      ...serviceAddresses(cluster, node, net, host),
      ...ownTargets(net, cluster, host),
      ...lagFindings(cluster, node, net, host),
    ];
    for (const name of [net.primary, ...net.standby]) {
      const nic = host.find((it) => it.nic === name);
      if (!nic) {
        const meant = closest(
          name,
          all.filter((it) => !mine.includes(it)),
        );
        const text = `${name} does not exist on this host (${all.join(', ') || 'it has no NIC'})`;
        const fix =
          meant === null ? 'correct the name in the cluster file, or put the card in' : `did you mean ${meant}?`;
        found.push({ nic: name, net: net.net, what: 'missing', severity: 'error', text, fix });
        continue;
      }
      found.push(...ofOneNic(nic, primary, net, floating, node.nets, host));
      if (primary && nic !== primary) found.push(...pair(primary, nic, net.net));
      found.push(...children(nic, net.net, host, mine));
    }
    return found;
  });
  return [...underOtherNames(named, host), ...strange, ...ofNets, ...floatingElsewhere(cluster, mine, host)];
}

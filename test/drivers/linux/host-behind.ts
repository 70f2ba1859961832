/** Adds a host that the node `a` routes for, such as a container, to the network of the gate's tests. `b` is the client. */

import { Namespace } from './inside.js';

export function buildHostBehind(a: Namespace, b: Namespace): Namespace {
  const c = new Namespace('gate', 'c');
  a.ip(`link add inner0 type veth peer name eth0 netns ${c.name}`);
  for (const [ns, nic, n] of [
    [a, 'inner0', 1],
    [c, 'eth0', 3],
  ] as const) {
    ns.ip(`link set ${nic} up`);
    ns.ip(`addr add 10.79.9.${n}/24 dev ${nic}`);
    ns.ip(`addr add fd79:9::${n}/64 dev ${nic} nodad`);
  }
  // For forwarded packets, the kernel sends neighbor solicitations from a link-local address, and the automatic one is
  // tentative for a second.
  for (const nic of ['eth0', 'inner0']) a.ip(`addr add fe80::a/64 dev ${nic} nodad`);
  a.run('sysctl', '-qw', 'net/ipv4/ip_forward=1', 'net/ipv6/conf/all/forwarding=1');
  c.ip('route add default via 10.79.9.1');
  c.ip('route add default via fd79:9::1');
  b.ip('route add 10.79.9.0/24 via 10.77.9.1');
  b.ip('route add fd79:9::/64 via fd77:9::1');
  return c;
}

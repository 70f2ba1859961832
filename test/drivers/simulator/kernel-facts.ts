/**
 * A table of how the Linux kernel handles addresses and routes. Each row has operations in `ip` syntax, the errno of
 * each one that fails, and the resulting state of the host. The same rows run on the simulated kernel and on the real
 * one. The sources are the kernel functions named in the rows.
 *
 * The host has eth0 and eth1, both up and with carrier. `cable eth0 out` removes the carrier.
 */
export interface KernelBehavior {
  name: string;
  /** The operations to run. One that is expected to fail is followed by ` !ERRNO`. */
  does: string[];
  /**
   * The expected addresses (such as `eth0 10.77.0.1/24`) and then routes, in canonical form. Routes created by the
   * kernel (`proto 2`) are included, and link-local ones are not.
   */
  leaves: string[];
  /** The first kernel version that has this behavior. */
  since?: [major: number, minor: number];
}

const PREFIX = (nic: string, source: string): string => `10.77.0.0/24 dev ${nic} src ${source} proto 2`;
const PREFIX6 = (nic: string): string => `fd77::/64 dev ${nic} metric 256 proto 2`;

export const KERNEL_BEHAVIORS: KernelBehavior[] = [
  {
    name: 'adding an IPv4 address creates its prefix route',
    does: ['address add 10.77.0.1/24 dev eth0'],
    leaves: ['eth0 10.77.0.1/24', PREFIX('eth0', '10.77.0.1')],
  },
  {
    name: 'adding a /32 address creates no route',
    does: ['address add 10.77.0.1/32 dev eth0'],
    leaves: ['eth0 10.77.0.1/32'],
  },
  {
    name: 'adding the same address twice fails with EEXIST',
    does: ['address add 10.77.0.1/24 dev eth0', 'address add 10.77.0.1/24 dev eth0 !EEXIST'],
    leaves: ['eth0 10.77.0.1/24', PREFIX('eth0', '10.77.0.1')],
  },
  {
    name: 'an address that is not there cannot be deleted',
    does: ['address delete 10.77.0.9/24 dev eth0 !EADDRNOTAVAIL', 'address delete fd77::9/64 dev eth0 !EADDRNOTAVAIL'],
    leaves: [],
  },
  {
    name: 'two NICs can have the same address, and deleting it from one removes only the prefix route of that NIC',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.77.0.1/24 dev eth1',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: ['eth1 10.77.0.1/24', PREFIX('eth1', '10.77.0.1')],
  },
  {
    name: 'deleting the last IPv4 address drops all routes of the NIC, in every table',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'route add 10.9.0.0/16 via 10.77.0.9 dev eth0',
      'route add 10.8.0.0/16 via 10.77.0.9 dev eth0 table 77',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: [],
  },
  {
    name: 'static routes remain while the NIC still has another IPv4 address',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.78.0.1/24 dev eth0',
      'route add 10.9.0.0/16 via 10.77.0.9 dev eth0',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: ['eth0 10.78.0.1/24', '10.78.0.0/24 dev eth0 src 10.78.0.1 proto 2', '10.9.0.0/16 via 10.77.0.9 dev eth0'],
  },
  {
    name: 'a second address in a subnet is secondary and is deleted together with the primary',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.77.0.2/24 dev eth0',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: [],
  },
  {
    name: 'with promote_secondaries, a secondary address replaces the deleted primary',
    does: [
      'sysctl ipv4/conf/eth0/promote_secondaries 1',
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.77.0.2/24 dev eth0',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: ['eth0 10.77.0.2/24', PREFIX('eth0', '10.77.0.2')],
  },
  {
    name: 'deleting a secondary address keeps the primary and its route',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.77.0.2/24 dev eth0',
      'address delete 10.77.0.2/24 dev eth0',
    ],
    leaves: ['eth0 10.77.0.1/24', PREFIX('eth0', '10.77.0.1')],
  },
  {
    name: 'deleting an IPv4 address removes the routes that use it as src, on every NIC',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.78.0.1/24 dev eth1',
      'address add 10.79.0.1/24 dev eth0',
      'route add 10.9.0.0/16 via 10.78.0.9 dev eth1 src 10.77.0.1',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: [
      'eth0 10.79.0.1/24',
      'eth1 10.78.0.1/24',
      '10.78.0.0/24 dev eth1 src 10.78.0.1 proto 2',
      '10.79.0.0/24 dev eth0 src 10.79.0.1 proto 2',
    ],
  },
  {
    name: 'routes that use an address as src remain while another NIC has that address',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.78.0.1/24 dev eth1',
      'route add 10.9.0.0/16 via 10.78.0.9 dev eth1 src 10.77.0.1',
      'address add 10.77.0.1/24 dev eth1',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: [
      'eth1 10.77.0.1/24',
      'eth1 10.78.0.1/24',
      PREFIX('eth1', '10.77.0.1'),
      '10.78.0.0/24 dev eth1 src 10.78.0.1 proto 2',
      '10.9.0.0/16 via 10.78.0.9 dev eth1 src 10.77.0.1',
    ],
  },
  {
    name: 'adding a route whose src is not a local address fails with EINVAL',
    does: ['address add 10.77.0.1/24 dev eth0', 'route add 10.9.0.0/16 via 10.77.0.9 dev eth0 src 10.77.0.5 !EINVAL'],
    leaves: ['eth0 10.77.0.1/24', PREFIX('eth0', '10.77.0.1')],
  },
  {
    name: 'IPv4: adding a second default route fails with EEXIST, even on another NIC (fib_table_insert)',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.77.0.1/24 dev eth1',
      'route add default via 10.77.0.254 dev eth0',
      'route add default via 10.77.0.254 dev eth1 !EEXIST',
    ],
    leaves: [
      'eth0 10.77.0.1/24',
      'eth1 10.77.0.1/24',
      PREFIX('eth0', '10.77.0.1'),
      PREFIX('eth1', '10.77.0.1'),
      'default via 10.77.0.254 dev eth0',
    ],
  },
  {
    name: 'IPv4: replace overwrites the route with the same key, whichever NIC it uses',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.77.0.1/24 dev eth1',
      'route add default via 10.77.0.254 dev eth0',
      'route replace default via 10.77.0.254 dev eth1',
      'address delete 10.77.0.1/24 dev eth0',
    ],
    leaves: ['eth1 10.77.0.1/24', PREFIX('eth1', '10.77.0.1'), 'default via 10.77.0.254 dev eth1'],
  },
  {
    name: 'IPv4: replace does not overwrite a route with a different metric',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'route add default via 10.77.0.254 dev eth0 metric 100',
      'route replace default via 10.77.0.253 dev eth0 metric 50',
    ],
    leaves: [
      'eth0 10.77.0.1/24',
      PREFIX('eth0', '10.77.0.1'),
      'default via 10.77.0.254 dev eth0 metric 100',
      'default via 10.77.0.253 dev eth0 metric 50',
    ],
  },
  {
    name: 'IPv4: append adds a second route after the first, and appending or replacing it again fails with EEXIST',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'route add default via 10.77.0.254 dev eth0',
      'route append default via 10.77.0.253 dev eth0',
      'route append default via 10.77.0.253 dev eth0 !EEXIST',
      'route replace default via 10.77.0.253 dev eth0 !EEXIST',
      'route replace default via 10.77.0.254 dev eth0',
    ],
    leaves: [
      'eth0 10.77.0.1/24',
      PREFIX('eth0', '10.77.0.1'),
      'default via 10.77.0.254 dev eth0',
      'default via 10.77.0.253 dev eth0',
    ],
  },
  {
    name: 'IPv4: a route through an off-link gateway fails with ENETUNREACH unless onlink is set',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add 10.78.0.1/24 dev eth1',
      'route add 10.9.0.0/16 via 10.77.0.9 dev eth1 !ENETUNREACH',
      'route add 10.9.0.0/16 via 10.99.0.9 dev eth1 onlink',
    ],
    leaves: [
      'eth0 10.77.0.1/24',
      'eth1 10.78.0.1/24',
      PREFIX('eth0', '10.77.0.1'),
      '10.78.0.0/24 dev eth1 src 10.78.0.1 proto 2',
      '10.9.0.0/16 via 10.99.0.9 dev eth1 onlink',
    ],
  },
  {
    name: 'a route that is not there cannot be deleted',
    does: ['route delete 10.9.0.0/16 via 10.77.0.9 dev eth0 !ESRCH', 'route delete fd99::/64 dev eth0 !ESRCH'],
    leaves: [],
  },
  {
    name: 'setting a NIC down keeps its IPv4 addresses and removes its routes, and only the prefix route returns',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'route add default via 10.77.0.254 dev eth0',
      'link set eth0 down',
      'link set eth0 up',
    ],
    leaves: ['eth0 10.77.0.1/24', PREFIX('eth0', '10.77.0.1')],
  },
  {
    name: 'on a NIC that is down, adding an address succeeds but adding a route fails with ENETDOWN',
    does: ['link set eth0 down', 'address add 10.77.0.1/24 dev eth0', 'route add 10.9.0.0/16 dev eth0 !ENETDOWN'],
    leaves: ['eth0 10.77.0.1/24'],
  },
  {
    name: 'setting a NIC down removes its IPv6 addresses and routes',
    does: ['address add fd77::1/64 dev eth0 nodad', 'link set eth0 down', 'link set eth0 up'],
    leaves: [],
  },
  {
    name: 'with keep_addr_on_down, IPv6 addresses and their prefix routes survive a link down, but other routes do not',
    does: [
      'sysctl ipv6/conf/eth0/keep_addr_on_down 1',
      'address add fd77::1/64 dev eth0 nodad',
      'route add fd99::/64 via fd77::9 dev eth0',
      'link set eth0 down',
      'link set eth0 up',
    ],
    leaves: ['eth0 fd77::1/64', PREFIX6('eth0')],
  },
  {
    name: 'losing the carrier removes no addresses or routes',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add fd77::1/64 dev eth0 nodad',
      'route add default via 10.77.0.254 dev eth0',
      'route add default via fd77::fe dev eth0',
      'cable eth0 out',
    ],
    leaves: [
      'eth0 10.77.0.1/24',
      'eth0 fd77::1/64',
      PREFIX('eth0', '10.77.0.1'),
      'default via 10.77.0.254 dev eth0',
      PREFIX6('eth0'),
      'default via fd77::fe dev eth0',
    ],
  },
  {
    name: 'addresses and routes can be added to a NIC without carrier',
    does: [
      'cable eth0 out',
      'address add 10.77.0.1/24 dev eth0',
      'address add fd77::1/64 dev eth0 nodad',
      'route add default via 10.77.0.254 dev eth0',
    ],
    leaves: [
      'eth0 10.77.0.1/24',
      'eth0 fd77::1/64',
      PREFIX('eth0', '10.77.0.1'),
      'default via 10.77.0.254 dev eth0',
      PREFIX6('eth0'),
    ],
  },
  {
    name: 'IPv6: deleting an address removes only its prefix route',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'route add default via fd77::fe dev eth0',
      'address delete fd77::1/64 dev eth0',
    ],
    leaves: ['default via fd77::fe dev eth0'],
  },
  {
    name: 'IPv6: the prefix route stays while another address has that prefix',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'address add fd77::2/64 dev eth0 nodad',
      'address delete fd77::1/64 dev eth0',
    ],
    leaves: ['eth0 fd77::2/64', PREFIX6('eth0')],
  },
  {
    name: 'an IPv6 address with noprefixroute keeps the prefix route, and does not remove it later',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'address add fd77::2/64 dev eth0 nodad noprefixroute',
      'address delete fd77::1/64 dev eth0',
      'address delete fd77::2/64 dev eth0',
    ],
    leaves: [PREFIX6('eth0')],
  },
  {
    name: 'IPv6: two NICs can have the same address, each with its own prefix route',
    does: ['address add fd77::1/64 dev eth0 nodad', 'address add fd77::1/64 dev eth1 nodad'],
    leaves: ['eth0 fd77::1/64', 'eth1 fd77::1/64', PREFIX6('eth0'), PREFIX6('eth1')],
  },
  {
    name: 'IPv6: adding a /128 address creates a host route',
    does: ['address add fd77::1/128 dev eth0 nodad'],
    leaves: ['eth0 fd77::1/128', 'fd77::1/128 dev eth0 metric 256 proto 2'],
  },
  {
    name: 'IPv6: deleting an address clears the src of routes that use it',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'address add fd77::2/64 dev eth0 nodad',
      'route add fd99::/64 via fd77::9 dev eth0 src fd77::1',
      'address delete fd77::1/64 dev eth0',
    ],
    leaves: ['eth0 fd77::2/64', PREFIX6('eth0'), 'fd99::/64 via fd77::9 dev eth0'],
  },
  {
    name: 'IPv6: adding a route whose src is not a local address fails with EINVAL',
    does: ['address add fd77::1/64 dev eth0 nodad', 'route add fd99::/64 via fd77::9 dev eth0 src fd77::5 !EINVAL'],
    leaves: ['eth0 fd77::1/64', PREFIX6('eth0')],
  },
  {
    name: 'IPv6: adding a second default route fails with EEXIST',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'route add default via fd77::fe dev eth0',
      'route add default via fd77::fd dev eth0 !EEXIST',
    ],
    leaves: ['eth0 fd77::1/64', PREFIX6('eth0'), 'default via fd77::fe dev eth0'],
  },
  {
    name: 'IPv6: append makes a multipath route over both NICs',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'address add fd77::1/64 dev eth1 nodad',
      'route add default via fd77::fe dev eth0',
      'route append default via fd77::fe dev eth1',
    ],
    leaves: [
      'eth0 fd77::1/64',
      'eth1 fd77::1/64',
      PREFIX6('eth0'),
      PREFIX6('eth1'),
      'default nexthop via fd77::fe dev eth0 weight 1 nexthop via fd77::fe dev eth1 weight 1',
    ],
  },
  {
    name: 'IPv6: one next hop of a multipath route can be deleted',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'address add fd77::1/64 dev eth1 nodad',
      'route add default via fd77::fe dev eth0',
      'route append default via fd77::fe dev eth1',
      'route delete default via fd77::fe dev eth0',
    ],
    leaves: ['eth0 fd77::1/64', 'eth1 fd77::1/64', PREFIX6('eth0'), PREFIX6('eth1'), 'default via fd77::fe dev eth1'],
  },
  {
    name: 'IPv6: replace overwrites a route that uses another NIC',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'address add fd77::1/64 dev eth1 nodad',
      'route add default via fd77::fe dev eth0',
      'route replace default via fd77::fe dev eth1',
    ],
    leaves: ['eth0 fd77::1/64', 'eth1 fd77::1/64', PREFIX6('eth0'), PREFIX6('eth1'), 'default via fd77::fe dev eth1'],
  },
  {
    name: 'IPv6: replace moves a route without a gateway to another NIC',
    does: [
      'address add fd77::1/64 dev eth0 nodad',
      'address add fd77::1/64 dev eth1 nodad',
      'route add fd99::/64 dev eth0',
      'route replace fd99::/64 dev eth1',
    ],
    leaves: ['eth0 fd77::1/64', 'eth1 fd77::1/64', PREFIX6('eth0'), PREFIX6('eth1'), 'fd99::/64 dev eth1'],
  },
  {
    name: 'IPv6: a route through an off-link gateway fails with EHOSTUNREACH',
    does: ['route add fd99::/64 via fd78::9 dev eth0 !EHOSTUNREACH'],
    leaves: [],
  },
  {
    name: 'with disable_ipv6, adding an IPv6 address fails with EACCES',
    does: ['sysctl ipv6/conf/eth0/disable_ipv6 1', 'address add fd77::1/64 dev eth0 nodad !EACCES'],
    leaves: [],
  },
  {
    name: 'renaming a NIC that is up keeps its addresses and routes (Linux 6.2)',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add fd77::1/64 dev eth0 nodad',
      'route add default via 10.77.0.254 dev eth0',
      'rename eth0 lan0',
    ],
    leaves: [
      'lan0 10.77.0.1/24',
      'lan0 fd77::1/64',
      PREFIX('lan0', '10.77.0.1'),
      'default via 10.77.0.254 dev lan0',
      PREFIX6('lan0'),
    ],
    since: [6, 2],
  },
  {
    name: 'deleting a NIC removes its addresses and routes',
    does: [
      'address add 10.77.0.1/24 dev eth0',
      'address add fd77::1/64 dev eth0 nodad',
      'route add default via 10.77.0.254 dev eth0',
      'link delete eth0',
    ],
    leaves: [],
  },
];

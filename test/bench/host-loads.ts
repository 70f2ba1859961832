/** Ordinary heavy work for the benchmark `busy-host`. Each load is a pair of shell scripts that run on the active node. */

export interface HostLoad {
  /** Fills a table before the measurement. It runs in an empty directory, and may leave processes behind. */
  prepare?: string;
  /** Is repeated throughout the measurement. */
  repeat: string;
  size: number;
}

/** Prints a line for each number `n` below $SIZE, in which `a.b.c` is a public /24 network that adjoins no other. */
const forEach = (line: string): string =>
  `seq 0 $((SIZE - 1)) | awk '{ n = $1; a = 20 + int(n / 32768); b = int(n / 128) % 256; c = n % 128 * 2; print ${line} }'`;

const ROUTE = 'via 10.77.0.254 proto bgp';
const ROUTES = `${forEach(`"route add " a "." b "." c ".0/24 ${ROUTE}"`)} | ip -batch -`;
const CHANGE_ROUTE = `ip route add 192.0.2.0/24 ${ROUTE}; sleep 0.05; ip route delete 192.0.2.0/24`;

/** Runs a Python statement for each number `n` below $SIZE, in processes that then keep their sockets open. */
const withSockets = (statement: string): string => `ulimit -n 11000
for from in $(seq 0 5000 $((SIZE - 1))); do (python3 -c "
from socket import *
import time
server, kept = create_server(('127.0.0.1', 0)), []
for n in range($from, $from + 5000): ${statement}
print(flush=True); time.sleep(600)" 2>/dev/null &) | read -r ready; done`;

export const HOST_LOADS = {
  none: { size: 1, repeat: 'sleep 1' },
  'busy-loops': { size: 32, repeat: 'for n in $(seq $SIZE); do (while :; do :; done) & done; wait' },
  routes: { size: 1_000_000, prepare: `ip route add default ${ROUTE}; ${ROUTES}`, repeat: CHANGE_ROUTE },
  'routes-without-default': { size: 1_000_000, prepare: ROUTES, repeat: CHANGE_ROUTE },
  // These entries do not count toward the limit that all namespaces share.
  neighbors: {
    size: 20_000,
    prepare: `${forEach('"neighbor replace 10.77." 100 + int(n / 250) "." 1 + n % 250 " dev eth0 nud stale extern_learn lladdr 02:00:00:00:00:01"')} > all; ip -batch all`,
    repeat: 'for last in 2 1; do head -n 100 all | sed "s/1$/$last/" | ip -batch -; sleep 0.1; done',
  },
  interfaces: {
    size: 2000,
    prepare: `${forEach('"link add pod" n " up type veth"')} | head -n $((SIZE / 2)) | ip -batch -`,
    repeat: 'ip link add new up type veth; sleep 0.1; ip link delete new',
  },
  'tcp-connections': {
    size: 100_000,
    prepare: withSockets('kept += [create_connection(server.getsockname()), server.accept()]'),
    repeat: `bash -c ': < /dev/tcp/127.0.0.1/53'; sleep 0.1`,
  },
  'udp-sockets': {
    size: 50_000,
    prepare: withSockets("kept.append(socket(type=SOCK_DGRAM)); kept[-1].bind(('127.0.0.1', 10000 + n))"),
    repeat: 'sleep 1',
  },
  'tracked-flows': {
    size: 200_000,
    prepare: `nft 'table ip host { chain out { type filter hook output priority 0; ct state new accept; }; }'
echo 300 > /proc/sys/net/netfilter/nf_conntrack_udp_timeout
${withSockets("socket(type=SOCK_DGRAM).sendto(b'', ('127.0.0.1', 1000 + n % 5000))")}`,
    repeat: 'sleep 1',
  },
  'block-list': {
    size: 500_000,
    prepare: `{ echo 'add table ip host; delete table ip host; table ip host { set blocked { type ipv4_addr; flags interval; elements = {'
${forEach('a "." b "." c ".0/24,"')}
echo '}; }; chain input { type filter hook input priority 0; ip saddr @blocked drop; }; }'; } > list.nft`,
    repeat: 'nft -f list.nft; sleep 2',
  },
} satisfies Record<string, HostLoad>;
